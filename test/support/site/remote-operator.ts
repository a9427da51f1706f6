/**
 * Run in a network namespace of its own: an operator who can reach only the central broker works with a site
 * of three nodes, while the node that holds the uplink is killed.
 */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { DeviceSummary } from "../../../host/model/service/devices.ts";
import type { FirmwareView } from "../../../host/model/service/rollouts.ts";
import type { GatewayInfo } from "../../../host/model/service/service.ts";
import { lanAddress, plugIn, within } from "../namespaces.ts";
import { MAIN, run } from "../processes.ts";
import { background, folder, joinNodees, type LanNode, plugBoxes, step } from "./lan-site.ts";

const PASSWORD = "password-of-the-test";
const CENTRE = `mqtt://${lanAddress(1)}:1884`;
const BOARDS = 3;
const FILES = {
  passwords: "",
  "mosquitto.conf": `user root\nlistener 1884 ${lanAddress(1)}\npassword_file passwords\nacl_file acl\n`,
  acl: `user farm\ntopic tardi/farm/#
user ana\ntopic read tardi/#\ntopic write tardi/+/bridge/request/#
user vera\ntopic read tardi/#\ntopic write tardi/+/bridge/request/devices\n`,
  "app.ts": `import { every, metric, onCommand } from "tardigrade/firmware";
const level = metric("level", "1");
let runs = 0;
export function setup(): void {
  every(500, () => level.record(1));
  onCommand("count", (args) => args.answer(++runs));
}\n`,
};
process.env.TARDIGRADE_MQTT_PASSWORD = PASSWORD;
for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
for (const user of ["farm", "ana", "vera"])
  await run("mosquitto_passwd", ["-b", "passwords", user, PASSWORD], { cwd: folder });

const nodes = await plugBoxes();
const office = await plugIn(60);
const onlyCentre = `type filter hook output priority 0; policy drop; ip daddr ${lanAddress(1)} tcp dport 1884 accept;`;
await within(office, ["nft", `table ip wall { chain output { ${onlyCentre} }; }`]);
const tardi = (line: string): Promise<string> =>
  within(office, [process.execPath, MAIN, ...line.split(" ")], { cwd: folder });
const as = async (user: string, line: string) =>
  JSON.parse(await tardi(`${line} --url ${CENTRE} --site farm --username ${user} --json`));
const setVersion = (version: string): void =>
  writeFileSync(
    join(folder, "app.json"),
    JSON.stringify({
      name: "lamp",
      language: "typescript",
      version,
      capabilities: ["telemetry", "commands"],
    }),
  );
await tardi("key new");
setVersion("1.0.0");
await tardi("build app.ts --trust release.pub --out image");
setVersion("1.1.0");
await tardi("release app.ts --settle 3s");

background(["mosquitto", "-c", "mosquitto.conf"]);
nodes[0].configure([
  "site: farm",
  `mqtt: { host: 0.0.0.0, tls: false, username: boards, password: ${PASSWORD} }`,
  `forward: { url: "${CENTRE}", username: farm, password: ${PASSWORD}, requests: operator, batch: {} }`,
]);
await joinNodees(nodes);
const local = `--url mqtt://${lanAddress(nodes[1].id)} --site farm --username boards`;
background([
  process.execPath,
  MAIN,
  ...`boards run --image image --prefix lamp --count ${BOARDS} ${local}`.split(" "),
]);
await assert.rejects(tardi(`devices ${local}`), /BROKER_UNREACHABLE/);

const allRun = async (wanted: string): Promise<boolean> => {
  const devices: DeviceSummary[] = await as("ana", "devices");
  return devices.filter(({ state, version }) => state === "online" && version === wanted).length === BOARDS;
};
await step("the operator lists the devices", () => allRun("1.0.0"));
assert.equal((await as("vera", "devices")).length, BOARDS);
await assert.rejects(as("vera", "command lamp-01 count"), /FORBIDDEN/);
const lamps = ["lamp-01", "lamp-02", "lamp-03"];
for (const lamp of lamps) assert.equal((await as("ana", `command ${lamp} count`)).result, 1);
await as("ana", `device tag lamps ${lamps.join(" ")}`);

const infos = await Promise.all(nodes.map((node) => node.get<GatewayInfo>("/api/info")));
const holder = nodes[infos.findIndex(({ forwarder }) => forwarder?.connected)] as LanNode;
const rollout = as("ana", "update tag:lamps lamp-1.1.0.wasm --watch 3s");
await step(
  "the rollout has begun",
  async () => ((await as("ana", "rollout")) as FirmwareView).rollouts.length > 0,
);
assert.match(await holder.tardi("audit"), /uplink for ana.*command count/);
assert.notEqual((await holder.get<FirmwareView>("/api/firmware")).rollouts[0]?.state, "done");
await holder.kill();
await step(
  "another node answers through the uplink",
  async () => (await as("ana", "devices")).length === BOARDS,
);
assert.equal((await rollout).state, "done");
await step("every board runs the release", () => allRun("1.1.0"));
assert.equal((await as("ana", "command lamp-01 count")).result, 1);

for (const node of nodes) {
  await node.kill();
  const file = join(node.folder, "tardigrade.yaml");
  writeFileSync(file, readFileSync(file, "utf8").replace("requests: operator", "requests: viewer"));
}
await Promise.all(nodes.map((node) => node.start()));
await step("the site is back with the role viewer", () => allRun("1.1.0"));
await assert.rejects(as("ana", "command lamp-01 count"), /gives its uplink the role viewer/);
process.exit(0);
