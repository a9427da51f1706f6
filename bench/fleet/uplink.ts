/**
 * A site that produces 5,000 readings a second, against a model broker that discards what exceeds 100
 * publishes a second. The broker is then unreachable for a while, and the site catches up while it goes on
 * producing. The readings are numbered, and the model counts each number once.
 */
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connectDevice } from "../../test/support/mqtt/mqtt-device.ts";
import { until } from "../../test/support/until.ts";
import { ModelBroker } from "../../test/support/uplink/model-broker.ts";
import { SITE, startGateway } from "../support/gateway-process.ts";
import { median, type SuiteOptions } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

const READINGS_PER_SECOND = 5000;
const DEVICES = 50;
const LIMITS = { publishesPerSecond: 100 };
const PHASE_MS = 15_000;
const CATCH_UP_MS_MAX = 45_000;
const PATIENT = { limitMs: 300_000 };

interface Round {
  /** Both are in readings a second. */
  readonly steady: number;
  readonly catchingUp: number;
  readonly catchUpMs: number;
  readonly produced: number;
  readonly discarded: number;
  /** The share of a core that the gateway needs at that rate, for storing and forwarding. */
  readonly cpuPercent: number;
}

export async function uplinkSuite(options: SuiteOptions): Promise<BenchRow[]> {
  const rows: BenchRow[] = [];
  for (const perMessage of [10, 1]) {
    const rounds: Round[] = [];
    for (let round = 1; round <= options.rounds; round += 1) {
      options.say(`round ${round}/${options.rounds}, ${perMessage} in each message`);
      rounds.push(await measure(options, perMessage));
    }
    const middle = (key: keyof Round): number => median(rounds.map((one) => one[key]));
    const common = {
      unit: "readings/s",
      better: "more",
      peer: { name: "produced", version: "", value: READINGS_PER_SECOND },
      checksum: `all ${middle("produced")} arrived`,
    } as const;
    const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
    rows.push(
      benchRow({
        ...common,
        claim: `steady, ${perMessage} in each message`,
        ours: middle("steady"),
        goal: 0.98,
        note: `the broker discarded ${middle("discarded")} publishes; the gateway needs ${middle("cpuPercent")} % of a core`,
      }),
      benchRow({
        ...common,
        claim: `catching up, ${perMessage} in each message`,
        ours: middle("catchingUp"),
        goal: 1,
        note: `${middle("catchUpMs") < CATCH_UP_MS_MAX ? "in sync" : "still behind"} ${seconds(middle("catchUpMs"))} after reconnecting from an outage of ${seconds(PHASE_MS * options.scale)} or more`,
      }),
    );
  }
  return rows;
}

async function measure({ folder, cli, scale }: SuiteOptions, perMessage: number): Promise<Round> {
  const arrived = new Set<number>();
  using broker = await ModelBroker.open({
    ...LIMITS,
    onPublish: (_topic, text) => {
      for (const { readings = [] } of JSON.parse(text).messages)
        for (const { value } of readings) arrived.add(value);
    },
  });
  const gateway = await startGateway({
    folder: mkdtempSync(join(folder, "uplink-")),
    ...(cli !== undefined && { cli }),
    config: [`forward: ${JSON.stringify({ url: broker.url, limits: LIMITS, batch: {} })}`],
  });
  const devices = await Promise.all(
    Array.from({ length: DEVICES }, (_, at) =>
      connectDevice({ port: gateway.port, site: SITE, id: `load-${at}`, ringMax: 1e6 }),
    ),
  );
  const startCpuS = gateway.child.usage().cpuS;
  let produced = 0;
  const beganMs = performance.now();
  const producing = setInterval(() => {
    while (produced < ((performance.now() - beganMs) * READINGS_PER_SECOND) / 1000)
      devices[(produced / perMessage) % DEVICES]?.model.telemetry(
        Array.from({ length: perMessage }, () => ++produced),
      );
  }, 20);
  // A machine that is too slow never gets there, which the rates then show.
  const inSync = (limitMs: number): Promise<void> =>
    until("in sync", () => arrived.size > 0 && produced - arrived.size < READINGS_PER_SECOND / 4, {
      limitMs,
    }).catch(() => undefined);
  const rateDuring = async (phase: Promise<void>): Promise<readonly [rate: number, ms: number]> => {
    const [before, fromMs] = [arrived.size, performance.now()];
    await phase;
    const ms = performance.now() - fromMs;
    return [(1000 * (arrived.size - before)) / ms, ms];
  };
  try {
    await inSync(PHASE_MS);
    const [steady] = await rateDuring(sleep(PHASE_MS * scale));
    broker.setUp(false);
    await sleep(PHASE_MS * scale);
    const before = arrived.size;
    broker.setUp(true);
    await until("the site is connected again", () => arrived.size > before, PATIENT);
    const [catchingUp, catchUpMs] = await rateDuring(inSync(CATCH_UP_MS_MAX));
    clearInterval(producing);
    await until("every reading has arrived", () => arrived.size === produced, PATIENT);
    const cpuPercent = Math.round(
      (100 * (gateway.child.usage().cpuS - startCpuS) * READINGS_PER_SECOND) / produced,
    );
    return { cpuPercent, steady, catchingUp, catchUpMs, produced, discarded: broker.discarded };
  } finally {
    clearInterval(producing);
    await Promise.all([...devices.map((device) => device.close()), gateway.child.stop()]);
  }
}
