/** The embedded broker's ports: whom each admits, which keys it shows, and whom it reports. */

import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { connectAsync, type IClientOptions } from "mqtt";
import { afterAll, expect, onTestFinished, test } from "vitest";
import type { Member } from "../../../host/cluster/members/member.ts";
import { loadConfig } from "../../../host/config/load.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { Credentials } from "../../../host/server/access/credentials.ts";
import {
  LINES_MAX,
  LOG_PERIOD_MS,
  REFUSED_CLIENTS_MAX,
  RefusedClients,
} from "../../../host/server/access/refused-clients.ts";
import { merge, USED_RANK } from "../../../host/server/authority/authorities.ts";
import { prepareAuthority } from "../../../host/server/authority/authority.ts";
import {
  authorityPath,
  changeAuthorities,
  createAuthority,
  serverKeyPath,
} from "../../../host/server/authority/files.ts";
import { gatewayOfFolder } from "../../../host/server/data/folder-gateway.ts";
import { findWeaknesses } from "../../../host/server/doctor/weaknesses.ts";
import { systemMachine } from "../../../host/server/machine/machine.ts";
import { openNode } from "../../../host/server/node/open-node.ts";
import { settingsFor } from "../../../host/server/site/settings/common-keys.ts";
import { scratchFolder } from "../../support/command-line.ts";

const root = scratchFolder();
const data = join(root, "data");
const host = "127.0.0.1";
const PATIENCE = { timeout: 60_000 };
const [main = 0, plain = 0, forUsers = 0] = await freePorts(3);
const credentials = new Credentials(data);
const passwords: Record<string, string | undefined> = {
  ana: await credentials.accounts.addUser("ana", "admin", undefined),
  pot: await credentials.addDevice("pot", []),
  plug: await credentials.addDevice("plug", ["tele/plug/#"]),
  all: "the-shared-password",
};
const configOf = (text: string, folder = data) => ({
  ...loadConfig(`log: { level: silent }\n${text}`, "test"),
  data: folder,
});
const config = configOf(`authority: {}
limits: { mqttClients: 4 }
mqtt:
  port: ${main}
  tls: { cert: auto, key: auto }
  username: all
  password: ${passwords.all}
  allow: [boards, devices, shared]
  listeners: [{ port: ${plain}, tls: false }, { port: ${forUsers}, tls: true, allow: [users] }]`);
const node = await openNode(config, systemMachine());
afterAll(() => node.close());
const ca = readFileSync(authorityPath(data));

async function logIn(port: number, username: string, more: IClientOptions = {}) {
  const login = username === "" ? {} : { username, password: passwords[username] ?? "x", clientId: username };
  const url = `${port === plain ? "mqtt" : "mqtts"}://${host}:${port}`;
  const client = await connectAsync(url, { ...login, ca, protocolVersion: 5, reconnectPeriod: 0, ...more });
  onTestFinished(() => client.endAsync());
  return client;
}

const outcome = (...args: Parameters<typeof logIn>) =>
  logIn(...args).then(
    (client) => client.endAsync().then(() => "ok"),
    () => node.refused.list()[0]?.reason,
  );

test.each([
  ["ana", "users-not-allowed", "users-not-allowed", "ok"],
  ["pot", "ok", "boards-not-allowed", "boards-not-allowed"],
  ["plug", "ok", "ok", "devices-not-allowed"],
  ["all", "ok", "shared-not-allowed", "shared-not-allowed"],
  ["a-misplaced-secret", "unknown-name", "unknown-name", "unknown-name"],
  ["", "no-login", "no-login", "no-login"],
])("each port admits '%s' only if it allows that kind of log-in", async (name, ...expected) => {
  expect([await outcome(main, name), await outcome(plain, name), await outcome(forUsers, name)]).toEqual(
    expected,
  );
  expect(node.refused.list().map(({ name }) => name)).not.toContain("a-misplaced-secret");
});

test("a token counts as a user, whatever name comes with it", async () => {
  const { token: password } = await credentials.accounts.addToken("script", "admin", undefined);
  await expect.poll(() => outcome(forUsers, "any", { password }), PATIENCE).toBe("ok");
  expect(await outcome(plain, "any", { password })).toBe("users-not-allowed");
  expect(await outcome(plain, "plug", { password })).toBe("wrong-password");
});

