/**
 * Carries constants along the ways through a function, and sends each way past the branches that it decides.
 * The sum of two tagged integers is an integer on its usual way, so the next operation need not test its tag:
 *
 *   A: v1 = add …;  v2 = 1;  jump C                A: v1 = add …;  jump Yes
 *   B: v1, v2 = call …;      jump C      ──►       B: v1, v2 = call …;  jump C
 *   C: branch v2 = 1 ─► Yes, No                    C: branch v2 = 1 ─► Yes, No
 *
 * Afterwards a register can be set in several places, so its `definition` no longer holds.
 */

import { dropUnreached, dropUnused } from "../flow.ts";
import { liveness } from "../interference.ts";
import {
  type Block,
  type Code,
  type Instruction,
  isMachine,
  isRegister,
  jump,
  move,
  type Operand,
  type Register,
  successors,
} from "../ir.ts";
import { holds } from "../words.ts";
import { spreadRareness } from "./rare-blocks.ts";

const ROUNDS_MAX = 4;
/** So many instructions other than moves are copied to get past a branch. */
const COPIED_MAX = 3;
const HOPS_MAX = 8;
/** Only a constant that one instruction can set is worth setting again. */
const CONSTANT_MAX = 255;

/** A negative entry, such as ~5, says that the register does not hold that number. */
type Known = Map<Operand, number>;
type LiveIn = ReadonlyMap<Block, ReadonlySet<Operand>>;

export function threadJumps(code: Code): void {
  const detourOf = (from: Block, to: Block, known: Known): Block | undefined =>
    shortcut(from, to, known, code.isShortened ? 0 : COPIED_MAX);
  spreadRareness(code);
  for (let round = 0, isChanged = true; isChanged && round < ROUNDS_MAX; round += 1) {
    const atEnd = propagate(code, liveness(code, isVirtual));
    const count = code.blocks.length;
    code.blocks = code.blocks.flatMap((block) => [block, ...redirect(block, atEnd.get(block), detourOf)]);
    isChanged = code.blocks.length > count;
    dropUnreached(code);
    spreadRareness(code);
  }
  dropUnused(code);
  if (code.isShortened) return;
  const liveIn = liveness(code, isVirtual);
  const atEnd = propagate(code, liveIn);
  // A constant that only a rare block needs is set on the way there, and takes no register until then.
  const settingAgain = (from: Block, to: Block, known: Known): Block | undefined => {
    if (from.isRare || !to.isRare) return undefined;
    const moves = [...known].filter(
      ([register, value]) => value >= 0 && liveIn.get(to)?.has(register as Register),
    );
    const instructions = [...moves.map(([register, value]) => move(register as Register, value)), jump(to)];
    return moves.length === 0 ? undefined : { instructions, loop: undefined, isRare: true };
  };
  const added = code.blocks.flatMap((block) => redirect(block, atEnd.get(block), settingAgain));
  const byTarget = Map.groupBy(added, (block) => successors(block)[0]);
  code.blocks = code.blocks.flatMap((block) => [...chained(byTarget.get(block) ?? []), block]);
  dropUnreached(code);
  const reached = new Set(code.blocks);
  for (const block of code.blocks)
    if (block.isRare || (block.loop && !reached.has(block.loop.preheader))) block.loop = undefined;
}

/** A block that sets the same constants as the one before it, and more, runs into that one. */
function chained(blocks: readonly Block[]): Block[] {
  const moves = blocks.map(({ instructions }) => instructions.slice(0, -1));
  const isAmong = (list: readonly Instruction[], { defs, uses }: Instruction): boolean =>
    list.some((one) => one.defs[0] === defs[0] && one.uses[0] === uses[0]);
  for (const [at, block] of blocks.entries()) {
    const [own = [], earlier] = [moves[at], moves[at - 1]];
    if (earlier?.every((one) => isAmong(own, one)))
      block.instructions = [...own.filter((one) => !isAmong(earlier, one)), jump(blocks[at - 1] as Block)];
  }
  return blocks.toReversed();
}

const isVirtual = (operand: Operand): operand is Register => isRegister(operand) && !isMachine(operand);

/** Lets `detourOf` put a new block on each way out of a block, and returns the new blocks. */
function redirect(
  block: Block,
  atEnd: Known | undefined,
  detourOf: (from: Block, to: Block, known: Known) => Block | undefined,
): Block[] {
  const last = block.instructions.at(-1) as Instruction;
  if (atEnd === undefined || !("targets" in last)) return [];
  const detours = last.targets.map((to, way) => detourOf(block, to, knownOnWay(last, way, atEnd)));
  last.targets = last.targets.map((to, way) => detours[way] ?? to);
  return detours.filter((one) => one !== undefined);
}

