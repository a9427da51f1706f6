/**
 * What all iterators share. `advance` moves to the next element and returns whether there is one, and `take`
 * returns that element. Loops call those two, which allocate nothing.
 */
import { unsupportedKind } from "./primitives";

/** What an iterator gives. */
export const KEYS = 0;
export const VALUES = 1;
export const ENTRIES = 2;

export abstract class Cursor {
  abstract advance(): boolean;
  abstract take(): unknown;

  next(): { value: unknown; done: boolean } {
    const hasNext = this.advance();
    return { value: hasNext ? this.take() : undefined, done: !hasNext };
  }
  toString(): string {
    return unsupportedKind(
      this,
      "An iterator cannot be converted to a string. Spread it into an array first",
    );
  }
}

/** An iterator that runs code of the app, and so must learn that a loop has ended early. */
export abstract class ClosableCursor extends Cursor {
  abstract close(): void;
}
