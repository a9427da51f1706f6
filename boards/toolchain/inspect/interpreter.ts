/**
 * Abstract interpretation (Cousot and Cousot, 1977) of an app's WebAssembly: it runs on sets of values, and
 * takes both ways where a condition is not known. Pin numbers lie in objects and callbacks in tables, so
 * reading the calls alone would say "some pin" of nearly every app.
 *
 * A loop whose test is known is followed turn by turn, which also counts its turns. Any other is repeated
 * until its variables may hold nothing new.
 */
import type { Module, Node, Signature, Structured, WasmFunction } from "../back-end/decode.ts";
import { compute } from "./arithmetic.ts";
import { apply, byCase, narrowed, split } from "./cases.ts";
import { bitsOfWords, type Memory } from "./memory.ts";
import type { Runtime } from "./runtime.ts";
import { RuntimeCalls } from "./runtime-calls.ts";
import {
  absorb,
  arrive,
  copy,
  decide,
  type Frame,
  type Imports,
  jump,
  type Label,
  type State,
  type Trace,
  UNSURE,
  waysOf,
  ZERO,
} from "./state.ts";
import {
  anything,
  computedFrom,
  dependingOn,
  exactly,
  isPointer,
  isReference,
  join,
  keyOf,
  mapped,
  oneOf,
  partOf,
  type Value,
  widen,
  withoutCases,
} from "./values.ts";

/** Turns of a loop that are followed one by one, unless it surely runs in setup(). */
const TURNS_MAX = 32;
const SURE_TURNS_MAX = 65_536;
/** Calls within calls; deeper ones, and a function's calls of itself, get arguments that may be any. */
const SURE_DEPTH_MAX = 32;

export class OutOfSteps extends Error {}

export class Interpreter {
  steps = 0;
  /** Beyond so many steps, the interpreter throws OutOfSteps. */
  stepsMax = Number.POSITIVE_INFINITY;
  /** Whether no way through setup() was found that reaches its end. */
  hasStopped = false;
  readonly #module: Module;
  readonly #memory: Memory;
  readonly #imports: Imports;
  readonly #model: RuntimeCalls | undefined;
  readonly #running: { readonly function: WasmFunction; readonly key: string }[] = [];
  readonly #constants = new Map<readonly number[], Value>();
  #results = new Map<string, Value | undefined>();
  #trace: Trace = { calls: new Map(), turns: new Map() };
  #isSetup = true;
  /** The memory's version for which the results of setup() hold. */
  #resultsVersion = 0;

  constructor(module: Module, memory: Memory, imports: Imports, runtime?: Runtime) {
    this.#model = runtime && new RuntimeCalls(runtime, memory, imports);
    this.#module = module;
    this.#memory = memory;
    this.#imports = imports;
  }

  /** Runs what is called once, in that order. */
  setUp(exports: readonly WasmFunction[]): Trace {
    this.#trace = { calls: new Map(), turns: new Map() };
    for (const one of exports) this.hasStopped ||= this.#call(one, [], 0n) === undefined;
    return this.#trace;
  }

  /**
   * It has seen all that a callback can do only if the memory has not grown meanwhile. With `skipsKnown`, it
   * leaves out the calls that the callback before has made too, so the trace is incomplete.
   */
  callBack(one: WasmFunction, values: readonly Value[], skipsKnown = false): Trace {
    this.#isSetup = false;
    if (!skipsKnown) this.#results = new Map();
    this.#trace = { calls: new Map(), turns: new Map() };
    this.#call(one, values, UNSURE);
    return this.#trace;
  }

