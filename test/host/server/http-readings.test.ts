/** Readings by HTTP: formats, log-ins, roles, limits, and when the answer comes. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { InfluxDB, Point } from "@influxdata/influxdb-client";
import { connectAsync } from "mqtt";
import { Agent, request } from "undici";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { STORE_MS } from "../../../host/api/ingest/http-listener.ts";
import { loadConfig } from "../../../host/config/load.ts";
import { nodeDisk } from "../../../host/io/disk.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import type { Disk } from "../../../host/io/seams.ts";
import { Credentials } from "../../../host/server/access/credentials.ts";
import { authorityPath } from "../../../host/server/authority/files.ts";
import { systemMachine } from "../../../host/server/machine/machine.ts";
import { openNode } from "../../../host/server/node/open-node.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { scratchFolder } from "../../support/command-line.ts";

const PATIENCE = { timeout: 60_000 };
const FORM = { "content-type": "application/x-www-form-urlencoded" };
const GZIP = { "content-encoding": "gzip" };
const data = join(scratchFolder(), "data");
const [mqtt = 0, plain = 0, secure = 0] = await freePorts(3);
const credentials = new Credentials(data);
const passwords: Record<string, string | undefined> = {
  ana: await credentials.accounts.addUser("ana", "admin", undefined),
  operator: (await credentials.accounts.addToken("script", "operator", undefined)).token,
  viewer: (await credentials.accounts.addToken("wall", "viewer", undefined)).token,
  pot: await credentials.addDevice("pot", []),
  red: await credentials.addDevice("red", ["meter/red", "spindle", "influx/red/#", "unread"]),
  hub: await credentials.addDevice("hub", ["spindle", "devices/spindle/+"]),
};
const config = loadConfig(
  `log: { level: silent }
authority: {}
limits: { mqttPacketBytes: 65536, mqttClients: 20 }
http: { requestsPerSecond: 100000 }
mqtt:
  port: ${mqtt}
  tls: { cert: auto, key: auto }
  listeners:
    - { port: ${plain}, protocol: http, tls: false }
    - { port: ${secure}, protocol: http, tls: true, allow: [users, devices] }
plain:
  families: [influx]
  rules:
    - { family: meter, topic: "meter/{device}", fields: [{ metric: n }, { path: door, state: door }, { path: "*", metric: "{1}" }] }
    - { family: spindle, topic: spindle, fields: [{ path: name, as: device }, { path: n, metric: n }] }`,
  "test",
);

/** Each sync of a file waits for this first. */
let beforeSync: (() => Promise<void>) | undefined;
let isFull = false;

function faultyDisk(folder: string): Disk {
  const disk = nodeDisk(folder);
  const open = disk.open.bind(disk);
  disk.open = async (...args) => {
    const file = await open(...args);
    const sync = file.sync.bind(file);
    file.sync = () => beforeSync?.().then(sync) ?? sync();
    const write = file.write.bind(file);
    file.write = (offset, bytes) => {
      if (isFull) throw new TardigradeError("DISK_FULL", "There is no room.");
      write(offset, bytes);
    };
    return file;
  };
  return disk;
}

const node = await openNode({ ...config, data }, { ...systemMachine(), disk: faultyDisk });
const ca = readFileSync(authorityPath(data));
const dispatcher = new Agent({ connect: { ca } });
afterAll(() => dispatcher.close().then(node.close));

async function send(path: string, body?: string | Buffer, { who = "red", port = plain, headers = {} } = {}) {
  const login = who === "" ? {} : { authorization: `Basic ${btoa(`${who}:${passwords[who]}`)}` };
  const response = await request(`http${port === secure ? "s" : ""}://127.0.0.1:${port}${path}`, {
    dispatcher,
    headers: { ...login, ...headers },
    ...(body !== undefined && { method: "POST", body }),
  });
  return `${response.statusCode} ${await response.body.text()}`.trim();
}

const pointsOf = (device: string, metric: string) =>
  node.gateway.history({
    device,
    metric,
    fromMs: 0,
    toMs: Date.now() + 1000,
    resolution: "raw",
    limit: 1000,
  });
const expectStored = (device: string, metric: string, values: readonly number[]) =>
  expect.poll(() => pointsOf(device, metric), PATIENCE).toMatchObject(values.map((value) => ({ value })));