test("a role means the same on a further port", async () => {
  const { token: password } = await credentials.accounts.addToken("wall", "viewer", undefined);
  await expect.poll(() => outcome(forUsers, "any", { password }), PATIENCE).toBe("ok");
  const viewer = await logIn(forUsers, "any", { password });
  await viewer.subscribeAsync("tardi/home/+/telemetry");
  for (const topic of ["cmnd/plug/POWER", "tardi/home/plug/set"])
    await expect(viewer.publishAsync(topic, "{}", { qos: 1 })).rejects.toThrow("Not authorized");
  await (await logIn(forUsers, "ana")).publishAsync("cmnd/plug/POWER", "ON", { qos: 1 });
});

test("a packet beyond the limit ends a connection on a further port", async () => {
  const plug = await logIn(plain, "plug", { protocolVersion: 4 });
  plug
    .on("error", () => undefined)
    .publish("tele/plug/STATE", Buffer.alloc(config.limits.mqttPacketBytes + 1));
  await expect.poll(() => plug.connected, PATIENCE).toBe(false);
});

test("without TLS a device has only its topics, and stays connected until its password is revoked", async () => {
  passwords.lamp = await credentials.addDevice("lamp", ["tele/lamp/#"]);
  await expect.poll(() => outcome(plain, "lamp"), PATIENCE).toBe("ok");
  const will = { topic: "tardi/home/plug/availability", payload: "offline" };
  expect(await outcome(plain, "plug", { will })).toBe("boards-not-allowed");
  const plug = await logIn(plain, "plug");
  for (const topic of ["tele/lamp/STATE", "tardi/home/plug/up"])
    await expect(plug.publishAsync(topic, "", { qos: 1 })).rejects.toThrow("Not authorized");
  await expect(plug.subscribeAsync("tardi/home/plug/down")).rejects.toThrow("Not authorized");
  const lamp = await logIn(plain, "lamp");
  await credentials.accounts.revoke("device", "lamp");
  await expect.poll(() => lamp.connected, PATIENCE).toBe(false);
  await plug.publishAsync("tele/plug/STATE", "{}", { qos: 1 });
});

test("all ports share the limit of clients", async () => {
  for (const clientId of "abcd") await logIn(main, "plug", { clientId });
  expect(await outcome(plain, "plug")).toBe("too-many-clients");
});

test("wrong passwords are limited without TLS too, and cannot lock a user out there", async () => {
  const password = "not-the-right-password";
  await expect
    .poll(() => outcome(plain, "plug", { password }), { ...PATIENCE, interval: 1 })
    .toBe("too-many-failures");
  for (let left = 30; left > 0; left -= 1)
    expect(await outcome(plain, "ana", { password })).toBe("users-not-allowed");
  expect(await outcome(forUsers, "ana")).toBe("ok");
});

const secure = (more: ConnectionOptions) =>
  connectTls({ host, port: main, ca, maxVersion: "TLSv1.2", ...more });

test.each<[string, () => Socket]>([
  ["tls-expected", () => connect(main, host).end(Buffer.from("100d00044d5154540402003c000161", "hex"))],
  ["tls-unexpected", () => secure({ port: plain })],
  ["tls-version", () => secure({ minVersion: "TLSv1", maxVersion: "TLSv1.1", ciphers: "ALL:@SECLEVEL=0" })],
  ["tls-cipher", () => secure({ ciphers: "AES128-GCM-SHA256" })],
  ["tls-untrusted", () => secure({ ca: [], maxVersion: "TLSv1.3" })],
  ["bad-connect", () => connect(plain, host).end(Buffer.from("1003ffffff", "hex"))],
])("a connection that fails with %s is listed with its address", async (reason, open) => {
  open()
    .on("error", () => undefined)
    .resume();
  await expect.poll(() => node.refused.list()[0], PATIENCE).toMatchObject({ reason, address: host });
});

test("a probe of a port is not listed", async () => {
  const before = node.refused.list();
  for (const port of [main, plain]) await once(connect(port, host).end().resume(), "close");
  await logIn(main, "pot");
  expect(node.refused.list()).toEqual(before);
});

