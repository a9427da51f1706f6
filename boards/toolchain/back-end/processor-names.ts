/** The names of the processors in processors.ts. They are apart, so that a gateway knows them without loading a back end. */
export const PROCESSOR_NAMES = [
  "cortex-m0",
  "cortex-m3",
  "cortex-m4f",
  "rv32imc",
  "rv32imc-aligned",
] as const;

export type Processor = (typeof PROCESSOR_NAMES)[number];
