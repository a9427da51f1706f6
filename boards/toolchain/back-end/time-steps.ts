/**
 * Makes an image count the steps of time-checks.ts.
 *
 *   a loop with calls        a loop without calls
 *                                     rounds = 64
 *   head:  …                 head:    …
 *          call step                  rounds -= 1;  branch rounds ≠ 0 ─► head
 *          jump head                  call step, keeping all registers;  rounds = 64;  jump head
 *
 * The host's function is not in the table of imports, because components of 0.7.0 refuse an image that needs a longer
 * table. It is the argument of `instantiate`, where those pass 0. The image then runs without a budget.
 */

import { Builder } from "./builder.ts";
import type { Module, WasmFunction } from "./decode.ts";
import {
  type Block,
  type Code,
  type Instruction,
  jump,
  move,
  type Operand,
  predecessors,
  type Register,
  type Site,
} from "./ir.ts";
import { CONTEXT_BYTES } from "./layout.ts";
import { load, regionOf, store, WORD } from "./memory.ts";
import type { Target } from "./target.ts";
import { ROUNDS_A_STEP } from "./time-checks.ts";
import { binary, compare, isZero } from "./words.ts";

/** The image keeps these two words below the host's context. */
const HOST_FUNCTION_AT = -CONTEXT_BYTES - 4;
const STEPS_LEFT_AT = -CONTEXT_BYTES - 8;
export const TIMED_CONTEXT_BYTES = -STEPS_LEFT_AT;
/** The image's constants begin with these bytes (RELOCATABLE_TIMED in firmware/component/image/relocatable.h). */
export const TIMED_MARK: Uint8Array = Buffer.from("TIME");

/** Returns the name under which calls know the function that `lowerStep` writes. */
export function stepFunction(runtime: Module): WasmFunction {
  const signature = { parameters: [], resultWords: 0, key: "" };
  return { module: runtime, index: -1, signature, locals: [], body: [] };
}

export function lowerStep(target: Target, isShortened: boolean): Code {
  const b = new Builder(target);
  b.code.isShortened = isShortened;
  const left = binary(b, "sub", read(b, STEPS_LEFT_AT), 1);
  const [hasNone, hasSome] = b.branch(compare(b, "lt", [left], [0]) as Register);
  b.enter(hasNone);
  const hostFunction = read(b, HOST_FUNCTION_AT) as Register;
  const [canAsk, cannotAsk] = b.branch(hostFunction);
  b.enter(canAsk);
  const granted = b.call({ kind: "indirect", candidates: [] }, [hostFunction], 1);
  b.trapIf(isZero(b, granted), "time");
  const [steps] = b.join([
    { from: canAsk, values: [granted] },
    { from: cannotAsk, values: [[hostFunction]] },
    { from: hasSome, values: [[left]] },
  ]);
  write(b, STEPS_LEFT_AT, steps?.[0] as Operand);
  b.emit({ op: "return", defs: [], uses: [] });
  return b.code;
}

/** Begins `instantiate`. */
export function takeHostFunction(b: Builder): void {
  const hostFunction = b.code.register();
  b.emit({ op: "parameters", defs: [hostFunction], uses: [] });
  write(b, HOST_FUNCTION_AT, hostFunction);
  useUpSteps(b);
}

export function useUpSteps(b: Builder): void {
  write(b, STEPS_LEFT_AT, 0);
}

export function stepAtEntry(code: Code, step: WasmFunction, site: Site): void {
  // The first instruction takes the parameters.
  code.blocks[0]?.instructions.splice(1, 0, callOf(step, site));
}

export function stepInLoops(code: Code, step: WasmFunction): void {
  /** Loops inside a loop without calls share its count of rounds. */
  const counts = new Map<Block, Register>();
  for (const { head, ends, body } of loopsOf(code)) {
    if (!counts.has(head) && !code.isShortened && head.loop && ![...body].some(usuallyCalls)) {
      const rounds = code.register();
      head.loop.preheader.instructions.splice(-1, 0, move(rounds, ROUNDS_A_STEP));
      for (const block of body) counts.set(block, rounds);
    }
    const added = roundEnd(head, callOf(step, head.site ?? []), counts.get(head));
    for (const end of ends) {
      const last = end.instructions.at(-1) as Instruction & { targets: Block[] };
      last.targets = last.targets.map((to) => (to === head ? added[0] : to));
    }
    code.blocks.splice(code.blocks.indexOf(ends.at(-1) as Block) + 1, 0, ...added);
  }
}

function roundEnd(head: Block, call: Instruction & { op: "call" }, rounds?: Register): [Block, ...Block[]] {
  const { loop } = head;
  if (rounds === undefined) return [{ loop, instructions: [call, jump(head)] }];
  const rare: Block = {
    loop,
    isRare: true,
    instructions: [{ ...call, keepsRegisters: true }, move(rounds, ROUNDS_A_STEP), jump(head)],
  };
  const instructions: Instruction[] = [
    { op: "sub", defs: [rounds], uses: [rounds, 1] },
    { op: "branch", condition: "ne", defs: [], uses: [rounds, 0], targets: [head, rare] },
  ];
  return [{ loop, instructions }, rare];
}

interface FoundLoop {
  readonly head: Block;
  /** The blocks that go back to the head. */
  readonly ends: readonly Block[];
  readonly body: ReadonlySet<Block>;
}

/** Every cycle has a way back to an earlier block. Outer loops come first. */
function loopsOf(code: Code): FoundLoop[] {
  const before = predecessors(code);
  const later = new Set(code.blocks);
  return code.blocks.flatMap((head) => {
    const ends = (before.get(head) ?? []).filter((from) => later.has(from));
    later.delete(head);
    const body = new Set([head, ...ends]);
    for (const block of body) if (block !== head) for (const from of before.get(block) ?? []) body.add(from);
    return ends.length === 0 ? [] : { head, ends, body };
  });
}

function usuallyCalls({ isRare, instructions }: Block): boolean {
  return !isRare && instructions.some(({ op }) => op === "call");
}

function callOf(step: WasmFunction, place: Site): Instruction & { op: "call" } {
  const site = place.map((frame, at) => (at === 0 ? { ...frame, calls: "" } : frame));
  return { op: "call", callee: { kind: "own", function: step }, defs: [], uses: [], site };
}

function read(b: Builder, address: number): Operand {
  return load(b, regionOf(b, "ram"), WORD, address)[0] as Operand;
}

function write(b: Builder, address: number, word: Operand): void {
  store(b, regionOf(b, "ram"), WORD, address, [word]);
}
