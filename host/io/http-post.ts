/** One POST of JSON. Not by fetch(), whose client would add some 10 MB to a gateway. */
const TIMEOUT_MS = 15_000;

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
      if (statusCode >= 200 && statusCode < 300) resolve();
      else reject(new Error(`${url.host} answered ${statusCode} ${statusMessage}.`));
    })
      .on("error", ({ code, message }: NodeJS.ErrnoException) => {
        const why = signal.aborted ? `no answer in ${TIMEOUT_MS / 1000} s` : (code ?? message);
        reject(new Error(`${url.host} cannot be reached: ${why}.`));
      })
      .end(JSON.stringify(body));
  });
}
