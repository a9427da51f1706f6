// @needs mosquitto
/** The embedded broker, and mosquitto with the files that we generate, enforce the same access rules. */

import { connectAsync, type MqttClient } from "mqtt";
import { describe, expect, test } from "vitest";
import { brokerLogin } from "../../../host/access/broker-login.ts";
import { openEmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { systemSecrets } from "../../../host/io/secrets.ts";
import { aclFile, passwordFile, topicRules } from "../../../host/server/access/acl.ts";
import { somePeople, testAccess } from "../../support/gateway/access.ts";
import { startMosquitto } from "../../support/mqtt/brokers.ts";
import { quietLogger, RecordingMeter } from "../../support/quiet.ts";
import { until } from "../../support/until.ts";

const people = await somePeople();
const rules = topicRules("lab");

interface Server {
  readonly port: number;
  close(): Promise<void>;
}

async function embedded(): Promise<Server> {
  const { access } = testAccess(systemClock(), { access: people.access });
  const broker = await openEmbeddedBroker({
    port: 0,
    rules,
    authenticate: brokerLogin({ access, required: false }),
    meter: new RecordingMeter(),
    logger: quietLogger,
  });
  return broker;
}

const GATEWAY = "a-secret-of-the-gateway";
async function mosquitto(): Promise<Server> {
  return startMosquitto({
    acl: aclFile("lab", { gateway: "tardigrade" }, people.access),
    passwords: `${passwordFile(people.access)}tardigrade:${systemSecrets().mosquittoHash(GATEWAY)}\n`,
    anonymous: false,
  });
}

/** The same attacks on both. */
describe.each([
  ["embedded", embedded],
  ["mosquitto", mosquitto],
] as const)("devices with credentials on the %s broker", (_name, start) => {
  const open = (server: Server, username: string | undefined, password: string, clientId = username ?? "x") =>
    connectAsync(`mqtt://127.0.0.1:${server.port}`, {
      clientId,
      reconnectPeriod: 0,
      ...(username === undefined ? {} : { username, password }),
    });

  test("a device publishes for itself only and reads nobody's commands", async () => {
    const server = await start();
    const clients: MqttClient[] = [];
    const client = async (name: string, password: string, clientId = name): Promise<MqttClient> => {
      const opened = await open(server, name, password, clientId);
      clients.push(opened);
      return opened;
    };
    try {
      await expect(open(server, undefined, "")).rejects.toThrow();
      await expect(open(server, "pot", "guess")).rejects.toThrow();
      await expect(open(server, "nobody", "guess")).rejects.toThrow();
      const pot = await client("pot", people.devices.pot);
      const spy = await client("plug", people.devices.plug, "DVES_12");
      const vera = await client("vera", people.watcher);
      const seen: string[] = [];
      for (const [who, mqtt] of Object.entries({ pot, spy, vera })) {
        mqtt.on("message", (topic, payload) => seen.push(`${who} ${topic} ${payload}`));
      }
      await vera.subscribeAsync("tardi/lab/#");
      for (const filter of ["tardi/lab/pot/down", "tardi/lab/+/down", "tardi/lab/#", "#"]) {
        await spy.subscribeAsync(filter).catch(() => undefined);
      }
      await spy.subscribeAsync("cmnd/plug/#");
      await pot.subscribeAsync("tardi/lab/pot/down");
      // A broker may answer, drop, or end the connection of whoever publishes what it may not.
      const tries = async (name: string, password: string, topic: string): Promise<void> => {
        const thief = await open(server, name, password, `${name}-thief`);
        const ended = new Promise<void>((resolve) => thief.once("close", () => resolve()));
        await Promise.race([thief.publishAsync(topic, "stolen", { qos: 1 }), ended]);
        await thief.endAsync(true);
      };
      for (const channel of ["/availability", "/up", "", "/set", "/down"]) {
        await tries("plug", people.devices.plug, `tardi/lab/pot${channel}`);
      }
      for (const channel of ["/availability", "/set"])
        await tries("vera", people.watcher, `tardi/lab/pot${channel}`);
      await pot.publishAsync("tardi/lab/pot/availability", "online", { qos: 1 });
      await spy.publishAsync("tele/plug/SENSOR", "mine", { qos: 1 });
      await spy.publishAsync("cmnd/plug/x", "mine", { qos: 1 });
      await until("what is allowed arrives", () => seen.length >= 2);
      // With overlapping subscriptions a message may come twice.
      expect([...new Set(seen)].filter((line) => !line.startsWith("spy tele/plug/")).sort()).toEqual([
        "spy cmnd/plug/x mine",
        "vera tardi/lab/pot/availability online",
      ]);
    } finally {
      for (const opened of clients) await opened.endAsync(true);
      await server.close();
    }
  });
});

test("mosquitto passes a change of Wi-Fi settings from an admin, and not from an operator", async ({
  onTestFinished,
}) => {
  const mosquitto = systemSecrets().mosquittoHash(GATEWAY);
  const users = (["operator", "admin"] as const).map((role) => ({
    name: role,
    role,
    mosquitto,
    createdMs: 0,
  }));
  const access = { ...people.access, users };
  const acl = aclFile("lab", { gateway: "tardigrade" }, access);
  const server = await startMosquitto({ acl, passwords: passwordFile(access), anonymous: false });
  onTestFinished(() => server.close());
  const logIn = async (username: string) => {
    const client = await connectAsync(`mqtt://127.0.0.1:${server.port}`, { username, password: GATEWAY });
    onTestFinished(() => client.endAsync(true));
    return client;
  };
  const listener = await logIn("admin");
  await listener.subscribeAsync("tardi/lab/bridge/request/#");
  const first = new Promise((resolve) =>
    listener.once("message", (_topic, payload) => resolve(String(payload))),
  );
  for (const { name } of users)
    await (await logIn(name)).publishAsync("tardi/lab/bridge/request/wifi/change", name, { qos: 1 });
  expect(await first).toBe("admin");
});

test("mosquitto refuses a user that is limited to tags, even if it still has the password", async () => {
  const users = people.access.users.map((user) => ({ ...user, tags: ["acme"] }));
  const access = { ...people.access, users };
  expect(passwordFile(access)).not.toContain("vera");
  const server = await startMosquitto({
    acl: aclFile("lab", { gateway: "tardigrade" }, access),
    passwords: `${passwordFile(people.access)}tardigrade:${systemSecrets().mosquittoHash(GATEWAY)}\n`,
    // With the default of 0, mosquitto 2.0.11 disconnects a client whose message it denies.
    settings: { max_queued_messages: "100" },
    anonymous: false,
  });
  const heard: string[] = [];
  const listen = async (username: string, password: string): Promise<MqttClient> => {
    const client = await connectAsync(`mqtt://127.0.0.1:${server.port}`, {
      username,
      password,
      reconnectPeriod: 0,
    });
    client.on("message", (topic) => heard.push(`${username} ${topic}`));
    await client.subscribeAsync("#");
    return client;
  };
  const [gateway, vera] = [await listen("tardigrade", GATEWAY), await listen("vera", people.watcher)];
  try {
    for (const topic of ["bridge/request/devices", "pot/get", "vera/up"])
      await vera.publishAsync(`tardi/lab/${topic}`, "{}", { qos: 1 });
    await gateway.publishAsync("tardi/lab/pot", "{}", { qos: 1 });
    await until("the gateway hears itself", () => heard.includes("tardigrade tardi/lab/pot"));
    // The answer to this comes after any message.
    await vera.unsubscribeAsync("#");
    expect(heard).toEqual(["tardigrade tardi/lab/pot"]);
  } finally {
    await Promise.all([gateway.endAsync(true), vera.endAsync(true)]);
    await server.close();
  }
});
