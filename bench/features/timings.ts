/** Collects what the features cost at one size. A timing counts only if its work has been done. */

export interface Timing {
  readonly cpuMs: number;
  /** The size of the work, such as "500 boards". */
  readonly size: string;
}

export type Note = (claim: string, cpuMs: number) => void;

export class Timings {
  /** They are in the order of their measurement. */
  readonly byClaim = new Map<string, Timing>();

  /** Returns a function that notes the timings of a feature with `count` of these `things`. */
  of(count: number, things: string): Note {
    const size = `${count.toLocaleString("en")} ${things}`;
    return (claim, cpuMs) => void this.byClaim.set(claim, { cpuMs, size });
  }
}

/** Throws unless an answer has as many of these `things` as were expected. */
export function requireCount(things: string, found: number | undefined, expected: number): void {
  if (found !== expected)
    throw new Error(`The benchmark expected ${expected} ${things}, and found ${found}.`);
}
