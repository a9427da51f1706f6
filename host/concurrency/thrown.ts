/** What was thrown, on its way to another thread: structured clone keeps message and stack, but no `code`. */
import { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
import { isErrorCode } from "../../protocols/error-json.ts";

export interface Thrown {
  readonly error: unknown;
  readonly fields?: { readonly name: string; readonly code?: unknown };
  readonly context?: TardigradeError["context"];
}

export function packThrown(error: unknown): Thrown {
  try {
    if (!(error instanceof Error)) return structuredClone({ error });
    const fields = { name: error.name, ...("code" in error ? { code: error.code } : {}) };
    // The reason of an abort is no error to every serializer.
    const plain = error instanceof DOMException ? new Error(error.message) : error;
    return structuredClone({
      error: plain,
      fields,
      ...(isTardigradeError(error) ? { context: error.context } : {}),
    });
  } catch {
    return {
      error: new Error(
        error instanceof Error
          ? error.message
          : "The thrown value cannot be cloned, so it cannot be passed to another thread.",
      ),
    };
  }
}

export function unpackThrown({ error, fields, context }: Thrown): unknown {
  if (!(error instanceof Error)) return error;
  if (context === undefined || !isErrorCode(fields?.code)) return Object.assign(error, fields);
  const ours = new TardigradeError(fields.code, error.message, { cause: error.cause, context });
  return Object.assign(ours, { stack: error.stack });
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
