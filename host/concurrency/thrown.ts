/**
 * Carries a thrown value to another thread. A structured clone keeps an error's message and stack, but
 * neither its name nor fields such as `code`, so those travel beside it.
 */
import { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
import { isErrorCode } from "../../protocols/error-json.ts";

/** Causes that are nested more deeply are left out, which also ends a cycle. */
const DEPTH_MAX = 8;

export interface Thrown {
  readonly error: unknown;
  readonly fields?: Readonly<Record<string, unknown>>;
  readonly context?: TardigradeError["context"];
  readonly cause?: Thrown;
  /** The errors of an AggregateError. */
  readonly errors?: readonly Thrown[];
}

/** A field that cannot be cloned, such as a function or a socket, is left out. */
export function packThrown(error: unknown, within: readonly unknown[] = []): Thrown {
  if (!(error instanceof Error)) {
    const unfit = "The thrown value cannot be cloned, so it cannot be passed to another thread.";
    return cloneOf(() => ({ error })) ?? { error: new Error(unfit) };
  }
  const path = [...within, error];
  const isFollowed = (inner: unknown): boolean => path.length <= DEPTH_MAX && !path.includes(inner);
  const isAggregate = error instanceof AggregateError && Array.isArray(error.errors);
  const names = new Set(["name", ...("code" in error ? ["code"] : []), ...Object.keys(error)]);
  names.delete("cause");
  const fields = [...names].flatMap((name) => cloneOf(() => [[name, Reflect.get(error, name)]]) ?? []);
  // The reason of an abort is not an error to every serializer.
  const clone = error instanceof DOMException ? undefined : cloneOf(() => error);
  return {
    error: clone ?? Object.assign(new Error(error.message), { stack: error.stack }),
    fields: Object.fromEntries(fields),
    ...(isTardigradeError(error) && cloneOf(() => ({ context: error.context }))),
    ...(error.cause !== undefined && isFollowed(error.cause) && { cause: packThrown(error.cause, path) }),
    ...(isAggregate && { errors: error.errors.filter(isFollowed).map((one) => packThrown(one, path)) }),
  };
}

export function unpackThrown({ error, fields = {}, context, cause, errors }: Thrown): unknown {
  if (!(error instanceof Error)) return error;
  if (cause !== undefined) define(error, "cause", unpackThrown(cause), false);
  if (errors !== undefined) define(error, "errors", errors.map(unpackThrown), false);
  const { code } = fields;
  if (context === undefined || !isErrorCode(code)) {
    for (const [name, value] of Object.entries(fields)) define(error, name, value, true);
    return error;
  }
  const ours = new TardigradeError(code, error.message, { cause: error.cause, context });
  for (const [name, value] of Object.entries(fields)) if (!(name in ours)) define(ours, name, value, true);
  return Object.assign(ours, { stack: error.stack });
}

function cloneOf<Value>(read: () => Value): Value | undefined {
  try {
    return structuredClone(read());
  } catch {
    return undefined;
  }
}

/** An assignment would let a field named __proto__ from another machine replace the prototype. */
function define(error: Error, name: string, value: unknown, enumerable: boolean): void {
  Object.defineProperty(error, name, { value, enumerable, writable: true, configurable: true });
}
