/**
 * TypeScript as a thread of the search, so that the shipped code around the WebAssembly is searched too. It
 * runs from its start with the results so far, and the first call beyond them is the thread's next step.
 */
import { expect } from "vitest";
import type { ModelsExports } from "../../host/concurrency/models-space.ts";
import type { SharedExports } from "../../host/concurrency/shared-exports.ts";
import { readModelsBytes } from "../../host/core/models-bytes.ts";
import { bitsOf, floatOf, type Value } from "./arithmetic.ts";
import { explore, type Outcome, type Search } from "./explore.ts";
import type { Step } from "./thread.ts";

export type Raw = ModelsExports & Pick<SharedExports, "eventAnnounce" | "eventLeave">;

export interface Tools<Note> {
  readonly raw: Raw;
  /** For the check; what a parked thread has noted so far counts too. */
  note(note: Note): void;
  /** As SharedEvent, without spinning or a time-out: a lost wake-up is for ever. */
  until(event: number, isReady: () => boolean): void;
}

export interface Scene<Note> {
  setup(raw: Raw): void;
  readonly threads: readonly ((tools: Tools<Note>) => void)[];
  /** Throws. */
  check(notes: readonly (readonly Note[])[], raw: Raw): void;
  /** A thread that is also stopped for ever before each of its accesses. */
  readonly killed?: number;
}

const wasm = readModelsBytes();
const TAKES_FLOAT_LAST = ["stmRead", "stmLog", "stmCommit", "taskReport"];
const PAUSED = Symbol("paused");

export function expectEveryInterleaving<Note>({ setup, threads, check, killed }: Scene<Note>): void {
  const search: Search = {
    wasm,
    memoryBytes: 16_384,
    setup: (call) => setup(rawOf(call)),
    threads: threads.map((thread) => (results) => replay(thread, results).next),
    check: ({ results, call }) => {
      const notes = threads.map((thread, index) => replay(thread, results[index] ?? []).notes);
      try {
        return void check(notes, rawOf(call));
      } catch (error) {
        return `${error}; noted: ${JSON.stringify(notes)}`;
      }
    },
  };
  const { violation, ends, accesses, sharing } = explore(search);
  expect(violation).toBeUndefined();
  expect(ends).toBeGreaterThan(1);
  if (killed === undefined) return;
  for (let at = 0; at < (accesses[killed] ?? 0); at += 1)
    expect(explore({ ...search, sharing, park: { thread: killed, at } }).violation).toBeUndefined();
}

function rawOf(call: Outcome["call"]): Raw {
  const get =
    (_: Raw, name: string) =>
    (...args: Value[]) => {
      if (TAKES_FLOAT_LAST.includes(name)) args.push(bitsOf(args.pop() as number));
      const result = call(name, ...args);
      return typeof result === "bigint" ? floatOf(result) : result;
    };
  return new Proxy({} as Raw, { get });
}

function replay<Note>(thread: (tools: Tools<Note>) => void, results: readonly Value[]) {
  const notes: Note[] = [];
  let next: Step | undefined;
  let count = 0;
  const take = (step: Step): Value | undefined => {
    if (count < results.length) return results[count++];
    next ??= step;
    throw PAUSED;
  };
  const raw = rawOf((call, ...args) => take({ call, args }));
  const until = (event: number, isReady: () => boolean): void => {
    for (let isDone = false; !isDone; raw.eventLeave(event)) {
      const expected = raw.eventAnnounce(event);
      isDone = isReady();
      if (!isDone) take({ wait: event, expected });
    }
  };
  try {
    thread({ raw, until, note: (note) => notes.push(note) });
  } catch (error) {
    if (error !== PAUSED) throw error;
  }
  return { notes, next };
}
