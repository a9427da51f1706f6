/** The values that a control accepts, and the steps of its buttons. */
import type { Value } from "../../../protocols/messages.generated.ts";

export interface Range {
  readonly min?: number;
  readonly max?: number;
  readonly step?: number;
  readonly choices?: readonly Value[];
}

/** Sums of decimal fractions have noise beyond this many decimals. */
const DECIMALS = 9;

export function stepped(value: number, direction: 1 | -1, range: Range): number {
  const { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY, step = usualStep(range) } = range;
  return Math.min(max, Math.max(min, Number((value + direction * step).toFixed(DECIMALS))));
}

/** A range of whole numbers moves in ones, unless it is as short as 0 to 1. */
function usualStep({ min, max }: Range): number {
  if (min === undefined || max === undefined) return 1;
  if (Number.isInteger(min) && Number.isInteger(max) && max - min > 1) return 1;
  return Math.min(0.1, 10 ** Math.floor(Math.log10((max - min) / 100 || 1)));
}

export function limitsText({ min, max }: Range): string {
  if (min === undefined) return `of at most ${max}`;
  return max === undefined ? `of at least ${min}` : `from ${min} to ${max}`;
}
