/** Proves that an access is aligned, for the processors that fault at any other. */
import { isRegister, type Operand, type Value } from "../ir.ts";

/** How many definitions are followed to prove that an address is aligned. */
const ALIGNMENT_DEPTH_MAX = 6;

/** `arena` is the register that points to the arena, which lies at a multiple of eight. */
export function isAligned({ uses, bytes }: { uses: Value; bytes: number }, arena: number): boolean {
  return uses.slice(0, 2).every((use) => isMultiple(use, bytes, arena, ALIGNMENT_DEPTH_MAX));
}

/** `bytes` is a power of two. */
function isMultiple(word: Operand, bytes: number, arena: number, depth: number): boolean {
  if (!isRegister(word)) return word % bytes === 0;
  if (bytes === 1 || (word.id === arena && bytes <= 8)) return true;
  if (word.definition === undefined || depth === 0) return false;
  const { op, uses } = word.definition;
  const holds = (use: Operand) => isMultiple(use, bytes, arena, depth - 1);
  if (op === "lsl") return typeof uses[1] === "number" && 2 ** uses[1] >= bytes;
  if (op === "lsr")
    return (
      typeof uses[1] === "number" && isMultiple(uses[0] as Operand, bytes * 2 ** uses[1], arena, depth - 1)
    );
  if (op === "and" || op === "mul") return uses.some(holds);
  return (op === "add" || op === "sub" || op === "or") && uses.every(holds);
}
