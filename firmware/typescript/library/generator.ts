/** Generators, and iterators written by hand. The front end's generators.ts calls the functions. */
import { ClosableCursor, Cursor } from "./iterator.ts";
import { iterate } from "./iterators.ts";
import { resume } from "./primitives";

/** How a generator is continued. */
const NEXT = 0;
const RETURN = 1;
const THROW = 2;

const NO_THROW = "The iterator does not provide a 'throw' method.";

interface Result {
  value: unknown;
  done: boolean;
}
type Method = (value?: unknown) => unknown;
interface Protocol {
  next?: Method;
  return?: Method;
  throw?: Method;
}

export class GeneratorCursor extends ClosableCursor {
  mode = NEXT;
  input: unknown = undefined;
  output: unknown = undefined;
  isRunning = false;
  /** The result of an iterator that is written by hand, which `yield*` passes on as it is. */
  passed: Result | undefined = undefined;

  /** The frame becomes undefined when the function has ended. */
  constructor(public frame: object | undefined) {
    super();
  }

  advance(): boolean {
    return this.step(NEXT, undefined);
  }

  take(): unknown {
    return this.output;
  }

  close(): void {
    this.step(RETURN, undefined);
  }

  override next(value?: unknown): Result {
    return this.resultOf(NEXT, value);
  }

  return(value: unknown): Result {
    return this.resultOf(RETURN, value);
  }

  throw(error: unknown): Result {
    return this.resultOf(THROW, error);
  }

  override toString(): string {
    return "[object Generator]";
  }

  /** Returns whether the function has yielded. */
  step(mode: number, input: unknown): boolean {
    if (this.isRunning) throw new TypeError("Generator is already running");
    const { frame } = this;
    this.passed = undefined;
    this.mode = mode;
    this.input = input;
    this.isRunning = frame !== undefined;
    if (frame !== undefined) resume(frame);
    else this.output = mode === NEXT ? undefined : inputOf(this);
    return this.frame !== undefined;
  }

  private resultOf(mode: number, input: unknown): Result {
    const done = !this.step(mode, input);
    return this.passed ?? { value: this.output, done };
  }
}

/** Runs an object that has a method `next`. */
export class ProtocolCursor extends ClosableCursor {
  private value: unknown = undefined;
  /** The result of the last `step`. */
  passed: Result | undefined = undefined;
  /** As in Node, a later change of the iterator's `next` has no effect. */
  private readonly method: Method;

  constructor(private readonly iterator: Protocol) {
    super();
    this.method = iterator.next as Method;
  }

  advance(): boolean {
    const result = checkedResult(this.method.call(this.iterator));
    if (result.done) return false;
    this.value = result.value;
    return true;
  }

  take(): unknown {
    return this.value;
  }

  /** This must not refuse a getter, because `closeAfterError` would drop that error. @exact */
  close(): void {
    const end: unknown = (this.iterator as never)["return" as string];
    if (end !== undefined && end !== null) checkedResult((end as Method).call(this.iterator));
  }

  /** Works like the `step` of a generator. */
  step(mode: number, input: unknown): boolean {
    const { iterator } = this;
    if (mode === NEXT) return this.accept(this.method.call(iterator, input));
    if (mode === RETURN)
      return this.accept(iterator.return ? iterator.return(input) : { value: input, done: true });
    if (iterator.throw) return this.accept(iterator.throw(input));
    this.close();
    throw new TypeError(NO_THROW);
  }

  private accept(result: unknown): boolean {
    const { done, value } = checkedResult(result);
    this.value = value;
    this.passed = result as never;
    return !done;
  }
}

function checkedResult(result: unknown): { done?: unknown; value?: unknown } {
  if ((typeof result !== "object" && typeof result !== "function") || result === null)
    throw new TypeError("The result of an iterator is not an object");
  return result as never;
}

export function yieldValue(generator: GeneratorCursor, value: unknown): void {
  generator.output = value;
  generator.isRunning = false;
}

export function finishGenerator(generator: GeneratorCursor, value: unknown): void {
  yieldValue(generator, value);
  generator.frame = undefined;
}

export function inputOf(generator: GeneratorCursor): unknown {
  if (generator.mode === THROW) throw generator.input;
  return generator.input;
}

export function isReturning(generator: GeneratorCursor): boolean {
  return generator.mode === RETURN;
}

export function beginDelegation(generator: GeneratorCursor, source: unknown): Cursor {
  generator.mode = NEXT;
  generator.input = undefined;
  return iterate(source);
}

/** Takes one step of `yield*`. If `inner` has ended, this returns false and makes its result the input. */
export function delegate(generator: GeneratorCursor, inner: Cursor): boolean {
  const { mode, input } = generator;
  if (inner instanceof GeneratorCursor || inner instanceof ProtocolCursor) {
    if (!inner.step(mode, input)) {
      generator.input = inner.take();
      if (mode === THROW) generator.mode = NEXT;
      return false;
    }
    generator.passed = inner.passed;
  } else {
    if (mode === THROW) throw new TypeError(NO_THROW);
    if (mode === NEXT) generator.input = undefined;
    if (mode === RETURN || !inner.advance()) return false;
  }
  yieldValue(generator, inner.take());
  return true;
}

export function closeCursor(cursor: Cursor): void {
  if (cursor instanceof ClosableCursor) cursor.close();
}

export function closeAfterError(cursor: Cursor): void {
  try {
    closeCursor(cursor);
  } catch {
    // The error that has ended the loop goes first.
  }
}
