/** Measures what one side costs under the steady workload. */

import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../../host/io/free-ports.ts";
import { median } from "../support/measure.ts";
import type { Stall } from "../support/stall-probe.ts";
import { until } from "../support/until.ts";
import { ownDisk } from "./own-disk.ts";
import { type Senders, SteadyLoad } from "./senders.ts";
import { oneGateway, type Side, type SideOptions } from "./sides.ts";

const DAY_S = 86_400;
const START_S = 50;

export interface Run extends SideOptions {
  readonly open: (options: SideOptions, stack: AsyncDisposableStack) => Promise<Side>;
  readonly connect: (ports: readonly number[], devices: number) => Promise<Senders>;
  readonly devices: number;
  readonly warmUpS: number;
  readonly windowS: number;
  /** The probe for stalls wakes the gateway each millisecond, which adds to its CPU time. */
  readonly timesStalls?: boolean;
  /** Runs the restarts when nothing else of the benchmark runs. */
  readonly alone?: <Result>(work: () => Promise<Result>) => Promise<Result>;
}

/** The figures of one machine. */
export interface Cost {
  readonly messages: number;
  readonly cpuUs: number;
  readonly gbPerDay: number;
  /** The same rate while the connections and the devices are new. */
  readonly startGbPerDay: number;
  readonly memoryMb: number;
  /** The 99th percentile and the maximum of the time to an acknowledgement. */
  readonly delayMs: number;
  readonly delayMsMax: number;
  /** The CPU time of the longest turn of the event loop. */
  readonly stallMs?: number;
  /** From the start of the process until it serves, after a graceful stop and after `kill -9`. */
  readonly restartS?: number;
  readonly crashRestartS?: number;
  /** The CPU time of the restart after a graceful stop, which other work on the machine disturbs less. */
  readonly restartCpuS?: number;
}

export async function costOf(run: Run): Promise<Cost> {
  await using stack = new AsyncDisposableStack();
  const disk = stack.use(ownDisk(run.folder));
  const probePort = run.timesStalls ? await freePort() : undefined;
  const probe = new URL(`../support/stall-probe.ts?port=${probePort}`, import.meta.url).href;
  const takeStall = async (): Promise<Stall | undefined> =>
    probePort === undefined
      ? undefined
      : ((await (await fetch(`http://127.0.0.1:${probePort}`)).json()) as Stall);
  const side = await run.open(run.timesStalls ? { ...run, nodeArgs: ["--import", probe] } : run, stack);
  const senders = await run.connect(side.ports, run.devices);
  const load = new SteadyLoad(senders, run.devices);
  const disconnect = (): void => {
    load.stop();
    for (const client of senders.clients) client.end(true);
  };
  stack.defer(disconnect);
  const used = (what: "cpuS" | "rssBytes"): number =>
    side.children.reduce((sum, child) => sum + child.usage()[what], 0) / side.machines;
  const look = () => ({
    atS: performance.now() / 1000,
    cpuS: used("cpuS"),
    bytes: disk.writtenBytes() / side.machines,
    sent: load.sent,
  });
  const gbPerDay = (from: ReturnType<typeof look>, to: typeof from): number =>
    ((to.bytes - from.bytes) / (to.atS - from.atS) / 1e9) * DAY_S;
  const [connected, startS] = [look(), Math.min(START_S, run.warmUpS)];
  await sleep(startS * 1000);
  const startGbPerDay = gbPerDay(connected, look());
  await sleep((run.warmUpS - startS) * 1000);
  await takeStall();
  const before = look();
  load.delaysMs.length = 0;
  const memoryMb: number[] = [];
  while (performance.now() / 1000 < before.atS + run.windowS) {
    await sleep(1000);
    memoryMb.push(used("rssBytes") / 2 ** 20);
  }
  const after = look();
  load.stop();
  const stall = await takeStall();
  const hasAll = async (one: Side): Promise<boolean> =>
    (await one.stored()).every((count) => count === load.sent);
  await until(`${load.sent} messages are acknowledged`, () => load.acknowledged === load.sent);
  // Two nodes are enough for an acknowledgement, so on a busy machine the third can be minutes behind.
  for (let counts = await side.stored(); counts.some((count) => count !== load.sent);) {
    const before = counts.join(", ");
    await until(`${load.sent} messages are stored, and not ${before}`, async () => {
      await sleep(500);
      counts = await side.stored();
      return counts.join(", ") !== before;
    });
  }
  disconnect();
  const delaysMs = load.delaysMs.sort((a, b) => a - b);
  const cost = {
    cpuUs: ((after.cpuS - before.cpuS) * 1e6) / (after.sent - before.sent),
    gbPerDay: gbPerDay(before, after),
    startGbPerDay,
    memoryMb: median(memoryMb),
    messages: load.sent,
    delayMs: delaysMs[Math.floor(delaysMs.length * 0.99)] ?? 0,
    delayMsMax: delaysMs.at(-1) ?? 0,
    ...(stall && { stallMs: stall.cpuMs }),
  };
  if (run.open !== oneGateway) return cost;
  let running = side;
  let restartCpuS = 0;
  const restart = async (how: "kill" | "stop"): Promise<number> => {
    await running.children[0]?.[how]();
    const startMs = performance.now();
    running = await oneGateway(run, stack);
    const seconds = (performance.now() - startMs) / 1000;
    restartCpuS = running.children[0]?.usage().cpuS ?? 0;
    if (!(await hasAll(running))) throw new Error("The gateway has other readings after a restart.");
    return seconds;
  };
  const restarts = async (): Promise<Cost> => {
    const [crashRestartS, restartS] = [await restart("kill"), await restart("stop")];
    await running.children[0]?.stop();
    return { ...cost, crashRestartS, restartS, restartCpuS };
  };
  // The stack must outlast the restarts.
  return await (run.alone?.(restarts) ?? restarts());
}
