// @module-tag hunt
// @module-tag release
/** Three rows of `tardi what-if` are checked against a real gateway, with real connections and real time. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTcpServer, type Server } from "node:net";
import { json } from "node:stream/consumers";
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test, vi } from "vitest";
import { stringify } from "yaml";
import { freePorts } from "../../host/io/free-ports.ts";
import type { Notification } from "../../host/model/alerts/settings.ts";
import type { Report } from "../../host/simulation/tools/what-if/report.ts";
import { scratchFolder } from "../support/command-line.ts";
import { SiteNode } from "../support/site/site-node.ts";

const root = scratchFolder();
const PATIENCE = { timeout: 240_000, interval: 250 };
const REPORT_MS = 20_000;

async function listen(server: Server, port: number | undefined): Promise<void> {
  onTestFinished(() => void server.close());
  await once(server.listen(port, "127.0.0.1"), "listening");
}

test("a real gateway does what the rows of a silent probe, a dead bus and a dead node say", {
  timeout: 800_000,
}, async () => {
  const node = new SiteNode(root, "pond", await freePorts(4));
  const [mqtt, http, outside, modbus] = node.ports;
  const hook = `http://127.0.0.1:${outside}`;
  // A watchdog with a loopback address in the file would count as dead with the machine.
  vi.stubEnv("POND_HEARTBEAT", `${hook}/heartbeat`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const register = { name: "level", address: 0, type: "uint16" };
  const settings = {
    site: "pond",
    mqtt: { port: mqtt },
    http: { port: http },
    discovery: { mdns: false },
    plain: {
      families: ["tasmota"],
      rules: [
        { family: "probe", topic: "probe/{device}", silentSeconds: 70, fields: [{ metric: "oxygen" }] },
      ],
    },
    modbus: {
      tcp: [
        {
          host: "127.0.0.1",
          port: modbus,
          devices: [{ device: "sump", unitId: 1, map: "sump", everyMs: 5000 }],
        },
      ],
      maps: [{ name: "sump", numbering: "from-0", table: "holding", registers: [register] }],
    },
    interlocks: [
      {
        name: "gasping",
        device: "tasmota-feeder",
        state: "power",
        while: 'device("probe-a").oxygen < 4',
        maxAgeSeconds: 60,
      },
    ],
    heartbeat: { urlEnv: "POND_HEARTBEAT", everySeconds: 10 },
    alerts: {
      receivers: [
        { name: "phone", type: "webhook", url: `${hook}/phone`, severity: "critical", repeatMinutes: 30 },
        { name: "log", type: "webhook", url: `${hook}/log`, repeatMinutes: 30 },
      ],
      rules: [
        { name: "low oxygen", device: "probe-a", metric: "oxygen", below: 5, severity: "critical" },
        { name: "low water", device: "sump", metric: "level", below: 10 },
      ],
    },
  };
  writeFileSync(node.file, stringify(settings));

  const sent: (Notification & { receiver: string; timeMs: number })[] = [];
  const beatsMs: number[] = [];
  const receivers = createServer(async (request, response) => {
    if (request.url === "/heartbeat") beatsMs.push(Date.now());
    else
      sent.push({
        ...((await json(request)) as Notification),
        receiver: String(request.url).slice(1),
        timeMs: Date.now(),
      });
    response.end();
  });
  const works = { probe: true, bus: true };
  const sump = createTcpServer((socket) =>
    socket
      .on("error", () => undefined)
      .on(
        "data",
        (request: Buffer) =>
          works.bus && socket.write(Uint8Array.of(...request.subarray(0, 4), 0, 5, 1, 3, 2, 0, 50)),
      ),
  );
  await listen(receivers, outside);
  await listen(sump, modbus);
  onTestFinished(() => node.stop("SIGKILL"));
  await node.start();

  const will = { topic: "tele/feeder/LWT", payload: Buffer.from("Offline"), retain: true };
  const client = await connectAsync(`mqtt://127.0.0.1:${mqtt}`, { will, reconnectPeriod: 0 });
  const feeder = { power: "ON", changedMs: 0 };
  let reports = 0;
  const report = (): void => {
    reports += 1;
    client.publish("tele/feeder/STATE", JSON.stringify({ POWER: feeder.power }));
    if (works.probe) client.publish("probe/a", "8");
  };
  client
    .on("error", () => undefined)
    .on("message", (_topic, payload) => {
      if (String(payload) === "OFF" && feeder.power === "ON")
        Object.assign(feeder, { power: "OFF", changedMs: Date.now() });
      client.publish("stat/feeder/RESULT", JSON.stringify({ POWER: feeder.power }));
    });
  await client.subscribeAsync("cmnd/feeder/#");
  await client.publishAsync(will.topic, "Online", { retain: true });
  const timer = setInterval(report, REPORT_MS);
  onTestFinished(() => {
    clearInterval(timer);
    client.end(true);
  });
  report();
  await expect.poll(() => reports, PATIENCE).toBeGreaterThan(4);

  const { stdout, stderr, code } = await node.tardi("what-if", "device:probe-a", "bus", "node", "--json");
  expect(code, stdout + stderr).toBe(0);
  const [probe, bus, machine] = (JSON.parse(stdout) as Report).rows;
  expect([sent, feeder.power], "The command has reached a real receiver or device.").toEqual([[], "ON"]);

  /** A real failure falls elsewhere between two reports, and both gateways look only every ten seconds. */
  const expectNear = (what: string, realMs: number, seconds: number): void =>
    expect(
      Math.abs(realMs - 1000 * seconds),
      `${what}: ${realMs} ms, but ${seconds} s in the row`,
    ).toBeLessThan(REPORT_MS + 25_000);
  for (const [part, row] of [
    ["probe", probe],
    ["bus", bus],
  ] as const) {
    const { told = [] } = row ?? {};
    const startMs = Date.now();
    const real = () => sent.filter(({ status, timeMs }) => status === "firing" && timeMs >= startMs);
    works[part] = false;
    await expect.poll(() => real().length, PATIENCE).toBeGreaterThanOrEqual(told.length);
    expect(
      real()
        .map(({ receiver, alert }) => `${receiver} ${alert.code} ${alert.severity}`)
        .sort(),
    ).toEqual(told.map(({ receiver, code, severity }) => `${receiver} ${code} ${severity}`).sort());
    expectNear(part, Number(real()[0]?.timeMs) - startMs, Number(told[0]?.afterSeconds));
    if (part === "bus") continue;
    const [, seconds] = /power of tasmota-feeder goes off within (\d+) s/.exec(String(row?.outputs)) ?? [];
    await expect.poll(() => feeder.power, PATIENCE).toBe("OFF");
    expectNear("the interlock", feeder.changedMs - startMs, Number(seconds));
  }
  expect([probe?.told.length, bus?.told.length]).toEqual([2, 1]);

  expect(machine?.told).toMatchObject([{ receiver: "heartbeat" }]);
  const killedMs = Date.now();
  await node.stop("SIGKILL");
  const reportsThen = reports;
  await expect.poll(() => reports, PATIENCE).toBeGreaterThan(reportsThen + 1);
  expect(killedMs - Number(beatsMs.at(-1))).toBeLessThan(25_000);
  expect(beatsMs.filter((ms) => ms > killedMs + 1000)).toEqual([]);
});
