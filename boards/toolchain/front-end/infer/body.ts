/**
 * Collects the statements of one function while it is lowered, and tracks what is known at the current point.
 * Where no path leads, `facts` is undefined, and nothing that is emitted or written has any effect.
 */
import type ts from "typescript";
import { Refusal } from "../analyse/problems.ts";
import { isInLoop } from "../analyse/scopes.ts";
import { placeOf } from "../analyse/syntax.ts";
import { type Callee, END_OF_RARE_WAY, type Label, type Statement } from "./code.ts";
import type { Members } from "./escapes.ts";
import {
  type Inferred,
  isNever,
  join,
  NEVER,
  ofKinds,
  type Representation,
  representationOf,
  STRING,
  TRUE,
} from "./inferred.ts";
import type { Shape } from "./shapes.ts";
import type { Slot } from "./slot.ts";
import type { LocalObject, Unit, Variable } from "./unit.ts";
import { codeAs, type Identity, NO_VALUE, simplified, typedValue, type Value } from "./values.ts";
import type { World } from "./world.ts";

/** Which value a variable holds, and what is known about it beyond the type of the variable's slot. */
export type Fact = Pick<Value, "type" | "below" | "lengthOf"> & { readonly identity: Identity };
export type Facts = ReadonlyMap<Variable, Fact> | undefined;

/** A test, and the facts on each of its two ways. A way that is never taken has none. */
export interface Condition {
  readonly code: string;
  readonly whenTrue: Facts;
  readonly whenFalse: Facts;
}

/** Statements that were lowered into a list of their own, and the state after them. */
interface Part<Result> {
  readonly statements: Statement[];
  readonly facts: Facts;
  readonly site: number | undefined;
  readonly result: Result;
}

export interface Target extends Label {
  /** The facts of all jumps to it so far. */
  arrivals: Facts;
}

/** A construct that `break`, `continue`, `return` or an exception may leave. */
export type Enclosing =
  | { readonly kind: "break" | "continue"; readonly statement: ts.Node; readonly target: Target }
  | { readonly kind: "catch"; readonly target: Target; readonly stopsApp?: boolean }
  | { readonly kind: "finally"; readonly leave: (exit: Exit) => void };

/** A way out of a construct. `proceed` lowers what follows once the construct has cleaned up. */
export interface Exit {
  /** Exits with the same name proceed in the same way. */
  readonly name: string;
  readonly value?: Value | undefined;
  readonly proceed: (value: Value) => void;
}

/**
 * The parts of lowering that call each other. They are handed in, so that their files import one way only.
 */
export interface Lowering {
  expression(body: Body, node: ts.Expression): Value;
  statement(body: Body, node: ts.Statement): void;
  /** Calls a function of firmware/typescript/library, or creates an object of one of its classes. */
  library(body: Body, name: string, values: readonly Value[]): Value;
  /** Returns how to read a property that the front end itself provides, such as `constructor` or `bind`. */
  standardProperty(body: Body, variant: number | Shape, key: string): ((object: Value) => Value) | undefined;
  /** Calls a method. */
  method(body: Body, receiver: Value, name: string, values: readonly Value[]): Value;
}

/** Stands for a counter in the quick version of a loop (counter-copies.ts). */
export interface CounterCopy {
  readonly variable: Variable;
  /** For a field, the constant that holds its object. */
  readonly holder: Variable | undefined;
  /** Whether other functions can change the counter. */
  readonly isShared: boolean;
}

/** How to lower each function that the front end has made up, and that has no source. */
export const GENERATED: WeakMap<Unit, (body: Body) => void> = new WeakMap();

export class Body {
  readonly world: World;
  readonly unit: Unit;
  facts: Facts = new Map();
  /** The node that is being lowered. */
  node: ts.Node;
  enclosing: readonly Enclosing[] = [];
  /** The object that a generator function returns. */
  generator: Value | undefined;
  /** The promise that an async function returns. */
  promise: Value | undefined;
  /** The local with the line that has called this function, if it has a `throw` (sites.ts). */
  caller: string | undefined;
  /** The locals with the sites of caught exceptions, by the variables of their `catch`. */
  readonly caughtSites: Map<ts.Node | undefined, string> = new Map();
  /** Whether an `await` has been lowered so far. */
  hasAwaited = false;
  /** Whether the front end itself is calling a method, which may then be one of the library's own. */
  isInternalCall = false;
  /** Whether the current way is seldom taken. */
  isRare = false;
  /** The loop around the current node that is lowered twice, and which version this is (versions.ts). */
  loopVersion: { readonly loop: ts.Node; readonly isQuick: boolean } | undefined;
  /** The copies that are still right, by the slots of their counters. */
  readonly counterCopies: Map<Slot, CounterCopy> = new Map();
  /** The variables whose objects are held in locals, by their declarations (local-objects.ts). */
  readonly localObjects: Map<ts.Node, LocalObject> = new Map();
  /** The calls around the current node of whose results only these members are used. */
  readonly wantedMembers: Map<ts.Node, Members> = new Map();
  readonly #lowering: Lowering;
  #statements: Statement[];
  #count = 0;
  #deadEnd: string | Unit | undefined;
  #nextCallee: Callee | undefined;
  /** The value that `$.site` is known to have. */
  #site: number | undefined;

