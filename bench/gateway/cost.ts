/**
 * What watching costs: memory, processor and network of a gateway from dist/ with nothing on, with metrics
 * and logs, and with traces too. Each board sends a message a second, which is the request.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { buildImage, startBoards } from "../support/board-processes.ts";
import { ROOT } from "../support/child.ts";
import { startGateway } from "../support/gateway-process.ts";
import { type SuiteOptions, sameChecksum, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { LoadBook } from "./load-book.ts";
import { openOtlpSink, openTap } from "./monitoring.ts";

const FEW = 10;
const MANY = 1000;
const SCRAPES = 4;
const SCRAPE_MS = 15_000;

/** The goals for ten boards. */
const LEVELS = [
  { name: "base", signals: [], mb: 110, percent: 5, kb: 1 },
  { name: "full monitoring", signals: ["logs", "metrics"], mb: 500, percent: 10, kb: 5 },
  { name: "tracing", signals: ["logs", "metrics", "traces"], mb: 1000, percent: 15, kb: 10 },
] as const;
type Level = (typeof LEVELS)[number];

export async function costSuite(options: SuiteOptions): Promise<BenchRow[]> {
  const image = await buildImage("bench/apps/heartbeat/app.ts", join(options.folder, "image"));
  const rows = await Promise.all(LEVELS.map((level) => measure(level, { ...options, image, count: FEW })));
  const count = scaled(MANY, options.scale, FEW + 1);
  // In turn, or they would measure each other.
  for (const level of LEVELS) rows.push(await measure(level, { ...options, image, count }));
  return rows.flat();
}

async function measure(
  level: Level,
  options: SuiteOptions & { readonly image: string; readonly count: number },
): Promise<BenchRow[]> {
  const { image, count, scale, say, cli = join(ROOT, "dist/cli.js") } = options;
  const claim = `${level.name}, ${count} boards`;
  const folder = join(options.folder, claim);
  mkdirSync(folder);
  const sink = await openOtlpSink();
  const isWatched = level.signals.length > 0;
  const otlp = `otlp: ${JSON.stringify({ url: `http://127.0.0.1:${sink.port}`, signals: level.signals })}`;
  const config = isWatched ? [otlp, 'prometheus: { readings: ["*"] }'] : [];
  const gateway = await startGateway({ folder, cli, config });
  const [devices, scrapes] = [await openTap(gateway.port), await openTap(gateway.httpPort)];
  const boards = startBoards({ port: devices.port, count, image, cli });
  const bytes = (): number => devices.bytes() + scrapes.bytes() + sink.bytes();
  try {
    await boards.until(({ connected }) => connected === count);
    say(claim);
    await sleep(scaled(SCRAPE_MS, scale, 500));
    const [messagesBefore, bytesBefore] = [(await gateway.info()).totals.messages, bytes()];
    const book = new LoadBook(gateway.child);
    for (let scrape = 0; scrape < SCRAPES; scrape += 1) {
      await sleep(scaled(SCRAPE_MS, scale, 500));
      if (isWatched) await (await fetch(`http://127.0.0.1:${scrapes.port}/metrics`)).text();
    }
    const use = book.close();
    const kb = (bytes() - bytesBefore) / 1000 / ((await gateway.info()).totals.messages - messagesBefore);
    const { produced, dropped } = await boards.drain();
    await gateway.settled(produced - dropped);
    const checksum = sameChecksum({ produced, stored: await gateway.applied() });
    const figures = [
      ["memory", "MB", use.rssMedianMb, level.mb, 1],
      ["processor", "% of a core", use.cpuPercent, level.percent, 3],
      ["network", "KB a request", kb, level.kb, 3],
    ] as const;
    return figures.map(([name, unit, ours, value, goal]) =>
      benchRow({
        ...{ claim: `${claim}: ${name}`, unit, better: "less", ours, checksum, note: "" },
        peer: { name: "bound for ten boards", version: "", value },
        ...(count === FEW && { goal }),
      }),
    );
  } finally {
    await boards.child.stop();
    await gateway.child.stop();
    for (const server of [sink, devices, scrapes]) server.close();
  }
}
