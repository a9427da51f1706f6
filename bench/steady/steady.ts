/**
 * What a gateway costs at the rates of real sites, beside mosquitto, a small subscriber and InfluxDB. The
 * sides of one comparison run at the same time, each on a file system of its own, so they share every
 * disturbance.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../support/child.ts";
import { LAST_RELEASE, lastReleaseCli } from "../support/last-release.ts";
import { type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { dailyWork } from "./daily-work.ts";
import {
  boardSenders,
  bridgesOf,
  esphomeSenders,
  retainingSenders,
  sleeperSenders,
  zigbeeSenders,
} from "./senders.ts";
import { oneGateway, peer, threeNodes } from "./sides.ts";
import { PERIOD_MS } from "./values.ts";
import { type Cost, costOf, type Run } from "./window.ts";

/** The window has two checkpoints, and ends shortly before the next, when a crash costs the longest restart. */
const USUAL_TIMES = { warmUpS: 270, windowS: 600 };
/** The daily work is measured on this many devices, because its cost for each message is the same. */
const DAILY_DEVICES = 50;
const SIDES = { "one gateway": oneGateway, "each of three nodes": threeNodes, peer, release: oneGateway };
const SENDERS = {
  "Zigbee devices": zigbeeSenders,
  "retaining Zigbee devices": retainingSenders,
  "ESPHome nodes": esphomeSenders,
  sleepers: sleeperSenders,
  boards: boardSenders,
};

interface Case {
  readonly devices: number;
  readonly kind: keyof typeof SENDERS;
  readonly side: keyof typeof SIDES;
  /** A goal is a limit, or a multiple of what a side of the same group needs for plain Zigbee devices. */
  readonly goals?: {
    readonly [Figure in keyof Cost]?: number | readonly [factor: number, of: keyof typeof SIDES];
  };
}

const FIGURES: readonly (readonly [keyof Cost, name: string, unit: string])[] = [
  ["cpuUs", "CPU for each message", "µs"],
  ["gbPerDay", "written in a day", "GB"],
  ["startGbPerDay", "written in the first 50 s, as a day's rate", "GB/day"],
  ["memoryMb", "memory", "MB"],
  ["delayMs", "acknowledgement, 99th percentile", "ms"],
  ["delayMsMax", "slowest acknowledgement", "ms"],
  ["stallMs", "longest stall", "ms"],
  ["restartS", "restart", "s"],
  ["crashRestartS", "restart after kill -9", "s"],
];

/** These get a row even if there is nothing to compare them with. */
const MAIN_FIGURES: ReadonlySet<keyof Cost> = new Set(["cpuUs", "gbPerDay", "memoryMb"]);

interface Suite {
  readonly cases: readonly Case[];
  readonly times?: typeof USUAL_TIMES;
}

function comparison(devices: number, cpuFactor: number, gbPerDay: number): Case[] {
  const goals = {
    cpuUs: [cpuFactor, "peer"],
    memoryMb: [0.8, "peer"],
    gbPerDay,
    delayMsMax: 1000,
    restartS: 5,
    crashRestartS: 5,
  } as const;
  return [
    ...besideRelease({ devices, kind: "Zigbee devices", side: "one gateway", goals }),
    { devices, kind: "Zigbee devices", side: "peer" },
  ];
}

function besideRelease(one: Case): Case[] {
  return [one, { ...one, side: "release" }];
}

/** The first case is the one that the others' goals refer to. */
function zigbeeVariants(devices: number): Case[] {
  return [
    { devices, kind: "Zigbee devices", side: "one gateway" },
    { devices, kind: "retaining Zigbee devices", side: "one gateway", goals: timesOneGateway(1.3) },
    { devices, kind: "Zigbee devices", side: "each of three nodes", goals: timesOneGateway(2) },
  ];
}

