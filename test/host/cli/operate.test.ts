// @module-tag slow
/** What an operator types and reads, against a real gateway with a virtual board and a third-party device. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterAll, expect, test } from "vitest";
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { VirtualSlots } from "../../../boards/simulators/virtual/slots.ts";
import { signingKey } from "../../../boards/toolchain/release/keys.ts";
import { configOf } from "../../../host/config/config-file.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { systemRandom } from "../../../host/io/random.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { LiveTable } from "../../../host/terminal/fleet-table.ts";
import { builtApp, systemModule } from "../../support/boards/board-rig.ts";
import { dialogue, outputOf, scratchFolder, tardi } from "../../support/command-line.ts";
import { until } from "../../support/until.ts";

const APP = "test/fixtures/apps/deferred/app.ts";
const folder = scratchFolder();
const [config, key] = [join(folder, "tardigrade.yaml"), join(folder, "release.key")];
const [port] = await freePorts(1);
const probe = createSocket("udp4").bind(0, "127.0.0.1");
await once(probe, "listening");
const gossipPort = probe.address().port;
await once(probe.close(), "close");
writeFileSync(
  config,
  `data: ${join(folder, "data")}
log: { level: silent }
mqtt: { port: ${port} }
http: { port: 0 }
plain: { families: [zigbee2mqtt] }
gossip: { token: ${"g".repeat(32)}, port: ${gossipPort}, name: barn }
gatewayTuning: [{ setting: store.syncDelayMs, min: 0, max: 1000, metric: syncs }]
alerts:
  rules: [{ name: hot, metric: temperature, above: 30, forSeconds: 0 }]
  receivers: [{ name: bus, type: mqtt, topic: alerts }]
`,
);
const gateway = await runGateway(configOf(config).config);
const url = `mqtt://127.0.0.1:${port}`;
const client = await connectAsync(url, { clientId: "pump" });
const { prints, fails, shows } = dialogue(`--url ${url}`);

await tardi(`key new ${key}`);
const { wasm, manifest, capabilities } = await builtApp(APP);
const board = new VirtualBoard({
  id: "pump",
  system: await systemModule(),
  image: { app: await WebAssembly.compile(wasm), name: manifest.name, version: "0.9.0", capabilities },
  slots: new VirtualSlots({ key: signingKey(readFileSync(key, "utf8")).publicKey }),
  clock: systemClock(),
  random: () => systemRandom().u32(),
  link: {
    kind: "message",
    send: (bytes) => Boolean(client.publish("tardi/home/pump/up", Buffer.from(bytes), { qos: 1 })),
  },
});
await client
  .on("message", (topic, bytes) => topic.endsWith("/down") && board.receive(bytes))
  .subscribeAsync("tardi/home/pump/down");
board.powerOn();
board.setLink(true);
for (const energy of [10, 12.5])
  await client.publishAsync("zigbee2mqtt/hall", JSON.stringify({ temperature: 35, energy }), { qos: 1 });
await until("the board's session", () => board.figures().sessionOpen);
const [hall = ""] = /\S+-hall/.exec(await tardi(`devices --url ${url}`)) ?? [];

afterAll(async () => {
  board.powerCut();
  await client.endAsync(true);
  await gateway.close();
});

test("a long command shows its progress, and then its result", async () => {
  const http = `http://127.0.0.1:${gateway.httpPort}/api/devices/pump/commands`;
  const send = (name: string, args = {}) =>
    fetch(http, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ name, args }),
    });
  const running = async () => (await (await fetch(http)).json()) as { percent?: number }[];
  let isShown = false;
  await client
    .on("message", (_, bytes) => (isShown ||= bytes.includes('"percent":40')))
    .subscribeAsync("tardi/home/bridge/response/commands/running");
  const waiting = prints(
    "command pump begin --timeout 100",
    /pump is running begin: 40 %\npump answered begin: 42/,
  );
  await until("its start", async () => (await running())[0]?.percent === 0);
  await send("progress", { to: 40 });
  await until("the command line has asked", () => isShown);
  await send("finish");
  await waiting;
  expect(await running()).toEqual([]);
});

test("health and recovery", async () => {
  await prints("health", /^Gateway: .*check.*resident +\d+ MB/s);
  await prints("health pump", /^pump: .*check/s);
  await prints("recovery", "No automatic recovery has been needed.");
  await prints("recovery on app pump", /app +pump +on/);
});

test("an alert is listed, explained, acknowledged and silenced", async () => {
  await shows("alerts", "temperature");
  const id = await prints("alerts", /Id +(.*hall.*)/);
  await prints("why", /hall.*\d+ % .*Ruled out if/s);
  await prints(`alerts ack ${id}`, /^Acknowledged: /);
  await fails("alerts silence --for 1h", "Name an alert");
  const silence = await prints(
    `alerts silence --device ${hall} --for 1h --comment painting`,
    /unshelve (\S+)/,
  );
  await prints("alerts", /shelved +device \S+hall: until .*: painting/);
  await prints(`alerts unsilence ${silence}`, "has ended");
  await prints("alerts test", "bus: sent");
});

test("the analyses say what they know after two readings", async () => {
  await prints("topology", /depends on.*pump/s);
  await prints(`forecast ${hall} energy --above 20`, /hall, energy: /);
  await fails("forecast pump", "Name a device and its metric");
  await fails("forecast pump level --below 3,2", "with a decimal point");
  await prints("odd", "too few readings yet");
  await prints("tuning", "this gateway: store.syncDelayMs from 0 to 1000, for less syncs.");
  await prints(`consumption ${hall} energy --by month`, /kWh.*2\.500/s);
});

test("gossip knows who has heard a device", async () => {
  const own = dialogue(`--config ${config}`);
  await own.shows("gossip", "pump");
  await own.prints("gossip", /barn +127\S+ +alive.*pump +\S*barn/s);
  await own.prints("gossip pump --json", '"device": "home/pump"');
  await own.fails("gossip nobody", 'has heard from "nobody"');
  writeFileSync(join(folder, "empty.yaml"), "");
  await dialogue().fails(
    `gossip --config ${folder}/empty.yaml --data ${folder}`,
    "There is no section gossip",
  );
});

test("the live table shows the newest readings", async () => {
  const table = new LiveTable(client, "home");
  expect(await outputOf(() => table.open(() => "q quits"))).toMatch(/site home.*q quits/s);
  await outputOf(() =>
    until("the readings", () => table.render(10).includes("35.0")).finally(() => table.close()),
  );
  expect([...table.devices.keys()]).toContain(hall);
});

test("a device is inspected, named, grouped and removed", async () => {
  await prints(`device inspect ${hall}`, /zigbee2mqtt\/hall.*temperature +metric temperature +35/s);
  await prints("device inspect pump", "no raw message from pump");
  await client.publishAsync("unknown/topic", "17", { qos: 1 });
  await prints("device inspect", /unknown\/topic +1 message.*\n17\nNo family/);
  await prints("device rename pump Cellar", "pump is called Cellar.");
  await prints("device place pump barn", "barn");
  await prints("device out-of-service pump", "is out of service");
  await prints("device in-service pump", "is in service");
  await prints("device tag wet pump", "wet");
  await fails("config apply wet limit=3", /No device was changed.*limit/);
  await prints(`device at pump ${new Date().toISOString()}`, /0\.9\.0/);
  await prints("device at pump 3d", "There is no record of pump");
  await prints("device untag wet pump", "wet");
  await prints(`device remove ${hall}`, "is removed");
  await fails("devices --seed a", "--seed needs --find");
  await prints("enrol", "Enrolment is off");
});

test("a release is signed, installed and listed", async () => {
  const file = join(folder, "next.wasm");
  const maker = dialogue(`--key ${key} --board virtual --settle 1s`);
  await prints("rollout", "There is no release yet");
  await maker.fails(`release ${APP} --out ${folder}/next.bin`, "one .wasm file");
  await maker.prints(
    `release ${APP} --out ${file}`,
    /deferred 1\.0\.0, sequence \d+, signed by .*virtual: \d+ bytes/s,
  );
  await fails(`update pump ${file} --metric flow`, "NAME:PERCENT");
  await fails(`update pump ${file} --site-hours night`, "two times of day");
  await prints(
    `update pump ${file} --watch 1s`,
    /Rollout 1 has started.*Rollout 1, deferred 1\.0\.0 to pump: done/s,
  );
  await prints("rollout", /deferred 1\.0\.0 +virtual +1/);
  expect(await tardi(`logs pump --no-follow --app ${APP} --url ${url}`)).not.toContain("exit 1");
  await fails(
    "logs pump --no-follow --app test/fixtures/apps/arguments/app.ts",
    "pump runs deferred 1.0.0, but",
  );
  await prints("rollout revert 1", /^Rollout 1, /);
});

test("an admin imports, joins and deletes history", async () => {
  for (const name of ["old", "new"])
    await client.publishAsync(`zigbee2mqtt/${name}`, '{"humidity":40}', { qos: 1 });
  const [old, next] = ["old", "new"].map((name) => hall.replace("hall", name));
  const file = join(folder, "logger.csv");
  const rows = Array.from(
    { length: 1000 },
    (_, at) => `${new Date(Date.now() - (at + 1) * 60_000).toISOString()};${at},5`,
  );
  writeFileSync(file, ["Time;Humidity (%)", ...rows].join("\r\n"));
  await shows(`history delete ${next} humidity --all --dry-run`, /humidity +1 /);
  await fails(`history import ${file}`, "--device");
  await fails(`history import ${file}.none`, "cannot be read");
  await prints(`history import ${file} --device ${old} --dry-run`, /humidity +1000 .*nothing has changed/s);
  await prints(`history import ${file} --device ${old}`, /humidity +1000 /);
  await prints(`history import ${file} --device ${old}`, /humidity +0 .*already: 1000/s);
  await prints(`history join ${old} ${next}`, /humidity +100[01] /);
  await fails(`history delete ${old} humidity`, "--all");
  await prints(`history delete ${old} humidity --all`, /humidity +1001 /);
  await fails(`history join ${old} ${next}`, "no metric in common");
});
