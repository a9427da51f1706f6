/**
 * Runs an app again from its recording, without a system or a board. An app learns everything through its imports, so it takes the
 * same way as on the board if each import gives what it gave there. The replay checks that as it goes:
 *
 *   each call        must be of the import that the board called next
 *   each callback    must end with the board's hash of all its arguments
 *   each snapshot    must equal the memory of the replay
 */
import type { AppExports } from "../../../boards/simulators/virtual/exports.ts";
import type { MeterExports } from "../../../boards/simulators/virtual/meter.ts";
import { TURN_CYCLES, TURNS_MAX } from "../../../boards/simulators/virtual/running-app.ts";
import { noteFailure, noteOutOfRange, trapKindOf } from "../../../boards/simulators/virtual/traps.ts";
import { decode, type WasmFunction } from "../../../boards/toolchain/back-end/decode.ts";
import type { RecorderFacts } from "../../../boards/toolchain/recorder/facts.ts";
import { GLOBAL_EXPORT, mutableGlobals, typesOf } from "../../../boards/toolchain/recorder/link.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import {
  RECORDER_AT,
  RECORDER_STATES,
  type RecordingEntry,
  type RecordingHeader,
  readRecordingEntries,
} from "../../../protocols/recording.ts";
import type { TrapKind } from "../../../protocols/table.ts";

export type Bits = number | bigint;
type Entry<Type> = Extract<RecordingEntry, { readonly type: Type }>;

export interface ReplayedCall {
  readonly name: string;
  readonly values: readonly Bits[];
  readonly result: Bits | undefined;
  /** What the system has written into the app's memory. */
  readonly written: readonly Uint8Array[];
  /** The text or the bytes that the app has passed. */
  readonly passed?: Uint8Array;
}

export interface ReplayedCallback {
  readonly name: Entry<"enter">["callback"];
  readonly values: readonly number[];
  readonly written: readonly Uint8Array[];
  readonly calls: ReplayedCall[];
}

/** `error` has the stack. With "cut-off", the app has made a call for which the recording has no answer. */
export type Ending =
  | { readonly type: "returned" }
  | { readonly type: "hang" | "cut-off"; readonly error: Error }
  | { readonly type: "trap"; readonly kind: TrapKind; readonly error: Error };

/** For the imports that pass bytes: which argument has their address. The length follows it. */
const PASSED_AT: Readonly<Record<string, number>> = {
  log: 1,
  event: 0,
  error: 2,
  uart_write: 0,
  topic_send: 1,
  shadow_report_text: 1,
};
const WATCHDOG_CYCLES = BigInt(TURNS_MAX * TURN_CYCLES);
/** The cycles are an estimate, so a callback that has returned on the board gets many more. */
const CYCLES_MAX = 16n * WATCHDOG_CYCLES;
const STACK_FRAMES_MAX = 200;

class RecordingEnds extends Error {}

export class Replay {
  readonly callbacks: ReplayedCallback[] = [];
  readonly app: AppExports & MeterExports;
  /** How many snapshots were equal to the replay's memory. */
  checkedSnapshots = 0;
  readonly #header: RecordingHeader;
  readonly #entries: readonly RecordingEntry[];
  readonly #globals: readonly { readonly type: string; readonly global: { value: Bits } }[];
  readonly #memory: Uint8Array;
  readonly #imports: readonly WasmFunction[];
  #at = 0;

