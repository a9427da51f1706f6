/** One POST of JSON. Not by fetch(), whose client would add some 10 MB to a gateway. */
import { TardigradeError } from "../../../protocols/error.ts";

const TIMEOUT_MS = 15_000;
/** It is this body that the server does not want. */
const REFUSED = [400, 413, 422];

/** Resolves at a status of 2xx. Errors do not name the path, which is the secret of many webhooks. */
export async function postJson(
  url: URL,
  body: unknown,
  headers: Readonly<Record<string, string>>,
): Promise<void> {
  const { request } = url.protocol === "https:" ? await import("node:https") : await import("node:http");
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const options = {
    method: "POST",
    agent: false,
    signal,
    headers: { "content-type": "application/json", "user-agent": "tardigrade", ...headers },
  };
  return new Promise((resolve, reject) => {
    request(url, options, (response) => {
      const { statusCode = 0, statusMessage } = response.resume();
      const said = `${url.host} answered ${statusCode} ${statusMessage}.`;
      if (statusCode >= 200 && statusCode < 300) resolve();
      else
        reject(REFUSED.includes(statusCode) ? new TardigradeError("REQUEST_INVALID", said) : new Error(said));
    })
      .on("error", ({ code, message }: NodeJS.ErrnoException) => {
        const why = signal.aborted ? `no answer in ${TIMEOUT_MS / 1000} s` : (code ?? message);
        reject(new Error(`${url.host} cannot be reached: ${why}.`));
      })
      .end(JSON.stringify(body));
  });
}
