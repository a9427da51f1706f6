/** What all sites of a simulation share: the time, the seed, the timeline and the checks. */
import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf, TardigradeError } from "../../../../protocols/error.ts";
import { checkOptions } from "../../../../protocols/options.ts";
import type { Dispose } from "../../../io/seams.ts";
import { writePrivately } from "../../../server/data/private-files.ts";
import { type SeededRandom, seededRandom } from "../../machine/random.ts";
import { type Duration, durationText, msOf, wallMsOf } from "../firmware/test-clock.ts";
import { SimulationTime } from "./time.ts";
import type { SimulationOptions } from "./types.ts";

const LINES = { kept: 1000, shown: 15 };

/** A run has failed. It is no TardigradeError, because every board's firmware has a table of those codes. */
export class SimulationError extends Error {
  override readonly name = "SimulationError";
  readonly code = "SIMULATION_FAILED";
}

export class World {
  readonly clock: SimulationTime;
  readonly random: SeededRandom;
  readonly hasSparseHeartbeats: boolean;
  /** Holds the nodes' small files, and backups. */
  readonly folder: string;
  readonly timeline: string[] = [];
  /** The settings that were left out. */
  readonly leftOut = new Set<string>();
  /** The sequence number of the last signed release. A gateway refuses two releases with the same one. */
  releaseSequence = 0;
  readonly closers: (() => unknown)[] = [];
  faults = 0;
  repeatBy = (seed: number): string =>
    this.#options.seed === undefined ? `set TARDIGRADE_SEED=${seed}` : `use the seed ${seed}`;
  readonly #seed: number;
  readonly #options: SimulationOptions;
  readonly #checks = new Set<() => void>();
  #format: Intl.DateTimeFormat | undefined;

  constructor(options: SimulationOptions = {}) {
    checkOptions("simulation", options, { seed: "number", at: "any", heartbeats: "string", log: "function" });
    const {
      seed = process.env.TARDIGRADE_SEED || 1,
      at = "2026-01-01T00:00Z",
      heartbeats = "sparse",
    } = options;
    if (!/^\d{1,15}$/.test(String(seed)))
      throw new TardigradeError("ARGUMENT", `The seed must be a whole number such as 7, not "${seed}".`);
    if (heartbeats !== "sparse" && heartbeats !== "all")
      throw new TardigradeError("ARGUMENT", `heartbeats must be "sparse" or "all", not "${heartbeats}".`);
    this.#options = options;
    this.#seed = Number(seed);
    this.random = seededRandom(this.#seed);
    this.hasSparseHeartbeats = heartbeats === "sparse";
    this.clock = new SimulationTime({
      wallMs: wallMsOf(at),
      explain: (cause) => this.#explain(cause),
      check: () => {
        for (const check of this.#checks) check();
      },
    });
    // The nodes do this anyway, and it must not outlast them in a user's process.
    this.closers.push(writePrivately());
    this.folder = mkdtempSync(join(tmpdir(), "tardigrade-simulation-"));
  }

  get nowMs(): number {
    return this.clock.wallMs();
  }

  async pass(time: Duration): Promise<void> {
    await this.clock.advance(msOf(time));
  }

  async until(condition: () => boolean, within: Duration = "1h"): Promise<void> {
    await this.clock.runUntil(() => holds(condition), { limitMs: msOf(within), what: String(condition) });
  }

  after(delay: Duration, call: () => unknown): Dispose {
    return this.clock.alarm(msOf(delay), () => {
      const result = call();
      if (result instanceof Promise) result.catch((error: unknown) => this.clock.fail(error));
    });
  }

  every(period: Duration, call: () => unknown): Dispose {
    const periodMs = msOf(period);
    if (periodMs < 1) throw new TardigradeError("ARGUMENT", "A period must be at least 1 ms.");
    const ring = (): unknown => {
      stop = this.after(periodMs, ring);
      return call();
    };
    let stop = this.after(periodMs, ring);
    return () => stop();
  }

  always(what: string, condition: () => boolean, options: { readonly grace?: Duration } = {}): Dispose {
    checkOptions("simulation", options, { grace: "any" });
    const graceMs = msOf(options.grace ?? 0);
    const broken = new Error(
      `"${what}" ${graceMs > 0 ? `has not held for ${durationText(graceMs)}` : "does not hold"}.`,
    );
    Error.captureStackTrace(broken, this.always);
    const fail = (): void => this.clock.fail(broken);
    let cancel: Dispose | undefined;
    const stop = this.watch(
      () => !holds(condition),
      (isBroken) => {
        cancel?.();
        if (isBroken && graceMs === 0) throw broken;
        // The condition may come true in the very last instant of its grace.
        if (isBroken) cancel = this.clock.alarm(graceMs + 1, fail);
      },
    );
    return () => {
      stop();
      cancel?.();
    };
  }

  /** Calls after each event that has changed a value. The value counts as false at first. */
  watch(read: () => boolean, onChange: (value: boolean) => void): Dispose {
    let known = false;
    const check = (): void => {
      if (read() === known) return;
      known = !known;
      onChange(known);
    };
    this.#checks.add(check);
    return () => void this.#checks.delete(check);
  }

  /** The timeline shows the local time of the first site. */
  useTimeZone(timeZone: string): void {
    this.#format ??= new Intl.DateTimeFormat("sv", { timeZone, dateStyle: "short", timeStyle: "medium" });
  }

  note(text: string): void {
    const line = `${this.#timeText()} ${text}`;
    if (this.timeline.push(line) > LINES.kept) this.timeline.shift();
    this.#options.log?.(line);
  }

  summary(): string {
    const faults = `${this.faults} ${this.faults === 1 ? "fault" : "faults"}`;
    return [
      `Seed ${this.#seed} ran for ${durationText(this.clock.monotonicMs())} with ${faults}.`,
      this.hasSparseHeartbeats ? "Heartbeats were sparse between faults." : "All heartbeats were sent.",
      ...(this.leftOut.size > 0
        ? [`These settings were not simulated: ${[...this.leftOut].join(", ")}.`]
        : []),
    ].join(" ");
  }

  async close(): Promise<void> {
    await this.clock.close();
    for (const close of this.closers.splice(0).reverse()) await close();
    await rm(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #timeText(): string {
    return this.#format?.format(this.nowMs) ?? new Date(this.nowMs).toISOString();
  }

  #explain(cause: unknown): Error {
    const lines = [
      messageOf(cause),
      ...this.timeline.slice(-LINES.shown).map((line) => `  ${line}`),
      `  ${this.#timeText()} The run fails.`,
      `${this.summary()} To repeat the run, ${this.repeatBy(this.#seed)}.`,
    ];
    const error = new SimulationError(lines.join("\n"));
    // Test runners show the line at the top of the stack, which should be the one that has failed.
    const frames = cause instanceof Error && cause.stack?.match(/^ +at .*/gm);
    if (frames) error.stack = [`${error.name}: ${error.message}`, ...frames].join("\n");
    return error;
  }
}

/** A promise would count as true for ever. */
function holds(condition: () => unknown): boolean {
  const result = condition();
  if (result instanceof Promise)
    throw new TardigradeError("ARGUMENT", `A condition must not be async: ${condition}`);
  return Boolean(result);
}
