// @needs mosquitto nats openssl
/**
 * The gateway and a real upstream broker are killed in turn while a board measures. A subscriber of that
 * broker must get every reading, and exactly once after it has dropped repeated ids.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterAll, expect, test } from "vitest";
import { freePorts } from "../../host/io/free-ports.ts";
import { certificateAuthority } from "../support/certificates.ts";
import { connectDevice } from "../support/mqtt/mqtt-device.ts";
import { MAIN } from "../support/processes.ts";
import { byTier, IS_HUNT } from "../support/tier.ts";
import { until } from "../support/until.ts";
import { ServerProcess } from "../support/uplink/server-process.ts";
import { asFiles, SITE } from "../support/uplink/site.ts";

const KILLS = byTier({ short: 2, hunt: 20 });
const PATIENT = { limitMs: 120_000 };
const folder = mkdtempSync(join(tmpdir(), "tardigrade-uplink-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const BROKERS = {
  mosquitto: (own: string, port: number, tlsPort: number) => {
    const authority = certificateAuthority("centre");
    const server = asFiles(own, authority.issue("broker"));
    const tls = asFiles(own, { ca: authority.cert, ...authority.issue(SITE) });
    const { settings } = asFiles(own, {
      settings: `user root\nallow_anonymous true\npersistence true\npersistence_location ${own}/\nautosave_on_changes true\nautosave_interval 1\nmax_queued_messages 0
listener ${tlsPort} 127.0.0.1\ncafile ${tls.ca}\ncertfile ${server.cert}\nkeyfile ${server.key}\nrequire_certificate true\nlistener ${port} 127.0.0.1\n`,
    });
    return {
      command: ["/usr/sbin/mosquitto", "-c", settings],
      login: { url: `mqtts://127.0.0.1:${tlsPort}`, tls },
    };
  },
  nats: (own: string, port: number, corePort: number) => {
    const { settings } = asFiles(own, {
      settings: `server_name: c\nlisten: 127.0.0.1:${corePort}\njetstream { store_dir: "${own}/js" }\nmqtt { listen: 127.0.0.1:${port}, ack_wait: "2s" }\n`,
    });
    return { command: ["/usr/sbin/nats-server", "-c", settings], login: { url: `mqtt://127.0.0.1:${port}` } };
  },
};
/** Both brokers acknowledge a message before they have saved it. */
const HELD = { qos: 1, batch: { waitMs: 100, holdSeconds: 2 } };
type Case = readonly [broker: keyof typeof BROKERS, victims: "both" | "the gateway", settings: object];
const CASES: readonly Case[] = [["mosquitto", "both", HELD]];
const LONG_CASES: readonly Case[] = [
  ["nats", "both", HELD],
  ["mosquitto", "the gateway", {}],
  ["mosquitto", "the gateway", { batch: { waitMs: 100 } }],
  ["nats", "the gateway", {}],
];

test.concurrent.each([...CASES, ...(IS_HUNT ? LONG_CASES : [])])(
  "%s, killing %s, with %j",
  { timeout: 900_000 },
  async (name, victims, settings) => {
    const own = mkdtempSync(join(folder, name));
    const [port = 0, otherPort = 0, devicePort = 0] = await freePorts(3);
    const { command, login } = BROKERS[name](own, port, otherPort);
    await using broker = await new ServerProcess(command, port).start();
    const subscriber = await connectAsync(`mqtt://127.0.0.1:${port}`, {
      clientId: "ledger",
      clean: false,
      reconnectPeriod: 100,
      reconnectOnConnackError: true,
    });
    const [ids, values] = [new Set<string>(), [] as number[]];
    let [repeated, produced, isMeasuring] = [0, 0, true];
    subscriber.on("message", (_topic, payload) => {
      const body = JSON.parse(String(payload));
      for (const { type, id, readings } of body.messages ?? [body]) {
        if (type !== "telemetry" || readings.length === 0) continue;
        if (ids.has(id)) repeated += 1;
        else values.push(readings[0].value);
        ids.add(id);
      }
    });
    await subscriber.subscribeAsync("tardi/+/+/+", { qos: 1 });
    const { config } = asFiles(own, {
      config: JSON.stringify({
        site: SITE,
        data: join(own, "data"),
        mqtt: { port: devicePort },
        http: { port: 0 },
        forward: { ...login, ...settings },
      }),
    });
    await using gateway = await new ServerProcess(
      [process.execPath, MAIN, "gateway", "run", "--config", config],
      devicePort,
    ).start();
    const { model, client, close } = await connectDevice({
      port: devicePort,
      site: SITE,
      id: "pot",
      ringMax: 1e6,
    });
    client.on("close", () => model.disconnect()).on("connect", () => model.connect());
    const timers = [
      setInterval(() => isMeasuring && model.telemetry([++produced]), 10),
      setInterval(() => model.resend(), 2000),
    ];
    try {
      for (let kill = 0; kill < KILLS; kill += 1) {
        const goal = values.length + 50;
        await until(`readings arrive before kill ${kill}`, () => values.length >= goal, PATIENT);
        const victim = victims === "both" && kill % 2 === 1 ? broker : gateway;
        await victim.kill();
        await victim.start();
      }
      isMeasuring = false;
      await until("every reading arrives", () => values.length >= produced, PATIENT).catch(() => undefined);
    } finally {
      for (const timer of timers) clearInterval(timer);
      await Promise.all([close(), subscriber.endAsync(true)]);
    }
    if (IS_HUNT)
      process.stdout.write(
        `${name} ${victims} ${JSON.stringify(settings)}: ${values.length} of ${produced} readings, ${repeated} repeats\n`,
      );
    expect([values.length, new Set(values).size]).toEqual([produced, produced]);
    if (name === "mosquitto" && !("qos" in settings)) expect(repeated).toBe(0);
  },
);