function boards(devices: number): Case[] {
  return [
    { devices, kind: "boards", side: "one gateway" },
    { devices, kind: "boards", side: "each of three nodes" },
  ];
}

function timesOneGateway(factor: number): NonNullable<Case["goals"]> {
  return { cpuUs: [factor, "one gateway"], gbPerDay: [factor, "one gateway"] };
}

/** The cases of a suite run at the same time, so together they must need less than two cores. */
const SUITES = {
  usual: {
    cases: [
      ...comparison(100, 0.8, 1.5),
      ...comparison(4900, 0.6, 8),
      ...besideRelease({ devices: 10, kind: "boards", side: "one gateway", goals: { memoryMb: 100 } }),
    ],
  },
  large: {
    // So many devices bring each checkpoint forward, and this window has two of them as well.
    times: { warmUpS: 120, windowS: 300 },
    cases: besideRelease({
      devices: 20_000,
      kind: "Zigbee devices",
      side: "one gateway",
      // One core has 500 µs for each of 2,000 messages a second.
      goals: { cpuUs: 500, memoryMb: 600, gbPerDay: 25, stallMs: 100 },
    }),
  },
  senders: {
    cases: [
      ...zigbeeVariants(100),
      { devices: 100, kind: "ESPHome nodes", side: "one gateway" },
      { devices: 100, kind: "sleepers", side: "one gateway" },
      ...zigbeeVariants(4900),
    ],
  },
  boards: { cases: [...boards(100), ...boards(4900)] },
} satisfies Record<string, Suite>;

export function steadySuite(name: keyof typeof SUITES): (options: SuiteOptions) => Promise<BenchRow[]> {
  return (options) => measureSuite(SUITES[name], options);
}

async function measureSuite(
  { cases, times = USUAL_TIMES }: Suite,
  options: SuiteOptions,
): Promise<BenchRow[]> {
  const { cli = join(ROOT, "dist/cli.js"), say, scale } = options;
  if (!existsSync(cli)) throw new Error("This suite runs the gateway from dist/. Run `npm run build` first.");
  const sizes = [...new Set(cases.map(({ devices }) => devices))];
  say(`${sizes.join(", ")} devices, for ${scaled(times.warmUpS + times.windowS, scale)} s`);
  const runs = withTurnsAtEnd(cases, (one, alone) =>
    measure(one, times, { ...options, alone, cli: one.side === "release" ? lastReleaseCli(say) : cli }),
  );
  // Every side must have stopped its processes before a failure ends the suite.
  await Promise.all(
    cases.map(async ({ devices, kind, side }, at) =>
      say(`${devices} ${kind}, ${side}: ${await runs[at]?.then(JSON.stringify, String)}`),
    ),
  );
  const costs = await Promise.all(runs);
  const rows: BenchRow[] = [];
  for (const fleet of sizes) {
    const devices = scaled(Math.min(fleet, DAILY_DEVICES), scale);
    const daily = await dailyWork({ folder: join(options.folder, `daily-${fleet}`), devices, fleet });
    const extra = { cpuUs: daily.cpuUs, gbPerDay: (daily.bytes * fleet * 86_400_000) / PERIOD_MS / 1e9 };
    const costAt = (side: Case["side"]): Cost | undefined =>
      costs[cases.findIndex((one) => one.side === side && one.devices === fleet)];
    for (const [at, one] of cases.entries())
      if (one.devices === fleet && one.side !== "peer" && one.side !== "release")
        rows.push(
          ...rowsOf(one, costs[at] as Cost, extra, costAt),
          ...rowsBesideRelease(one, costs[at] as Cost, costAt("release")),
        );
  }
  return rows;
}

type Alone = NonNullable<Run["alone"]>;

