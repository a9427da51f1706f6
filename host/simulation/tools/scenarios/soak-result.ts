/** Runs the soak test of an app's file, and puts its report into words. */
import { buildApp } from "../../../../boards/toolchain/build.ts";
import { isTardigradeError } from "../../../../protocols/error.ts";
import { systemClock } from "../../../io/clock.ts";
import { type SoakReport, soak } from "../firmware/soak.ts";
import { wiringBeside } from "../firmware/wiring-file.ts";
import type { ScenarioResult } from "./junit.ts";

export interface SoakResult extends ScenarioResult {
  /** This is absent if the app could not be built. */
  readonly soak?: SoakReport;
}

const UNITS = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
] as const;

export async function soakFile(file: string, durationMs: number): Promise<SoakResult> {
  const clock = systemClock();
  const beganMs = clock.monotonicMs();
  const named = () => ({
    file,
    name: `${file} runs for ${timeText(durationMs)}`,
    seconds: (clock.monotonicMs() - beganMs) / 1000,
  });
  try {
    const built = await buildApp({ path: file, board: "virtual" });
    for (const warning of built.warnings) console.warn(warning);
    const report = await soak(built, wiringBeside(file), durationMs);
    const failure = failureText(report);
    return { ...named(), ...(failure && { failure }), output: linesOf(report).join("\n"), soak: report };
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
    return { ...named(), error: error.message, output: "" };
  }
}

function failureText({ trap, leaks, ranMs }: SoakReport): string | undefined {
  const lines = leaks.map(({ line, bytes }) => `${line} (${count(bytes)} bytes)`).join(", ");
  if (trap !== undefined)
    return `The app stopped after ${timeText(ranMs)}: ${trap}${lines && `\n  Most of its live data was allocated at ${lines}.`}`;
  if (leaks.length === 0) return undefined;
  return `The app leaks memory. What it allocates at ${lines} kept growing in the second half of the run.\n  Remove old entries. If this is a buffer with a limit, run at least twice as long as it takes to fill.`;
}

function linesOf({
  heap,
  longestCallback,
  callbacks,
  load,
  missedTimerCalls,
}: SoakReport): readonly string[] {
  const quarters = heap?.quarters.map(({ low, high }) => [...new Set([low, high])].map(count).join(" to "));
  const { what, ms, atMs } = longestCallback;
  return [
    ...(heap === undefined
      ? ["heap: none"]
      : [
          `live data in each quarter of the run: ${quarters?.join("; ")} of ${count(heap.bytes)} bytes`,
          `longest garbage collection: ${heap.longestCollectionMs.toFixed(2)} ms`,
        ]),
    `longest callback: ${callbacks === 0 ? what : `${ms.toFixed(2)} ms, ${what} after ${timeText(atMs)}`}`,
    `load: ${(100 * load).toFixed(2)} % in ${count(callbacks)} callbacks`,
    `missed timer calls: ${count(missedTimerCalls)}`,
  ];
}

function count(value: number): string {
  return value.toLocaleString("en");
}

function timeText(ms: number): string {
  const [unit, unitMs] = UNITS.find(([, size]) => ms >= size) ?? ["s", 1000];
  return `${Number((ms / unitMs).toFixed(1))} ${unit}`;
}
