/** Removes instructions and jumps from a function whose registers have been allocated. */
import { shortenJumps } from "../flow.ts";
import { liveness } from "../interference.ts";
import {
  type Block,
  type Code,
  hasEffect,
  type Instruction,
  isRegister,
  type Operand,
  predecessors,
  successors,
} from "../ir.ts";
import { reuseValues } from "./known-values.ts";

/** Each step leaves work for the others, but a further round hardly finds any. */
const ROUNDS = 2;

export function tidyBlocks(code: Code): void {
  for (let round = 0; round < ROUNDS; round += 1) {
    shortenJumps(code);
    reuseValues(code);
    dropUnread(code);
    hoistArms(code);
  }
  shortenJumps(code);
  chainBlocks(code);
}

function dropUnread(code: Code): void {
  const liveIn = liveness(code, isRegister);
  for (const block of code.blocks) {
    const live = new Set<Operand>(successors(block).flatMap((next) => [...(liveIn.get(next) ?? [])]));
    const kept: Instruction[] = [];
    for (const one of block.instructions.toReversed()) {
      if (!hasEffect(one) && !one.defs.some((def) => live.has(def))) continue;
      for (const def of one.defs) live.delete(def);
      for (const use of one.uses) live.add(use);
      kept.push(one);
    }
    block.instructions = kept.reverse();
  }
}

/**
 * Runs an arm of a branch before that branch, if the other arm does not notice. That saves the arm's jump:
 *
 *   if (c) r0 = 1; else r0 = 2;      ──►      r0 = 1; if (!c) r0 = 2;
 *
 * A load stays where it is, because the branch may be what keeps its address inside the arena.
 */
function hoistArms(code: Code): void {
  const before = predecessors(code);
  const liveIn = liveness(code, isRegister);
  for (const block of code.blocks) {
    const branch = block.instructions.at(-1) as Instruction;
    if (branch.op !== "branch" || branch.defs.length > 0) continue;
    const arm = branch.targets.find((one, way) => {
      if (before.get(one)?.length !== 1 || successors(one).length !== 1) return false;
      const needed = new Set([...branch.uses, ...(liveIn.get(branch.targets[1 - way] as Block) ?? [])]);
      const body = one.instructions.slice(0, -1);
      return (
        body.length > 0 &&
        body.every((each) => isArithmetic(each) && !each.defs.some((def) => needed.has(def)))
      );
    });
    if (arm) block.instructions.splice(-1, 0, ...arm.instructions.splice(0, arm.instructions.length - 1));
  }
}

/** A special instruction may be a division, which a host can make fault at zero. */
function isArithmetic(one: Instruction): boolean {
  return !hasEffect(one) && one.op !== "load" && one.op !== "special";
}

/** Moves a run of blocks that nothing runs into behind a block that jumps to it. */
function chainBlocks(code: Code): void {
  const runs = new Map<Block, Block[]>();
  // The encoder places traps itself.
  const isTrap = ({ instructions }: Block, at: number): boolean => at > 0 && instructions[0]?.op === "trap";
  let run: Block[] = [];
  for (const block of code.blocks.filter((one, at) => !isTrap(one, at))) {
    if (!run.slice(-1).flatMap(successors).includes(block)) {
      run = [];
      runs.set(block, run);
    }
    run.push(block);
  }
  const ordered: Block[] = [];
  for (const first of runs.keys())
    for (let next: Block | undefined = first; next !== undefined;) {
      ordered.push(...(runs.get(next) as Block[]));
      runs.delete(next);
      next = successors(ordered.at(-1) as Block).find((one) => runs.has(one));
    }
  code.blocks = [...ordered, ...code.blocks.filter(isTrap)];
}
