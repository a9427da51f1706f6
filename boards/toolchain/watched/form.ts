/**
 * Makes the watched form of an app, which is what a virtual board runs. It is the app with added code that
 * counts the cycles and the stack that a Pico would use, and that notes the operands of bounds checks
 * (boards/simulators/virtual/meter.ts). A device gets the plain form, and has a real watchdog.
 *
 *   function f              function f
 *     loop                    trap unless the stack has room for f
 *       call g       ──►      loop
 *       br_if 0                 cycles -= cost of this run of instructions; trap if negative
 *                               stack -= frame of f; call g; stack += frame of f
 *                               br_if 0
 */
import { METER_GLOBALS, METER_SECTION, type MeterFacts } from "../../simulators/virtual/meter.ts";
import { decode, flatten, type Module, type Node, type WasmFunction } from "../back-end/decode.ts";
import { customSection, edited, type Insertion, readUnsigned, signed, unsigned } from "../wasm/edit.ts";
import { fileLocator, isOwn, type SourceLines } from "../wasm/source-map.ts";
import { BYTE_CYCLES, cyclesOf } from "./cycles.ts";

export interface Watchable {
  readonly wasm: Uint8Array<ArrayBuffer>;
  readonly names: readonly string[];
  readonly lines?: SourceLines | undefined;
  /** The code is not optimized, so a Pico would run less of it. */
  readonly isDraft?: boolean | undefined;
  /** Without it, only the host limits the stack. */
  readonly stack?: StackUse | undefined;
}

export interface StackUse {
  /** The bytes that a callback finds. */
  readonly freeBytes: number;
  /** By function index: the bytes that it holds during its calls, and those that it needs to start. */
  readonly functions: ReadonlyMap<number, { readonly frameBytes: number; readonly neededBytes: number }>;
}

const OP = {
  unreachable: 0x00,
  if: 0x04,
  end: 0x0b,
  get: 0x23,
  set: 0x24,
  i32: 0x41,
  i64: 0x42,
  i32LessThan: 0x48,
  i64LessThan: 0x53,
  i32Add: 0x6a,
  i32Subtract: 0x6b,
  i64Subtract: 0x7d,
  i64Multiply: 0x7e,
  i64Extend: 0xad,
} as const;
const [NO_RESULT, I32, I64, MUTABLE, GLOBAL_EXPORT] = [0x40, 0x7f, 0x7e, 1, 3];
/** A board that does not refill the cycles never runs out of these. */
const CYCLES_AT_START = 2 ** 62;
const ARRAYS = /^~lib\/(static|typed)?array\.ts$/;

export function watchedForm(app: Watchable): Uint8Array<ArrayBuffer> {
  const module = decode(app.wasm);
  const meter = new Meter(app, module);
  const defined = module.functions.filter(({ imported }) => imported === undefined);
  for (const one of defined) meter.addFunction(one);
  const { wasm, insertions } = edited(app.wasm, {
    code: meter.code,
    globals: [
      [I64, MUTABLE, OP.i64, ...signed(CYCLES_AT_START), OP.end],
      ...[app.stack?.freeBytes ?? 0, 0, 0, 0].map((value) => [
        I32,
        MUTABLE,
        OP.i32,
        ...signed(value),
        OP.end,
      ]),
    ],
    exports: METER_GLOBALS.map((name, index) => [
      name.length,
      ...Buffer.from(name),
      GLOBAL_EXPORT,
      ...unsigned(module.globals.length + index),
    ]),
  });
  const own = defined.map(({ index }) => index).filter((index) => isOwn(app.names[index] ?? ""));
  const facts: MeterFacts = { own, insertions };
  return new Uint8Array(
    Buffer.concat([wasm, customSection(METER_SECTION, Buffer.from(JSON.stringify(facts)))]),
  );
}

/** Collects the added code. Each piece leaves WebAssembly's operand stack as it found it. */
class Meter {
  readonly code: Insertion[] = [];
  readonly #app: Watchable;
  readonly #module: Module;
  readonly #fileAt: (at: number) => string | undefined;

  constructor(app: Watchable, module: Module) {
    this.#app = app;
    this.#module = module;
    this.#fileAt = fileLocator(app.lines);
  }