async function logIn(username: string, more = {}) {
  const login = { username, password: passwords[username] ?? "", ca, ...more };
  const client = await connectAsync(`mqtts://127.0.0.1:${mqtt}`, { ...login, protocolVersion: 5 });
  onTestFinished(() => client.endAsync());
  return client;
}

test("JSON, a form, a number and a query reach the same rule, and subscribers see no password", async () => {
  const heard: string[] = [];
  const client = await logIn("ana", {
    clientId: "kept",
    clean: false,
    properties: { sessionExpiryInterval: 9 },
  });
  await client.on("message", (_, payload) => heard.push(`${payload}`)).subscribeAsync("meter/#", { qos: 1 });
  for (const body of ['{"n":1,"a":"="}', "n=2&a=b+c", "3"])
    expect(await send("/publish/meter/red", body, { headers: FORM })).toBe("200");
  expect(await send(`/publish/meter/red?u=red&p=${passwords.red}&n=4`, undefined, { who: "" })).toBe("200");
  await expectStored("meter-red", "n", [1, 2, 3, 4]);
  await expect
    .poll(() => heard, PATIENCE)
    .toEqual(['{"n":1,"a":"="}', '{"n":"2","a":"b c"}', "3", '{"n":"4"}']);
  await client.unsubscribeAsync("meter/#");
});

test("InfluxData's client writes a compressed batch, whose points keep their times and series", async () => {
  const influx = new InfluxDB({
    url: `http://127.0.0.1:${plain}`,
    token: `red:${passwords.red}`,
    ...PATIENCE,
  });
  const writer = influx.getWriteApi("any", "red", "us", { gzipThreshold: 0, maxRetries: 0 });
  const startMs = Date.now() - 600_000;
  const points = Array.from({ length: 150 }, (_, value) => ({ value, timeMs: startMs + value * 1000 }));
  for (const { value, timeMs } of points)
    for (const mast of ["a", "b"])
      writer.writePoint(
        new Point("m/s").tag("mast", mast).intField("value", value).timestamp(new Date(timeMs)),
      );
  await writer.close();
  await expect.poll(() => pointsOf("influx-red", "m-s-b"), PATIENCE).toMatchObject(points);
  expect(await send("/ping", undefined, { who: "" })).toBe("204");
});

test("a point that is sent again with its time is stored once", async () => {
  const line = (value: number) => `again value=${value} ${startMs + value}\n`;
  const startMs = Date.now() - 5000;
  for (const lines of [line(1) + line(3), line(1) + line(2) + line(3) + line(4)])
    expect(await send("/write?db=red&precision=ms", lines, { headers: FORM })).toBe("204");
  await expectStored("influx-red", "again", [1, 2, 3, 4]);
});

test.each([
  ["ana", 401, "users-not-allowed", 200],
  ["operator", 401, "users-not-allowed", 200],
  ["viewer", 401, "users-not-allowed", 403],
  ["pot", 401, "boards-not-allowed", 401],
  ["hub", 403, "http-forbidden", 403],
  ["", 401, "no-login", 401],
])(
  "'%s' gets %i without TLS, is listed as %s, and gets %i where users may write",
  async (who, first, reason, second) => {
    for (const [path, body] of [
      ["/publish/meter/red", '{"role":1}'],
      ["/write?db=red", "role v=1"],
      ["/api/v2/write?bucket=red", "role v=1"],
    ] as const) {
      expect(await send(path, body, { who })).toMatch(`${first} {`);
      expect(node.refused.list()[0]).toMatchObject({ reason, port: plain });
      expect((await send(path, body, { who, port: secure })).slice(0, 3).replace("204", "200")).toBe(
        `${second}`,
      );
    }
  },
);

test("not even an admin reaches the API or the gateway's own topics there", async () => {
  const admin = { who: "ana", port: secure };
  expect(await send("/api/devices", undefined, admin)).toMatch(/^404/);
  expect(await send("/publish/tardi/home/pot/set", "{}", admin)).toMatch(/^400/);
});