test("ECDSA is preferred, and both keys outlast a renewal and the loss of either of their files", async () => {
  const shown = async (options: ConnectionOptions) => {
    const socket = secure(options);
    await once(socket, "secureConnect");
    const { bits, pubkey, serialNumber } = socket.getPeerCertificate();
    socket.end();
    return { bits, pubkey, serialNumber };
  };
  const all = () =>
    Promise.all([
      shown({}),
      shown({ maxVersion: "TLSv1.3" }),
      shown({ port: forUsers, ciphers: "ECDHE-RSA-AES128-GCM-SHA256" }),
    ]);
  const before = await all();
  expect(before.map(({ bits }) => bits)).toEqual([256, 256, 2048]);
  // Version 0.4.0 did not have this file.
  rmSync(join(data, "gateway-ecdsa.key"));
  await prepareAuthority(config, Date.now());
  for (const kind of ["ecdsa", "rsa"] as const) writeFileSync(serverKeyPath(data, kind), "");
  node.certificates.look();
  expect(await all()).toEqual(
    before.map((one) => ({ ...one, serialNumber: expect.not.stringMatching(one.serialNumber) })),
  );
});

test("another node's authority raises an alert, and this node's clients still connect", async () => {
  await changeAuthorities(data, (all) =>
    merge(all, { trusted: [{ ...createAuthority("home"), rank: USED_RANK }] }),
  );
  node.certificates.look();
  expect(node.gateway.errorMonitor.alerts().map(({ id }) => id)).toContain("authorities");
  expect(await outcome(main, "pot")).toBe("ok");
});

test("the list and the log are bounded, and hold only printable text", () => {
  let nowMs = 0;
  const lines: string[] = [];
  const refused = new RefusedClients(
    { wallMs: () => 0, monotonicMs: () => nowMs },
    { warn: (line) => void lines.push(line) },
  );
  const add = (address: string) =>
    refused.add({ reason: "tls-expected", address, clientId: "a\n\u001b\u202e".repeat(99) });
  for (let at = 0; at < 3; at += 1) add("same");
  expect(refused.list()).toMatchObject([{ count: 3, clientId: "a???".repeat(16) }]);
  expect(lines).toEqual([expect.stringContaining("mqtt.listeners")]);
  for (let at = 0; at < 1000; at += 1) add(`${at}`);
  expect([refused.list().length, lines.length]).toEqual([REFUSED_CLIENTS_MAX, LINES_MAX]);
  nowMs += LOG_PERIOD_MS;
  add("same");
  expect(lines).toHaveLength(LINES_MAX + 1);
});

test("a further port requires a log-in on an open gateway, and a taken one leaves no other open", async () => {
  const [first = 0, second = 0] = await freePorts(2);
  const open = (port: number) =>
    openNode(
      configOf(`mqtt: { port: ${first}, listeners: [{ port: ${port}, tls: false }] }`, join(root, "open")),
      systemMachine(),
    );
  await expect(open(plain)).rejects.toMatchObject({ code: "PORT_IN_USE" });
  onTestFinished((await open(second)).close);
  await (await connectAsync({ host, port: first })).endAsync();
  await expect(connectAsync({ host, port: second, reconnectPeriod: 0 })).rejects.toThrow("Not authorized");
});

test.each([
  ["listeners: [{ port: 1883, tls: false }]", "is the same as mqtt.port"],
  ["listeners: [{ port: 8883, tls: true }]", "needs mqtt.tls"],
  ["allow: [admins]", "users"],
  ["mode: external, url: 'mqtt://broker.example', allow: [users]", "is for the embedded broker"],
])("the configuration %s is refused with a remedy", (keys, message) => {
  expect(() => configOf(`mqtt: { ${keys} }`)).toThrow(message);
});

test("tardi doctor warns of users without TLS, and a joining node gets the listeners", () => {
  const weak = configOf("mqtt: { listeners: [{ host: 0.0.0.0, port: 1884, tls: false, allow: [users] }] }");
  expect(findWeaknesses(weak).map(({ check }) => check)).toEqual(["MQTT listener encryption"]);
  const { allow, listeners } = config.mqtt;
  expect(settingsFor(config, { address: `${host}:7300` } as Member).mqtt).toMatchObject({ allow, listeners });
});

test("commands in the gateway's folder use a port that allows users", () => {
  const file = join(root, "tardigrade.yaml");
  const http = "{ port: 8086, protocol: http, tls: false, allow: [users] }";
  writeFileSync(
    file,
    `mqtt: { allow: [boards], listeners: [${http}, { port: 1884, tls: false, allow: [users] }] }`,
  );
  expect(gatewayOfFolder({ config: file, data }).url).toBe("mqtt://127.0.0.1:1884");
});
