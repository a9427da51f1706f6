// @module-tag slow
// @module-tag release
/** Wrong messages at every entrance of a real gateway. It stays up, and well-behaved devices lose nothing. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectAsync, type MqttClient } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { openDatagrams } from "../../host/io/datagrams.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { groupKey } from "../../host/io/tls/group-token.ts";
import { FAMILIES } from "../../host/model/family-names.ts";
import { Credentials } from "../../host/server/access/credentials.ts";
import { encodeFrame } from "../../protocols/frame.ts";
import { decodeMessage } from "../../protocols/message.ts";
import { LIMITS } from "../../protocols/table.ts";
import { httpEntrance, readingsEntrance, routesOf } from "../support/fuzz/http.ts";
import { boardSession, modbusAnswer, packets, request, thirdParty } from "../support/fuzz/messages.ts";
import type { Mutator } from "../support/fuzz/mutator.ts";
import { nodeEntrances } from "../support/fuzz/nodes.ts";
import {
  listen,
  mutatorFor,
  obedientBroker,
  type Publish,
  ROUNDS,
  scratchFolder,
  sendAndEnd,
  sendRounds,
  startCapped,
  times,
} from "../support/fuzz/servers.ts";
import { connectDevice } from "../support/mqtt/mqtt-device.ts";
import { MAIN, run } from "../support/processes.ts";
import { IS_HUNT } from "../support/tier.ts";
import { until } from "../support/until.ts";

const LONG = { timeout: 3_600_000 };
const GOSSIP_TOKEN = "a-token-that-only-this-test-uses-0123456789";
const LOGIN = { username: "shared", password: "shared-password" };

async function prepare(yaml: string) {
  const [cwd, httpPort] = [scratchFolder(), await freePort()];
  writeFileSync(
    join(cwd, "tardigrade.yaml"),
    `data: data
http: { port: ${httpPort}, requestsPerSecond: 100000 }
discovery: { mdns: false }
homeAssistant: {}
store: { syncDelayMs: 20 }
plain:
  families: [${FAMILIES}]
  rules:
    - { family: meter, topic: "meter/{device}", fields: [{ path: n, metric: n }] }
    - { family: hub, topic: raw/hub, fields: [{ path: id, as: device }, { path: k, as: k }, { path: v, metric: "{k}" }] }
${yaml}`,
  );
  const { token } = await tardi(cwd, "token", "add", "fuzzer", "--role", "operator");
  const get = async (path: string) =>
    JSON.parse(
      await (
        await fetch(`http://127.0.0.1:${httpPort}${path}`, { headers: { authorization: `Bearer ${token}` } })
      ).text(),
    );
  const expectStored = async (device: string, count: number): Promise<void> => {
    const read = async () =>
      (await get(`/api/devices/${device}/telemetry?metric=n&resolution=raw&limit=10000`)).points?.map(
        ({ value }: { value: number }) => value,
      );
    await expect.poll(read, { timeout: 30_000 }).toEqual(times(count, (at) => at));
  };
  /** A random request may have turned automatic restarts off, and a closed line would then stay closed. */
  const allowRestarts = async (): Promise<void> => {
    for (const { kind, target } of (await get("/api/recovery")).switches) {
      await fetch(`http://127.0.0.1:${httpPort}/api/recovery`, {
        method: "PATCH",
        headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
        body: JSON.stringify({ kind, target, enabled: true }),
      });
    }
  };
  return {
    cwd,
    httpPort,
    token,
    get,
    allowRestarts,
    expectStored,
    start: () => startCapped(["gateway", "run"], cwd, httpPort),
  };
}

async function tardi(cwd: string, ...args: readonly string[]) {
  const { code, stdout, stderr } = await run(process.execPath, [MAIN, ...args, "--json"], { cwd });
  expect(code, stderr + stdout).toBe(0);
  return JSON.parse(stdout);
}