test("a payload may name another device only with a grant, by HTTP and by MQTT", async () => {
  const from = (name: string, n: number) => JSON.stringify({ name, n });
  expect(await send("/publish/spindle", from("Red", 1))).toBe("200");
  expect(await send("/publish/spindle", from("Blue", 2))).toMatch(/^403 .*devices\/spindle\/blue/);
  await expect((await logIn("red")).publishAsync("spindle", from("Blue", 3), { qos: 1 })).rejects.toThrow(
    "Not authorized",
  );
  expect(await send("/publish/spindle", from("Blue", 4), { who: "hub" })).toBe("200");
  await expectStored("spindle-blue", "n", [4]);
});

test.each<[RegExp, string, string | Buffer, object?]>([
  [/^400 .*parameter db/, "/write", "m v=1"],
  [/^400 .*precision must/, "/write?db=red&precision=d", "m v=1"],
  [/^400 .*Line 2/, "/write?db=red", "m v=1\nm"],
  [/^400 .*not valid gzip/, "/write?db=red", "m v=1", GZIP],
  [/^400 .*uncompressed/, "/write?db=red", "m v=1", { "content-encoding": "br" }],
  [/^400 .*URL-encoded/, "/publish/%E0", "1"],
  [/^400 .*printable/, "/publish/influx/red/%00", "1"],
  [/^400 .*urlencoded/, "/publish/meter/red", "1", { "content-type": "multipart/form-data" }],
  [/^413 .*65536/, "/write?db=red", "#".repeat(200_000)],
  [/^413 .*mqttPacketBytes/, "/write?db=red", gzipSync("#".repeat(65_537)), GZIP],
  [/^422 .*neither text/, "/publish/meter/red", "{"],
  [/^422 .*plain.rules/, "/publish/unread", "1"],
  [/^422 .*found a value/, "/publish/meter/red", "{}"],
  [/^422 .*names no device/, "/publish/spindle", '{"n":1}'],
  [/^422 .*too old.*1 of 2/, "/write?db=red&precision=s", "m v=1 1720000000\nm v=2"],
])("a wrong request is answered with %s", async (answer, path, body, headers = {}) => {
  expect(await send(path, body, { headers })).toMatch(answer);
});

test("requests, wrong passwords and connections are limited", async () => {
  vi.spyOn(node.access.requests, "take").mockReturnValueOnce(false);
  expect(await send("/publish/meter/red", "1")).toMatch(/^429 .*requestsPerSecond/);
  const guess = () => send("/publish/spindle?u=hub&p=not-the-password", "1", { who: "" });
  await expect.poll(guess, { ...PATIENCE, interval: 1 }).toMatch(/^429/);
  await once(connect(plain, "127.0.0.1").end("\x10\x0d\x00\x04MQTT").resume(), "close");
  expect(node.refused.list()[0]?.reason).toBe("http-expected");
  const sockets = Array.from({ length: 21 }, () => connect(plain, "127.0.0.1").resume());
  const closed = Promise.all(sockets.map((socket) => once(socket, "close")));
  await expect.poll(() => node.refused.list()[0]?.reason, PATIENCE).toBe("too-many-clients");
  for (const socket of sockets) socket.end();
  await closed;
});

test.each(['{"slow":1}', '{"door":"open"}'])("%s gets no success before it is on the disk", async (body) => {
  const alarm = vi.spyOn(node.clock, "alarm");
  const disk = Promise.withResolvers<void>();
  const sync = vi.fn(() => disk.promise);
  beforeSync = sync;
  onTestFinished(() => {
    alarm.mockRestore();
    disk.resolve();
  });
  const answer = send("/publish/meter/red", body);
  const timeout = () =>
    alarm.mock.calls.find(([ms, call]) => ms === STORE_MS && `${call}`.includes("TIMED_OUT"))?.[1];
  await expect.poll(() => sync.mock.calls.length > 0 && timeout(), PATIENCE).toBeTruthy();
  timeout()?.();
  expect(await answer).toMatch(/^504/);
});

test("a full disk refuses readings, and the next attempt with room stores them once", async () => {
  isFull = true;
  const first = send("/publish/meter/red", '{"full":1}');
  await expect
    .poll(() => node.gateway.errorMonitor.alerts().map(({ code }) => code), PATIENCE)
    .toContain("DISK_FULL");
  const second = () => send("/publish/meter/red", '{"full":2}');
  expect(await second()).toMatch(/^507/);
  isFull = false;
  await first;
  await expect.poll(second, PATIENCE).toBe("200");
  await expectStored("meter-red", "full", [1, 2]);
});
