/** Posts a notification to a webhook. */
import { TardigradeError } from "../../../protocols/error.ts";
import { withoutEnding } from "../../../protocols/trim.ts";
import { type ClientTls, clientTlsOptions } from "../tls/client-options.ts";
import { post, readText } from "./request.ts";

const TIMEOUT_MS = 15_000;
/** These pass by themselves. Any other status below 500 is final, a redirect included. */
const TEMPORARY = [408, 409, 423, 425, 429];
const ERROR_CHARS_MAX = 16_384;
const REASON_CHARS_MAX = 200;
/** A shorter part of a request is a word such as "hooks", and no secret. */
const SECRET = /[\w%+~-]{8,}/g;

export interface WebhookOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly tls?: ClientTls | undefined;
}

/**
 * Posts an object as JSON, or a string as it is, and resolves at a status of 2xx. Rejects with
 * REQUEST_INVALID if the refusal is final, with `movedTo` if Telegram has named a group's new id, and with the
 * service's own number for the error as `serviceCode`.
 * Errors give the service's reason. They do not name the path, which is the secret of many webhooks.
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
      if (code === "ERR_INVALID_CHAR")
        throw new Error("The token or a header has a line break, or another character that HTTP forbids.");
      const why = signal.aborted ? `no answer in ${TIMEOUT_MS / 1000} s` : (code ?? message);
      throw new Error(`${url.host} cannot be reached: ${why}.`);
    },
  );
  const { statusCode = 0, statusMessage } = response;
  if (statusCode >= 200 && statusCode < 300) return void response.resume();
  // The status counts even if its body is cut off or too long.
  const answer = answerIn(await readText(response, ERROR_CHARS_MAX).catch(() => ""));
  const reason = reasonIn(answer, [url.pathname, url.search, ...Object.values(headers ?? {})]);
  const said = `${url.host} answered ${statusCode} ${statusMessage}${reason && ` (${reason})`}.`;
  // Telegram may state its pause only here.
  const { parameters, code: serviceCode } = Object(answer);
  const retryAfterMs = pauseMsOf(
    response.headers["retry-after"] ?? `${parameters?.retry_after}`,
    response.headers.date,
  );
  if (statusCode < 500 && !TEMPORARY.includes(statusCode) && !retryAfterMs)
    throw Object.assign(new TardigradeError("REQUEST_INVALID", said, { context: { status: statusCode } }), {
      movedTo: parameters?.migrate_to_chat_id,
      serviceCode,
    });
  throw Object.assign(new Error(said), { retryAfterMs });
}

function answerIn(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return body;
  }
}

/**
 * Returns a refusal's reason as one line, or "". Telegram has it in `description`, Discord in `message`, ntfy in
 * `error`, Teams in `error.message`, and Slack and Alertmanager in the body itself.
 */
function reasonIn(answer: unknown, sent: readonly string[]): string {
  const { description, message, error } = Object(answer);
  const texts: readonly unknown[] = [answer, description, message, error?.message, error];
  const text = texts.find((one) => typeof one === "string")?.trim() ?? "";
  // This is a proxy's error page.
  if (text.startsWith("<")) return "";
  // Some servers quote the request.
  const secrets = sent.flatMap((one) => one.match(SECRET) ?? []);
  const hidden = secrets.reduce((rest, secret) => rest.replaceAll(secret, "…"), text);
  return withoutEnding(
    hidden
      .replaceAll(/[\s\p{C}]+/gu, " ")
      .slice(0, REASON_CHARS_MAX)
      .toWellFormed(),
    ". ",
  );
}

/** Retry-After is a number of seconds, or a date by the server's clock (RFC 9110, section 10.2.3). */
function pauseMsOf(retryAfter: string, date = ""): number {
  const ms = /^[\d.]+$/.test(retryAfter)
    ? 1000 * Number(retryAfter)
    : Date.parse(retryAfter) - (Date.parse(date) || Date.now());
  return ms > 0 ? ms : 0;
}
