/**
 * Follows whether an app is awake, and at which line it has last begun to wait. The line comes from the stack of
 * a call to the system: a timer that ends first sets the system's alarm, and `sleep()` always reads the exact time.
 */
import { basename } from "node:path";
import { meterFactsOf, wasmFrames } from "../../../../boards/simulators/virtual/meter.ts";
import type { AppImports } from "../../../../boards/simulators/virtual/running-app.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import { hasOwnLine } from "../../../../boards/toolchain/debug/own-frames.ts";
import { locator } from "../../../../boards/toolchain/wasm/source-map.ts";

const FRAMES_MAX = 24;
/** A loop may read the clock without end. After so many readings, no stack is taken until the next alarm. */
const LOOKS_MAX = 8;
/** Beyond so many alarms, the earlier ones are forgotten. */
const ALARMS_MAX = 64;

interface Caller {
  readonly line: string | undefined;
  /** The files of its stack. */
  readonly files: string;
}

export class AppWaits {
  /** Such as "app.ts:12". It is undefined until the app has waited in this wake-up. */
  line: string | undefined;
  /** It is false once the app has called for sleep, or has trapped. */
  isAwake = true;
  /** Is called before the two fields above change. Stacks are taken only while it is set. */
  beforeChange: (() => void) | undefined;
  readonly #running: () => BuiltApp;
  readonly #known = new WeakMap<BuiltApp, Map<string, Caller>>();
  readonly #alarms = new Set<bigint>();
  #looks = 0;

  constructor(running: () => BuiltApp) {
    this.#running = running;
  }

  setAwake(isAwake: boolean): void {
    this.beforeChange?.();
    this.isAwake = isAwake;
    this.line = undefined;
    this.#looks = 0;
    this.#alarms.clear();
  }

  /** Returns the imports to replace for a new instance of the app. */
  watch({ alarm, exact_us: exactUs, sleep, cycle_sleep: cycleSleep }: AppImports): AppImports {
    this.setAwake(true);
    return {
      alarm: (dueUs: never) => {
        this.#looks = 0;
        // The greatest u64, which clears the alarm, comes out of WebAssembly as -1. Nobody waits for a batch's timer.
        if (dueUs >= 0n && this.#isNew(dueUs)) this.#note((files) => !files.includes("sdk/outbox.ts"));
        return alarm?.(dueUs);
      },
      exact_us: () => {
        if (this.#looks++ < LOOKS_MAX) this.#note((files) => files.includes("library/timers.ts"));
        return exactUs?.();
      },
      sleep: (ms: never) => {
        this.setAwake(ms === 0);
        return sleep?.(ms);
      },
      cycle_sleep: (...values) => {
        this.setAwake(false);
        return cycleSleep?.(...values);
      },
    };
  }

  /** An alarm is set again when an earlier timer has ended, and that begins no wait. */
  #isNew(dueUs: bigint): boolean {
    if (this.#alarms.has(dueUs)) return false;
    if (this.#alarms.size === ALARMS_MAX) this.#alarms.clear();
    this.#alarms.add(dueUs);
    return true;
  }

  #note(isWait: (files: string) => boolean): void {
    if (this.beforeChange === undefined || !this.isAwake) return;
    const built = this.#running();
    const sites = callSites();
    const { line, files } = this.#known
      .getOrInsertComputed(built, () => new Map())
      .getOrInsertComputed(sites.map((site) => site.getPosition()).join(), () => callerAt(built, sites));
    if (line === undefined || !isWait(files)) return;
    this.beforeChange();
    this.line = line;
  }
}

/** Takes the stack without formatting it, which would cost more than the rest of a wake-up. */
function callSites(): readonly NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.prepareStackTrace = (_error, sites) => sites;
  Error.stackTraceLimit = FRAMES_MAX;
  const sites: unknown = new Error().stack;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return sites as NodeJS.CallSite[];
}

function callerAt(built: BuiltApp, sites: readonly NodeJS.CallSite[]): Caller {
  const locate = locator(built);
  const frames = wasmFrames(
    Object.assign(new Error(), { stack: sites.join("\n") }),
    meterFactsOf(new WebAssembly.Module(built.watched)),
  ).flatMap(({ functionIndex, at }) => locate(functionIndex, at));
  const place = frames.find(hasOwnLine)?.place;
  return {
    line: place && `${basename(place.file)}:${place.line}`,
    files: frames.map((one) => one.place?.file).join(),
  };
}
