/**
 * What 100 alert rules add to a gateway with 5,000 devices. Gateways with and without run at the same time.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Rule } from "../../host/model/alerts/settings.ts";
import { ROOT } from "../support/child.ts";
import { LAST_RELEASE, lastReleaseCli } from "../support/last-release.ts";
import { type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { bridgesOf, zigbeeSenders } from "./senders.ts";
import { oneGateway } from "./sides.ts";
import { METRICS } from "./values.ts";
import { type Cost, costOf } from "./window.ts";

const DEVICES = 5000;
/** The rules read the history of each series once. That is over by the end of the warm-up. */
const WARM_UP_S = 120;
const WINDOW_S = 120;
const GOALS = { cpuFactor: 1.05, moreStartS: 2 };

/** Every rule applies to every device. The first has a breach pending on some devices at any time. */
export const RULES: readonly Rule[] = [
  { name: "warm", metric: "temperature", above: 24.5, forSeconds: 1200 },
  { name: "fire", metric: "temperature", risesPerMinute: 10 },
  { name: "blind", metric: "temperature", staleSeconds: 600 },
  ...Array.from({ length: 97 }, (_, at) => {
    const { name, mean, swing } = METRICS[at % METRICS.length] ?? METRICS[0];
    // The family of Zigbee2MQTT renames this one.
    const metric = name === "linkquality" ? "link-quality" : name;
    const margin = swing * (1.1 + at / 100);
    return { name: `limit ${at}`, metric, above: mean + margin, below: mean - margin, forSeconds: 20 * at };
  }),
];

export async function rulesSuite({
  cli = join(ROOT, "dist/cli.js"),
  folder,
  scale,
  say,
}: SuiteOptions): Promise<BenchRow[]> {
  if (!existsSync(cli)) throw new Error("This suite runs the gateway from dist/. Run `npm run build` first.");
  const devices = scaled(DEVICES, scale, 10);
  const measure = (rules: readonly Rule[], program = cli): Promise<Cost> =>
    costOf({
      cli: program,
      devices,
      folder: join(folder, `${rules.length}-rules${program === cli ? "" : "-released"}`),
      config: [
        `plain: { families: [zigbee2mqtt], topics: { zigbee2mqtt: [${bridgesOf(devices)}] } }`,
        `limits: { devices: ${2 * DEVICES}, mqttPacketBytes: 2000000 }`,
        `alerts: ${JSON.stringify({ rules })}`,
      ],
      open: oneGateway,
      connect: zigbeeSenders,
      warmUpS: scaled(WARM_UP_S, scale),
      windowS: scaled(WINDOW_S, scale, 10),
    });
  const released = lastReleaseCli(say);
  const runs = [measure(RULES), measure([]), measure(RULES, released), measure([], released)] as const;
  // All sides must have stopped their processes before a failure ends the suite.
  await Promise.allSettled(runs);
  const [ours, without, theirs, theirsWithout] = await Promise.all(runs);
  const rowOf = (
    figure: keyof Cost,
    name: string,
    unit: string,
    most?: (value: number) => number,
  ): BenchRow => {
    const value = without[figure] ?? 0;
    return benchRow({
      claim: `${RULES.length} rules on ${devices} devices: ${name}`,
      unit,
      better: "less",
      ours: ours[figure] ?? 0,
      peer: { name: "no rules", version: "", value },
      ...(most && { goal: Math.ceil((1000 * value) / most(value)) / 1000 }),
      checksum: "",
      note: "",
    });
  };
  return [
    rowOf("cpuUs", "CPU for each message", "µs", (us) => us * GOALS.cpuFactor),
    benchRow({
      claim: `${RULES.length} rules on ${devices} devices: CPU, as a multiple of that without rules`,
      unit: "times",
      better: "less",
      ours: ours.cpuUs / without.cpuUs,
      peer: { ...LAST_RELEASE, value: theirs.cpuUs / theirsWithout.cpuUs },
      checksum: "",
      note: `The last release took ${Math.round(theirs.cpuUs)} and ${Math.round(theirsWithout.cpuUs)} µs.`,
    }),
    rowOf("restartS", "restart", "s", (seconds) => seconds + GOALS.moreStartS),
    rowOf("crashRestartS", "restart after kill -9", "s", (seconds) => seconds + GOALS.moreStartS),
    rowOf("restartCpuS", "CPU for a restart", "s", (seconds) => seconds + GOALS.moreStartS),
    rowOf("memoryMb", "memory", "MB"),
  ];
}