/** Runs the cases together. What they pass to `alone` runs one at a time, when all others wait or have ended. */
function withTurnsAtEnd(
  cases: readonly Case[],
  run: (one: Case, alone: Alone) => Promise<Cost>,
): Promise<Cost>[] {
  const arrivals = cases.map(() => Promise.withResolvers<void>());
  let last: Promise<unknown> = Promise.all(arrivals.map(({ promise }) => promise));
  return cases.map((one, at) =>
    run(one, (work) => {
      arrivals[at]?.resolve();
      const done = last.then(work);
      last = done.catch(() => undefined);
      return done;
    }).finally(arrivals[at]?.resolve),
  );
}

function measure(
  one: Case,
  times: typeof USUAL_TIMES,
  { folder, cli, scale, alone }: SuiteOptions & { readonly cli: string; readonly alone: Alone },
): Promise<Cost> {
  const devices = Math.max(scaled(one.devices, scale), 10);
  const zigbee = `plain: { families: [${one.kind === "ESPHome nodes" ? "esphome" : "zigbee2mqtt"}], topics: { zigbee2mqtt: [${bridgesOf(devices)}] } }`;
  return costOf({
    cli,
    alone,
    devices,
    folder: join(folder, `${one.devices} ${one.kind} ${one.side}`.replaceAll(" ", "-")),
    config:
      one.kind === "boards"
        ? []
        : [zigbee, `limits: { devices: ${Math.max(devices, 5000)}, mqttPacketBytes: 2000000 }`],
    open: SIDES[one.side],
    connect: SENDERS[one.kind],
    warmUpS: times.warmUpS * scale,
    windowS: Math.max(times.windowS * scale, 3),
    timesStalls: one.goals?.stallMs !== undefined,
  });
}

function rowsOf(
  one: Case,
  cost: Cost,
  daily: Partial<Cost>,
  costAt: (side: Case["side"]) => Cost | undefined,
): BenchRow[] {
  return FIGURES.flatMap(([figure, name, unit]) => {
    const [measured, extra = 0, goal] = [cost[figure], daily[figure], one.goals?.[figure]];
    const [factor, side] = typeof goal === "object" ? goal : ([1, "peer"] as const);
    const theirs = costAt(side)?.[figure];
    if (measured === undefined || ((goal ?? theirs) === undefined && !MAIN_FIGURES.has(figure))) return [];
    const notes = [
      ...(extra === 0 ? [] : [`${extra.toPrecision(2)} of it is the daily work`]),
      ...(typeof goal === "number" && theirs !== undefined ? [`the peer has ${theirs.toPrecision(3)}`] : []),
    ];
    const other =
      side === "peer"
        ? { name: "mosquitto and InfluxDB", value: theirs ?? 0 }
        : { name: side, value: (theirs ?? 0) + extra };
    return benchRow({
      claim: `${one.devices} ${one.kind}, ${one.side}: ${name}`,
      unit,
      ours: measured + extra,
      peer: {
        version: "",
        ...(typeof goal === "number"
          ? { name: "goal", value: goal }
          : theirs === undefined
            ? { name: "none", value: 0 }
            : other),
      },
      better: "less",
      ...(goal === undefined ? {} : { goal: Number((1 / factor).toFixed(2)) }),
      checksum: String(cost.messages),
      note: goal === undefined ? "" : notes.join("; "),
    });
  });
}

/** The daily work is left out of both sides, because it is measured only on today's source. */
function rowsBesideRelease(one: Case, cost: Cost, released: Cost | undefined): BenchRow[] {
  return FIGURES.flatMap(([figure, name, unit]) => {
    const [ours, value] = [cost[figure], released?.[figure]];
    if (ours === undefined || value === undefined || one.goals?.[figure] === undefined) return [];
    const part = figure === "cpuUs" || figure === "gbPerDay" ? ", without the daily work" : "";
    return benchRow({
      claim: `${one.devices} ${one.kind}, ${one.side}: ${name}${part}`,
      unit,
      ours,
      peer: { ...LAST_RELEASE, value },
      better: "less",
      checksum: String(cost.messages),
      note: "",
    });
  });
}
