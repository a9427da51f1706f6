/** How long a command waits for its device: by default, and at most. */
import { requestError } from "../../../../protocols/error.ts";
import { COMMAND_TIMEOUT_MS_MAX } from "../../../model/service/commands.ts";

export const TIMEOUT_MS = 10_000;

/** Throws REQUEST_INVALID. */
export function timeoutOf(request: { readonly timeoutMs?: number | null }): number {
  const timeoutMs = request.timeoutMs ?? TIMEOUT_MS;
  if (timeoutMs > COMMAND_TIMEOUT_MS_MAX)
    throw requestError(
      `A command can wait for at most ${COMMAND_TIMEOUT_MS_MAX / 86_400_000} days. Give it a shorter timeout.`,
    );
  return Math.max(timeoutMs, 1);
}
