/**
 * The state of the whole program during lowering.
 *
 * Every place that can hold a value is a *slot*: a variable, a parameter, a function's result, a field. A
 * slot's type is the join of everything that is written to it. When it grows, each function that has read it
 * is lowered again. When nothing grows any more, the code of all functions agrees on all representations.
 * Code that is never reached is never lowered.
 */
import type ts from "typescript";
import type { Program } from "../analyse/program.ts";
import { Scopes } from "../analyse/scopes.ts";
import { haveSameRanges, type Inferred, isSame, join, widen } from "./inferred.ts";
import { type Shape, Shapes } from "./shapes.ts";
import { Slot } from "./slot.ts";
import { Unit, type Variable } from "./unit.ts";

/** A slot's range may grow this often before it is widened. */
const EXACT_GROWTHS = 3;
/** In a world that is kept, a file can grow by this many lines before the sites of other files change. */
const SPARE_LINES = 64;

/** The slots that the last lowering of a function has read, and what it has written. */
interface Accesses {
  readonly reads: Set<Slot>;
  readonly writes: Map<Slot, Inferred>;
}

export class World {
  program: Program;
  /** Whether the types that the app declares may narrow its values (declared-types.ts). */
  readonly trustsTypes: boolean;
  /** Whether the generated code asserts what was inferred (assertions.ts). */
  readonly checksInference: boolean;
  /** Whether the next build may go on from this world (../lower/revision.ts). */
  readonly isKept: boolean;
  /** The functions that an edit has removed, or whose closures lack a field. They cannot be lowered. */
  readonly outdated: Set<Unit> = new Set();
  scopes: Scopes;
  readonly shapes: Shapes = new Shapes();
  readonly units: Unit[] = [];
  readonly globals: Map<ts.Node, Variable> = new Map();
  readonly exception: Slot = new Slot();
  /** This becomes true if the program can catch an exception. Otherwise `throw` just stops the app. */
  readonly catches: Slot = new Slot();
  /** This becomes true if an exception can be deferred (firmware/typescript-runtime/exceptions.ts). */
  readonly defersErrors: Slot = new Slot();
  /** This becomes true if the program parses JSON, whose values need not be of their declared types. */
  readonly parsesJson: Slot = new Slot();
  /** This becomes true if a `+` that TypeScript takes for a string can give a number. */
  readonly hasNumbersAsText: Slot = new Slot();
  /** This becomes true if a string can grow in place, character by character (growing-text.ts). */
  readonly growsText: Slot = new Slot();
  /** This becomes true if the program uses promises. */
  readonly hasJobs: Slot = new Slot();
  readonly hasContexts: Slot = new Slot();
  /** This becomes true if the app declares a value that a replacement board must get. */
  readonly hasSettings: Slot = new Slot();
  /** This becomes true if the app can power the board down. */
  readonly powersDown: Slot = new Slot();
  readonly hasDutyCycle: Slot = new Slot();
  /** Top-level declarations of the generated code by name, such as imports and static data. */
  readonly declarations: Map<string, string> = new Map();
  /** Statements that show the collector the roots that are not variables of the program. */
  readonly roots: Set<string> = new Set();
  /** The function of each closure's shape, and of the frame of each async function. */
  readonly functionOf: Map<Shape, Unit> = new Map();
  /** A *site* numbers the lines of all the app's files in a row. This has the lines before each file. */
  readonly linesBefore: Map<ts.SourceFile, number> = new Map();
  /** The number of sites that each file has. */
  readonly siteCounts: Map<ts.SourceFile, number> = new Map();
  /**
   * Whether a site also has the caller of a `throw` (sites.ts). The smallest form has no flash for that, and a world that is
   * kept does not lower the callers again when an edit adds a `throw`.
   */
  readonly notesCallers: boolean;
  /** The nodes whose syntax has been accepted, so that lowering them again need not check it. */
  readonly supported: Set<ts.Node> = new Set();
  readonly #readers = new Map<Slot, Set<Unit>>();
  readonly #accesses = new Map<Unit, Accesses>();
  #current: Accesses | undefined;
  /** The function that the app exports as `setup`. */
  setup: ts.Node | undefined;
  readonly #memos = new Map<unknown, Map<unknown, unknown>>();
  readonly #pending = new Set<Unit>();
  #names = 0;

