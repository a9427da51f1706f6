/**
 * Run in a network namespace of its own. Plain clients at the virtual address and a board at a node's own,
 * each with its own password; that node loses its power, and later the other gateways are killed.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { MqttLink } from "../../../boards/simulators/virtual/mqtt-link.ts";
import { lanAddress, setCable, within } from "../namespaces.ts";
import { ROOT } from "../processes.ts";
import { joinNodees, type LanNode, plugBoxes, step } from "./lan-site.ts";

const VIRTUAL = lanAddress(250);
/** So many that each node serves some. */
const METERS = Array.from({ length: 9 }, (_, index) => `m${index}`);

const nodes = await plugBoxes();
const [attic] = nodes;
attic.configure([
  "mqtt: { host: 0.0.0.0, tls: false }",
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
await joinNodees(nodes, [
  `virtualAddress: { hook: [${join(ROOT, "docs/examples/virtual-address/hook.sh")}, ${VIRTUAL}, eth0] }`,
]);

async function holder(former?: LanNode): Promise<LanNode> {
  const has = async ({ host }: LanNode): Promise<boolean> =>
    (await within(host, ["ip", "addr"])).includes(VIRTUAL);
  let found: LanNode | undefined;
  await step("a box holds the virtual address", async () => {
    for (const node of nodes) if (node !== former && (await has(node))) found = node;
    return found !== undefined;
  });
  for (const node of nodes) assert.equal(await has(node), node === found);
  return found as LanNode;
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

/** The meters speak all the while; afterwards each node that lives has all that was acknowledged. */
async function during(work: () => Promise<readonly LanNode[]>): Promise<void> {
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
    for (const node of live)
      for (const meter of METERS) {
        const path = `/api/devices/meter-${meter}/telemetry?metric=n&resolution=raw&limit=10000&from=0`;
        const { points } = await node.get<{ readonly points: readonly { readonly value: number }[] }>(path);
        if (new Set(points.map(({ value }) => value)).size !== said) return false;
      }
    return true;
  });
}

await during(async () => {
  await step("the board is connected", () => boardConnections > 0);
  return nodes;
});
await during(async () => {
  const before = boardConnections;
  setCable(first.id, "down");
  await first.kill();
  await Promise.all([holder(first), step("the board has moved", () => boardConnections > before)]);
  return nodes.filter((node) => node !== first);
});
await during(async () => {
  setCable(first.id, "up");
  await first.start();
  return nodes;
});
// The client keeps its connection this time, while some of its meters have no gateway.
const second = await holder();
const third = nodes.find((node) => node !== first && node !== second) as LanNode;
await during(async () => {
  await third.kill();
  const until = said + 8;
  await step("the meters have spoken to a dead box", () => said >= until);
  return nodes.filter((node) => node !== third);
});
// No hook runs and the machine lives on: the address must expire before another node takes it.
await during(async () => {
  await third.start();
  const last = await holder();
  await last.kill();
  await holder(last);
  return nodes.filter((node) => node !== last);
});
process.exit(0);
