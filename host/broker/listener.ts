/** One port of the embedded broker. It hands over sockets, and reports why a TLS handshake failed. */

import { createServer, type Server, type Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { TardigradeError } from "../../protocols/error.ts";
import { type ServerTls, tlsServer } from "../io/tls/server-options.ts";

export interface ListenerOptions {
  readonly host: string;
  readonly port: number;
  readonly tls?: ServerTls | undefined;
}

interface OpenListener {
  readonly port: number;
  close(): Promise<void>;
}

/** A client that was turned away for another reason than its log-in. */
export interface FailedConnection {
  readonly reason:
    | "tls-expected"
    | "tls-unexpected"
    | "tls-version"
    | "tls-cipher"
    | "tls-untrusted"
    | "tls-client-certificate"
    | "tls-failed"
    | "bad-connect"
    | `http-${"expected" | "path" | "malformed" | "forbidden" | "oversize" | "unread"}`
    | "too-many-clients";
  readonly address: string;
  readonly port?: number | undefined;
  readonly clientId?: string | undefined;
}

/** What OpenSSL's error codes mean. Many clients hang up without an alert when they distrust a server. */
const HANDSHAKE_ERRORS: readonly (readonly [RegExp, FailedConnection["reason"]])[] = [
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|HTTP_REQUEST/, "tls-expected"],
  [/UNSUPPORTED_PROTOCOL|VERSION_TOO_LOW/, "tls-version"],
  [/NO_SHARED|NO_SUITABLE/, "tls-cipher"],
  [/PEER_DID_NOT_RETURN_A_CERTIFICATE/, "tls-client-certificate"],
  [/ALERT_.*(UNKNOWN_CA|CERTIFICATE)|ECONNRESET/, "tls-untrusted"],
];

/** Rejects with PORT_IN_USE or BROKER_UNREACHABLE. `onTlsError` gets nothing for a mere probe of the port. */
export async function openListener(
  { host, port, tls }: ListenerOptions,
  onSocket: (socket: Socket, port: number) => void,
  onTlsError: (failed: FailedConnection | undefined) => void,
): Promise<OpenListener> {
  const take = (socket: Socket): void => onSocket(socket, listener.port);
  const server: Server = tls === undefined ? createServer(take) : tlsServer(tls, take);
  const listener = await listenWith(server, { host, port }, onTlsError);
  return listener;
}

/** Does the same as openListener() for a server that handles its own sockets. */
export async function listenWith(
  server: Server,
  { host, port }: ListenerOptions,
  onTlsError: (failed: FailedConnection | undefined) => void,
): Promise<OpenListener> {
  // A closed socket knows its peer's address only if it was asked while it was open.
  server.on("connection", (socket) => void socket.remoteAddress);
  const bound = await listen(server, host, port);
  server.on(
    "tlsClientError",
    ({ code = "" }: NodeJS.ErrnoException, socket: TLSSocket & { _parent?: Socket }) => {
      const { remoteAddress: address = "unknown", bytesRead } = socket._parent ?? socket;
      const reason = socket.authorizationError
        ? "tls-client-certificate"
        : (HANDSHAKE_ERRORS.find(([pattern]) => pattern.test(code))?.[1] ?? "tls-failed");
      onTlsError(bytesRead === 0 ? undefined : { reason, address, port: bound });
      socket.destroy();
    },
  );
  return { port: bound, close: () => new Promise((resolve) => server.close(() => resolve())) };
}

function listen(server: Server, host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once("error", (cause: NodeJS.ErrnoException) => {
      const inUse = cause.code === "EADDRINUSE";
      const message = inUse
        ? `Port ${port} on ${host} is in use; stop what listens there or choose another port.`
        : `The broker cannot listen on ${host}:${port}: ${cause.message}.`;
      reject(new TardigradeError(inUse ? "PORT_IN_USE" : "BROKER_UNREACHABLE", message, { cause }));
    });
    server.listen(port, host, () => {
      const address = server.address();
      resolve(typeof address === "object" && address !== null ? address.port : port);
    });
  });
}
