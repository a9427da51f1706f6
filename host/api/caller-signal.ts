/** Tells a handler that nobody waits for its answer any more. */

import type { FastifyReply } from "fastify";
import { TardigradeError } from "../../protocols/error.ts";

/** Watches the response, because a request also closes as soon as its body has been read. */
export function callerSignalOf({ raw }: FastifyReply): AbortSignal {
  const controller = new AbortController();
  const abort = () =>
    controller.abort(new TardigradeError("LINK_DOWN", "The caller has closed the connection."));
  if (raw.destroyed) abort();
  else raw.once("close", () => raw.writableEnded || abort());
  return controller.signal;
}
