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
  zigbee: ["zigbee2mqtt/#", "homeassistant/#"],
};
const LOCK = "zigbee2mqtt/lock/set";
const CONFIG = "homeassistant/switch/porch/light/config";

async function open(mqtt = "") {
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
mqtt: { port: ${port}, username: shared, password: shared-password, role: device${mqtt} }
http: { port: 0 }
log: { level: error }
plain: { families: [tasmota, zigbee2mqtt, homeassistant] }`;
  const { gateway, close } = await runGateway(loadConfig(text, "tardigrade.yaml"));
  onTestFinished(() => close().then(() => rmSync(data, { recursive: true })));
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
    const send = (topic: string, json: unknown) =>
      client.publishAsync(topic, JSON.stringify(json), { qos: 1 });
    return { client, heard, send };
  };
  return { gateway, logIn };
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

const [READ, CHANGE] = ["errors", "silence/add"].map((verb) => [`request/${verb}`, `response/${verb}`]) as [
  string[],
  string[],
];

test.each([
  [
    "everybody whose role allows the request",
    "",
    { first: [...READ, ...CHANGE], second: [...READ, ...CHANGE], viewer: READ },
  ],
  [
    "only its caller with privateResponses",
    ", privateResponses: true",
    { first: [READ[1], CHANGE[1]], second: [], viewer: [] },
  ],
])("a response reaches %s", async (_, mqtt, expected) => {
  const { logIn } = await open(mqtt);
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
