/** `Error` and its standard subclasses. */
import { stop } from "./primitives";

export class ErrorObject {
  name = "Error";
  readonly message: string;
  readonly cause: unknown;
  /** The front end reads this for `"cause" in error`, because a cause can be undefined. */
  readonly $hasCause: boolean;

  constructor(message?: string, options?: { cause?: unknown }) {
    this.message = message === undefined ? "" : `${message}`;
    this.cause = options?.cause;
    this.$hasCause = options !== undefined && options !== null && "cause" in options;
  }
  /** A board keeps no stack, so this is only the first line of Node's. */
  get stack(): string {
    return this.toString();
  }
  set stack(_: string) {
    stop("The stack of an error cannot be set");
  }
  toString(): string {
    return this.name === "" || this.message === ""
      ? this.name + this.message
      : `${this.name}: ${this.message}`;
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

  constructor(errors: Iterable<unknown>, message?: string, options?: { cause?: unknown }) {
    super(message, options);
    this.errors = [...errors];
  }
}

/** It allocates nothing for an error or a string, so that it works in an app that has no heap. */
export function stopUncaught(thrown: unknown): never {
  if (thrown instanceof ErrorObject) return stop(thrown.message === "" ? thrown.name : thrown.message);
  return stop(typeof thrown === "string" ? thrown : "an exception that nothing catches");
}
