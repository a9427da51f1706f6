/**
 * The app of a virtual board, under the rules of a Pico. WebAssembly runs until it returns, so an endless
 * loop would hold every board of the process. The watched form of an app (meter.ts) therefore counts the
 * cycles of a Pico, and this file ends it when a Pico's watchdog would.
 */
import { ERRORS, TRAP_KINDS } from "../../../protocols/table.ts";
import { US } from "../../parts/timeline.ts";
import type { AppExports, SystemExports } from "./exports.ts";
import type { BoardImage } from "./image.ts";
import { type MeterExports, meterFactsOf, wasmFrames } from "./meter.ts";
import { checkArena, noteFailure, noteOutOfRange, trapKindOf } from "./traps.ts";
import type { WireClock } from "./wire-clock.ts";

/** The watchdog has ended an app. */
export class HungApp extends Error {}

/** The functions that an app imports, by name. */
export type AppImports = Readonly<Record<string, (...values: never[]) => unknown>>;

export interface RunningAppOptions {
  readonly id: string;
  readonly clock: WireClock;
  readonly turnsMax: number | undefined;
  readonly onTrap: ((error: unknown) => void) | undefined;
  readonly intercept: ((imports: AppImports, app: () => AppExports) => AppImports) | undefined;
  readonly onTimed?: ((what: string, ns: number) => void) | undefined;
}

/** A Pico runs at 125 MHz, and its watchdog waits four seconds (firmware/ports/bare/rp2/board.c). */
export const CYCLE_NS = 8;
export const WATCHDOG_MS = 4000;
const WATCHDOG_NS = WATCHDOG_MS * 1e6;
export const TURN_CYCLES = 25;
export const TURNS_MAX = WATCHDOG_NS / CYCLE_NS / TURN_CYCLES;

export class RunningApp {
  /** The detail of the last APP_TRAP: its kind << 32 | the offset of the app's own instruction. */
  trapDetail = 0n;
  /** The offsets of the calls that led to the last trap or hang, innermost first. */
  callers: readonly number[] = [];
  readonly #options: RunningAppOptions;
  readonly #cyclesMax: number;
  #image: BoardImage | undefined;
  #exports: (AppExports & Partial<MeterExports>) | undefined;
  #keptMemory: WebAssembly.Memory | undefined;
  /** What the app has used since the watchdog was fed. */
  #cycles = 0;
  #wireNs = 0;
  /** The cycles at the previous look at the clock or at a pin in this callback. */
  #lookedAtCycles: number | undefined;
  #looksNs = 0;

  constructor(options: RunningAppOptions) {
    this.#options = options;
    this.#cyclesMax = Math.min(Math.floor((options.turnsMax ?? TURNS_MAX) * TURN_CYCLES), 2 ** 53);
  }

  get heapPeakBytes(): number | undefined {
    return this.#exports?.heap_peak?.value;
  }

  get memory(): WebAssembly.Memory | undefined {
    return this.#exports?.memory ?? this.#keptMemory;
  }

  /** A Pico's RAM lasts over a reset, so the system can read the recording of a hang from it. */
  stop({ keepsMemory = false } = {}): void {
    this.#keptMemory = keepsMemory ? this.memory : undefined;
    this.#exports = undefined;
  }

  /** A Pico feeds its watchdog when it has run all that is due, so callbacks in a row share the time. */
  feedWatchdog(): void {
    this.#cycles = 0;
    this.#wireNs = 0;
  }

  /** Makes a fresh instance, because an app starts again with fresh memory after a trap. */
  setup(image: BoardImage, system: SystemExports): number {
    this.#image = image;
    this.stop();
    this.callers = [];
    return this.call("setup()", () => {
      const tardi = this.#imports(system) as WebAssembly.ModuleImports;
      const app = new WebAssembly.Instance(image.app, { tardi }).exports as unknown as AppExports;
      this.#exports = app;
      this.#refill();
      app.start?.();
      app.setup();
      checkArena(app.heap_end?.value ?? 0, image);
      return 0;
    });
  }

