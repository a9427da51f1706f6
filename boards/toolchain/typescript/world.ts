/**
 * The state of the whole program during lowering.
 *
 * Every place that can hold a value is a *slot*: a variable, a parameter, a function's result, a field. A
 * slot's type is the join of everything that is written to it. When it grows, each function that has read it
 * is lowered again. When nothing grows any more, the code of all functions agrees on all representations.
 * Code that is never reached is never lowered.
 */
import type ts from "typescript";
import { haveSameRanges, type Inferred, isSame, join, widen } from "./inferred.ts";
import type { Program } from "./program.ts";
import { Scopes } from "./scopes.ts";
import { type Shape, Shapes } from "./shapes.ts";
import { Slot } from "./slot.ts";
import { Unit, type Variable } from "./unit.ts";

/** A slot's range may grow this often before it is widened. */
const EXACT_GROWTHS = 3;

export class World {
  readonly program: Program;
  /** Whether the types that the app declares may narrow its values (declared-types.ts). */
  readonly trustsTypes: boolean;
  /** Whether the generated code asserts what was inferred (assertions.ts). */
  readonly checksInference: boolean;
  /** Whether the features that version 0.4.0 lacked count as absent (names.ts). */
  readonly hidesNewerFeatures: boolean;
  usesNewerFeatures = false;
  readonly scopes: Scopes;
  readonly shapes: Shapes = new Shapes();
  readonly units: Unit[] = [];
  readonly globals: Map<ts.Node, Variable> = new Map();
  readonly exception: Slot = new Slot();
  /** This becomes true if the program can catch an exception. Otherwise `throw` just stops the app. */
  readonly catches: Slot = new Slot();
  /** This becomes true if an exception can be deferred (firmware/runtime/exceptions.ts). */
  readonly defersErrors: Slot = new Slot();
  /** This becomes true if the program parses JSON, whose values need not be of their declared types. */
  readonly parsesJson: Slot = new Slot();
  /** This becomes true if a `+` that TypeScript takes for a string can give a number. */
  readonly hasNumbersAsText: Slot = new Slot();
  /** This becomes true if the program uses promises. */
  readonly hasJobs: Slot = new Slot();
  /** Top-level declarations of the generated code by name, such as imports and static data. */
  readonly declarations: Map<string, string> = new Map();
  /** Statements that show the collector the roots that are not variables of the program. */
  readonly roots: Set<string> = new Set();
  /** The function of each closure's shape, and of the frame of each async function. */
  readonly functionOf: Map<Shape, Unit> = new Map();
  /** A *site* numbers the lines of all the app's files in a row. This has the lines before each file. */
  readonly linesBefore: Map<ts.SourceFile, number> = new Map();
  /** The nodes whose syntax has been accepted, so that lowering them again need not check it. */
  readonly supported: Set<ts.Node> = new Set();
  readonly #readers = new Map<Slot, Set<Unit>>();
  /** The function that the app exports as `setup`. */
  setup: ts.Node | undefined;
  readonly #memos = new Map<unknown, Map<unknown, unknown>>();
  readonly #pending = new Set<Unit>();
  #names = 0;

  constructor(
    program: Program,
    options: Pick<World, "trustsTypes" | "checksInference" | "hidesNewerFeatures">,
  ) {
    this.program = program;
    this.trustsTypes = options.trustsTypes;
    this.checksInference = options.checksInference;
    this.hidesNewerFeatures = options.hidesNewerFeatures;
    this.scopes = new Scopes(program);
    let lines = 0;
    // The main file comes first, because small numbers take the least code.
    for (const file of program.modules.toReversed()) {
      this.linesBefore.set(file, lines);
      lines += file.getLineStarts().length;
    }
  }

  uniqueName(stem: string): string {
    return `${stem.replace(/[^A-Za-z0-9_]/g, "_")}$${this.#names++}`;
  }

  /** Returns what `make` gave the first time that this pair of keys was used. */
  memo<Made>(subject: unknown, key: unknown, make: () => Made): Made {
    const known = this.#memos.get(subject) ?? new Map<unknown, unknown>();
    this.#memos.set(subject, known);
    if (!known.has(key)) known.set(key, make());
    return known.get(key) as Made;
  }

  /** Returns a slot for a fact about something, which functions can set and depend on. */
  flag(subject: unknown, name: string): Slot {
    return this.memo(subject, `flag ${name}`, () => new Slot());
  }

  newUnit(title: string, node: ts.Node, parent?: Unit): Unit {
    // The title comes last, because a debugger shows this name.
    return new Unit({ name: `fn${this.#names++}$${title.replace(/\W/g, "_")}`, title }, node, parent);
  }

  /** Makes a function part of the program. */
  reach(unit: Unit): void {
    this.memo(unit, "reached", () => {
      this.units.push(unit);
      this.#pending.add(unit);
    });
  }

  lowerAgain(unit: Unit): void {
    this.#pending.add(unit);
  }

  /** Returns the type of a slot. `reader` is lowered again if that grows. */
  read(slot: Slot, reader: Unit): Inferred {
    this.#readers.set(slot, (this.#readers.get(slot) ?? new Set<Unit>()).add(reader));
    return slot.type;
  }

  write(slot: Slot, type: Inferred): void {
    const before = slot.type;
    const grown = join(before, type);
    if (isSame(before, grown)) return;
    if (!haveSameRanges(before, grown)) slot.growths += 1;
    slot.type = slot.growths > EXACT_GROWTHS ? widen(before, grown) : grown;
    for (const reader of this.#readers.get(slot) ?? []) this.#pending.add(reader);
  }

  /** Lowers functions until none is affected by a change. The newest comes first, as callers wait for it. */
  settle(lower: (unit: Unit) => void): void {
    // In JavaScript, types can grow in many small steps. A function that keeps changing waits for the others.
    const turns = new Map<Unit, number>();
    const roundOf = (unit: Unit): number => (turns.get(unit) ?? 0) >> 1;
    while (this.#pending.size > 0) {
      const unit = [...this.#pending].reduce((best, next) => (roundOf(next) <= roundOf(best) ? next : best));
      if (this.program.hasUntypedCode) turns.set(unit, (turns.get(unit) ?? 0) + 1);
      this.#pending.delete(unit);
      lower(unit);
    }
  }
}
