/** The processors for which relocatable images are compiled. */
import type { Processor } from "./processor-names.ts";
import type { AssemblingBackEnd, BackEnd } from "./relocatable/back-end.ts";
import { rv32BackEnd } from "./rv32/target.ts";
import { THUMB1 } from "./thumb1/target.ts";
import { thumb2BackEnd } from "./thumb2/target.ts";

/** `id` stands in an image's header, and firmware/component/image/relocatable.h has the same numbers. */
export const PROCESSORS = {
  /** It also serves a Cortex-M0+, such as the RP2040's. */
  "cortex-m0": { id: 5, backEnd: THUMB1 },
  /** It also serves a Cortex-M4, M7 or M33 whose firmware does not use the FPU. */
  "cortex-m3": { id: 1, backEnd: thumb2BackEnd({ hasFpu: false }) },
  /** It also serves a Cortex-M7 or M33 with an FPU. */
  "cortex-m4f": { id: 2, backEnd: thumb2BackEnd({ hasFpu: true }) },
  /** It is for cores that complete a misaligned access. */
  rv32imc: { id: 3, backEnd: rv32BackEnd({ needsAlignment: false }) },
  /** It runs on every RV32IMC core, including the RP2350's, which trap on a misaligned access. */
  "rv32imc-aligned": { id: 4, backEnd: rv32BackEnd({ needsAlignment: true }) },
} as const satisfies Record<
  Processor,
  { readonly id: number; readonly backEnd: BackEnd | AssemblingBackEnd }
>;