  constructor(world: World, unit: Unit, lowering: Lowering) {
    this.world = world;
    this.unit = unit;
    this.node = unit.node;
    this.#lowering = lowering;
    this.#statements = unit.output.statements;
  }

  get isReachable(): boolean {
    return this.facts !== undefined;
  }

  expression(node: ts.Expression): Value {
    if (!this.isReachable) return NO_VALUE;
    this.#deadEnd = undefined;
    const value = this.at(node, () => this.checked(this.#lowering.expression(this, node)));
    this.noteObjects(node, value);
    const cause = this.#deadEnd;
    if (cause !== undefined && !this.isReachable) this.unit.output.deadEnds.push({ node, cause });
    this.#deadEnd = undefined;
    return value;
  }
  noteObjects(node: ts.Node, { type }: Value): void {
    const { objects } = this.unit.output;
    if (type.shapes !== 0n) objects.set(node, type.shapes | (objects.get(node) ?? 0n));
  }
  /** Says that the current path ends in something that may not be supported. */
  noteDeadEnd(cause: string | Unit): void {
    if (this.isReachable) this.#deadEnd = cause;
  }
  statement(node: ts.Statement): void {
    if (this.isReachable) this.at(node, () => this.#lowering.statement(this, node));
  }
  library(name: string, ...values: readonly Value[]): Value {
    return this.isReachable ? this.#lowering.library(this, name, values) : NO_VALUE;
  }
  method(receiver: Value, name: string, ...values: readonly Value[]): Value {
    return this.isReachable
      ? this.internally(() => this.#lowering.method(this, receiver, name, values))
      : NO_VALUE;
  }
  standardProperty(variant: number | Shape, key: string): ((object: Value) => Value) | undefined {
    return this.#lowering.standardProperty(this, variant, key);
  }

  internally(call: () => Value): Value {
    const outer = this.isInternalCall;
    this.isInternalCall = true;
    try {
      return call();
    } finally {
      this.isInternalCall = outer;
    }
  }

  /** Lowers a way of a branch that is seldom taken. */
  rarely<Result>(lower: () => Result): Result {
    const outer = this.isRare;
    this.emit("$.rarely();");
    this.isRare = true;
    try {
      const result = lower();
      if (!this.world.program.savesFlash && isInLoop(this.node)) this.emit(END_OF_RARE_WAY);
      return result;
    } finally {
      this.isRare = outer;
    }
  }

  at<Result>(node: ts.Node, lower: () => Result): Result {
    const outer = this.node;
    this.node = node;
    try {
      return lower();
    } finally {
      this.node = outer;
    }
  }

  /** Reports that the current node cannot be compiled. */
  refuse(message: string): Value {
    if (this.isReachable) throw new Refusal(this.node, message);
    return NO_VALUE;
  }

  read(slot: Slot): Inferred {
    return this.world.read(slot, this.unit);
  }
  write(slot: Slot, type: Inferred): void {
    if (this.isReachable) this.world.write(slot, type);
  }
  isSet(flag: Slot): boolean {
    return !isNever(this.read(flag));
  }
  set(flag: Slot): void {
    this.write(flag, ofKinds(TRUE));
  }
  /** Writes a value's type to a slot, and returns the value's code in the slot's representation. */
  codeFor(slot: Slot, value: Value): string {
    this.write(slot, value.type);
    return codeAs(value, representationOf(this.read(slot)));
  }

  add(statement: Statement): void {
    if (this.isReachable) this.#statements.push(statement);
  }
  emit(text: string): void {
    this.add({ kind: "line", text, node: this.node, callee: this.#nextCallee, isRare: this.isRare });
    this.#nextCallee = undefined;
  }
  /** Says what the next line calls. */
  noteCall(callee: Callee): void {
    this.#nextCallee = callee;
    if (callee === "allocator") return;
    for (const [slot, { isShared }] of this.counterCopies) if (isShared) this.counterCopies.delete(slot);
  }
  /** Emits a statement after which nothing runs. */
  end(text: string): Value {
    this.emit(text);
    this.facts = undefined;
    return NO_VALUE;
  }
  /** Ends the path if the value can never exist. */
  checked(value: Value): Value {
    return isNever(value.type) ? this.end("unreachable();") : value;
  }

  temporary(representation: Representation, code?: string): string {
    const name = `$${this.#count++}`;
    this.unit.output.locals.set(name, representation);
    if (code !== undefined) this.emit(`${name} = ${code};`);
    return name;
  }
  /** Evaluates code now. Use it for code that has an effect or reads something that can change. */
  compute(type: Inferred, code: string, representation: Representation = representationOf(type)): Value {
    return this.checked(simplified({ type, representation, code: this.temporary(representation, code) }));
  }
  /** Works like `compute` for code that only reads, which is left out if the value is known. */
  load(type: Inferred, code: string, representation: Representation = representationOf(type)): Value {
    const known = simplified({ type, representation, code });
    return known.code === code ? this.compute(type, code, representation) : known;
  }
  /** Makes a value cheap to use more than once. */
  hold(value: Value): Value {
    if (isSimple(value.code) || !this.isReachable) return value;
    const low32 = value.low32 === undefined ? undefined : this.once("i32", value.low32);
    const code = this.temporary(value.representation, value.code);
    if (low32 !== undefined) this.unit.output.heldNumbers.add(code);
    if (low32 !== undefined && low32 !== value.low32) this.unit.output.heldNumbers.add(low32);
    return { ...value, code, low32, float: undefined, fork: undefined };
  }
  once(representation: Representation, code: string): string {
    return isSimple(code) ? code : this.temporary(representation, code);
  }

  /** The site of the current line, or 0 in the library. */
  get site(): number {
    const file = this.node.getSourceFile();
    const linesBefore = this.world.linesBefore.get(file);
    if (linesBefore === undefined) return 0;
    return linesBefore + file.getLineAndCharacterOfPosition(placeOf(this.node)).line + 1;
  }
  /** Notes the app's current line before something that can stop the app. */
  markSite(): void {
    const site = this.isReachable ? this.site : 0;
    if (site === 0) return;
    if (site !== this.#site) this.emit(`$.site = ${site};`);
    this.#site = site;
    this.set(this.unit.marksSite);
  }
  /** Says that something has run which may have noted another line. */
  forgetSite(): void {
    this.set(this.unit.marksSite);
    this.#site = undefined;
  }
  /** Evaluates code that allocates. */
  allocate(type: Inferred, code: string): Value {
    this.noteAllocation();
    return this.compute(type, code);
  }
  /** Says that the next line allocates. */
  noteAllocation(): void {
    this.markSite();
    this.noteCall("allocator");
    if (this.isReachable) this.unit.output.allocates = true;
  }

  /** Makes a condition of code about which nothing else is known. */
  test(code: string | boolean): Condition {
    const text = `${code}`;
    const { facts } = this;
    return {
      code: text,
      whenTrue: text === "false" ? undefined : facts,
      whenFalse: text === "true" ? undefined : facts,
    };
  }

  /** Lowers something into a list of its own, starting from the given facts. */
  apart<Result>(facts: Facts, lower: () => Result): Part<Result> {
    const outer = {
      statements: this.#statements,
      facts: this.facts,
      enclosing: this.enclosing,
      site: this.#site,
    };
    let isSiteKept = false;
    const statements: Statement[] = [];
    this.#statements = statements;
    this.facts = facts;
    try {
      const result = lower();
      isSiteKept = this.#site === outer.site;
      return { statements, facts: this.facts, result, site: this.#site };
    } finally {
      this.#statements = outer.statements;
      this.facts = outer.facts;
      this.enclosing = outer.enclosing;
      this.#site = isSiteKept ? outer.site : undefined;
    }
  }

  branch(condition: Condition, yes: () => unknown, no: () => unknown = () => undefined): void {
    const valueless = (lower: () => unknown) => (): Value => {
      lower();
      return typedValue(ofKinds(TRUE), "true");
    };
    this.select(condition, valueless(yes), valueless(no));
  }

  /** Lowers `condition ? yes : no`. */
  select(condition: Condition, yes: () => Value, no: () => Value): Value {
    if (!this.isReachable) return NO_VALUE;
    if (condition.whenTrue === undefined || condition.whenFalse === undefined) {
      this.facts = condition.whenTrue ?? condition.whenFalse;
      if (!this.isReachable) return NO_VALUE;
      return condition.whenTrue === undefined ? no() : yes();
    }
    const site = this.#site;
    const one = this.apart(condition.whenTrue, () => this.checked(yes()));
    this.#site = site;
    const other = this.apart(condition.whenFalse, () => this.checked(no()));
    const ways = [one, other].filter(({ facts }) => facts !== undefined);
    const type = ways.reduce((all, { result }) => join(all, result.type), NEVER);
    let result = ways.length === 1 ? (ways[0]?.result as Value) : simplified(typedValue(type, ""));
    if (result.code === "" && ways.length > 0) {
      const { representation } = result;
      const textSlots = textSlotsOf(ways.map((way) => way.result));
      result = { ...result, code: this.temporary(representation), textSlots };
      for (const way of ways) {
        const text = `${result.code} = ${codeAs(way.result, representation)};`;
        way.statements.push({ kind: "line", text, node: this.node });
      }
    }
    if (one.statements.length + other.statements.length > 0)
      this.add({
        kind: "if",
        test: condition.code,
        yes: one.statements,
        no: other.statements,
        node: this.node,
      });
    this.facts = joinFacts(one.facts, other.facts);
    this.#site = ways.every((way) => way.site === ways[0]?.site) ? ways[0]?.site : undefined;
    return this.isReachable ? result : NO_VALUE;
  }

  /** Lowers a construct that ends when `lower` ends or jumps to the target. A loop starts again instead. */
  enclose(kind: "block" | "loop", lower: (target: Target) => void): void {
    if (!this.isReachable) return;
    const target: Target = { id: this.#count++, arrivals: undefined };
    if (kind === "loop") this.#site = undefined;
    const inner = this.apart(this.facts, () => lower(target));
    if (kind === "block" && target.arrivals === undefined) this.#statements.push(...inner.statements);
    else this.add({ kind, label: target, body: inner.statements, node: this.node });
    this.#site = target.arrivals === undefined ? inner.site : undefined;
    this.facts = kind === "loop" ? target.arrivals : joinFacts(target.arrivals, inner.facts);
  }

  jump(target: Target): void {
    this.add({ kind: "jump", label: target, node: this.node });
    target.arrivals = joinFacts(target.arrivals, this.facts);
    this.facts = undefined;
  }
}

export function negated({ code, whenTrue, whenFalse }: Condition): Condition {
  return { code: `!${code}`, whenTrue: whenFalse, whenFalse: whenTrue };
}

export function joinFacts(one: Facts, other: Facts): Facts {
  if (one === undefined || other === undefined || one === other) return one ?? other;
  const joined = new Map<Variable, Fact>();
  for (const [variable, fact] of one) {
    const second = other.get(variable);
    if (second === undefined) continue;
    joined.set(variable, {
      identity: fact.identity === second.identity ? fact.identity : Symbol(),
      type: join(fact.type, second.type),
      below: fact.below === second.below ? fact.below : undefined,
      lengthOf: fact.lengthOf === second.lengthOf ? fact.lengthOf : undefined,
    });
  }
  return joined;
}

/**
 * Returns the facts on a way where the value is known to be of a narrower type. That says something about the
 * variable that it was read from only if the variable still holds this value.
 */
export function narrowed(
  facts: Facts,
  value: Value,
  type: Inferred,
  below: Fact["below"] = value.below,
): Facts {
  if (facts === undefined || isNever(type)) return undefined;
  const { origin, lengthOf } = value;
  if (origin === undefined) return facts;
  const { variable, identity } = origin;
  if (!variable.isConstant && facts.get(variable)?.identity !== identity) return facts;
  return new Map(facts).set(variable, { identity, type, below, lengthOf });
}

function textSlotsOf(values: readonly Value[]): Value["textSlots"] {
  const texts = values.filter(({ type }) => type.kinds & STRING);
  return texts.length > 0 && texts.every(({ textSlots }) => textSlots)
    ? texts.flatMap(({ textSlots }) => textSlots ?? [])
    : undefined;
}

function isSimple(code: string): boolean {
  return /^([\w$]+|\w+\([-+\w.]+\))$/.test(code) && !/^\w+\(\$/.test(code);
}

/**
 * The arguments of a call. If one of them is spread, they are all in an array. `isLong` says that there is
 * not exactly one.
 */
export type Arguments = readonly Value[] | { readonly packed: Value; readonly isLong?: boolean };

export interface Call {
  readonly given: Arguments;
  readonly receiver?: Value | undefined;
  readonly closure?: Value | undefined;
  /** The caller takes these members of the result, which the callee returns as a local object. */
  readonly wanted?: Members | undefined;
}
