/** Sends an HTTP POST. It does not use fetch(), whose client would add about 10 MB to a gateway. */
import type { IncomingMessage } from "node:http";
import type { RequestOptions } from "node:https";

export interface PostOptions
  extends Pick<RequestOptions, "agent" | "method" | "signal" | "ca" | "servername"> {
  /** They are added to `content-type: application/json`, and may replace it. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Ends a connection on which nothing has moved for this long. */
  readonly idleMs?: number;
}

/** Resolves when the response begins, whatever its status is. The caller must read or destroy it. */
export function post(
  url: URL,
  body: string,
  { headers, idleMs, ...options }: PostOptions,
): Promise<IncomingMessage> {
  // An import of node:http would load fetch()'s client as well, which costs a gateway 5 MB.
  const send =
    url.protocol === "https:"
      ? process.getBuiltinModule("node:https").request
      : process.getBuiltinModule("node:http").request;
  return new Promise((resolve, reject) => {
    const request = send(
      url,
      {
        method: "POST",
        ...options,
        ...(idleMs !== undefined && { timeout: idleMs }),
        headers: { "content-type": "application/json", ...headers },
      },
      resolve,
    );
    if (idleMs !== undefined) request.on("timeout", () => request.destroy());
    request.on("error", reject).end(body);
  });
}

/**
 * Returns the text of a request or response. With `onLine`, it passes each whole line on as it arrives, and
 * returns what follows the last one. It throws if the text, or an unfinished line, exceeds `charsMax`.
 */
export async function readText(
  message: IncomingMessage,
  charsMax: number,
  onLine?: (line: string) => void,
): Promise<string> {
  let text = "";
  for await (const more of message.setEncoding("utf8")) {
    text += more;
    if (text.length > charsMax) throw new Error(`An HTTP body can have at most ${charsMax} characters.`);
    if (onLine === undefined || !more.includes("\n")) continue;
    const lines = text.split("\n");
    text = lines.pop() ?? "";
    for (const line of lines) onLine(line);
  }
  return text;
}
