/** Our compiler beside gcc -Os, on the same WebAssembly and the same base. */
import { hex, sameChecksum } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

/** At most 0.85 of gcc's cycles. */
const MEAN_GOAL = 1.18;

interface Both<Figure> {
  readonly ours: Figure;
  readonly gcc: Figure;
}
type Kernel = Both<{ readonly cycles: number; readonly checksum: number }> & { readonly claim: string };

interface Comparison {
  readonly version: string;
  readonly title?: string;
  readonly unit?: "cycles" | "instructions";
  readonly hasGoals?: boolean;
}

export function compilerRows(
  kernels: readonly Kernel[],
  sizes: readonly (Both<number> & { readonly claim: string })[],
  { version, title = "compiler", unit = "cycles", hasGoals = true }: Comparison,
): BenchRow[] {
  const compared = (claim: string, { ours, gcc }: Both<number>) =>
    ({
      claim: `${title}: ${claim}`,
      unit,
      better: "less",
      ours,
      peer: { name: "wasm2c, gcc -Os", version, value: gcc },
      note: "",
    }) as const;
  const meanOf = (side: "ours" | "gcc") =>
    Math.exp(kernels.reduce((sum, kernel) => sum + Math.log(kernel[side].cycles), 0) / kernels.length);
  const mean = { ours: meanOf("ours"), gcc: meanOf("gcc") };
  return [
    ...kernels.map(({ claim, ours, gcc }) =>
      benchRow({
        ...compared(claim, { ours: ours.cycles, gcc: gcc.cycles }),
        checksum: sameChecksum({ ours: ours.checksum, gcc: gcc.checksum }),
      }),
    ),
    benchRow({
      ...compared("geometric mean", mean),
      ...(hasGoals && { goal: MEAN_GOAL }),
      checksum: hex(kernels.reduce((sum, { ours }) => (sum + ours.checksum) >>> 0, 0)),
      note: `${(mean.ours / mean.gcc).toFixed(2)} of gcc's ${unit}`,
    }),
    ...sizes.map((size) =>
      benchRow({
        ...compared(size.claim, size),
        unit: "bytes of flash",
        ...(hasGoals && { goal: 1 }),
        checksum: hex(size.ours),
      }),
    ),
  ];
}
