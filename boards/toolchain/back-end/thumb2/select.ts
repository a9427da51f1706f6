/** Rewrites instructions into the forms that Thumb-2 has. */
import { type Code, type Instruction, isRegister, type Operand } from "../ir.ts";
import { soleUses } from "../relocatable/improve.ts";
import type { Selection } from "../select.ts";
import { isLowMask, log2 } from "../words.ts";
import { isImmediate, OFFSET_MAX, SHIFTS } from "./instructions.ts";

/** Lets an instruction do the shift, product or sum that only it reads. The allocator drops what is left. */
export function combine(code: Code): void {
  const sourceOf = soleUses(code);
  for (const block of code.blocks) {
    // An instruction of another block may run less often, and one that was combined has changed.
    const unchanged = new Set<Instruction | undefined>();
    const nearby = (operand: Operand | undefined) =>
      unchanged.has(sourceOf(operand)) ? sourceOf(operand) : undefined;
    block.instructions = block.instructions.map((one) => {
      const better = combined(one, nearby);
      if (better === undefined) unchanged.add(one);
      return better ?? one;
    });
  }
}

function combined(
  one: Instruction,
  sourceOf: (operand: Operand | undefined) => Instruction | undefined,
): Instruction | undefined {
  const { op, defs, uses } = one;
  const [x, y] = uses;
  if (op === "load" || op === "store") {
    const sum = sourceOf(x);
    return y === 0 && sum?.op === "add" && sum.uses.every(isRegister)
      ? { ...one, uses: [...sum.uses, ...uses.slice(2)] }
      : undefined;
  }
  if (!["add", "sub", "and", "or", "xor"].includes(op) || !isRegister(x) || !isRegister(y)) return undefined;
  const into = (plain: Operand, source: Instruction | undefined): Instruction | undefined => {
    if (source === undefined) return undefined;
    if (source.op === "mul" && (op === "add" || op === "sub"))
      return { op: "special", name: op === "add" ? "mla" : "mls", defs, uses: [...source.uses, plain] };
    const shift = (SHIFTS as readonly string[]).indexOf(source.op);
    const [shifted, count] = source.uses as [Operand, Operand];
    // The third and fourth operand say how the second is shifted.
    return shift < 0 || isRegister(count) ? undefined : { ...one, uses: [plain, shifted, shift, count] };
  };
  return into(x, sourceOf(y)) ?? (op === "sub" ? undefined : into(y, sourceOf(x)));
}

export function selectThumb2(one: Instruction, s: Selection): void {
  const { defs, uses } = one;
  const [x, y] = uses as [Operand, Operand];
  /** Every second operand may stay a constant. */
  const emit = (fits: (value: number, index: number) => boolean) =>
    s.emit({
      ...one,
      uses: uses.map((use, index) =>
        index % 2 === 1 && !isRegister(use) && fits(use, index) ? use : s.anyRegister(use),
      ),
    });
  if (s.isShortened && uses.length === 2 && isRegister(x) && !isRegister(y)) {
    // The encoder puts a check's limit into ip, so that more checks are alike and can be shared.
    if (one.op === "check" || (one.op === "add" && y <= OFFSET_MAX)) return s.emit(one);
  }
  switch (one.op) {
    case "add":
    case "and":
    case "or":
    case "xor":
      return s.emit(
        isRegister(y) ? one : (withConstant(one, x, y) ?? { ...one, uses: [x, s.anyRegister(y)] }),
      );
    case "sub":
      if (isRegister(x)) return s.emit(one);
      return isImmediate(x) ? s.emit({ op: "special", name: "rsb", defs, uses: [y, x] }) : emit(() => false);
    case "lsl":
    case "lsr":
    case "asr":
    case "ror":
    case "load":
    case "store":
      return emit(() => true);
    case "add64":
    case "sub64":
      return emit(isImmediate);
    case "set":
    case "check":
    case "branch":
      return emit((value, index) => isImmediate(value) || (index === 1 && isImmediate(-value)));
    default:
      return emit(() => false);
  }
}

/** Returns a form of the instruction that has room for the constant, if there is one. */
function withConstant(one: Instruction, x: Operand, y: number): Instruction | undefined {
  const { op, defs } = one;
  const fits = (value: number) => isImmediate(value) || (op === "add" && value <= OFFSET_MAX);
  if (op === "and" && isLowMask(y)) return { op: "special", name: "ubfx", defs, uses: [x, log2(y) + 1] };
  if (op === "add" && fits(-y >>> 0)) return { op: "sub", defs, uses: [x, -y >>> 0] };
  if (fits(y)) return one;
  if ((op !== "and" && op !== "or") || !isImmediate(~y)) return undefined;
  return { op: "special", name: op === "and" ? "bic" : "orn", defs, uses: [x, ~y >>> 0] };
}
