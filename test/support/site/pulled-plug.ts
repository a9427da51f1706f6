/**
 * Run in a network namespace of its own. Plain clients at the virtual address and a board at a box's own,
 * each with its own password; that box loses its power, and later the other gateways are killed.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { MqttLink } from "../../../boards/simulators/virtual/mqtt-link.ts";
import { lanAddress, setCable, within } from "../namespaces.ts";
import { ROOT } from "../processes.ts";
import { joinBoxes, type LanBox, plugBoxes, step } from "./lan-site.ts";

const VIRTUAL = lanAddress(250);
/** So many that each box serves some. */
const METERS = Array.from({ length: 9 }, (_, index) => `m${index}`);

const boxes = await plugBoxes();
const [attic] = boxes;
attic.configure([
  "mqtt: { host: 0.0.0.0 }",
  'plain: { rules: [{ family: meter, topic: "site/meter/{device}", fields: [{ path: n, metric: n }] }] }',
]);
const login = async (
  username: string,
  ...more: string[]
): Promise<{ username: string; password: string }> => ({
  username,
  password: JSON.parse(await attic.tardi("device", "add", username, "--json", ...more)).password,
});
const [plainLogin, boardLogin] = [await login("meters", "--topic", "site/meter/#"), await login("board")];
await joinBoxes(boxes, [
  `virtualAddress: { hook: [${join(ROOT, "docs/examples/virtual-address/hook.sh")}, ${VIRTUAL}, eth0] }`,
]);

async function holder(former?: LanBox): Promise<LanBox> {
  const has = async ({ host }: LanBox): Promise<boolean> =>
    (await within(host, ["ip", "addr"])).includes(VIRTUAL);
  let found: LanBox | undefined;
  await step("a box holds the virtual address", async () => {
    for (const box of boxes) if (box !== former && (await has(box))) found = box;
    return found !== undefined;
  });
  for (const box of boxes) assert.equal(await has(box), box === found);
  return found as LanBox;
}

const first = await holder();
let boardConnections = 0;
const board = new MqttLink({
  url: `mqtt://${lanAddress(first.id)}:1883`,
  site: "home",
  device: "board",
  unit: Math.random,
  ...boardLogin,
});
board.open({
  receive: () => undefined,
  setLink: (isUp) => {
    if (isUp) boardConnections += 1;
  },
});
const plain = await connectAsync(`mqtt://${VIRTUAL}`, { ...plainLogin, keepalive: 5, connectTimeout: 3000 });
plain.on("error", () => undefined);
let [said, acknowledged] = [0, 0];

/** The meters speak all the while; afterwards each box that lives has all that was acknowledged. */
async function during(work: () => Promise<readonly LanBox[]>): Promise<void> {
  const speak = (): void => {
    said += 1;
    for (const meter of METERS)
      plain.publish(`site/meter/${meter}`, `{"n":${said}}`, { qos: 1 }, () => {
        acknowledged += 1;
      });
  };
  speak();
  const timer = setInterval(speak, 500);
  const live = await work();
  clearInterval(timer);
  await step("all is acknowledged", () => acknowledged === said * METERS.length);
  await step(`each box has all ${acknowledged} readings`, async () => {
    for (const box of live)
      for (const meter of METERS) {
        const path = `/api/devices/meter-${meter}/telemetry?metric=n&resolution=raw&limit=10000&from=0`;
        const { points } = await box.get<{ readonly points: readonly { readonly value: number }[] }>(path);
        if (new Set(points.map(({ value }) => value)).size !== said) return false;
      }
    return true;
  });
}

await during(async () => {
  await step("the board is connected", () => boardConnections > 0);
  return boxes;
});
await during(async () => {
  const before = boardConnections;
  setCable(first.id, "down");
  await first.kill();
  await Promise.all([holder(first), step("the board has moved", () => boardConnections > before)]);
  return boxes.filter((box) => box !== first);
});
await during(async () => {
  setCable(first.id, "up");
  await first.start();
  return boxes;
});
// The client keeps its connection this time, while some of its meters have no gateway.
const second = await holder();
const third = boxes.find((box) => box !== first && box !== second) as LanBox;
await during(async () => {
  await third.kill();
  const until = said + 8;
  await step("the meters have spoken to a dead box", () => said >= until);
  return boxes.filter((box) => box !== third);
});
// No hook runs and the machine lives on: the address must expire before another box takes it.
await during(async () => {
  await third.start();
  const last = await holder();
  await last.kill();
  await holder(last);
  return boxes.filter((box) => box !== last);
});
process.exit(0);
