/** Improvements for processors with many registers and instructions. Tuned code for a Cortex-M0+ gets some too. */
import {
  type Block,
  type Code,
  type Instruction,
  isRegister,
  type Loop,
  type Operand,
  predecessors,
} from "../ir.ts";

/** Returns a function that finds the instruction whose result is read only by the operand at hand. */
export function soleUses(code: Code): (operand: Operand | undefined) => Instruction | undefined {
  const reads = new Map<Operand | undefined, number>();
  const writers = new Map<Operand | undefined, Instruction | undefined>();
  for (const one of code.instructions()) {
    for (const use of one.uses) reads.set(use, (reads.get(use) ?? 0) + 1);
    for (const def of one.defs) writers.set(def, writers.has(def) ? undefined : one);
  }
  return (operand) => (reads.get(operand) === 1 ? writers.get(operand) : undefined);
}

/** Makes a signed load of each load that is extended at once. The allocator drops the first load. */
export function joinSignedLoads(code: Code): void {
  const sourceOf = soleUses(code);
  for (const { instructions } of code.blocks)
    for (const [index, { op, defs, uses }] of instructions.entries()) {
      const load = instructions[index - 1];
      if (load?.op !== "load" || load.bytes === 4 || load !== sourceOf(uses[0])) continue;
      if (op === (load.bytes === 1 ? "sxtb" : "sxth"))
        instructions[index] = { ...load, defs, isSigned: true };
    }
}

/**
 * Moves arithmetic into the one arm of a branch that reads its results. WebAssembly's `select` computes both
 * of its values, and uses one.
 */
export function sinkIntoArms(code: Code): void {
  const before = predecessors(code);
  const blockOf = new Map(
    code.blocks.flatMap((block) => block.instructions.map((one) => [one, block] as const)),
  );
  const reads = Map.groupBy(
    code.instructions().flatMap((one) => one.uses.map((use) => ({ use, one }))),
    ({ use }) => use,
  );
  for (const block of code.blocks) {
    for (const one of block.instructions.toReversed()) {
      if (
        one.defs[0]?.definition !== one &&
        one.op !== "add64" &&
        one.op !== "sub64" &&
        !(code.isTuned && isArithmeticCall(one))
      )
        continue;
      const [arm, ...others] = new Set(
        one.defs.flatMap((def) => reads.get(def) ?? []).map((read) => blockOf.get(read.one)),
      );
      if (arm === undefined || arm === block || others.length > 0 || arm.loop !== block.loop) continue;
      if (before.get(arm)?.length !== 1) continue;
      arm.instructions.unshift(one);
      blockOf.set(one, arm);
    }
    block.instructions = block.instructions.filter((one) => blockOf.get(one) === block);
  }
}

function isArithmeticCall(one: Instruction): boolean {
  return one.op === "call" && one.callee.kind === "base" && one.callee.name.startsWith("__aeabi_");
}

/** Moves arithmetic whose operands do not change out of the innermost loops. None of it can trap. */
export function hoistInvariants(code: Code): void {
  for (const [loop, blocks] of Map.groupBy(code.blocks, (block) => block.loop))
    if (loop?.isTight) hoist(loop, blocks);
}

function hoist({ preheader }: Loop, blocks: readonly Block[]): void {
  const changing = new Set(blocks.flatMap((block) => block.instructions).flatMap(({ defs }) => defs));
  for (const block of blocks)
    block.instructions = block.instructions.filter((one) => {
      const [def] = one.defs;
      if (def?.definition !== one || one.uses.some((use) => isRegister(use) && changing.has(use)))
        return true;
      changing.delete(def);
      preheader.instructions.splice(-1, 0, one);
      return false;
    });
}
