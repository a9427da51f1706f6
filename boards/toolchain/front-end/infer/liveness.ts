/** Data-flow analyses over one function. A set of locals is a bigint with a bit for each. */
import type { Label, Statement } from "./code.ts";
import type { Representation } from "./inferred.ts";

/** Returns the set on one side of a statement from that on the other. Of an `if`, only the test counts. */
export type Transfer = (statement: Statement, set: bigint) => bigint;
export type Sets = ReadonlyMap<Statement, bigint>;

export interface Local {
  readonly name: string;
  readonly representation: Representation;
  readonly bit: bigint;
}

interface Effect {
  readonly reads: bigint;
  readonly writes: bigint;
}

/** Finds which of some locals each statement reads and writes, and where their values are still needed. */
export class Locals {
  readonly #byName: ReadonlyMap<string, Local>;
  readonly #effects = new Map<Statement, Effect>();

  constructor(locals: Iterable<readonly [string, Representation]>) {
    this.#byName = new Map(
      [...locals].map(([name, representation], at) => [
        name,
        { name, representation, bit: 1n << BigInt(at) },
      ]),
    );
  }

  in(set: bigint): readonly Local[] {
    return set === 0n ? [] : [...this.#byName.values()].filter(({ bit }) => (bit & set) !== 0n);
  }

  setOf(names: Iterable<string>): bigint {
    let set = 0n;
    for (const name of names) set |= this.#byName.get(name)?.bit ?? 0n;
    return set;
  }

  effectOf(statement: Statement): Effect {
    const known = this.#effects.get(statement);
    if (known !== undefined) return known;
    const text = statement.kind === "line" ? statement.text : statement.kind === "if" ? statement.test : "";
    const [assignment = "", target = ""] = /^([\w$]+) = /.exec(text) ?? [];
    // A string or the name of a member is matched whole, so that it is not taken for a local.
    const words = text.slice(assignment.length).match(/"[^"]*"|\.?[\w$]+/g) ?? [];
    const effect = {
      reads: this.setOf(statement.kind === "suspend" ? statement.reads : words),
      writes: this.setOf([target]),
    };
    this.#effects.set(statement, effect);
    return effect;
  }

  /** Returns for each statement the locals whose values may be read after it. */
  liveAfter(statements: readonly Statement[]): Sets {
    return backwards(statements, (statement, live) => {
      const { reads, writes } = this.effectOf(statement);
      return (live & ~writes) | reads;
    }).after;
  }
}

/** Carries a set against the flow of control, and unites it where ways part. */
export function backwards(
  statements: readonly Statement[],
  transfer: Transfer,
): { readonly after: Sets; readonly atStart: bigint } {
  const after = new Map<Statement, bigint>();
  const exits = new Map<Label, bigint>();
  const through = (list: readonly Statement[], set: bigint): bigint => list.reduceRight(step, set);
  const inside = (statement: Statement, set: bigint): bigint => {
    if (statement.kind === "jump") return exits.get(statement.label) ?? 0n;
    if (statement.kind === "if") return through(statement.yes, set) | through(statement.no, set);
    if (statement.kind !== "block" && statement.kind !== "loop") return endsFunction(statement) ? 0n : set;
    exits.set(statement.label, set);
    if (statement.kind === "block") return through(statement.body, set);
    return fixedPoint(after.get(statement) ?? 0n, (head) => through(statement.body, head));
  };
  function step(set: bigint, statement: Statement): bigint {
    const following = inside(statement, set);
    after.set(statement, following);
    return transfer(statement, following);
  }
  return { after, atStart: through(statements, 0n) };
}

/** Carries a set along the flow of control, and returns its union over all ways to each statement. */
export function forwards(statements: readonly Statement[], atStart: bigint, transfer: Transfer): Sets {
  const before = new Map<Statement, bigint>();
  const arrivals = new Map<Label, bigint>();
  const heads = new Map<Label, bigint>();
  const through = (list: readonly Statement[], set: bigint): bigint => list.reduce(step, set);
  function step(given: bigint, statement: Statement): bigint {
    before.set(statement, given);
    const set = transfer(statement, given);
    if (statement.kind === "if") return through(statement.yes, set) | through(statement.no, set);
    if (statement.kind === "line" || statement.kind === "suspend") return endsFunction(statement) ? 0n : set;
    const { label } = statement;
    if (statement.kind === "jump") {
      arrivals.set(label, (arrivals.get(label) ?? 0n) | set);
      return 0n;
    }
    if (statement.kind === "block") return through(statement.body, set) | (arrivals.get(label) ?? 0n);
    const head = fixedPoint(set | (heads.get(label) ?? 0n), (known) => through(statement.body, known));
    heads.set(label, head);
    return arrivals.get(label) ?? 0n;
  }
  through(statements, atStart);
  return before;
}

function fixedPoint(set: bigint, next: (set: bigint) => bigint): bigint {
  const grown = set | next(set);
  return grown === set ? set : fixedPoint(grown, next);
}

function endsFunction(statement: Statement): boolean {
  return statement.kind === "line" && /^(return[ ;]|unreachable\()/.test(statement.text);
}
