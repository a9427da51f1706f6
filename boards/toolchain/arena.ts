/**
 * Measures how much linear memory an app uses. After setup() nothing allocates (call-graph.ts), so what is
 * taken when setup() has returned is what it will ever take; top level and setup() are run once here, against
 * a system that answers 0 to everything.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { functionIn, HungApp, TURN, TURNS_MAX } from "../simulators/virtual/hung-app.ts";
import type { StoredNumber } from "./wear.ts";

const ALIGN = 8;
/** Each look at the clock takes so long, so that one that waits for it ends. */
const LOOK_US = 100n;
/** After which a device's watchdog ends a call. */
const CALL_US_MAX = 4_000_000n;

const ENDLESS =
  "does not end within the four seconds that a device gives it, and would start again and again";
const INSTEAD =
  "An app must not wait in a loop, because now() does not advance until it returns. Return from setup(), and continue in a callback of after(ms, callback) or every(periodMs, callback).";

export interface ArenaOptions {
  /** The app in the form that can be ended (call-hooks.ts). */
  readonly watched: Uint8Array<ArrayBuffer>;
  readonly listing: string;
  readonly names: readonly string[];
  readonly shown: string;
}

export interface MeasuredSetup {
  readonly arenaBytes: number;
  readonly stored: readonly StoredNumber[];
}

export async function measureSetup({ watched, listing, names, shown }: ArenaOptions): Promise<MeasuredSetup> {
  const module = await WebAssembly.compile(watched);
  let turns = 0;
  let us = 0n;
  const stored: StoredNumber[] = [];
  const answers = new Map<string, (...values: number[]) => number | bigint | undefined>([
    [
      "stored_declare",
      (name, length, writesADay) => {
        const bytes = new Uint8Array(app.memory.buffer, name, length);
        return stored.push({ name: new TextDecoder().decode(bytes), writesADay: writesADay >>> 0 }) - 1;
      },
    ],
    ["stored_read", (_index, initial) => initial],
    ["now_us", () => 0n],
    [
      "exact_us",
      () => {
        us += LOOK_US;
        if (us > CALL_US_MAX) throw new HungApp();
        return us;
      },
    ],
    [
      TURN,
      () => {
        turns += 1;
        if (turns > TURNS_MAX) throw new HungApp();
        return undefined;
      },
    ],
  ]);
  const imports: Record<string, Record<string, () => number | bigint | undefined>> = {};
  for (const { module: from, name } of WebAssembly.Module.imports(module)) {
    imports[from] ??= {};
    (imports[from] as Record<string, unknown>)[name] = answers.get(name) ?? (() => 0);
  }
  const instance = await WebAssembly.instantiate(module, imports as WebAssembly.Imports);
  const app = instance.exports as unknown as {
    readonly memory: WebAssembly.Memory;
    readonly heap_end?: WebAssembly.Global<"i32">;
    start(): void;
    setup(): void;
  };
  if (typeof app.setup !== "function")
    throw new TardigradeError(
      "BUILD_FAILED",
      `${shown}: setup is not a function. Write \`export function setup(): void { … }\``,
    );
  try {
    app.start();
    app.setup();
  } catch (cause) {
    const where = functionIn(cause, names);
    const what =
      cause instanceof HungApp
        ? `${ENDLESS}.\n  ${INSTEAD}`
        : `traps: ${(cause as Error).message}.\n  ${trapAdvice(cause)}`;
    throw new TardigradeError(
      "BUILD_FAILED",
      `${shown}: top level or setup() ${what}${where && `\n  In ${where}.`}`,
      { cause },
    );
  }
  const heapBase = Number(
    /\(global \$~lib\/memory\/__heap_base i32 \(i32\.const (\d+)\)\)/.exec(listing)?.[1] ?? 0,
  );
  const end = Math.max(heapBase, app.heap_end?.value ?? 0);
  return { arenaBytes: Math.ceil(end / ALIGN) * ALIGN, stored };
}

function trapAdvice(cause: unknown): string {
  const text = (cause as Error).message;
  if (cause instanceof RangeError) return "A function calls itself without end.";
  if (/unreachable/.test(text))
    return "The code reaches a `throw`, uses an index outside its array, or needs more memory than the board has.";
  if (/zero/.test(text)) return "A whole number is divided by 0.";
  return "The code accesses memory that is not its own, through an index outside a StaticArray or through null.";
}
