/** The refusal with which a change of settings asks for a person's confirmation. */
import { TardigradeError } from "../../protocols/error.ts";

/** Each line of `text` says one thing that the change would do. */
export function questionError(text: string): TardigradeError {
  const message = `${text}\nNothing was changed. To confirm, repeat the request with isConfirmed: true.`;
  return new TardigradeError("REQUEST_INVALID", message, { context: { question: text } });
}

/** Returns what the change would do, if the error asks for a confirmation. */
export function questionIn(error: unknown): string | undefined {
  const question: unknown = Object(error).context?.question;
  return typeof question === "string" ? question : undefined;
}