  constructor(
    program: Program,
    options: Pick<World, "trustsTypes" | "checksInference"> & {
      readonly isKept?: boolean;
    },
  ) {
    this.program = program;
    this.trustsTypes = options.trustsTypes;
    this.checksInference = options.checksInference;
    this.isKept = options.isKept ?? false;
    this.scopes = new Scopes(program);
    let lines = 0;
    // The main file comes first, because small numbers take the least code.
    for (const file of program.modules.toReversed()) {
      this.linesBefore.set(file, lines);
      const count = file.getLineStarts().length + (this.isKept ? SPARE_LINES : 0);
      this.siteCounts.set(file, count);
      lines += count;
    }
    this.notesCallers = !this.isKept && !program.isSmallest && lines < 2 ** 16;
  }

  /**
   * Takes an edited version of the program, and forgets what was derived from syntax or from TypeScript's
   * types. Returns false if a file has more lines than sites.
   */
  continueWith(program: Program): boolean {
    this.program = program;
    this.scopes = new Scopes(program);
    this.supported.clear();
    const shapes = new Set<unknown>(this.shapes.all);
    const isPartOfWorld = (made: unknown): boolean =>
      made instanceof Unit || made instanceof Slot || typeof made === "string" || shapes.has(made);
    for (const [subject, known] of this.#memos) {
      if (!(subject instanceof Object)) continue;
      if ("getSourceFile" in subject)
        for (const [key, made] of known)
          if (typeof key === "string" && !isPartOfWorld(made)) known.delete(key);
      if ("isUnion" in subject || known.size === 0) this.#memos.delete(subject);
    }
    return [...this.siteCounts].every(([file, count]) => file.getLineStarts().length <= count);
  }

  /** Only a world that is kept knows them. */
  accessesOf(unit: Unit): Accesses {
    return this.#accesses.get(unit) ?? { reads: new Set(), writes: new Map() };
  }

  uniqueName(stem: string): string {
    return `${stem.replace(/[^A-Za-z0-9_]/g, "_")}$${this.#names++}`;
  }

  /** Returns what `make` gave the first time that this pair of keys was used. */
  memo<Made>(subject: unknown, key: unknown, make: () => Made): Made {
    let known = this.#memos.get(subject);
    if (known === undefined) {
      known = new Map();
      this.#memos.set(subject, known);
    }
    const found = known.get(key);
    if (found !== undefined || known.has(key)) return found as Made;
    const made = make();
    known.set(key, made);
    return made;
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
    const readers = this.#readers.get(slot);
    if (readers === undefined) this.#readers.set(slot, new Set([reader]));
    else readers.add(reader);
    this.#current?.reads.add(slot);
    return slot.type;
  }

  write(slot: Slot, type: Inferred): void {
    const written = this.#current?.writes.get(slot);
    this.#current?.writes.set(slot, written ? join(written, type) : type);
    const before = slot.type;
    const grown = join(before, type);
    if (isSame(before, grown)) return;
    if (!haveSameRanges(before, grown)) slot.growths += 1;
    slot.type = slot.growths > EXACT_GROWTHS ? widen(before, grown) : grown;
    for (const reader of this.#readers.get(slot) ?? []) this.#pending.add(reader);
  }

  /** Lowers functions until none is affected by a change. The newest comes first, as callers wait for it. */
  settle(lower: (unit: Unit) => void): void {
    // Types can grow in many small steps, so a function that has had its turn waits for the others. The order
    // decides where ranges widen. An app that must save flash has an order of its own, in which released apps fit.
    const { savesFlash, hasUntypedCode } = this.program;
    const turnsARound = !savesFlash ? 1 : hasUntypedCode ? 2 : Number.POSITIVE_INFINITY;
    const turns = new Map<Unit, number>();
    const roundOf = (unit: Unit): number => Math.floor((turns.get(unit) ?? 0) / turnsARound);
    while (this.#pending.size > 0) {
      const unit = [...this.#pending].reduce((best, next) => (roundOf(next) <= roundOf(best) ? next : best));
      turns.set(unit, (turns.get(unit) ?? 0) + 1);
      this.#pending.delete(unit);
      this.#current = this.isKept ? { reads: new Set(), writes: new Map() } : undefined;
      if (this.#current) this.#accesses.set(unit, this.#current);
      lower(unit);
    }
  }
}