/** A board and a third-party device, which each count upwards. */
async function wellBehaved(port: number) {
  const board = await connectDevice({
    port,
    site: "home",
    id: "good",
    login: LOGIN,
    metrics: [{ name: "n", unit: "1" }],
    ringMax: 10_000,
  });
  const meter = await connectAsync({ host: "127.0.0.1", port, ...LOGIN });
  onTestFinished(() => meter.endAsync(true).then(board.close));
  let count = 0;
  return {
    behave: async () => {
      board.model.telemetry([count]);
      await meter.publishAsync("meter/good", JSON.stringify({ n: count++ }), { qos: 1 });
    },
    /**
     * What was acknowledged must be there after a kill, and nothing that was stored may prevent the start.
     */
    check: async (
      gateway: Awaited<ReturnType<typeof prepare>>,
      running: Awaited<ReturnType<typeof startCapped>>,
    ) => {
      await running.surviving("the end", () =>
        until("the board is acknowledged", () => board.model.held === 0),
      );
      await running.kill();
      await (await gateway.start()).surviving("the restart", () =>
        Promise.all(["good", "meter-good"].map((id) => gateway.expectStored(id, count))),
      );
    },
  };
}

/** Publishes on a new connection, and waits until the broker has read everything or has closed it. */
async function publishAll(
  port: number,
  messages: readonly Publish[],
  login: object = { ...LOGIN, clientId: "fuzz" },
): Promise<number> {
  const client: MqttClient = await connectAsync({ host: "127.0.0.1", port, reconnectPeriod: 0, ...login });
  for (const [at, [topic, payload]] of messages.entries())
    client.publish(topic, payload, { retain: at % 7 === 0 });
  await new Promise((resolve) =>
    client.once("close", () => resolve(0)).publish("apps/own/end", "", { qos: 1 }, resolve),
  );
  client.end(true);
  return messages.length;
}

const boardMessages = (mutator: Mutator, sessions: number): Publish[] =>
  times(sessions, () => boardSession(mutator, 10))
    .flat()
    .map((payload) => ["tardi/home/fuzz/up", payload]);

function serialFrames(mutator: Mutator): Uint8Array[] {
  const payloads = boardSession(mutator, 10);
  const { session } = (decodeMessage(payloads[0] as Buffer) as { message: { session: number } }).message;
  return payloads.map((payload, number) => {
    const frame = encodeFrame({
      type: number === 0 ? "control" : "data",
      session,
      number,
      payload: payload.subarray(0, LIMITS.MESSAGE_BYTES_MAX),
    });
    return mutator.random.chance(0.1) ? Buffer.concat([mutator.bytes(frame), Buffer.alloc(1), frame]) : frame;
  });
}

/** The gateway closes a line that does not greet it, so this may have to wait for its next attempt. */
async function write(
  line: Awaited<ReturnType<typeof listen>>,
  frames: readonly Uint8Array[],
): Promise<number> {
  await until("the gateway has opened the line", () => line.current() !== undefined, { limitMs: 90_000 });
  return new Promise(
    (resolve) => line.current()?.write(Buffer.concat(frames), () => resolve(frames.length)) ?? resolve(0),
  );
}

