/** What the log-ins of a real gateway can make it do, and what they hear of each other. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync, type IClientOptions } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { Credentials } from "../../../host/server/access/credentials.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { until } from "../../support/until.ts";

const GRANTS = {
  porch: ["porch/#", "homeassistant/+/porch/#", "tasmota/discovery/AABBCC/#", "tele/porch/#"],
  zigbee: ["zigbee2mqtt/#", "homeassistant/#", "lock/#"],
};
const LOCK = "zigbee2mqtt/lock/set";
const CONFIG = "homeassistant/switch/porch/light/config";

async function open() {
  const data = mkdtempSync(join(tmpdir(), "tardi-grants-"));
  const [port, credentials] = [await freePort(), new Credentials(data, () => undefined)];
  const passwords: Record<string, string> = { shared: "shared-password" };
  for (const [id, topics] of Object.entries(GRANTS)) passwords[id] = await credentials.addDevice(id, topics);
  for (const [name, role] of [
    ["first", "operator"],
    ["second", "operator"],
    ["viewer", "viewer"],
  ] as const)
    passwords[name] = String(await credentials.accounts.addUser(name, role, undefined));
  const text = `
data: ${data}
mqtt: { port: ${port}, username: shared, password: shared-password }
http: { port: 0 }
log: { level: error }
plain: { families: [tasmota, zigbee2mqtt, homeassistant] }`;
  const start = () => runGateway(loadConfig(text, "tardigrade.yaml"));
  let running = await start();
  const restart = async (meanwhile: () => Promise<void>) => {
    await running.close();
    await meanwhile();
    running = await start();
    return running.gateway;
  };
  onTestFinished(() => running.close().then(() => rmSync(data, { recursive: true })));
  const logIn = async (username: string, more: IClientOptions = {}) => {
    const options = {
      username,
      password: String(passwords[username]),
      protocolVersion: 5,
      reconnectPeriod: 0,
    } as const;
    const client = await connectAsync(`mqtt://127.0.0.1:${port}`, { ...options, ...more });
    onTestFinished(() => client.endAsync(true));
    const heard: string[] = [];
    client.on("message", (topic) => heard.push(topic.replace("tardi/home/bridge/", "")));
    const send = (topic: string, json: unknown, retain = false) =>
      client.publishAsync(topic, JSON.stringify(json), { qos: 1, retain });
    return { client, heard, send };
  };
  return { gateway: running.gateway, logIn, credentials, restart };
}

test("a discovery message can name only its sender's topics", async () => {
  const { gateway, logIn } = await open();
  const [porch, zigbee, shared] = [await logIn("porch"), await logIn("zigbee"), await logIn("shared")];
  await zigbee.client.subscribeAsync(["zigbee2mqtt/+/set", "homeassistant/switch/#"]);
  const own = {
    name: "light",
    stat_t: "porch/light",
    cmd_t: "porch/light/set",
    pl_on: 1,
    pl_off: 0,
    dev: { ids: "porch" },
  };
  const foreign: [string, object][] = [
    [CONFIG, { ...own, cmd_t: LOCK }],
    [CONFIG, { ...own, "~": "zigbee2mqtt/lock", cmd_t: "~/set" }],
    [CONFIG, { ...own, stat_t: "+/light" }],
    [CONFIG, { ...own, avty: [{ t: "alarm/armed" }] }],
    ["homeassistant/device/porch/config", { cmps: { a: { ...own, p: "cover", set_pos_t: LOCK } } }],
    ["tasmota/discovery/AABBCC/config", { t: "freezer", ft: "%prefix%/%topic%/" }],
    ["tasmota/discovery/AABBCC/config", { t: "p", ft: "%prefix%", tp: ["cmnd/freezer", "porch", "porch"] }],
  ];
  for (const [topic, config] of foreign)
    await expect(porch.send(topic, config)).rejects.toThrow("Not authorized");
  await expect(shared.send(CONFIG, { ...own, cmd_t: LOCK })).rejects.toThrow("Not authorized");
  expect(gateway.errors()[0]?.last[0]?.message).toContain(`may not use "${LOCK}", which its message`);
  const will = { topic: CONFIG, payload: JSON.stringify({ ...own, cmd_t: LOCK }) };
  (await logIn("porch", { will, clientId: "dying" })).client.stream.destroy();
  await logIn("porch", { clientId: "dying" });

  await shared.send("homeassistant/fan/x/config", { cmd_t: "fan/set" });
  await porch.send("tasmota/discovery/AABBCC/config", { t: "porch", ft: "%prefix%/%topic%/" });
  await porch.client.subscribeAsync("porch/+/set");
  await porch.send(CONFIG, own);
  await porch.send("porch/light", 0);
  await zigbee.send("zigbee2mqtt/probe", { temperature: 4 });
  await until("two devices", () => gateway.devices().length === 2);
  await gateway.setDesired("ha-porch", { light: true });
  await until("the command", () => porch.heard.includes("porch/light/set"));
  expect(zigbee.heard).toEqual([CONFIG]);
});

test("a revoked device's discovery messages are removed, also if the gateway was stopped", async () => {
  const { gateway: first, logIn, credentials, restart } = await open();
  const [porch, zigbee] = [await logIn("porch"), await logIn("zigbee")];
  const other = "homeassistant/switch/porch/lock/config";
  const config = (id: string) => ({
    name: "on",
    stat_t: `${id}/on`,
    cmd_t: `${id}/set`,
    pl_on: 1,
    dev: { ids: id },
  });
  await porch.send(CONFIG, config("porch"), true);
  await zigbee.send(other, config("lock"), true);
  await porch.send("porch/on", 1);
  await zigbee.send("lock/on", 1);
  await until("two devices", () => first.devices().length === 2);
  const gateway = await restart(() => credentials.accounts.revoke("device", "porch"));
  await until("the device is gone", () => !gateway.devices().some(({ id }) => id === "ha-porch"));
  const viewer = await logIn("viewer");
  await viewer.client.subscribeAsync("homeassistant/switch/#");
  await until("the other message", () => viewer.heard.length > 0);
  expect([viewer.heard, gateway.devices().map(({ id }) => id)]).toEqual([[other], ["ha-lock"]]);
});

test("the password that devices share commands nothing", async () => {
  const shared = await (await open()).logIn("shared");
  for (const topic of ["tardi/home/bridge/request/shadow/set", "tardi/home/pump/set", "cmnd/pump/POWER"])
    await expect(shared.send(topic, {}), topic).rejects.toThrow("Not authorized");
});

test("a response reaches only its caller, and nobody hears a request", async () => {
  const expected = { first: ["response/errors", "response/silence/add"], second: [], viewer: [] };
  const { logIn } = await open();
  const listeners = await Promise.all(Object.keys(expected).map((name) => logIn(name)));
  for (const { client } of listeners)
    await client.subscribeAsync([
      "tardi/home/bridge/request/#",
      `$share/${client.options.username}/tardi/home/bridge/response/#`,
      "end",
    ]);
  const caller = await logIn("first");
  await caller.send("tardi/home/bridge/request/errors", {});
  await caller.send("tardi/home/bridge/request/silence/add", { match: {}, forMs: 60_000 });
  await until("the response", () => listeners[0]?.heard.includes("response/silence/add") === true);
  await caller.send("end", 0);
  await until("the last message", () => listeners.every(({ heard }) => heard.includes("end")));
  expect(listeners.map(({ heard }) => heard.sort())).toEqual(
    Object.values(expected).map((topics) => [...topics, "end"].sort()),
  );
});
