/**
 * Pass 3, and a last look after pass 5: drops what is never reached or used, and shortens ways. `a && b`
 * comes as a value that is then tested; each way to the test gets a branch of its own instead:
 *
 *   A: v3 = 0;       jump C                      A: jump No
 *   B: v3 = v1 < v2; jump C             ──►      B: branch v1 < v2 ─► Yes, No
 *   C: branch v3 ≠ 0 ─► Yes, No
 */
import { testOf } from "./builder.ts";
import {
  type Block,
  type Code,
  hasEffect,
  type Instruction,
  isRegister,
  jump,
  type Operand,
  successors,
} from "./ir.ts";
import { holds } from "./words.ts";

/** Each round undoes one level of nested && and ||; deeper ones stay values. */
const THREADING_ROUNDS_MAX = 4;
/** Jumps to jumps that are followed; an empty endless loop has no last one. */
const HOPS_MAX = 32;
/** Instructions of a loop's test that are repeated at its end, to save the jump back. */
const ROTATED_MAX = 2;

export function simplify(code: Code): void {
  for (const { instructions } of code.blocks)
    instructions.length =
      1 + instructions.findIndex((one) => "targets" in one || one.op === "trap" || one.op === "return");
  for (let round = 0; ; round += 1) {
    dropUnreached(code);
    dropUnused(code);
    if (round === THREADING_ROUNDS_MAX || code.blocks.filter(thread).length === 0) return;
  }
}

/** Once registers are allocated, most blocks that held only moves are empty. */
export function shortenJumps(code: Code): void {
  for (const one of code.instructions()) if ("targets" in one) one.targets = one.targets.map(finalTarget);
  const earlier = new Set<Block>();
  for (const block of code.blocks) {
    const [target, other] = successors(block);
    const isBack = target !== undefined && other === undefined && earlier.has(target);
    if (
      isBack &&
      !code.isShortened &&
      !block.isRare &&
      target.instructions.length <= ROTATED_MAX &&
      successors(target).length === 2
    )
      block.instructions.splice(-1, 1, ...target.instructions);
    earlier.add(block);
  }
  dropUnreached(code);
}

function finalTarget(first: Block): Block {
  let block = first;
  for (let hop = 0; hop < HOPS_MAX && block.instructions[0]?.op === "jump"; hop += 1)
    block = successors(block)[0] as Block;
  return block;
}

export function dropUnreached(code: Code): void {
  const reached = new Set(code.blocks.slice(0, 1));
  for (const block of reached) for (const next of successors(block)) reached.add(next);
  code.blocks = code.blocks.filter((block) => reached.has(block));
}

export function dropUnused(code: Code): void {
  const all = code.instructions();
  const setters = new Map<Operand, Instruction[]>();
  for (const one of all) for (const def of one.defs) setters.getOrInsert(def, []).push(one);
  const needed = new Set(all.filter(hasEffect));
  for (const { uses } of needed)
    for (const use of uses) for (const setter of setters.get(use) ?? []) needed.add(setter);
  for (const block of code.blocks) block.instructions = block.instructions.filter((one) => needed.has(one));
}

/** Gives a block that jumps to a bare branch or return a copy of that, made for what the block has moved. */
function thread(block: Block): boolean {
  const [target, other] = successors(block);
  if (target === undefined || other !== undefined) return false;
  // On the way to a loop's first block, moves change the registers that a test was made of.
  if (target.loop !== undefined && successors(target.loop.preheader)[0] === target) return false;
  const first = target.instructions[0] as Instruction;
  const uses = first.uses.map(
    (use) => block.instructions.find(({ op, defs }) => op === "move" && defs[0] === use)?.uses[0] ?? use,
  );
  const copy = uses[0] === first.uses[0] ? undefined : specialized(first, uses);
  if (copy !== undefined) block.instructions.splice(-1, 1, copy);
  return copy !== undefined;
}

function specialized(one: Instruction, uses: Operand[]): Instruction | undefined {
  if (one.op === "return") return { ...one, uses };
  const [x, y] = uses as [Operand, Operand];
  if (one.op !== "branch" || uses.length !== 2 || isRegister(y)) return undefined;
  const { condition, targets } = one;
  if (!isRegister(x)) return jump(targets[holds(condition, x, y) ? 0 : 1] as Block);
  if (y !== 0 || (condition !== "eq" && condition !== "ne")) return undefined;
  return { ...one, ...testOf(x), targets: condition === "ne" ? targets : targets.toReversed() };
}