/** Returns a block that does what the next blocks do, up to the last branch that is decided. */
function shortcut(from: Block, first: Block, known: Known, copiedMax: number): Block | undefined {
  const copied: Instruction[] = [];
  let found: Block | undefined;
  let isRare = from.isRare === true;
  let block: Block | undefined = first;
  // The only way into a loop must stay that through its preheader.
  for (let hop = 0; hop < HOPS_MAX && block !== undefined && !isLoopHead(block); hop += 1) {
    const last = block.instructions.at(-1) as Instruction;
    isRare ||= block.isRare === true;
    for (const one of block.instructions.slice(0, -1)) {
      if (one.op === "call") return found;
      copied.push({ ...one, defs: [...one.defs], uses: [...one.uses] });
      step(one, known);
    }
    if (copied.filter(({ op }) => op !== "move").length > (isRare ? 0 : copiedMax)) break;
    block = decidedTarget(last, known);
    if (block !== undefined && last.op === "branch")
      found = {
        instructions: [...copied, jump(block)],
        loop: from.loop === first.loop ? from.loop : undefined,
        isRare,
      };
  }
  return found;
}

function isLoopHead(block: Block): boolean {
  return block.loop !== undefined && successors(block.loop.preheader)[0] === block;
}

/**
 * Puts constants into the instructions, and returns what is known at the end of each block that is reached.
 */
function propagate(code: Code, liveIn: LiveIn): ReadonlyMap<Block, Known> {
  const atStart = new Map<Block, Known>([[code.blocks[0] as Block, new Map()]]);
  const pending = new Set(atStart.keys());
  while (pending.size > 0)
    for (const block of code.blocks) {
      if (!pending.delete(block)) continue;
      const known = new Map(atStart.get(block));
      for (const one of block.instructions) step(one, known);
      const last = block.instructions.at(-1) as Instruction;
      for (const [way, next] of successors(block).entries()) {
        if ((decidedTarget(last, known) ?? next) !== next) continue;
        const earlier = atStart.get(next);
        const common = [...knownOnWay(last, way, known)].filter(([register, value]) =>
          earlier ? earlier.get(register) === value : liveIn.get(next)?.has(register),
        );
        if (common.length === earlier?.size) continue;
        atStart.set(next, new Map(common));
        pending.add(next);
      }
    }
  for (const [block, known] of atStart)
    block.instructions = block.instructions.map((one) => {
      const target = decidedTarget(one, known);
      const rewritten = {
        ...one,
        uses: one.uses.map((use, at) => (takesConstant(one, at) ? constantIn(known, use) : use)),
      };
      step(one, known);
      return target === undefined ? rewritten : jump(target);
    });
  return atStart;
}

function constantIn(known: Known, operand: Operand): Operand {
  const value = known.get(operand) ?? -1;
  return value < 0 ? operand : value;
}

function takesConstant(one: Instruction, at: number): boolean {
  if (one.op === "call") return one.callee.kind !== "indirect";
  return one.op === "move" || one.op === "return" || (one.op === "store" && at === 2);
}

function step({ op, defs, uses: [from] }: Instruction, known: Known): void {
  const value = op !== "move" ? undefined : isRegister(from) ? known.get(from) : from;
  for (const def of defs) {
    if (value !== undefined && value <= CONSTANT_MAX) known.set(def, value);
    else known.delete(def);
  }
}

function knownOnWay(last: Instruction, way: number, atEnd: Known): Known {
  const known = new Map(atEnd);
  const [x, y] = last.uses as [Operand, Operand];
  if (!testsEquality(last) || !isVirtual(x) || isRegister(y) || y > CONSTANT_MAX) return known;
  if (last.condition === (way === 0 ? "eq" : "ne")) return known.set(x, y);
  return isRegister(constantIn(known, x)) ? known.set(x, ~y) : known;
}

function testsEquality(one: Instruction): one is Instruction & { op: "branch"; condition: "eq" | "ne" } {
  return one.op === "branch" && one.uses.length === 2 && (one.condition === "eq" || one.condition === "ne");
}

function decidedTarget(one: Instruction, known: Known): Block | undefined {
  if (one.op === "jump") return one.targets[0];
  if (one.op !== "branch" || one.uses.length !== 2) return undefined;
  const [x, y] = one.uses.map((use) => constantIn(known, use)) as [Operand, Operand];
  if (isRegister(y)) return undefined;
  if (!isRegister(x)) return one.targets[holds(one.condition, x, y) ? 0 : 1];
  const isExcluded = y <= CONSTANT_MAX && known.get(x) === ~y;
  return isExcluded && testsEquality(one) ? one.targets[one.condition === "ne" ? 0 : 1] : undefined;
}
