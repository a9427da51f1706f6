/**
 * Two hours of 500 boards at a gateway from dist/ that forwards, traces and is scraped. Retention is short,
 * so that log and history have turned over before the second third, with which the last is compared.
 */
import { globSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { buildImage, startBoards, WEATHER } from "../support/board-processes.ts";
import { Child, ROOT } from "../support/child.ts";
import { type GatewayProcess, startGateway } from "../support/gateway-process.ts";
import { median, type SuiteOptions, sameChecksum, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { openOtlpSink } from "./monitoring.ts";

const BOARDS = 500;
const SCRAPES = 480;
const SCRAPE_MS = 15_000;
const CONFIG = [
  "store: { segmentMb: 4, retentionMb: 32, history: { rawDays: 0.01, minuteDays: 0.01 } }",
  'prometheus: { readings: ["*"] }',
];
/** Earlier by later: flat is a growth of at most 5 %. */
const GOAL = 0.95;

const FIGURES: readonly { name: string; unit: string; of: (gateway: GatewayProcess) => number }[] = [
  { name: "memory", unit: "MB", of: ({ child }) => child.usage().rssBytes / 1e6 },
  {
    name: "memory without mapped files",
    unit: "MB",
    of: ({ child }) =>
      (Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${child.pid}/status`, "utf8"))?.[1]) * 1024) /
      1e6,
  },
  {
    name: "data folder",
    unit: "MB",
    of: ({ data }) =>
      globSync(join(data, "**")).reduce(
        (sum, path) => sum + (statSync(path, { throwIfNoEntry: false })?.size ?? 0),
        0,
      ) / 1e6,
  },
  { name: "open files", unit: "files", of: ({ child }) => readdirSync(`/proc/${child.pid}/fd`).length },
];

export async function soakSuite({
  scale,
  folder,
  say,
  cli = join(ROOT, "dist/cli.js"),
}: SuiteOptions): Promise<BenchRow[]> {
  const image = await buildImage("firmware/apps/greenhouse/app.ts", join(folder, "image"));
  const downstream = Child.node("downstream broker", [join(ROOT, "bench/load/bare-broker.ts")]);
  const children = [downstream];
  const sink = await openOtlpSink();
  try {
    const forward = `mqtt://127.0.0.1:${(await downstream.next("ready")).port}`;
    const config = [...CONFIG, `otlp: { url: "http://127.0.0.1:${sink.port}" }`];
    const gateway = await startGateway({ folder, cli, forward, config });
    const boards = startBoards({ port: gateway.port, count: BOARDS, image, cli, args: WEATHER });
    children.unshift(boards.child, gateway.child);
    await boards.until(({ connected }) => connected === BOARDS);
    const samples: number[][] = [];
    while (samples.length < scaled(SCRAPES, scale, 3)) {
      await sleep(SCRAPE_MS);
      await gateway.applied();
      const sample = FIGURES.map(({ of }) => Math.round(of(gateway)));
      if (samples.push(sample) % 8 === 0)
        say(FIGURES.map(({ name }, at) => `${name} ${sample[at]}`).join(", "));
    }
    const { produced, dropped } = await boards.drain();
    await gateway.settled(produced - dropped);
    const checksum = sameChecksum({ produced, stored: await gateway.applied() });
    const third = Math.floor(samples.length / 3);
    return FIGURES.map(({ name, unit }, at) => {
      const values = samples.map((sample) => sample[at] ?? 0);
      return benchRow({
        ...{
          claim: `${BOARDS} boards: ${name} in the last third`,
          unit,
          better: "less",
          goal: GOAL,
          checksum,
        },
        ours: median(values.slice(-third)),
        peer: { name: "the third before", version: "", value: median(values.slice(-2 * third, -third)) },
        note: `${(samples.length * SCRAPE_MS) / 60_000} min; ${produced} readings; at most ${Math.max(...values)}`,
      });
    });
  } finally {
    for (const child of children) await child.stop();
    sink.close();
  }
}