  /** Undefined when it never returns. */
  #call(
    one: WasmFunction,
    given: readonly Value[],
    control: bigint,
    caller?: Frame,
    at = 0,
  ): Value | undefined {
    if (one.imported) return this.#imports(one.imported.name, given, control);
    const model = this.#model;
    const role = model?.runtime.roles.get(one);
    if (role || model?.runtime.withShortcuts.has(one)) model?.skip(one, this.#trace);
    if (model && role) {
      if (role === "stops") model.stop(this.#running, this.#trace);
      return model.call(role, given, `${role === "allocates" && caller?.site} ${at}`, control === 0n);
    }
    const site = model?.runtime.factories.has(one) ? caller?.site || `${at}` : "";
    const isInTry = caller?.isInTry === true || model?.runtime.catches(one) === true;
    const flag = model?.runtime.thrownFlag;
    if (flag !== undefined && isInTry && !caller?.isInTry && control === 0n)
      this.#memory.setGlobal(flag, ZERO, true);
    const registers = model?.registers;
    const isAgain =
      this.#running.some((call) => call.function === one) &&
      (control !== 0n || this.#running.length > SURE_DEPTH_MAX);
    const values = isAgain
      ? given.map((value) =>
          value.among?.some(isPointer) && value.among.every(isReference) ? value : computedFrom(value),
        )
      : given;
    const inner = isAgain ? control | UNSURE : control;
    const key = `${one.index} ${isAgain} ${inner} ${site} ${isInTry} ${registers?.key} ${values.map(keyOf).join(" ")}`;
    const { version } = this.#memory;
    if (this.#isSetup && this.#resultsVersion !== version) {
      this.#resultsVersion = version;
      if (this.#results.size > 0) this.#results.clear();
    }
    if (this.#results.has(key)) return this.#results.get(key);
    if (isAgain && this.#running.some((call) => call.key === key))
      return model ? model.resultSoFar(key) : computedFrom(...values);
    this.#running.push({ function: one, key });
    let result: Value | undefined;
    let growth: number;
    do {
      growth = this.#memory.growth;
      result = this.#body(
        { function: one, roots: new Map(), site, isInTry, labels: [], escape: 0, turns: 0, tests: [] },
        values,
        inner,
      );
      if (isAgain && result) model?.addResult(key, result);
    } while (isAgain && growth !== this.#memory.growth);
    this.#running.pop();
    if (result === undefined && model && registers) model.registers = registers;
    // Callbacks are followed again until nothing grows. setup() is followed once, so it may skip only a call
    // that has changed nothing.
    if ((!this.#isSetup || version === this.#memory.version) && registers?.key === model?.registers.key)
      this.#results.set(key, result);
    return result;
  }

  #body(frame: Frame, values: readonly Value[], control: bigint): Value | undefined {
    const one = frame.function;
    const { calls, turns } = this.#trace;
    if (!calls.has(one)) calls.set(one, new Set());
    const locals = one.signature.parameters.map((_, index) => values[index] ?? anything());
    const state = { locals: [...locals, ...one.locals.map(() => ZERO)], stack: [], control };
    const hasResult = one.signature.resultWords > 0;
    const end = this.#structured(frame, { op: "block", hasResult, body: one.body, otherwise: [] }, state);
    turns.set(one, Math.max(turns.get(one) ?? 0, frame.turns));
    return end && withoutCases(end.stack[0] ?? ZERO);
  }

  #structured(frame: Frame, node: Structured, state: State): State | undefined {
    const test = node.op === "if" ? (state.stack.pop() as Value) : undefined;
    const { control } = state;
    const outerEscape = frame.escape;
    const label: Label = { height: state.stack.length, hasResult: node.hasResult && node.op !== "loop" };
    frame.escape = frame.labels.push(label);
    let end: State | undefined;
    if (node.op === "loop") end = this.#loop(frame, node, label, state);
    else {
      const ways = test === undefined ? [true] : decide(frame, state, test);
      for (const way of ways) {
        const own = ways.length > 1 ? copy(state) : state;
        if (test) own.locals = narrowed(own.locals, test, (bits) => (bits !== 0n) === way);
        if (this.#sequence(frame, way ? node.body : node.otherwise, own)) arrive(label, own);
      }
      end = label.arrived;
    }
    frame.labels.pop();
    // Every way that began here ends here, so what follows runs whatever the tests within said.
    if (end !== undefined && frame.escape >= frame.labels.length) end.control = control;
    frame.escape = Math.min(frame.escape, outerEscape);
    return end;
  }

  #loop(frame: Frame, node: Structured, label: Label, first: State): State | undefined {
    const exit: Label = { height: label.height, hasResult: node.hasResult };
    const outerTests = frame.tests;
    let head = first;
    let isCounted = true;
    for (let turn = 0; ; turn += 1) {
      const { growth } = this.#memory;
      const state = copy(head);
      frame.tests = [];
      label.arrived = undefined;
      if (this.#sequence(frame, node.body, state)) arrive(exit, state);
      const next = label.arrived as State | undefined;
      if (next === undefined) break;
      const isKnown = frame.tests[0] === true || frame.tests.at(-1) === true;
      isCounted &&= isKnown && turn < (next.control === 0n ? SURE_TURNS_MAX : TURNS_MAX);
      frame.turns += isCounted ? 1 : Number.POSITIVE_INFINITY;
      if (isCounted) head = next;
      else {
        next.control |= UNSURE;
        for (const one of [head, next])
          for (const part of ["locals", "stack"] as const) one[part] = one[part].map(withoutCases);
        if (!absorb(head, next, widen) && (!this.#isSetup || growth === this.#memory.growth)) break;
      }
    }
    frame.tests = outerTests;
    return exit.arrived;
  }

  /** Whether it may run to its end; `state` is then what holds there. */
  #sequence(frame: Frame, nodes: readonly Node[], state: State, from = 0): boolean {
    for (let at = from; at < nodes.length; at += 1) {
      const node = nodes[at] as Node;
      this.steps += 1;
      if (this.steps > this.stepsMax) throw new OutOfSteps();
      if (!this.#step(frame, node, state)) return false;
      if (!this.#model && (node.op === "local.get" || node.op === "local.tee") && asksClass(nodes, at + 1)) {
        const { among = [], inputs } = state.locals[node.index] as Value;
        if (among.length < 2) continue;
        // A method of an interface: each object goes on alone, or it would reach the others' methods.
        const ends = among.flatMap((object) => {
          const own = { ...copy(state), control: state.control | UNSURE | inputs };
          own.locals[node.index] = own.stack[own.stack.length - 1] = oneOf([object], inputs);
          return object !== 0n && this.#sequence(frame, nodes, own, at + 1) ? [own] : [];
        });
        Object.assign(state, ends[0]);
        for (const end of ends) absorb(state, end, join);
        return ends.length > 0;
      }
    }
    return true;
  }

  #step(frame: Frame, node: Node, state: State): boolean {
    const { stack, locals, control } = state;
    const pop = () => stack.pop() as Value;
    const kept = () => dependingOn(pop(), control);
    switch (node.op) {
      case "block":
      case "loop":
      case "if": {
        const end = this.#structured(frame, node, state);
        if (end === undefined) return false;
        state.locals = end.locals;
        state.stack = end.stack;
        state.control = end.control;
        return true;
      }
      case "unreachable":
        return false;
      case "return":
        return jump(frame, frame.labels.length - 1, state);
      case "br":
        return jump(frame, node.index, state);
      case "br_if": {
        const test = pop();
        const ways = decide(frame, state, test);
        if (ways.includes(true))
          jump(frame, node.index, { ...state, locals: narrowed(locals, test, (bits) => bits !== 0n) });
        state.locals = narrowed(locals, test, (bits) => bits === 0n);
        return ways.includes(false);
      }
      case "br_table": {
        const test = pop();
        const depthOf = (index: bigint) => node.depths[Number(index)] ?? node.fallback;
        const depths = new Set(test.among?.map(depthOf) ?? [...node.depths, node.fallback]);
        if (depths.size > 1) state.control |= UNSURE | test.inputs;
        for (const depth of depths)
          jump(frame, depth, { ...state, locals: narrowed(locals, test, (bits) => depthOf(bits) === depth) });
        return false;
      }
      case "call": {
        const callee = this.#module.functions[node.index] as WasmFunction;
        return this.#callAny(frame, [callee], callee.signature, state, control, node.at);
      }
      case "call_indirect": {
        const { among, inputs } = pop();
        const signature = this.#module.types[node.index] as Signature;
        const callees = [...this.#module.table]
          .filter(
            ([index, one]) => one.signature.key === signature.key && (among?.includes(BigInt(index)) ?? true),
          )
          .map(([, one]) => one);
        const inner = callees.length > 1 ? control | UNSURE | inputs : control;
        return this.#callAny(frame, callees, signature, state, inner, node.at);
      }
      case "select":
        return apply(stack, 3, ([yes = ZERO, no = ZERO, test = ZERO]) =>
          dependingOn(
            waysOf(test)
              .map((way) => (way ? yes : no))
              .reduce(join),
            test.inputs,
          ),
        );
      case "const":
        stack.push(this.#constants.getOrInsertComputed(node.words, constantOf));
        break;
      case "numeric":
        return apply(stack, node.operands, ([first = ZERO, second]) => compute(node, first, second));
      case "local.get":
        locals[node.index] = split(locals[node.index] as Value);
        stack.push(locals[node.index] as Value);
        break;
      case "local.set":
        locals[node.index] = kept();
        break;
      case "local.tee":
        locals[node.index] = split(kept());
        stack.push(locals[node.index] as Value);
        break;
      case "global.get":
      case "global.set":
        return this.#global(frame, node, state);
      case "load":
      case "store":
        return this.#access(frame, node, state);
      case "memory.copy":
      case "memory.fill": {
        const values = stack.splice(-3).map(withoutCases) as [Value, Value, Value];
        this.steps += this.#memory.bulk(node.op === "memory.copy", values, control);
        break;
      }
      case "memory.size":
        stack.push(exactly(this.#module.pages));
        break;
      case "memory.grow":
        stack.push(anything(pop().inputs));
        break;
      case "drop":
        pop();
        break;
      case "nop":
        break;
    }
    return true;
  }

  /** An exception that no running function can catch ends the app, so nothing runs after it. */
  #global({ isInTry }: Frame, { op, index }: Node & { index: number }, { stack, control }: State): boolean {
    const model = this.#model;
    const isUncaught = index === model?.runtime.thrownFlag && !isInTry;
    if (op === "global.get") {
      const value = this.#memory.global(index);
      if (isUncaught && waysOf(value).includes(true)) model.stop(this.#running, this.#trace);
      stack.push(isUncaught ? ZERO : (model?.registers.values.get(index) ?? value));
      return true;
    }
    const value = withoutCases(stack.pop() as Value);
    if (isUncaught) model.stop(this.#running, this.#trace);
    else if (model?.runtime.registers.has(index)) model.setRegister(index, value);
    else this.#memory.setGlobal(index, dependingOn(value, control), control === 0n);
    return !isUncaught;
  }

  #access(frame: Frame, node: Node & { op: "load" | "store" }, { stack, locals, control }: State): boolean {
    const memory = this.#memory;
    const { offset, bytes } = node;
    const stored = node.op === "store" ? dependingOn(stack.pop() as Value, control) : undefined;
    const slot = this.#model?.rootSlot(stack.at(-1) as Value, offset);
    if (slot !== undefined) {
      const {
        roots,
        function: { signature, locals: own },
      } = frame;
      const index = roots.get(slot) ?? signature.parameters.length + own.length + roots.size;
      roots.set(slot, index);
      stack.pop();
      if (stored) locals[index] = stored;
      else {
        locals[index] = split(locals[index] ?? ZERO);
        stack.push(locals[index]);
      }
      return true;
    }
    if (stored) {
      byCase(
        [stack.pop() as Value, stored],
        ([address = ZERO, value = ZERO], isOneOfMany) =>
          void memory.store(address, offset, bytes, partOf(value, 0, bytes), control === 0n && !isOneOfMany),
      );
      return true;
    }
    const bits = node.type.endsWith("64") ? 64 : 32;
    return apply(stack, 1, ([address = ZERO]) => {
      if (memory.isNull(address, offset, bytes)) return undefined;
      const value = memory.load(address, offset, bytes);
      return node.isSigned
        ? mapped(value, (one) => (isPointer(one) ? one : BigInt.asUintN(bits, BigInt.asIntN(8 * bytes, one))))
        : value;
    });
  }

  #callAny(
    frame: Frame,
    callees: readonly WasmFunction[],
    { parameters, resultWords }: Signature,
    { stack }: State,
    control: bigint,
    at: number,
  ): boolean {
    const returns = apply(
      stack,
      parameters.length,
      (values, isOneOfMany) => {
        const results = callees.flatMap((callee) => {
          this.#trace.calls.get(frame.function)?.add(callee);
          return this.#call(callee, values, isOneOfMany ? control | UNSURE : control, frame, at) ?? [];
        });
        return results.length > 0 ? results.reduce(join) : undefined;
      },
      !callees.some((callee) => this.#model?.runtime.setsRegister(callee)),
    );
    if (returns && resultWords === 0) stack.pop();
    return returns;
  }
}

function constantOf(words: readonly number[]): Value {
  return exactly(bitsOfWords(words));
}

const CLASS_ID_BACK = 8;

/** Whether the code there reads an object's class from its header. */
function asksClass(nodes: readonly Node[], at: number): boolean {
  const back = nodes[at];
  if (back?.op !== "const" || back.words[0] !== CLASS_ID_BACK) return false;
  const subtract = nodes[at + 1];
  return subtract?.op === "numeric" && subtract.name === "sub" && nodes[at + 2]?.op === "load";
}
