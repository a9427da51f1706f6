/** What sleeping and the garbage collector cost an app in TypeScript on the emulated Pico. */
import { join } from "node:path";
import type { NativeDefinition } from "../../boards/definitions/definition.ts";
import { buildApp } from "../../boards/toolchain/build.ts";
import { buildNative } from "../../boards/toolchain/image/image.ts";
import { ROOT } from "../support/child.ts";
import { hex, type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { EmulatedPico } from "./emulated-pico.ts";

const CYCLES_A_MS = 125_000;
const LIVE_BYTES = 24 * 1024;
/** The app's kinds of data, and how many items of each make 24 KB. */
const KINDS = [
  { name: "records in an array", count: 768 },
  { name: "strings in an array", count: 616 },
  { name: "the smallest objects in a list", count: 1536 },
] as const;

export async function longRunningRows(board: NativeDefinition, options: SuiteOptions): Promise<BenchRow[]> {
  options.say("sleeping and collecting");
  const path = join(ROOT, "bench/apps/long-running/app.ts");
  const { base, app } = await buildNative(board, await buildApp({ path, board: "pico" }));
  const start = (): EmulatedPico => new EmulatedPico(board, base, app);
  return [
    sleepRow(start(), scaled(20_000, options.scale, 1000)),
    tickRow(start, scaled(1000, options.scale, 100)),
    ...KINDS.map((kind, index) => pauseRow(start(), kind, index)),
  ];
}

function cyclesDuring(pico: EmulatedPico, ms: number): number {
  const before = pico.board.cycles;
  pico.run(ms);
  return pico.board.cycles - before;
}

function sleepRow(pico: EmulatedPico, ms: number): BenchRow {
  pico.command("sleep", { count: 1e6 });
  const cycles = cyclesDuring(pico, ms);
  const turns = pico.command("sleep", { count: 0 }).result;
  if (turns < ms / 101) throw new Error(`the loop made only ${turns} turns in ${ms} ms`);
  return benchRow({
    claim: "CPU load of a loop around sleep(100)",
    unit: "%",
    better: "less",
    ours: (100 * cycles) / (ms * CYCLES_A_MS),
    peer: { name: "1 %", version: "-", value: 1 },
    goal: 1,
    checksum: hex(turns),
    note: `all cycles of the board in ${ms} ms, including those of its base`,
  });
}

function tickRow(start: () => EmulatedPico, ms: number): BenchRow {
  const [without, withRecords] = [0, 600].map((count) => {
    const pico = start();
    pico.command("keep", { kind: 0, count });
    pico.command("tick", { count: ms + 200 });
    return cyclesDuring(pico, ms) / ms;
  }) as [number, number];
  return benchRow({
    claim: "a 1 ms timer with 600 live records / with none",
    unit: "cycles",
    better: "less",
    ours: withRecords,
    peer: { name: "no records", version: "-", value: without },
    goal: 0.99,
    checksum: hex(ms),
    note: "cycles for each call, which allocates nothing; a call at the edge of the window makes up to 1 %",
  });
}

function pauseRow(pico: EmulatedPico, { name, count }: (typeof KINDS)[number], kind: number): BenchRow {
  const liveBytes = pico.command("keep", { kind, count }).result;
  if (liveBytes < LIVE_BYTES) throw new Error(`only ${liveBytes} bytes are alive`);
  return benchRow({
    claim: `longest pause with 24 KB alive, ${name}`,
    unit: "cycles",
    better: "less",
    ours: (pico.command("pause", {}).result * CYCLES_A_MS) / 1000,
    peer: { name: "3 ms", version: "-", value: 3 * CYCLES_A_MS },
    goal: 1,
    checksum: hex(liveBytes),
    note: `${count} items in a heap of 32 KB, which all move; the rest of the heap is small garbage`,
  });
}
