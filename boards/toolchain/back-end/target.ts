/** What the shared passes need to know about a processor. Each back end provides one `Target`. */
import type { Lowering } from "./builder.ts";
import type { Code, Instruction, Operand } from "./ir.ts";
import type { Selecting } from "./select.ts";

export interface Target extends Lowering, Selecting {
  /** Tells the allocator which registers of an instruction must differ, and which had better be the same. */
  constrain(one: Instruction, constraints: Constraints): void;
  /** Lays out the stack frame of a function whose registers have been allocated. */
  frameOf(code: Code, localWords: number): Frame;
  /** The largest frame that the processor's loads reach, including the caller's arguments. */
  readonly frameBytesMax: number;
  /** The stack that a function may use before it has checked that there is enough. */
  readonly pushedBytesMax: number;
  /** A conditional branch across more instructions than this may need a slower form. */
  readonly branchReach?: number;
}

/** Both ignore constants and operands that are absent. */
export interface Constraints {
  pair(one: Operand | undefined, other: Operand | undefined): void;
  separate(one: Operand | undefined, other: Operand | undefined): void;
}

/**
 *   sp ─► │ arguments for calls │ spilled values │ saved registers │ the caller's arguments for us │
 *         ╰───────────── localBytes ─────────────╯
 *         ╰──────────────────────── bytes ─────────────────────────╯
 */
export interface Frame {
  /** A bit for each saved register. On Arm, lr is saved too, unless `bytes` is 0. */
  readonly saved: number;
  readonly localBytes: number;
  readonly bytes: number;
}