  addFunction({ index, body }: WasmFunction): void {
    const { frameBytes = 0, neededBytes = 0 } = this.#app.stack?.functions.get(index) ?? {};
    const calls = flatten(body).filter(
      (node) =>
        node.op === "call_indirect" || (node.op === "call" && !this.#module.functions[node.index]?.imported),
    );
    if (neededBytes > 0 && body[0] !== undefined) this.#checkStack(body[0].at, neededBytes);
    if (frameBytes > 0) for (const call of calls) this.#holdFrame(call, frameBytes);
    this.#count(body, calls.length > 0);
  }

  /** Charges each run of instructions without a branch at its start. Only loops and calls can last. */
  #count(nodes: readonly Node[], isChecked: boolean): void {
    const context = { module: this.#module, isDraft: this.#app.isDraft === true };
    let [first, cycles] = [0, 0];
    for (const [index, node] of nodes.entries()) {
      cycles += cyclesOf(node, context);
      if ("body" in node || node.op === "br_if" || index === nodes.length - 1) {
        this.#charge((nodes[first] as Node).at, Math.ceil(cycles), isChecked && first === 0);
        [first, cycles] = [index + 1, 0];
      }
    }
    for (const [index, node] of nodes.entries()) {
      if (node.op === "memory.copy" || node.op === "memory.fill") this.#chargeBytes(node.at);
      if (node.op === "if") this.#noteBounds(nodes[index - 1], node.body);
      if (!("body" in node)) continue;
      this.#count(node.body, node.op === "loop");
      this.#count(node.otherwise, false);
    }
  }

  #charge(at: number, cycles: number, isChecked: boolean): void {
    const [get, set] = this.#global("meter_cycles");
    if (cycles > 0) this.#add(at, get, OP.i64, signed(cycles), OP.i64Subtract, set);
    if (isChecked) this.#add(at, get, OP.i64, 0, OP.i64LessThan, OP.if, NO_RESULT, OP.unreachable, OP.end);
  }

  /** The last operand is the number of bytes. */
  #chargeBytes(at: number): void {
    const [get, set] = this.#global("meter_cycles");
    const [getBytes, setBytes] = this.#global("meter_length");
    const cost = [...getBytes, OP.i64Extend, OP.i64, BYTE_CYCLES, OP.i64Multiply];
    this.#add(at, setBytes, get, cost, OP.i64Subtract, set, getBytes);
  }

  #checkStack(at: number, bytes: number): void {
    const [get, set] = this.#global("meter_stack");
    const overflow = [...get, OP.i32, ...signed(bytes), OP.i32Subtract, ...set, OP.unreachable];
    this.#add(at, get, OP.i32, signed(bytes), OP.i32LessThan, OP.if, NO_RESULT, overflow, OP.end);
  }

  #holdFrame(call: Node, bytes: number): void {
    const [get, set] = this.#global("meter_stack");
    // An indirect call has one more byte, for its table.
    const end = readUnsigned(this.#app.wasm, call.at + 1).end + (call.op === "call_indirect" ? 1 : 0);
    this.#add(call.at, get, OP.i32, signed(bytes), OP.i32Subtract, set);
    this.#add(end, get, OP.i32, signed(bytes), OP.i32Add, set);
  }

  /** An array checks `index >= length`, which the optimizer turns round for a constant index. */
  #noteBounds(test: Node | undefined, body: readonly Node[]): void {
    const trap = body.find(({ op }) => op === "unreachable");
    if (test?.op !== "numeric" || test.type !== "i32" || trap === undefined) return;
    if (!/^[gl]e_u$/.test(test.name) || !ARRAYS.test(this.#fileAt(test.at) ?? "")) return;
    const [index, length] = [this.#global("meter_index"), this.#global("meter_length")];
    const [left, right] = test.name === "ge_u" ? [index, length] : [length, index];
    this.#add(test.at, right[1], left[1], left[0], right[0]);
    this.#add(trap.at, OP.i32, 1, this.#global("meter_is_out_of_range")[1]);
  }

  /** Returns the instructions that get and set a global. */
  #global(name: (typeof METER_GLOBALS)[number]): readonly [get: number[], set: number[]] {
    const index = unsigned(this.#module.globals.length + METER_GLOBALS.indexOf(name));
    return [
      [OP.get, ...index],
      [OP.set, ...index],
    ];
  }

  #add(at: number, ...bytes: readonly (number | readonly number[])[]): void {
    this.code.push({ at, bytes: bytes.flat() });
  }
}