  /** Returns the status of `run`, or -APP_TRAP. Throws HungApp if the watchdog resets the board. */
  call(what: string, run: (app: AppExports) => number | undefined): number {
    const { clock, onTrap, onTimed } = this.#options;
    const beganNs = clock.spentNs;
    const cyclesBefore = this.#cycles;
    this.#lookedAtCycles = undefined;
    this.#looksNs = 0;
    this.#refill();
    try {
      const status = run(this.#exports as AppExports) ?? 0;
      this.#wireNs += clock.spentNs - beganNs - this.#looksNs;
      this.#cycles = this.#cyclesUsed();
      this.#checkWatchdog(this.#cycles, 0);
      if (onTimed !== undefined) {
        clock.spend(Math.max(0, (this.#cycles - cyclesBefore) * CYCLE_NS - this.#looksNs));
        onTimed(what, clock.spentNs - beganNs);
      }
      return status;
    } catch (thrown) {
      const facts = this.#image && meterFactsOf(this.#image.app);
      this.callers = facts === undefined ? [] : wasmFrames(thrown, facts).map(({ at }) => at);
      if (thrown instanceof HungApp || this.#cyclesUsed() > this.#cyclesMax) throw this.#hung(what, thrown);
      const error = this.#explained(thrown);
      const kind = trapKindOf(error);
      // Anything other than a trap is a bug of ours.
      if (kind === undefined) throw error;
      this.trapDetail = (BigInt(TRAP_KINDS.indexOf(kind)) << 32n) | BigInt(this.#ownOffset(error));
      onTrap?.(error);
      return -ERRORS.APP_TRAP.number;
    }
  }

  #imports(system: SystemExports): AppImports {
    const { exact_us: exactUs, pin_read: pinRead } = system;
    const imports: AppImports = {
      ...(system as unknown as AppImports),
      exact_us: () => {
        this.#look();
        return exactUs();
      },
      pin_read: (pin: number) => {
        this.#look();
        return pinRead(pin);
      },
    };
    return this.#options.intercept?.(imports, () => this.#exports as AppExports) ?? imports;
  }

  /**
   * Lets the time pass that a Pico would have needed since the previous look, so that a loop that waits for
   * the clock or for a pin ends. Code that does not look twice takes no time.
   */
  #look(): void {
    const cycles = this.#cyclesUsed();
    const before = this.#lookedAtCycles;
    this.#lookedAtCycles = cycles;
    if (before === undefined) return;
    const ns = cycles > before ? (cycles - before) * CYCLE_NS : US;
    this.#looksNs += ns;
    this.#checkWatchdog(0, this.#looksNs);
    this.#options.clock.spend(ns);
  }

  #checkWatchdog(cycles: number, waitedNs: number): void {
    const limitNs = Math.max(WATCHDOG_NS, this.#cyclesMax * CYCLE_NS);
    if (cycles * CYCLE_NS + waitedNs + this.#wireNs > limitNs) throw new HungApp();
  }

  #refill(): void {
    const left = this.#exports?.meter_cycles;
    if (left !== undefined) left.value = BigInt(this.#cyclesMax - this.#cycles);
  }

  #cyclesUsed(): number {
    const left = this.#exports?.meter_cycles;
    return left === undefined ? this.#cycles : this.#cyclesMax - Number(left.value);
  }

  /** The added code traps with `unreachable` whatever the reason, and the globals say which it was. */
  #explained(error: unknown): unknown {
    const app = this.#exports;
    if (!(error instanceof WebAssembly.RuntimeError) || app?.meter_stack === undefined) return error;
    const meter = app as MeterExports;
    if (meter.meter_stack.value < 0)
      return Object.assign(new RangeError("The app needs more stack than a Pico has."), {
        stack: error.stack,
      });
    noteFailure(error, app);
    if (meter.meter_is_out_of_range.value !== 0)
      noteOutOfRange(error, { index: meter.meter_index.value, length: meter.meter_length.value });
    return error;
  }

  #ownOffset(error: unknown): number {
    const facts = this.#image && meterFactsOf(this.#image.app);
    if (facts === undefined) return 0;
    const frames = wasmFrames(error, facts);
    return (frames.find(({ functionIndex }) => facts.own.includes(functionIndex)) ?? frames.at(-1))?.at ?? 0;
  }

  #hung(what: string, cause: unknown): HungApp {
    const { name, functions = [] } = this.#image as BoardImage;
    const where = wasmFrames(cause, undefined)
      .map(({ functionIndex }) => functions[functionIndex] ?? "")
      .find((one) => one !== "" && !one.startsWith("~lib/") && !one.includes("firmware/sdk/"));
    const problem = `${what}${where ? `, in ${where},` : ""} does not return within the four seconds`;
    return new HungApp(
      `${this.#options.id}: ${name}: ${problem} that a Pico would give it, so the watchdog resets the board. ` +
        "Split long work into steps with after(ms, callback).",
      { cause },
    );
  }
}
