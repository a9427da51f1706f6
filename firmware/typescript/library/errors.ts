/** `Error` and its standard subclasses. */
import {
  addedStateOf,
  deferredKey,
  deferredMessage,
  isDeferred,
  isDeferredRangeError,
  noteNoMessage,
  stop,
  thrownValue,
  unsupportedKind,
} from "./primitives";

export class ErrorObject {
  name: unknown = "Error";
  readonly message: unknown;
  readonly cause: unknown;
  /** Whether the constructor was given a cause, which can be undefined. */
  readonly $hasCause: boolean;

  /** @exact */
  constructor(message?: unknown, options?: unknown) {
    this.message = message === undefined ? "" : `${message}`;
    if (message === undefined) noteNoMessage(this);
    this.cause =
      options === undefined || options === null ? undefined : (options as never)["cause" as string];
    this.$hasCause = typeof options === "object" && options !== null && "cause" in options;
  }
  /** A board keeps no stack, so there is none to capture. */
  static captureStackTrace(): void {}

  /** A board keeps no stack, so this is only the first line of Node's. */
  get stack(): string {
    return this.toString();
  }
  set stack(_: string) {
    unsupportedKind(this, "The stack of an error cannot be set");
  }
  /** @exact */
  toString(): string {
    const { name: givenName = "Error" } = this;
    const name = `${givenName}`;
    const { message: givenMessage = "" } = this;
    const message = `${givenMessage}`;
    return name === "" || message === "" ? name + message : `${name}: ${message}`;
  }
}

export class TypeErrorObject extends ErrorObject {
  override name = "TypeError";
}
export class RangeErrorObject extends ErrorObject {
  override name = "RangeError";
}
export class SyntaxErrorObject extends ErrorObject {
  override name = "SyntaxError";
}
export class ReferenceErrorObject extends ErrorObject {
  override name = "ReferenceError";
}
export class AggregateErrorObject extends ErrorObject {
  override name = "AggregateError";
  readonly errors: unknown[];

  constructor(errors: unknown, message?: unknown, options?: unknown) {
    super(message, options);
    this.errors = [...(errors as Iterable<unknown>)];
  }
}

export function hasCause(error: ErrorObject): boolean {
  return error.$hasCause || addedStateOf(error, "cause") !== 0 || error.cause !== undefined;
}

/** Returns the caught exception, and creates it if it was deferred (firmware/typescript-runtime/exceptions.ts). */
export function takeException(): unknown {
  if (!isDeferred()) return thrownValue();
  const message = deferredKey().length === 0 ? deferredMessage() : `${deferredMessage()}${deferredKey()}')`;
  return isDeferredRangeError() ? new RangeErrorObject(message) : new TypeErrorObject(message);
}

/** This neither throws nor allocates, so that it also works in an app that has no heap. @exact */
export function stopUncaught(thrown: unknown): never {
  const text = thrown instanceof ErrorObject ? thrown.message || thrown.name : thrown;
  return stop(typeof text === "string" ? text : "an exception that nothing catches");
}
