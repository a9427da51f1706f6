/**
 * Pass 2: WebAssembly's stack and locals to registers. The body is walked once, with operands in place of
 * values; getting and setting a local makes no instruction. Small functions are walked where they are called.
 *
 *   local.get 0     stack: v1          locals: v1
 *   i32.const 3     stack: v1 3
 *   i32.add         stack: v2                          v2 = add v1, 3
 *   local.set 0     stack:             locals: v2
 */

import { TRAP_KINDS, type TrapKind } from "../../../protocols/table.ts";
import { ANY_FUNCTION } from "../wasm/source-map.ts";
import { Builder, type Edge } from "./builder.ts";
import {
  flatten,
  type Module,
  type Node,
  type Signature,
  type Structured,
  type WasmFunction,
} from "./decode.ts";
import {
  type Code,
  isRegister,
  jump,
  move,
  type Operand,
  type Register,
  SIGN,
  type Site,
  type Value,
  WORD_MAX,
} from "./ir.ts";
import { type Layout, pack } from "./layout.ts";
import { counterOf, localsSetIn } from "./loops.ts";
import { load, pointerTo, regionOf, store, UNCHECKED, WORD } from "./memory.ts";
import { numeric } from "./numeric.ts";
import { unusedIn } from "./short/request.ts";
import type { Target } from "./target.ts";
import { firstOwn, mayWait } from "./time-checks.ts";
import { takeHostFunction, useUpSteps } from "./time-steps.ts";
import { quickDouble, tunedInteger } from "./tuning/arithmetic.ts";
import type { Plan } from "./tuning/plan.ts";
import { binary, compare, isZero } from "./words.ts";

/** A function of so many nodes is about as large as a call of it. */
const INLINE_NODES_MAX = 6;
const INLINE_DEPTH_MAX = 3;
/** A br_table with more runs of one target than this many for each target looks its target up. */
const RUNS_A_TARGET_MAX = 8;
/** Short code saves about so much if it need not import a function. */
const IMPORT_BYTES = 4;
/** Imports of the runtime that are no functions of the base. */
const INTRINSICS = ["trap", "arena_address", "arena_bytes"];

export interface Program {
  readonly target: Target;
  readonly runtime: Module;
  readonly layout: Layout;
  /** Only a tuned module has these (tuning/hints.ts). */
  readonly plan?: Plan | undefined;
  readonly hasWindow?: boolean;
  /** Whether the module asks for short code (short/request.ts). */
  readonly isShortened: boolean;
  /** Only an image for a component has this function, which checks its time budget (time-steps.ts). */
  readonly step?: WasmFunction | undefined;
  readonly locate: (functionIndex: number, at: number) => Site;
}

export function lower(program: Program, one: WasmFunction): Code {
  const b = new Builder(program.target);
  b.code.isTuned = program.plan !== undefined;
  b.code.isShortened = program.isShortened;
  const parameters = one.signature.parameters.map((words) => b.registers(words));
  b.emit({ op: "parameters", defs: parameters.flat(), uses: [] });
  const result = new Walk(program, b, one, []).run(parameters);
  b.emit({ op: "return", defs: [], uses: [...result] });
  return b.code;
}

/** The function that gives memory and globals their initial values. */
export function lowerInstantiate({ layout, runtime, target, isShortened, step }: Program): Code {
  const b = new Builder(target);
  b.code.isShortened = isShortened;
  if (step) takeHostFunction(b);
  for (const { address, bytes } of layout.owned)
    if (bytes > 0 || !isShortened) b.callBase("memset", [pointerTo(b, "ram", address), 0, bytes], 0);
  const unpack = { kind: "own", function: runtime.exports.get("unpack") as WasmFunction } as const;
  const constants = target.origin(b, "constants");
  for (const { address, bytes } of layout.initialRuns()) {
    const packed = pack(bytes);
    const stored = packed.length < bytes.length + (isShortened ? IMPORT_BYTES : 0) ? packed : bytes;
    const words = [
      pointerTo(b, "ram", address),
      binary(b, "add", layout.addConstants(stored) >>> 0, constants),
      stored.length,
    ];
    b.call(stored === packed ? unpack : { kind: "base", name: "memcpy" }, words, 0);
  }
  b.emit({ op: "return", defs: [], uses: [] });
  return b.code;
}

