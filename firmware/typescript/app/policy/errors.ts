/** Errors. */

export type PolicyErrorCode =
  | "ANSWER_FAILED"
  | "ARGUMENT"
  | "BREAKER_OPEN"
  | "BULKHEAD_FULL"
  | "LOAD_SHED"
  | "NO_FALLBACK"
  | "RATE_LIMITED"
  | "RETRIES_EXHAUSTED"
  | "RETRY_BUDGET"
  | "THROTTLED"
  | "TIMED_OUT";

export interface ErrorContext {
  /** The name of the policy. */
  readonly component?: string;
  /** The time after which a refused call may succeed. A retry waits at least this long. */
  readonly retryAfterMs?: number;
}

/** A policy has refused a call or given it up. The last underlying error is its `cause`. */
export class TardigradeError extends Error {
  override name = "TardigradeError";
  readonly code: PolicyErrorCode;
  readonly context: ErrorContext;

  constructor(
    code: PolicyErrorCode,
    message: string,
    options?: { readonly cause?: unknown; readonly context?: ErrorContext },
  ) {
    super(message);
    this.cause = options?.cause;
    this.code = code;
    this.context = options?.context ?? {};
  }
}

export function isTardigradeError(value: unknown): value is TardigradeError {
  return value instanceof TardigradeError;
}

/** The message has no numbers, because printing a fraction takes kilobytes of flash. */
export function failure(
  code: PolicyErrorCode,
  message: string,
  component: string,
  cause?: unknown,
  retryAfterMs?: number,
): TardigradeError {
  return new TardigradeError(code, message, { cause, context: { component, retryAfterMs } });
}

/** Returns the error of a policy that gives up, whose message ends with that of the cause. */
export function failureAfter(
  code: PolicyErrorCode,
  message: string,
  component: string,
  cause: unknown,
): TardigradeError {
  return failure(code, cause instanceof Error ? `${message} ${cause.message}` : message, component, cause);
}

export function argument(message: string): TardigradeError {
  return new TardigradeError("ARGUMENT", message);
}

/** A refused call was not made, so it says nothing about the other side. */
export function isRefusal(error: unknown): boolean {
  if (!(error instanceof TardigradeError)) return false;
  const { code } = error;
  return (
    code === "BREAKER_OPEN" ||
    code === "RATE_LIMITED" ||
    code === "BULKHEAD_FULL" ||
    code === "LOAD_SHED" ||
    code === "THROTTLED"
  );
}

export function isTimeout(error: unknown): boolean {
  return error instanceof TardigradeError && error.code === "TIMED_OUT";
}
