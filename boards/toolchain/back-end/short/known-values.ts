/** Follows the values in the machine's registers through a function, so that none is computed twice. */
import {
  type Block,
  type Code,
  hasEffect,
  type Instruction,
  isRegister,
  move,
  type Operand,
  type Register,
  successors,
} from "../ir.ts";

/** These instructions would change nothing if they ran here. The key is `keyOf` the instruction. */
type Facts = Map<string, Instruction>;

/** Every processor sets a constant up to this with its shortest instruction. */
const SHORT_CONSTANT_MAX = 31;

/** Drops each instruction whose result is in its register already, and copies a result that is in another. */
export function reuseValues(code: Code): void {
  for (const [block, facts] of factsAtStart(code))
    block.instructions = block.instructions.flatMap((one) => {
      const shorter = isKnown(one, facts) ? [] : (asCopy(one, facts) ?? one);
      step(one, facts);
      return shorter;
    });
}

function isKnown(one: Instruction, facts: Facts): boolean {
  return facts.size > 0 && (one.op === "check" || !hasEffect(one)) && facts.has(keyOf(one));
}

/** Returns equal keys for instructions that do the same, apart from calls and from where a branch leads. */
export function keyOf(one: Instruction): string {
  let key = "";
  for (const def of one.defs) key += nameOf(def);
  return key + operationOf(one);
}

function operationOf(one: Instruction): string {
  let text = `=${one.op}`;
  for (const use of one.uses) text += nameOf(use);
  if ("bytes" in one) text += `,${one.bytes}${one.isSigned ? "s" : ""}${one.mayBeMisaligned ? "m" : ""}`;
  if ("name" in one) text += `,${one.name}`;
  if ("condition" in one) text += `,${one.condition}`;
  if ("kind" in one) text += `,${one.kind}`;
  return text;
}

function nameOf(operand: Operand): string {
  return isRegister(operand) ? `r${operand.id}` : `#${operand}`;
}

function asCopy(one: Instruction, facts: Facts): Instruction | undefined {
  const [from] = one.uses as [Operand];
  if (hasEffect(one) || one.defs.length !== 1) return undefined;
  if (one.op === "move" && (isRegister(from) || from <= SHORT_CONSTANT_MAX)) return undefined;
  const same = facts
    .values()
    .find(
      (fact) =>
        fact.op === one.op && isSameOperand(fact.uses[0], from) && operationOf(fact) === operationOf(one),
    );
  return same && move(one.defs[0] as Register, same.defs[0] as Register);
}

function isSameOperand(one: Operand | undefined, other: Operand | undefined): boolean {
  return isRegister(one) && isRegister(other) ? one.id === other.id : one === other;
}

/** The search ends, because a block is visited again only if it has lost a fact. */
function factsAtStart({ blocks }: Code): Map<Block, Facts> {
  const atStart = new Map<Block, Facts>([[blocks[0] as Block, new Map()]]);
  const pending = new Set(atStart.keys());
  while (pending.size > 0)
    for (const block of blocks) {
      if (!pending.delete(block)) continue;
      const facts = new Map(atStart.get(block));
      for (const one of block.instructions) step(one, facts);
      for (const [way, next] of successors(block).entries()) {
        const earlier = atStart.get(next);
        const common = new Map(facts);
        learnFromBranch(block.instructions.at(-1) as Instruction, way, common);
        for (const key of common.keys()) if (earlier?.has(key) === false) common.delete(key);
        if (common.size === earlier?.size) continue;
        atStart.set(next, common);
        pending.add(next);
      }
    }
  return atStart;
}

function learnFromBranch(last: Instruction, way: number, facts: Facts): void {
  const [x, y] = last.uses as [Register, Operand];
  if (last.op !== "branch" || last.uses.length !== 2 || isRegister(y)) return;
  if (last.condition === (way === 0 ? "eq" : "ne")) learn(move(x, y), facts);
}

function step(one: Instruction, facts: Facts): void {
  if (isKnown(one, facts)) return;
  const { op, defs, uses } = one;
  const isWritten = (operand: Operand): boolean => defs.includes(operand as Register);
  const changesMemory = op === "store" || op === "call";
  if (defs.length > 0 || changesMemory)
    for (const [key, fact] of facts)
      if (fact.defs.some(isWritten) || fact.uses.some(isWritten) || (changesMemory && fact.op === "load"))
        facts.delete(key);
  if (uses.some(isWritten)) return;
  if (op === "check" ? defs.length === 0 : !hasEffect(one) && defs.length === 1) learn(one, facts);
  if (op === "move" && isRegister(uses[0])) learn(move(uses[0], defs[0] as Register), facts);
  if (one.op === "store" && one.bytes === 4)
    learn({ ...one, op: "load", defs: [uses[2] as Register], uses: uses.slice(0, 2) }, facts);
}

function learn(one: Instruction, facts: Facts): void {
  facts.set(keyOf(one), one);
}