test.runIf(IS_HUNT)("a gateway survives its devices, its users and its uplink", LONG, async () => {
  const [port, wifiPort, serial, firmata] = [
    await freePort(),
    await freePort(),
    await listen(),
    await listen(),
  ];
  const [uplink, sparkplug, ofModbus] = [
    await obedientBroker(),
    await obedientBroker(),
    mutatorFor("modbus"),
  ];
  const gossip = await openDatagrams({ key: groupKey(GOSSIP_TOKEN, "gossip 1"), host: "127.0.0.1", port: 0 });
  onTestFinished(() => gossip.close());
  const greeting = new Promise<Uint8Array>((resolve) => gossip.onPacket((packet) => resolve(packet.slice())));
  let modbusAnswers = 0;
  const modbus = await listen((socket) =>
    socket.on("data", (asked: Buffer) => {
      const answer = modbusAnswer(ofModbus, asked);
      socket.write(ofModbus.random.chance(0.3) ? ofModbus.bytes(answer) : answer);
      modbusAnswers += 1;
    }),
  );
  const devicePort = await freePort();
  const readingsPort = await freePort();
  const listeners = [
    { port: devicePort, tls: false },
    { port: readingsPort, tls: false, protocol: "http" },
  ];
  const gateway = await prepare(`mqtt: ${JSON.stringify({ port, listeners, ...LOGIN })}
forward: { url: "${uplink.url}", preset: fleet, requests: operator }
sparkplug: { url: "${sparkplug.url}", group: g, node: n, primaryHost: h }
serial: [{ port: "tcp://127.0.0.1:${serial.port}", device: cable }]
wifi: { host: 127.0.0.1, port: ${wifiPort}, tls: false, devices: [radio] }
gossip: { token: ${GOSSIP_TOKEN}, port: ${wifiPort}, seeds: ["${gossip.address}"] }
firmata: [{ port: "tcp://127.0.0.1:${firmata.port}", device: uno }]
modbus:
  tcp: [{ host: 127.0.0.1, port: ${modbus.port}, timeoutMs: 50, devices: [{ device: pump, unitId: 1, map: m, everyMs: 50 }] }]
  maps: [{ name: m, numbering: from-0, table: holding, registers: [{ name: a, address: 0, type: int16 }] }]`);
  const credentials = new Credentials(join(gateway.cwd, "data"), () => undefined);
  const own = {
    username: "own",
    password: await credentials.addDevice("own", ["homeassistant/#", "tasmota/#", "found/#"]),
  };
  const plug = {
    username: "plug",
    password: await credentials.addDevice("plug", ["raw/#", "influx/#", "devices/hub/+"]),
  };
  await credentials.addDevice("radio", []);
  const running = await gateway.start();
  await until(
    "the gateway has connected",
    () => uplink.isUp() && sparkplug.isUp() && modbusAnswers > 0 && !!serial.current() && !!firmata.current(),
  );
  const good = await wellBehaved(port);
  // The broker would refuse much of what the shared log-in sends, before the gateway reads it.
  const operator = { username: "fuzzer", password: gateway.token };
  const confirmation = { digests: ["a"], epoch: "1", refresh: false, answer: { number: 1, body: {} } };
  const sent = await sendRounds(
    running,
    {
      boards: (mutator) => publishAll(port, boardMessages(mutator, 60)),
      "third-party devices": (mutator) =>
        publishAll(
          port,
          times(900, () => thirdParty(mutator)),
          operator,
        ),
      "a device with grants": (mutator) =>
        publishAll(
          port,
          times(100, () => thirdParty(mutator)),
          own,
        ),
      requests: (mutator) =>
        publishAll(
          port,
          times(150, () => request(mutator)),
          operator,
        ),
      "MQTT packets": async (mutator) => {
        const all = times(20, (at) => {
          const protocolVersion = mutator.pick([4, 5] as const);
          const will = { topic: "raw/will", payload: "x", retain: true };
          const connect = {
            cmd: "connect",
            protocolVersion,
            clientId: `raw${at}`,
            clean: at % 2 === 0,
            username: LOGIN.username,
            password: Buffer.from(LOGIN.password),
            will,
          } as const;
          return packets(mutator, "client", protocolVersion, connect);
        });
        await Promise.all(all.map((bytes) => sendAndEnd(port, bytes)));
        return all.flat().length;
      },
      "a listener for devices": async (mutator) => {
        const all = times(10, (at) => {
          const protocolVersion = mutator.pick([4, 5] as const);
          const { username, password } = at % 2 === 0 ? plug : LOGIN;
          const login = { clientId: `plug${at}`, username, password: Buffer.from(password) };
          return packets(mutator, "client", protocolVersion, { cmd: "connect", protocolVersion, ...login });
        });
        await Promise.all(all.map((bytes) => sendAndEnd(devicePort, bytes)));
        return all.flat().length;
      },
      "a listener for HTTP": readingsEntrance(readingsPort, `u=plug&p=${plug.password}`),
      HTTP: httpEntrance(gateway.httpPort, gateway.token, routesOf(await gateway.get("/openapi.json"))),
      uplink: (mutator) =>
        uplink.deliver(
          times(200, (at) =>
            at % 2 === 0 ? request(mutator) : ["tardi/home/bridge/confirm", mutator.json(confirmation)],
          ),
        ),
      Sparkplug: (mutator) =>
        sparkplug.deliver(
          times(50, (at) =>
            at % 2 === 0
              ? ["spBv1.0/STATE/h", mutator.json({ online: true, timestamp: 1 })]
              : ["spBv1.0/g/NCMD/n", mutator.bytes(Buffer.from("080112060a0261617001", "hex"))],
          ),
        ),
      "serial line": async (mutator) => {
        await gateway.allowRestarts();
        return write(serial, times(20, () => serialFrames(mutator)).flat());
      },
      Firmata: (mutator) =>
        write(
          firmata,
          times(30, () =>
            mutator.bytes(
              Buffer.from(
                mutator.pick(["f90205", "f07902056100f7", "f06c00017ff7", "f06a7ff7", "e00101"]),
                "hex",
              ),
            ),
          ),
        ),
      gossip: async (mutator) => {
        const packet = await greeting;
        return times(30, () => gossip.send(`127.0.0.1:${wifiPort}`, mutator.bytes(packet))).length;
      },
      "Wi-Fi bridge": (mutator) =>
        sendAndEnd(wifiPort, [mutator.bytes(Buffer.from("radio password\n"))]).then(() => 1),
    },
    good.behave,
  );
  expect(sent).toBeGreaterThan(ROUNDS * 2000);
  await good.check(gateway, running);
});

