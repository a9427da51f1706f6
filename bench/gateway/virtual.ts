/**
 * Virtual boards in real time: 2,000 at 1 Hz in one process against a gateway in another; and what a gateway
 * with ten boards takes, run from dist/ as it is published.
 */
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { systemClock } from "../../host/io/clock.ts";
import { buildImage, startBoards, WEATHER } from "../support/board-processes.ts";
import { Child, ROOT, SOURCE_CLI } from "../support/child.ts";
import { type GatewayProcess, startGateway } from "../support/gateway-process.ts";
import { LAST_RELEASE, lastReleaseCli } from "../support/last-release.ts";
import { type SuiteOptions, sameChecksum, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow, type Peer } from "../support/rows.ts";
import { LoadBook, type Use } from "./load-book.ts";
import { readLog } from "./log-content.ts";
import { ArrivalBook } from "./punctuality.ts";

const BOARDS = 2000;
const FOOTPRINT_BOARDS = 10;
const FURTHER_BOARDS = 500;
const WINDOW_S = 60;
const PERIOD_MS = 1000;
/** Idle threads whose memory is compared. */
const WORKERS = 16;
/** After the connections, until caches and compilers are quiet. */
const QUIET_S = 10;
const ON_TIME_GOAL = 0.99;
const RSS_MB_MAX = 110;
const RSS_MB_GOAL = 100;
const CPU_PERCENT_MAX = 3;
const FURTHER = "gateway, further boards";
const RELEASED = "the last release, ten boards";
const DIST_CLI = join(ROOT, "dist/cli.js");

/** The footprint is that of dist/cli.js, which `npm run build` makes, where no other program is named. */
export async function footprintSuite(options: SuiteOptions): Promise<BenchRow[]> {
  const { cli = DIST_CLI } = options;
  if (!existsSync(cli)) {
    throw new Error(
      "This suite runs the gateway from dist/, which is not there: `npm run build`, then again.",
    );
  }
  return await footprintRows({ ...options, cli });
}

export async function virtualSuite({
  scale,
  folder,
  cli = SOURCE_CLI,
  say,
}: SuiteOptions): Promise<BenchRow[]> {
  const count = scaled(BOARDS, scale, 3);
  const windowS = scaled(WINDOW_S, scale, 2);
  const own = join(folder, "fleet");
  mkdirSync(own);
  const image = await buildImage("bench/apps/heartbeat/app.ts", join(own, "image"));
  const gateway = await startGateway({ folder: own, cli });
  say(`${count} boards connect`);
  const boards = startBoards({ port: gateway.port, count, image, cli });
  try {
    await boards.until(({ connected }) => connected === count);
    say("all have a session");
    await pause(scaled(QUIET_S, scale, 1));
    const [boardsLoad, gatewayLoad] = [new LoadBook(boards.child), new LoadBook(gateway.child)];
    const fromWallMs = systemClock().wallMs();
    await pause(windowS);
    const toWallMs = systemClock().wallMs();
    const boardsUse = boardsLoad.close();
    const gatewayUse = gatewayLoad.close();
    say("draining");
    const figures = await boards.drain();
    await boards.child.stop();
    await gateway.child.stop();
    const book = new ArrivalBook();
    await readLog(gateway.data, (record) => book.add(record));
    const { stored, onTimeShare, ...late } = book.judge({
      fromWallMs,
      toWallMs,
      periodMs: PERIOD_MS,
      boards: count,
    });
    const expected = figures.produced - figures.dropped;
    const checksum = sameChecksum({ "produced by the boards": expected, "in the log": stored });
    const worker = Child.node("workers", [
      join(ROOT, "bench/gateway/worker-cost.ts"),
      `${scaled(WORKERS, scale, 2)}`,
    ]);
    const { bytes } = await worker.next("cost");
    await worker.stop();
    const delay = `delay above a board's least: median ${Math.round(late.lateMsMedian)} ms, p99 ${Math.round(late.lateMsP99)} ms, most ${Math.round(late.lateMsMax)} ms`;
    const claim = `${count} boards at 1 Hz in one process`;
    return [
      benchRow({
        claim: `${claim}: readings in the log before the next was due`,
        unit: "%",
        better: "more",
        ours: onTimeShare * 100,
        peer: { name: "real time", version: "", value: 100 },
        goal: ON_TIME_GOAL,
        checksum,
        note: `${windowS} s; ${delay}; ${figures.produced} produced, ${stored} in the log, ${figures.dropped} dropped, 0 lost`,
      }),
      benchRow({
        claim: `${claim}: processor`,
        unit: "% of a core",
        better: "less",
        ours: boardsUse.cpuPercent,
        peer: { name: "one core", version: "", value: 100 },
        goal: 1,
        checksum,
        note: "of the boards' process, MQTT clients included",
      }),
      benchRow({
        claim: `${claim}: memory a board`,
        unit: "KB",
        better: "less",
        ours: boardsUse.rssMedianMb * (1000 / count),
        peer: {
          name: "a worker thread a board, idle",
          version: process.version,
          value: Number(bytes) / 1000,
        },
        checksum,
        note: `the whole process, ${Math.round(boardsUse.rssMedianMb)} MB, by boards, MQTT client included`,
      }),
      benchRow({
        claim: `${claim}: processor of their gateway`,
        unit: "% of a core",
        better: "less",
        ours: gatewayUse.cpuPercent,
        peer: { name: "one core", version: "", value: 100 },
        checksum,
        note: `gateway's memory ${Math.round(gatewayUse.rssMedianMb)} MB`,
      }),
    ];
  } finally {
    await Promise.all([boards.child.stop(), gateway.child.stop()]);
  }
}