/** Methods that answer a boolean say whether what follows can be reached. */
class Walk {
  readonly #program: Program;
  readonly #b: Builder;
  readonly #function: WasmFunction;
  /** The calls that it is inlined at, innermost first. */
  readonly #callers: readonly Site[];
  readonly #isRuntime: boolean;
  readonly #unusedBytes: number;
  readonly #stack: Value[] = [];
  /** Each ends the current block with a branch to its label. */
  readonly #labels: (() => void)[] = [];
  #locals: Value[] = [];
  #at = 0;

  constructor(program: Program, b: Builder, one: WasmFunction, callers: readonly Site[]) {
    this.#program = program;
    this.#b = b;
    this.#function = one;
    this.#callers = callers;
    this.#isRuntime = one.module === program.runtime;
    this.#unusedBytes = unusedIn(one.module).lastBytes;
  }

  run(parameters: readonly Value[]): Value {
    const { locals, body, signature, index } = this.#function;
    const b = this.#b;
    const outer = b.site;
    b.site = () => [
      ...(this.#isRuntime ? [] : this.#program.locate(index, this.#at)),
      ...(this.#callers[0] ?? []),
    ];
    this.#locals = [...parameters, ...locals.map(zeros)];
    const hasResult = signature.resultWords > 0;
    const returns = this.#block({ op: "block", hasResult, body, otherwise: [] });
    b.site = outer;
    // What is put behind a trap or an endless loop, flow.ts drops.
    return returns && hasResult ? this.#pop() : zeros(signature.resultWords);
  }

  #pop(): Value {
    return this.#stack.pop() as Value;
  }
  #popWord(): Operand {
    return this.#pop()[0] as Operand;
  }
  #popMany(count: number): Value[] {
    return this.#stack.splice(this.#stack.length - count);
  }
  #push(value: Value): void {
    if (value.length > 0) this.#stack.push(value);
  }

  #sequence(body: readonly Node[]): boolean {
    return body.every((node) => {
      this.#at = node.at;
      return this.#control(node);
    });
  }

  #control(node: Node): boolean {
    switch (node.op) {
      case "block":
      case "if":
        return this.#block(node);
      case "loop":
        return this.#loop(node);
      case "br":
        return this.#leave(node.index);
      case "return":
        return this.#leave(this.#labels.length - 1);
      case "br_if":
        return this.#leaveIf(this.#popWord(), () => this.#leave(node.index));
      case "br_table":
        return this.#switch(this.#popWord(), node.depths, node.fallback);
      case "unreachable":
        this.#b.trapIf(1, "unreachable");
        return false;
      default:
        this.#push(this.#value(node));
        return true;
    }
  }

  /** Empty for an instruction without a result. */
  #value(node: Node): Value {
    const b = this.#b;
    const { module } = this.#function;
    const { layout, plan, hasWindow } = this.#program;
    const arena = this.#isRuntime
      ? UNCHECKED
      : { ...regionOf(b, "ram"), ...layout.arena, hasWindow, unusedBytes: this.#unusedBytes };
    if (plan?.rareMarks.has(node)) {
      if (node.op === "store") this.#popMany(2);
      b.current.isRare = true;
      return [];
    }
    switch (node.op) {
      case "const":
        return node.words;
      case "numeric":
        return this.#numeric(node, this.#popMany(node.operands));
      case "select":
        return b.choose(this.#popWord(), this.#popMany(2) as [Value, Value]);
      case "local.get":
        return this.#locals[node.index] as Value;
      case "local.set":
      case "local.tee":
        this.#locals[node.index] = node.op === "local.set" ? this.#pop() : (this.#stack.at(-1) as Value);
        return [];
      case "global.get":
        return this.#getGlobal(node.index);
      case "global.set":
        this.#setGlobal(node.index, this.#pop());
        return [];
      case "load":
        return load(b, arena, node, this.#popWord());
      case "store": {
        const value = this.#pop();
        store(b, arena, node, this.#popWord(), value);
        return [];
      }
      case "memory.size":
        return [module.pages];
      // A device has no more to give, and the specification lets growth fail.
      case "memory.grow":
        return b.choose(this.#popWord(), [[WORD_MAX], [module.pages]]);
      case "memory.copy":
      case "memory.fill":
        return this.#runtime(node.op.replace(".", "_"), this.#popMany(3));
      case "call": {
        const callee = module.functions[node.index] as WasmFunction;
        return this.#call(
          callee,
          this.#popMany(callee.signature.parameters.length),
          this.#isRuntime ? undefined : plan?.inlined.has(node),
        );
      }
      case "call_indirect":
        return this.#callIndirect(module.types[node.index] as Signature, this.#popWord());
      case "drop":
        this.#pop();
        return [];
      default:
        return [];
    }
  }

  #numeric(node: Node & { op: "numeric" }, values: readonly Value[]): Value {
    const b = this.#b;
    const { plan } = this.#program;
    const runtime = (name: string, given: readonly Value[]): Value => this.#runtime(name, given);
    const isBusy = node.type === "f64" && b.target.hasSlowDoubles && plan?.busyDoubles.has(node.name);
    const tuned = isBusy ? quickDouble(b, node.name, values, runtime) : plan && tunedInteger(b, node, values);
    return tuned ?? numeric(b, node, values, runtime);
  }

  #getGlobal(index: number): Value {
    const { isMutable, words } = this.#function.module.globals[index] as Module["globals"][number];
    if (!isMutable) return words;
    const { globals } = this.#b.current;
    return words.map((_, half) => {
      const address = (this.#program.layout.globals.get(index) as number) + 4 * half;
      const word =
        globals.get(address) ?? (load(this.#b, regionOf(this.#b, "ram"), WORD, address)[0] as Operand);
      globals.set(address, word);
      return word;
    });
  }

  #setGlobal(index: number, value: Value): void {
    const first = this.#program.layout.globals.get(index);
    // Short code has no place for a global that it never reads.
    if (first === undefined) return;
    for (const [half, word] of value.entries()) {
      const address = first + 4 * half;
      store(this.#b, regionOf(this.#b, "ram"), WORD, address, [word]);
      this.#b.current.globals.set(address, word);
    }
  }

  #block({ op, hasResult, body, otherwise }: Structured): boolean {
    const b = this.#b;
    const condition = op === "if" ? this.#popWord() : 1;
    const height = this.#stack.length;
    const before = this.#locals;
    const edges: Edge[] = [];
    const leave = () =>
      edges.push({
        from: b.current,
        values: [...this.#locals, hasResult ? (this.#stack.at(-1) as Value) : []],
      });
    const arm = (nodes: readonly Node[]) => {
      this.#locals = [...before];
      if (this.#sequence(nodes)) leave();
      this.#stack.length = height;
    };
    this.#labels.push(leave);
    if (isRegister(condition)) {
      const [yes, no] = b.branch(condition);
      b.enter(yes);
      arm(body);
      b.enter(no);
      arm(otherwise);
    } else arm(condition === 0 ? otherwise : body);
    this.#labels.pop();
    if (edges.length === 0) return false;
    this.#locals = b.join(edges);
    this.#push(this.#locals.pop() as Value);
    return true;
  }

  #loop({ body }: Structured): boolean {
    const b = this.#b;
    const counter = counterOf(body);
    const changed = [...new Set(localsSetIn(body))];
    const copy = (word: Operand, max = WORD_MAX): Register => {
      const register = b.code.register(max);
      b.emit(move(register, word));
      return register;
    };
    for (const index of changed)
      this.#locals[index] = (this.#locals[index] as Value).map((word) =>
        copy(word, index === counter && b.max(word) < SIGN ? SIGN - 1 : WORD_MAX),
      );
    const words = () => changed.flatMap((index) => this.#locals[index] as Value);
    const carried = words();
    const outer = b.loop;
    const header = b.beginLoop();
    if (this.#program.step && !this.#isRuntime)
      this.#at =
        firstOwn(flatten(body), (at) => this.#program.locate(this.#function.index, at))?.at ?? this.#at;
    header.site = b.site();
    this.#labels.push(() => {
      // All at once: one may be set from another.
      const next = words().map((word, index) =>
        word !== carried[index] && carried.includes(word) ? copy(word) : word,
      );
      for (const [index, word] of next.entries())
        if (word !== carried[index]) b.emit(move(carried[index] as Register, word));
      b.emit(jump(header));
    });
    const ends = this.#sequence(body);
    this.#labels.pop();
    b.loop = outer;
    if (ends) b.join([{ from: b.current, values: [] }]);
    return ends;
  }

  #leave(depth: number): false {
    this.#labels.at(-1 - depth)?.();
    return false;
  }

  #leaveIf(condition: Operand, leave: () => false): boolean {
    if (!isRegister(condition)) return condition === 0 || leave();
    const [yes, no] = this.#b.branch(condition);
    this.#b.enter(yes);
    leave();
    this.#b.enter(no);
    return true;
  }

  /** A binary search among the runs of indices that have one target. */
  #switch(index: Operand, depths: readonly number[], fallback: number): false {
    const b = this.#b;
    const all = [...depths, fallback];
    const starts = [...all.keys()].filter((at) => all[at] !== all[at - 1]);
    const targets = [...new Set(depths)];
    if (depths.length > 0 && starts.length > RUNS_A_TARGET_MAX * targets.length && targets.length <= 256) {
      if (!this.#leaveIf(compare(b, "hs", [index], [depths.length]), () => this.#leave(fallback)))
        return false;
      const offset = this.#program.layout.addConstants(depths.map((depth) => targets.indexOf(depth)));
      const [target] = load(b, regionOf(b, "constants"), { ...WORD, bytes: 1, offset }, index);
      return this.#switch(target as Operand, targets.slice(0, -1), targets.at(-1) as number);
    }
    const search = (runs: readonly number[]): false => {
      const half = runs.length >> 1;
      const start = runs[half] as number;
      if (half === 0) return this.#leave(all[start] as number);
      return (
        this.#leaveIf(compare(b, "lo", [index], [start]), () => search(runs.slice(0, half))) &&
        search(runs.slice(half))
      );
    };
    return search(starts);
  }

  #runtime(name: string, values: readonly Value[]): Value {
    const builtin = this.#b.target.builtins.get(name);
    if (builtin !== undefined) return builtin(this.#b, values.flat());
    return this.#call(this.#program.runtime.exports.get(name) as WasmFunction, values);
  }

  #call(callee: WasmFunction, values: readonly Value[], isPlanned?: boolean): Value {
    const b = this.#b;
    const { imported, signature, body } = callee;
    if (imported === undefined) {
      if (isPlanned ?? (this.#callers.length < INLINE_DEPTH_MAX && flatten(body).length <= INLINE_NODES_MAX))
        return new Walk(this.#program, b, callee, [b.site(), ...this.#callers]).run(values);
      return b.call(
        { kind: "own", function: callee },
        values.flat(),
        signature.resultWords,
        this.#nameOf(callee),
      );
    }
    if (this.#isRuntime && INTRINSICS.includes(imported.name))
      return this.#intrinsic(imported.name, values.flat());
    // The base is written in C, which may leave a gap before a 64-bit value. Our own functions leave none.
    const words: Operand[] = [];
    for (const value of values) {
      if (words.length >= b.target.alignsPairsFrom) words.push(...zeros(words.length % value.length));
      words.push(...value);
    }
    const name = this.#isRuntime ? imported.name : `${imported.from}_${imported.name}`;
    const result = b.callBase(name, words, signature.resultWords);
    if (this.#program.step && !this.#isRuntime && mayWait(imported.name)) useUpSteps(b);
    return result;
  }

  #nameOf({ module, index, body }: WasmFunction): string {
    if (module === this.#program.runtime) return "";
    return this.#program.locate(index, body[0]?.at ?? 0).at(-1)?.name ?? "";
  }

  #intrinsic(name: string, [kind]: Value): Value {
    const { arena } = this.#program.layout;
    if (name !== "trap")
      return [name === "arena_address" ? pointerTo(this.#b, "ram", arena.address) : arena.bytes];
    this.#b.trapIf(1, TRAP_KINDS[kind as number] as TrapKind);
    return [];
  }

  #callIndirect(signature: Signature, index: Operand): Value {
    const b = this.#b;
    const { address, first, entries } = this.#program.layout.tableOf(signature);
    const candidates = entries.filter((entry) => entry !== undefined);
    const words = this.#popMany(signature.parameters.length).flat();
    const [only] = entries;
    if (b.code.isShortened && only !== undefined && entries.length === 1) {
      b.trapIf(compare(b, "ne", [index], [first]), "call-indirect");
      return b.call({ kind: "own", function: only }, words, signature.resultWords, this.#nameOf(only));
    }
    const row = binary(b, "sub", index, first);
    b.trapIf(candidates.length === 0 ? 1 : compare(b, "hs", [row], [entries.length]), "call-indirect");
    const entry = load(b, regionOf(b, "constants"), { ...WORD, offset: address }, binary(b, "lsl", row, 2));
    if (candidates.length < entries.length) b.trapIf(isZero(b, entry), "call-indirect");
    const target = pointerTo(b, "code", entry[0] as Operand);
    return b.call({ kind: "indirect", candidates }, [...words, target], signature.resultWords, ANY_FUNCTION);
  }
}

const zeros = (words: number): Value => new Array<number>(words).fill(0);
