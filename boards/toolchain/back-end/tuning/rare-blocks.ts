/** Finds the blocks that seldom run, and moves them out of the way of the others. */
import { type Block, type Code, type Instruction, jump, successors } from "../ir.ts";

/** Jumping over an island costs as much as two long branches. */
const ISLAND_BRANCHES_MIN = 3;

/** A block is rare if it traps, if every way to it is rare, or if every way from it is. */
export function spreadRareness({ blocks }: Code): void {
  for (const block of blocks.slice(1).reverse()) {
    const next = successors(block);
    if (next.length > 0 ? next.every(({ isRare }) => isRare) : block.instructions.at(-1)?.op === "trap")
      block.isRare = true;
  }
  const usual = new Set(blocks.slice(0, 1));
  for (const block of usual) {
    const next = successors(block);
    const likely = next.filter(({ isRare }) => !isRare);
    for (const one of likely.length > 0 ? likely : next) usual.add(one);
  }
  for (const block of blocks) block.isRare = !usual.has(block);
}

/**
 * Rare blocks go to the end. A branch that would not reach so far goes to a jump in an *island* nearby, so
 * that the usual way only passes a branch that is not taken. `reach` counts instructions.
 */
export function placeRareBlocks(code: Code, reach = Infinity): void {
  const usual = code.blocks.filter(({ isRare }) => !isRare);
  const rare = code.blocks.filter(({ isRare }) => isRare);
  const ends = new Map<Block | undefined, number>();
  let position = 0;
  for (const block of [...usual, ...rare]) {
    position += block.instructions.reduce((sum, one) => sum + lengthOf(one), 0);
    ends.set(block, position);
  }
  const distance = (from: Block, to: Block | undefined): number =>
    (ends.get(to) ?? position) - (ends.get(from) ?? 0);
  const waiting: Block[] = [];
  const placed = usual.flatMap((block, at) => {
    const next = successors(block);
    if (next.length === 2 && next.some((to) => needsJump(to) && distance(block, to) > reach))
      waiting.push(block);
    const following = usual[at + 1];
    const isGap = following === undefined || !next.includes(following);
    const isUrgent = (): boolean => waiting[0] !== undefined && distance(waiting[0], following) > reach;
    while (!isGap && waiting.length < ISLAND_BRANCHES_MIN && isUrgent()) waiting.shift();
    return isGap || isUrgent() ? [block, ...islandFor(waiting.splice(0))] : [block];
  });
  code.blocks = [...placed, ...rare];
}

function islandFor(blocks: readonly Block[]): Iterable<Block> {
  const jumps = new Map<Block, Block>();
  for (const block of blocks) {
    const targets = successors(block).map((to) => {
      if (needsJump(to) && !jumps.has(to))
        jumps.set(to, { instructions: [jump(to)], loop: undefined, isRare: true });
      return jumps.get(to) ?? to;
    });
    block.instructions.push({ ...(block.instructions.pop() as Instruction & { op: "branch" }), targets });
  }
  return jumps.values();
}

/** The encoder places traps itself. */
function needsJump({ isRare, instructions }: Block): boolean {
  return isRare === true && instructions[0]?.op !== "trap";
}

function lengthOf(one: Instruction): number {
  if (one.op === "call") return one.keepsRegisters ? 4 + one.uses.length + one.defs.length : 2;
  return "condition" in one ? 2 : 1;
}
