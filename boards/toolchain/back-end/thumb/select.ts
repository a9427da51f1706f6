/** Rewrites instructions into the forms that Thumb-1 has. */
import { type Code, type Instruction, isRegister, isSigned, machine, type Operand, WORD_MAX } from "../ir.ts";
import { type Pinned, pinConstants, type Selection } from "../select.ts";
import { isLowMask } from "../words.ts";

/** In short code, this register points to the globals. */
export const GLOBALS = 7;

const IMMEDIATE_MAX = 255;
const SHORT_IMMEDIATE_MAX = 7;

/**
 * r8 to r11 can only be moved, added and compared. That is just what the arena's address and limits need, so
 * they hold the large constants that the program uses most.
 */
export function pinHighRegisters(codes: readonly Code[], registers = [8, 9, 10, 11]): Pinned {
  return pinConstants(largeConstantsIn(codes), registers);
}

/** The entry keeps r8 to r10 in r4 to r6, and has no such place for r11 then. */
export function pinWithGlobals(codes: readonly Code[], address: number): Pinned {
  const others = largeConstantsIn(codes).filter((value) => value !== address);
  return new Map([...pinConstants(others, [8, 9, 10]), [address, machine(GLOBALS)]]);
}

function largeConstantsIn(codes: readonly Code[]): number[] {
  return codes
    .flatMap((code) => code.instructions())
    .flatMap(({ op, uses }) => (op === "and" ? [] : uses))
    .filter((use): use is number => !isRegister(use) && Math.abs(use | 0) > IMMEDIATE_MAX);
}

export function selectThumb(one: Instruction, s: Selection): void {
  const { defs, uses } = one;
  const [x, y] = uses as [Operand, Operand];
  switch (one.op) {
    case "set":
    case "check":
    case "branch":
      if (uses.length === 4 && isSigned(one.condition))
        return s.withRegisters({ ...one, defs: [...defs, s.temporary()] }, fits(y, IMMEDIATE_MAX));
      return s.emit({
        ...one,
        uses: uses.map((use, index) =>
          index % 2 === 0 ? s.ownRegister(use) : fits(use, IMMEDIATE_MAX) ? use : s.anyRegister(use),
        ),
      });
    case "add":
      if (!isRegister(y) && fits(-y >>> 0, IMMEDIATE_MAX))
        return s.emit({ op: "sub", defs, uses: [x, -y >>> 0] });
      return s.emit({ ...one, uses: [x, fits(y, IMMEDIATE_MAX) ? y : s.anyRegister(y)] });
    case "sub":
      return s.withRegisters(x === 0 ? { op: "neg", defs, uses: [y] } : one);
    case "xor":
      return s.withRegisters(y === WORD_MAX ? { op: "not", defs, uses: [x] } : one);
    case "and":
      return isRegister(y) ? s.emit(one) : selectMask(s, one, x, y);
    case "add64":
    case "sub64":
      return s.withRegisters(one, fits(y, SHORT_IMMEDIATE_MAX));
    case "lsl":
    case "lsr":
    case "asr":
    case "load":
    case "store":
      return s.withRegisters(one, true);
    default:
      return s.withRegisters(one);
  }
}

function selectMask(s: Selection, one: Instruction, x: Operand, mask: number): void {
  const { defs } = one;
  const cleared = ~mask >>> 0;
  if (mask === 0xff || mask === 0xffff)
    return s.emit({ op: mask === 0xff ? "uxtb" : "uxth", defs, uses: [x] });
  if (isLowMask(mask) || isLowMask(cleared)) {
    const [out, back, count] = isLowMask(mask)
      ? (["lsl", "lsr", Math.clz32(mask)] as const)
      : (["lsr", "lsl", 32 - Math.clz32(cleared)] as const);
    const shifted = s.temporary();
    s.emit({ op: out, defs: [shifted], uses: [x, count] });
    return s.emit({ op: back, defs, uses: [shifted, count] });
  }
  s.withRegisters(cleared <= IMMEDIATE_MAX ? { op: "bic", defs, uses: [x, cleared] } : one);
}

const fits = (operand: Operand, max: number): boolean => !isRegister(operand) && operand <= max;
