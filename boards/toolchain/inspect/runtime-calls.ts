/** Does what the runtime's functions and globals do, in place of following their code. */
import type { WasmFunction } from "../back-end/decode.ts";
import { SIZE } from "./heap.ts";
import type { Memory } from "./memory.ts";
import type { Role, Runtime } from "./runtime.ts";
import { type Imports, type Trace, ZERO } from "./state.ts";
import { anything, keyOf, objectOf, only, type Value, widen } from "./values.ts";

/** A call's result depends on the registers as it does on its arguments. */
interface Registers {
  readonly key: string;
  readonly values: ReadonlyMap<number, Value>;
}

export class RuntimeCalls {
  registers: Registers = { key: "", values: new Map() };
  readonly runtime: Runtime;
  readonly #memory: Memory;
  readonly #imports: Imports;
  readonly #recursions = new Map<string, Value>();
  readonly #rootFrames = new Set<number>();
  readonly #skipped = new WeakMap<Trace, Set<WasmFunction>>();

  constructor(runtime: Runtime, memory: Memory, imports: Imports) {
    this.runtime = runtime;
    this.#memory = memory;
    this.#imports = imports;
  }

  /** `site` names the place of the call. Returns undefined if the call never returns. */
  call(
    role: Role,
    [first = ZERO, second = ZERO]: readonly Value[],
    site: string,
    isSure: boolean,
  ): Value | undefined {
    const { heap } = this.#memory;
    switch (role) {
      case "allocates":
        return heap.allocate(first, second, isSure ? undefined : site);
      case "opens roots": {
        const frame = heap.allocate(ZERO, ZERO, site);
        this.#rootFrames.add(objectOf(only(frame) as bigint));
        return frame;
      }
      case "grows":
        for (const contents of heap.contentsOf(first))
          heap.store(contents, SIZE, 4, second, isSure && only(first) !== undefined);
        return first;
      case "reserves":
        return second;
      case "collects":
      case "clears":
        return anything();
      case "stops":
        return undefined;
    }
  }

  /** Counts all that a function may call and use, although its code is not followed. */
  skip(root: WasmFunction, trace: Trace): void {
    const skipped = this.#skipped.get(trace) ?? new Set();
    if (skipped.has(root)) return;
    this.#skipped.set(trace, skipped.add(root));
    const { footprint } = this.#memory;
    footprint.read.fill(1);
    footprint.written.fill(1);
    for (const one of this.runtime.tree(root)) {
      const { callees, reads, writes } = this.runtime.outline(one);
      if (one.imported) this.#imports(one.imported.name, [], 0n);
      else trace.calls.set(one, new Set([...(trace.calls.get(one) ?? []), ...callees]));
      if (!one.imported) trace.turns.set(one, Number.POSITIVE_INFINITY);
      for (const index of reads) footprint.globalsRead.add(index);
      for (const index of writes) footprint.globalsWritten.add(index);
    }
  }

  /** Counts the way of an exception that nothing catches, through the running functions to the app's end. */
  stop(running: readonly { function: WasmFunction }[], trace: Trace): void {
    for (const { function: one } of running)
      for (const callee of this.runtime.outline(one).callees) {
        const role = this.runtime.roles.get(callee);
        if (role !== "stops" && role !== "clears") continue;
        trace.calls.get(one)?.add(callee);
        this.skip(callee, trace);
      }
  }

  /** Names a slot of the root stack, which is a variable of its function. Other addresses give undefined. */
  rootSlot(address: Value, offset: number): string | undefined {
    const frame = objectOf(address.among?.at(-1) ?? 0n);
    return this.#rootFrames.has(frame) ? `${frame} ${offset}` : undefined;
  }

  /** Returns what a recursive call has returned in earlier rounds, such as the nodes of a tree. */
  resultSoFar(call: string): Value | undefined {
    return this.#recursions.get(call);
  }

  addResult(call: string, result: Value): void {
    const before = this.#recursions.get(call);
    const after = before ? widen(before, result) : result;
    this.#recursions.set(call, after);
    if (after !== before) this.#memory.noteChange(true);
  }

  setRegister(index: number, value: Value): void {
    this.#memory.footprint.globalsWritten.add(index);
    const values = new Map(this.registers.values).set(index, value);
    this.registers = { key: [...values.values()].map(keyOf).join(), values };
  }
}