test("a gateway survives an external broker", LONG, async () => {
  const broker = await obedientBroker();
  const gateway = await prepare(`mqtt: { mode: external, url: "${broker.url}" }`);
  const running = await gateway.start();
  await until("the gateway has connected", broker.isUp);
  let count = 0;
  const all = (mutator: Mutator) =>
    broker.deliver([
      ...boardMessages(mutator, 40),
      ...times(500, () => thirdParty(mutator)),
      ...times(50, () => request(mutator)),
    ]);
  const sent = await sendRounds(running, { all }, () =>
    broker.deliver([["meter/good", Buffer.from(`{"n":${count++}}`)]]),
  );
  expect(sent).toBe(ROUNDS * 950);
  await running.surviving("the end", () => gateway.expectStored("meter-good", count));
});

test.runIf(IS_HUNT)("a node survives another node of its site", LONG, async () => {
  const [port, memberPort, other] = [await freePort(), await freePort(), scratchFolder()];
  const gateway = await prepare(`mqtt: ${JSON.stringify({ port, ...LOGIN })}`);
  const running = await gateway.start();
  const place = (name: string, at: number) => ["--name", name, "--host", "127.0.0.1", "--port", String(at)];
  const { invitation } = await tardi(gateway.cwd, "cluster", "invite", ...place("a", memberPort));
  writeFileSync(
    join(other, "tardigrade.yaml"),
    `data: data\nmqtt: { port: ${await freePort()} }\nhttp: { port: ${await freePort()} }\ndiscovery: { mdns: false }`,
  );
  const joining = [MAIN, "cluster", "join", invitation, "--no-run", ...place("b", await freePort())];
  expect(await run(process.execPath, joining, { cwd: other })).toMatchObject({ code: 0 });
  await until(
    "the node serves",
    async () => (await gateway.get("/api/info").catch(() => ({}))).shared?.isSettled,
  );
  const good = await wellBehaved(port);
  const sent = await sendRounds(running, await nodeEntrances(memberPort, join(other, "data")), good.behave);
  expect(sent).toBeGreaterThan(ROUNDS * 140);
  await good.check(gateway, running);
});