/** These gateways run at once: one with ten boards, one that also forwards, one with more, and the last release. */
export async function footprintRows(options: SuiteOptions & { readonly cli: string }): Promise<BenchRow[]> {
  const { scale, folder, say, cli } = options;
  const windowS = scaled(WINDOW_S, scale, 2);
  const image = await buildImage("firmware/apps/greenhouse/app.ts", join(folder, "greenhouse"));
  const downstream = Child.node("downstream broker", [join(ROOT, "bench/load/bare-broker.ts")]);
  const children = [downstream];
  const further = scaled(FURTHER_BOARDS, scale, 10);
  try {
    const { port } = await downstream.next("ready");
    const runs: { what: string; gateway: GatewayProcess; boards: ReturnType<typeof startBoards> }[] = [];
    for (const [what, count, how] of [
      ["gateway, ten boards", FOOTPRINT_BOARDS, { cli }],
      ["gateway that forwards, ten boards", FOOTPRINT_BOARDS, { cli, forward: `mqtt://127.0.0.1:${port}` }],
      [FURTHER, FOOTPRINT_BOARDS + further, { cli }],
      // Only two bundles can be compared.
      ...(cli === DIST_CLI ? [[RELEASED, FOOTPRINT_BOARDS, { cli: lastReleaseCli(say) }] as const] : []),
    ] as const) {
      const own = join(folder, `footprint-${runs.length}`);
      mkdirSync(own);
      const gateway = await startGateway({ folder: own, ...how });
      children.push(gateway.child);
      const boards = startBoards({ port: gateway.port, count, image, cli, args: WEATHER });
      children.push(boards.child);
      await boards.until(({ connected }) => connected === count);
      runs.push({ what, gateway, boards });
    }
    say(`${runs.length} gateways from ${cli === DIST_CLI ? "dist/" : "source"}, ${windowS} s`);
    await pause(scaled(QUIET_S, scale, 1));
    const books = runs.map(({ gateway }) => new LoadBook(gateway.child));
    await pause(windowS);
    const uses = books.map((book) => book.close());
    const rows: BenchRow[] = [];
    for (const [index, { what, gateway, boards }] of runs.entries()) {
      const figures = await boards.drain();
      // Before the broker goes: a board says goodbye to it.
      await boards.child.stop();
      await gateway.child.stop();
      const book = new ArrivalBook();
      await readLog(gateway.data, (record) => book.add(record));
      const { stored } = book.judge({ fromWallMs: 0, toWallMs: 1, periodMs: 1, boards: 1 });
      const checksum = sameChecksum({
        "produced by the boards": figures.produced - figures.dropped,
        "in the log": stored,
      });
      const use = uses[index] as Use;
      if (what === FURTHER) rows.push(...furtherRows(use, { ten: uses[0] as Use, further, checksum }));
      else if (what === RELEASED) rows.push(...releasedRows(uses[0] as Use, use, checksum));
      else rows.push(...useRows(what, use, { checksum, windowS }));
    }
    return rows;
  } finally {
    await Promise.all(children.map((child) => child.stop()));
  }
}

function furtherRows(
  use: Use,
  told: { readonly ten: Use; readonly further: number; readonly checksum: string },
): BenchRow[] {
  const { ten, further, checksum } = told;
  const figures = [
    ["memory", "MB", "rssMedianMb"],
    ["processor", "% of a core", "cpuPercent"],
  ] as const;
  return figures.map(([name, unit, key]) =>
    benchRow({
      claim: `gateway, ${FOOTPRINT_BOARDS + further} boards: ${name}`,
      unit,
      better: "less",
      ours: use[key],
      peer: { name: "with ten boards", version: "", value: ten[key] },
      checksum,
      note: `each further board: ${((use[key] - ten[key]) / further).toPrecision(2)} ${unit}`,
    }),
  );
}

function releasedRows(ours: Use, released: Use, checksum: string): BenchRow[] {
  const figures = [
    ["steady", "rssMedianMb"],
    ["peak", "rssPeakMb"],
  ] as const;
  return figures.map(([name, key]) =>
    benchRow({
      claim: `gateway, ten boards: memory, ${name} (goal: ${RSS_MB_GOAL} MB)`,
      unit: "MB",
      better: "less",
      ours: ours[key],
      peer: { ...LAST_RELEASE, value: released[key] },
      goal: Number((released[key] / RSS_MB_GOAL).toPrecision(3)),
      checksum,
      note: "",
    }),
  );
}

function useRows(
  what: string,
  use: Use,
  told: { readonly checksum: string; readonly windowS: number },
): BenchRow[] {
  const { checksum, windowS } = told;
  const bound = (value: number): Peer => ({ name: "bound", version: "", value });
  return [
    benchRow({
      claim: `${what}: memory, steady`,
      unit: "MB",
      better: "less",
      ours: use.rssMedianMb,
      peer: bound(RSS_MB_MAX),
      goal: 1,
      checksum,
      note: `median of ${windowS} s, VmRSS; MB are 10^6 bytes`,
    }),
    benchRow({
      claim: `${what}: memory, peak`,
      unit: "MB",
      better: "less",
      ours: use.rssPeakMb,
      peer: bound(RSS_MB_MAX),
      goal: 1,
      checksum,
      note: "VmHWM since the process began",
    }),
    benchRow({
      claim: `${what}: processor`,
      unit: "% of a core",
      better: "less",
      ours: use.cpuPercent,
      peer: bound(CPU_PERCENT_MAX),
      goal: 1,
      checksum,
      note: `over ${windowS} s, after the connections`,
    }),
  ];
}

function pause(seconds: number): Promise<void> {
  return new Promise((resolve) => systemClock().alarm(seconds * 1000, resolve));
}
