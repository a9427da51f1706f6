/** Groups of boards. A reading needs no majority, because each board speaks only for itself. */
import { declareReading, readingAgeMs, readingValue, recordReading } from "../../library/primitives";
import { digestOfName } from "./summary.ts";

/** A value that each board measures for itself, and that the others can see. */
export interface SharedReading {
  /** Sets this board's reading. Undefined and NaN are ignored, so the last good reading grows old. */
  record(value: number | undefined): void;
  /** Gives the latest reading of the board with this number, or undefined if none has come since this board's start. */
  of(number: number): { readonly value: number; readonly ageMs: number } | undefined;
}

export class GroupReading implements SharedReading {
  private readonly index: number;

  constructor(
    name: string,
    private readonly size: number,
  ) {
    this.index = declareReading(digestOfName(name));
    if (this.index < 0) throw new RangeError("A group can have four readings, each with a name of its own.");
  }

  record(value: number | undefined): void {
    if (value !== undefined && Number.isFinite(value)) recordReading(this.index, value);
  }

  of(number: number): { readonly value: number; readonly ageMs: number } | undefined {
    if (!(number >= 1 && number <= this.size))
      throw new RangeError("A board's number must be from 1 to the size of its group.");
    const ageMs = readingAgeMs(this.index, number);
    return ageMs < 0 ? undefined : { value: readingValue(this.index, number), ageMs };
  }
}
