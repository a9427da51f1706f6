/**
 * Measures whether the cost of third-party devices grows faster than their number. A new gateway gets the
 * descriptions of 500 or 5,000 devices with 40 values each, and then five messages from each device.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { systemClock } from "../../host/io/clock.ts";
import { type GatewayProcess, startGateway } from "../support/gateway-process.ts";
import { median, type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

const DEVICES = 500;
const TIMES = 10;
const VALUES = Array.from({ length: 40 }, (_, at) => `value_${at}`);
const MESSAGES = 5;
const BRIDGES = Array.from({ length: 10 }, (_, at) => `bridge${at}`);
const IN_FLIGHT = 100;
/**
 * The pause between a device's messages. Without it, the gateway would write several messages of a device in
 * the small fleet at once, which it cannot do at the pace of real devices.
 */
const PAUSE_MS = 1500;
const POLL_MS = 50;
const SETTLE_MS = 120_000;

type Message = readonly [topic: string, payload: unknown];

interface Workload {
  readonly config: string;
  descriptions(devices: readonly number[]): Message[];
  topicOf(device: number): string;
}

const WORKLOADS: Readonly<Record<string, Workload>> = {
  Zigbee2MQTT: {
    config: `plain: { families: [zigbee2mqtt], topics: { zigbee2mqtt: [${BRIDGES.join(", ")}] } }`,
    descriptions: (devices) => {
      const exposes = VALUES.map((property) => ({ type: "numeric", property, unit: "W", access: 1 }));
      return BRIDGES.map((bridge, at) => [
        `${bridge}/bridge/devices`,
        devices
          .filter((device) => device % BRIDGES.length === at)
          .map((device) => ({
            friendly_name: `d${device}`,
            ieee_address: `0x${device}`,
            definition: { exposes },
          })),
      ]);
    },
    topicOf: (device) => `${BRIDGES[device % BRIDGES.length]}/d${device}`,
  },
  discovery: {
    config: "plain: { families: [homeassistant] }",
    descriptions: (devices) =>
      devices.map((device) => {
        const sensorOf = (name: string): object => ({
          p: "sensor",
          name,
          unit_of_meas: "W",
          val_tpl: `{{ value_json.${name} }}`,
        });
        const cmps = Object.fromEntries(VALUES.map((name) => [name, sensorOf(name)]));
        return [
          `homeassistant/device/d${device}/config`,
          { dev: { ids: `d${device}` }, stat_t: `things/d${device}`, cmps },
        ];
      }),
    topicOf: (device) => `things/d${device}`,
  },
};

interface Cost {
  readonly seconds: number;
  readonly cpuS: number;
  readonly rssMb: number;
}

const FIGURES = [
  ["time", "s", "seconds"],
  ["CPU time", "s", "cpuS"],
  ["memory", "MB", "rssMb"],
] as const;

export async function thirdPartySuite(options: SuiteOptions): Promise<BenchRow[]> {
  const few = scaled(DEVICES, options.scale);
  const rows: BenchRow[] = [];
  for (const [name, workload] of Object.entries(WORKLOADS)) {
    const [small, large]: [Cost[], Cost[]] = [[], []];
    for (let round = 0; round < options.rounds; round += 1) {
      options.say(`${name}, round ${round + 1}`);
      small.push(await costOf(workload, few, options));
      large.push(await costOf(workload, few * TIMES, options));
    }
    for (const [what, unit, key] of FIGURES) {
      const [ofFew, ofMany] = [
        median(small.map((cost) => cost[key])),
        median(large.map((cost) => cost[key])),
      ];
      rows.push(
        benchRow({
          claim: `${name}, ${few * TIMES} devices: ${what}`,
          unit,
          ours: ofMany,
          peer: { name: `${TIMES} times ${few} devices`, version: "", value: ofFew * TIMES },
          better: "less",
          goal: 1,
          checksum: String(few * TIMES * VALUES.length * MESSAGES),
          note: "",
        }),
      );
    }
  }
  return rows;
}

async function costOf(
  workload: Workload,
  count: number,
  { folder: parent, cli }: SuiteOptions,
): Promise<Cost> {
  const folder = mkdtempSync(join(parent, "third-party-"));
  const gateway = await startGateway({ folder, config: [workload.config], ...(cli && { cli }) });
  try {
    const client = await connectAsync(`mqtt://127.0.0.1:${gateway.port}`, { reconnectPeriod: 0 });
    const send = async (messages: readonly Message[], retain: boolean): Promise<void> => {
      for (let at = 0; at < messages.length; at += IN_FLIGHT)
        await Promise.all(
          messages
            .slice(at, at + IN_FLIGHT)
            .map(([topic, payload]) =>
              client.publishAsync(topic, JSON.stringify(payload), { qos: 1, retain }),
            ),
        );
    };
    const devices = Array.from({ length: count }, (_, at) => at);
    const idle = gateway.child.usage();
    let busyMs = await timed(() => send(workload.descriptions(devices), true));
    for (let message = 1; message <= MESSAGES; message += 1) {
      const payload = Object.fromEntries(VALUES.map((name, at) => [name, message + at / 4]));
      busyMs += await timed(async () => {
        await send(
          devices.map((device) => [workload.topicOf(device), payload]),
          false,
        );
        await untilStored(gateway, count * VALUES.length * message);
      });
      await pause(PAUSE_MS);
    }
    const { cpuS, rssBytes } = gateway.child.usage();
    await client.endAsync();
    return { seconds: busyMs / 1000, cpuS: cpuS - idle.cpuS, rssMb: rssBytes / 2 ** 20 };
  } finally {
    await gateway.child.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

const clock = systemClock();
const pause = (ms: number): Promise<void> => new Promise((resolve) => clock.alarm(ms, resolve));

async function timed(work: () => Promise<void>): Promise<number> {
  const startMs = clock.monotonicMs();
  await work();
  return clock.monotonicMs() - startMs;
}

/** It does not ask /metrics, which lists every device and would cost more than the work that is measured. */
async function untilStored(gateway: GatewayProcess, readings: number): Promise<void> {
  const lateMs = clock.monotonicMs() + SETTLE_MS;
  while ((await gateway.info()).totals.readings < readings) {
    if (clock.monotonicMs() > lateMs) throw new Error("The gateway has not stored all readings in time.");
    await pause(POLL_MS);
  }
}