  /** `watched` is the watched form of `wasm`. Throws RECORDING_INVALID. */
  constructor(
    recording: { readonly file: Uint8Array; readonly header: RecordingHeader },
    code: { readonly wasm: Uint8Array<ArrayBuffer>; readonly watched: Uint8Array<ArrayBuffer> },
    facts: RecorderFacts,
  ) {
    const module = decode(code.wasm);
    const globals = mutableGlobals(module);
    this.#header = recording.header;
    const shape = { globals: globals.length, memoryBytes: facts.memoryEnd - RECORDER_AT.appData };
    this.#entries = [...readRecordingEntries(recording.file, shape)];
    this.#imports = module.functions.filter(({ imported }) => imported !== undefined);
    const tardi = Object.fromEntries(
      this.#imports.map((one) => [one.imported?.name, (...values: Bits[]) => this.#answer(one, values)]),
    );
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(code.watched), { tardi });
    this.app = exports as unknown as AppExports & MeterExports;
    this.#globals = globals.map(({ type }, at) => ({
      type,
      global: exports[GLOBAL_EXPORT + at] as { value: Bits },
    }));
    this.#memory = new Uint8Array(this.app.memory.buffer, 0, facts.memoryEnd);
    // The recorder is a part of the app, and only its hash is wanted here.
    this.#memory[RECORDER_AT.state] = RECORDER_STATES.indexOf("off");
  }

  /** Whether the app has used all of the recording. */
  get isAtEnd(): boolean {
    return this.#at >= this.#entries.length;
  }

  /** The hash of what the app has passed to the system in the present callback. */
  get hash(): number {
    return new DataView(this.#memory.buffer).getUint32(RECORDER_AT.hash, true);
  }

  /** Throws REPLAY_DIFFERS. */
  run(): Ending {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = STACK_FRAMES_MAX;
    try {
      while (!this.isAtEnd) this.#step();
      return { type: "returned" };
    } catch (error) {
      return this.#endingOf(error as Error);
    } finally {
      Error.stackTraceLimit = stackTraceLimit;
    }
  }

  /** Leaves only live objects in the heap, and returns their end. After a trap, that may fail. */
  collect(): number | undefined {
    this.app.meter_cycles.value = CYCLES_MAX;
    this.app.meter_stack.value = 2 ** 30;
    this.#at = Number.POSITIVE_INFINITY;
    try {
      return this.app.heap_collect?.();
    } catch {
      return undefined;
    }
  }

  #step(): void {
    const isFirst = this.#at === 0;
    const written = this.#write();
    const entry = this.#take();
    this.app.meter_cycles.value = CYCLES_MAX;
    if (entry.type === "snapshot") return isFirst ? this.#restore(entry) : this.#compare(entry);
    if (entry.type === "collect") {
      const top = this.app.heap_collect?.();
      if (top !== undefined) this.#memory.fill(0, top, this.app.heap_limit?.value);
      return;
    }
    if (entry.type !== "enter") throw this.#differs("has returned", entry);
    this.callbacks.push({ name: entry.callback, values: entry.values, written, calls: [] });
    this.#armWatchdog();
    (Reflect.get(this.app, entry.callback) as (...values: number[]) => unknown)(...entry.values);
    if (this.isAtEnd) return;
    const end = this.#take();
    if (end.type !== "leave") throw this.#differs("has returned", end);
    if (end.hash !== this.hash >>> 16) throw this.#differs("has passed other values to the system");
  }

  #answer({ index, imported, signature }: WasmFunction, values: readonly Bits[]): Bits | undefined {
    const name = imported?.name ?? "";
    const { result: type } = typesOf(signature);
    // The collector of collect() reports the heap's use.
    if (this.#at === Number.POSITIVE_INFINITY) return type === undefined ? undefined : bitsAs(type, 0n);
    const at = PASSED_AT[name];
    const [start, length] = [Number(values[at ?? 0]), Number(values[(at ?? 0) + 1])];
    const passed = at === undefined ? undefined : this.#memory.slice(start, start + length);
    const written = this.#write();
    const entry = this.#take();
    if (entry.type !== "call" || entry.index !== index) throw this.#differs(`has called ${name}()`, entry);
    const result = type === undefined ? undefined : bitsAs(type, entry.result);
    this.callbacks.at(-1)?.calls.push({ name, values, result, written, ...(passed && { passed }) });
    this.#armWatchdog();
    return result;
  }

  /** When the recording of a hang is used up, the callback gets what is left of a Pico's four seconds. */
  #armWatchdog(): void {
    if (this.isAtEnd && this.#header.cause === "hang")
      this.app.meter_cycles.value -= CYCLES_MAX - WATCHDOG_CYCLES;
  }

  #write(): Uint8Array[] {
    const written: Uint8Array[] = [];
    for (let entry = this.#entries[this.#at]; entry?.type === "write"; entry = this.#entries[++this.#at]) {
      if (entry.address + entry.bytes.length > this.#memory.length) throw this.#differs("has less memory");
      this.#memory.set(entry.bytes, entry.address);
      written.push(entry.bytes);
    }
    return written;
  }

  #take(): RecordingEntry {
    const entry = this.#entries[this.#at];
    if (entry === undefined) throw new RecordingEnds();
    this.#at += 1;
    return entry;
  }

  #restore({ globals, memory }: Entry<"snapshot">): void {
    this.#memory.set(memory, RECORDER_AT.appData);
    for (const [at, { type, global }] of this.#globals.entries())
      global.value = bitsAs(type, globals[at] as bigint);
  }

  #compare(snapshot: Entry<"snapshot">): void {
    const own = this.#memory.subarray(RECORDER_AT.appData);
    const other = snapshot.memory.findIndex(
      (byte, at) => byte !== own[at] && !isInNan(own, snapshot.memory, at),
    );
    if (other >= 0) throw this.#differs(`has left another byte at address ${RECORDER_AT.appData + other}`);
    if (
      this.#globals.some(
        ({ type, global }, at) => !Object.is(global.value, bitsAs(type, snapshot.globals[at] as bigint)),
      )
    )
      throw this.#differs("has left another value in a variable");
    this.checkedSnapshots += 1;
    this.#restore(snapshot);
  }

  #endingOf(error: Error): Ending {
    if (error instanceof RecordingEnds) return { type: "cut-off", error };
    const kind = trapKindOf(error);
    if (kind === undefined) throw error;
    const { app } = this;
    if (app.meter_cycles.value < 0n) return { type: "hang", error };
    if (app.meter_stack.value < 0) return { type: "trap", kind: "stack", error };
    noteFailure(error, app);
    if (app.meter_is_out_of_range.value !== 0)
      noteOutOfRange(error, { index: app.meter_index.value, length: app.meter_length.value });
    return { type: "trap", kind, error };
  }

  #differs(what: string, recorded?: RecordingEntry): TardigradeError {
    const name = recorded?.type === "call" ? this.#imports[recorded.index]?.imported?.name : undefined;
    const instead =
      recorded?.type === "leave" ? "had returned" : `called ${name ? `${name}()` : "the system"}`;
    return new TardigradeError(
      "REPLAY_DIFFERS",
      `The replay is exact only up to callback ${this.callbacks.length} of the recording. There the app ${what}` +
        `${recorded ? `, but on the board it ${instead}` : " than on the board"}.`,
    );
  }
}

function bitsAs(type: string, bits: bigint): Bits {
  if (type === "i64") return bits;
  if (type === "i32") return Number(BigInt.asIntN(32, bits));
  const { buffer } = BigInt64Array.of(bits);
  return (type === "f64" ? new Float64Array(buffer) : new Float32Array(buffer))[0] as number;
}

/** Processors disagree about the sign and the payload of a NaN. */
function isInNan(one: Uint8Array, other: Uint8Array, at: number): boolean {
  return [one, other].every((memory) => {
    const view = new DataView(memory.buffer, memory.byteOffset);
    return Number.isNaN(view.getFloat64(at & ~7, true)) || Number.isNaN(view.getFloat32(at & ~3, true));
  });
}
