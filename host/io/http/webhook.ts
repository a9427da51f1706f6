/** Posts a notification to a webhook. */
import { TardigradeError } from "../../../protocols/error.ts";
import { post } from "./request.ts";

const TIMEOUT_MS = 15_000;
/** It is this body that the server does not want. */
const REFUSED = [400, 413, 422];

/** Resolves at a status of 2xx. Errors do not name the path, which is the secret of many webhooks. */
export async function postJson(
  url: URL,
  body: unknown,
  headers: Readonly<Record<string, string>>,
): Promise<void> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const options = { agent: false, signal, headers: { "user-agent": "tardigrade", ...headers } };
  const response = await post(url, JSON.stringify(body), options).catch(
    ({ code, message }: NodeJS.ErrnoException) => {
      const why = signal.aborted ? `no answer in ${TIMEOUT_MS / 1000} s` : (code ?? message);
      throw new Error(`${url.host} cannot be reached: ${why}.`);
    },
  );
  const { statusCode = 0, statusMessage } = response.resume();
  if (statusCode >= 200 && statusCode < 300) return;
  const said = `${url.host} answered ${statusCode} ${statusMessage}.`;
  throw REFUSED.includes(statusCode) ? new TardigradeError("REQUEST_INVALID", said) : new Error(said);
}
