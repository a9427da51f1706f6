/** Posts a notification to a webhook. */
import { ignoring, NETWORK_FAILURES } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { type ClientTls, clientTlsOptions } from "../tls/client-options.ts";
import { post, readText } from "./request.ts";

const TIMEOUT_MS = 15_000;
/** These pass by themselves. Any other status below 500 is final, a redirect included. */
const TEMPORARY = [408, 409, 423, 425, 429];
const ERROR_CHARS_MAX = 16_384;

export interface WebhookOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly tls?: ClientTls | undefined;
}

/**
 * Posts an object as JSON, or a string as it is, and resolves at a status of 2xx. Rejects with
 * REQUEST_INVALID if the refusal is final. Errors do not name the path, which is the secret of many webhooks.
 */
export async function postWebhook(
  url: URL,
  body: object | string,
  { headers, tls, method = "POST" }: WebhookOptions & { readonly method?: "POST" | "PUT" | "GET" },
): Promise<void> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const options = {
    ...clientTlsOptions(tls),
    method,
    agent: false,
    signal,
    headers: { "user-agent": "tardigrade", ...headers },
  };
  const response = await post(url, typeof body === "string" ? body : JSON.stringify(body), options).catch(
    ({ code, message }: NodeJS.ErrnoException) => {
      const why = signal.aborted ? `no answer in ${TIMEOUT_MS / 1000} s` : (code ?? message);
      throw new Error(`${url.host} cannot be reached: ${why}.`);
    },
  );
  const { statusCode = 0, statusMessage } = response;
  if (statusCode >= 200 && statusCode < 300) return void response.resume();
  // Telegram explains a refusal in `description`, and may state its pause only in `parameters`.
  const { description, parameters } = Object(
    await readText(response, ERROR_CHARS_MAX)
      .then(JSON.parse)
      .catch(ignoring("SyntaxError", NETWORK_FAILURES)),
  );
  const detail =
    typeof description === "string" && /^[\w :',.]{1,120}$/.test(description) ? ` (${description})` : "";
  const said = `${url.host} answered ${statusCode} ${statusMessage}${detail}.`;
  const retryAfterMs = pauseMsOf(
    response.headers["retry-after"] ?? `${parameters?.retry_after}`,
    response.headers.date,
  );
  if (statusCode < 500 && !TEMPORARY.includes(statusCode) && !retryAfterMs)
    throw new TardigradeError("REQUEST_INVALID", said, { context: { status: statusCode } });
  throw Object.assign(new Error(said), { retryAfterMs });
}

/** Retry-After is a number of seconds, or a date by the server's clock (RFC 9110, section 10.2.3). */
function pauseMsOf(retryAfter: string, date = ""): number {
  const ms = /^[\d.]+$/.test(retryAfter)
    ? 1000 * Number(retryAfter)
    : Date.parse(retryAfter) - (Date.parse(date) || Date.now());
  return ms > 0 ? ms : 0;
}
