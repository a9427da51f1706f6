/** A TCP connection through an HTTP proxy, by the method CONNECT (RFC 9110, section 9.3.6). */
import type { Socket } from "node:net";
import querystring from "node:querystring";
import { Duplex } from "node:stream";

/** The proxy is at fault, and not the server behind it. */
class ProxyError extends Error {
  readonly code = "PROXY_FAILED";
  readonly advice: string;

  constructor(message: string, advice: string) {
    super(message);
    this.advice = advice;
  }
}

/**
 * Returns the stream at once, as mqtt.js needs it. Writes wait until the proxy has opened the tunnel. The
 * proxy resolves the host name, so this machine needs no DNS.
 */
export function openTunnel(proxyUrl: string, host: string, port: number): Duplex {
  const { protocol, origin, username, password } = new URL(proxyUrl);
  const target = `${host.includes(":") ? `[${host}]` : host}:${port}`;
  const login = Buffer.from(querystring.unescape(`${username}:${password}`)).toString("base64");
  const http =
    protocol === "https:" ? process.getBuiltinModule("node:https") : process.getBuiltinModule("node:http");
  const request = http.request(origin, {
    method: "CONNECT",
    path: target,
    agent: false,
    headers: { host: target, ...(username !== "" && { "proxy-authorization": `Basic ${login}` }) },
  });
  const opened = Promise.withResolvers<Socket>();
  const tunnel = new Duplex({
    allowHalfOpen: false,
    read: () => void opened.promise.then((socket) => socket.resume()),
    write: (bytes, _encoding, done) => void opened.promise.then((socket) => socket.write(bytes, done)),
    final: (done) => void opened.promise.then((socket) => socket.end(() => done())),
    destroy: (error, done) => {
      request.destroy();
      void opened.promise.then((socket) => socket.destroy());
      done(error);
    },
  });
  request.on("connect", ({ statusCode = 0 }, socket, head) => {
    opened.resolve(socket.setNoDelay(true).on("error", (error) => tunnel.destroy(error)));
    if (statusCode < 200 || statusCode > 299) return void tunnel.destroy(refusal(origin, target, statusCode));
    if (head.length > 0) tunnel.push(head);
    socket.on("data", (bytes) => tunnel.push(bytes) || socket.pause()).on("close", () => tunnel.push(null));
  });
  request.on("error", ({ code, message }: NodeJS.ErrnoException) =>
    tunnel.destroy(
      new ProxyError(`the proxy ${origin} cannot be reached (${code ?? message})`, "Check the proxy's URL."),
    ),
  );
  request.end();
  return tunnel;
}

function refusal(proxy: string, target: string, status: number): ProxyError {
  if (status === 407 || status === 401)
    return new ProxyError(
      `the proxy ${proxy} requires a valid log-in (${status})`,
      "Put the user name and the password into the proxy's URL. Only Basic authentication is supported.",
    );
  if (status >= 500)
    return new ProxyError(
      `the proxy ${proxy} cannot reach ${target} (${status})`,
      "Check the host and port.",
    );
  return new ProxyError(
    `the proxy ${proxy} does not allow connections to ${target} (${status})`,
    "Have the proxy allow that host and port. Many proxies allow only the port 443.",
  );
}
