/** TLS of the servers: the same for the broker and for HTTP. */
import type { Socket } from "node:net";
import { createServer, DEFAULT_CIPHERS, type Server, TLSSocket, type TlsOptions } from "node:tls";

export interface ServerTls {
  /** PEM. */
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
  /** A second certificate, for clients that offer only RSA. */
  readonly rsa?: { readonly cert: string; readonly key: string } | undefined;
  /** Authority whose certificates name users and devices. Without it no client certificate is asked for. */
  readonly ca?: string | Buffer;
  /** Refuses clients without a certificate; with `false` (the default) it may log in otherwise. */
  readonly clientCertificateRequired?: boolean;
  /** Calls with each renewed certificate, for as long as the process lives. */
  readonly onRenewed?: (listener: (renewed: ServerTls) => void) => void;
}

const HANDSHAKE_MS = 10_000;
/** Node prefers RSA, which costs a board more memory. RSA key exchange has no forward secrecy. */
const ECDSA_FIRST = `${DEFAULT_CIPHERS}:+aRSA:!kRSA`;

export function tlsOptions({ cert, key, rsa, ca, clientCertificateRequired }: ServerTls): TlsOptions {
  return {
    ...(rsa === undefined
      ? { cert, key }
      : { cert: [cert, rsa.cert], key: [key, rsa.key], ciphers: ECDSA_FIRST }),
    honorCipherOrder: true,
    minVersion: "TLSv1.2",
    handshakeTimeout: HANDSHAKE_MS,
    ...(ca === undefined
      ? {}
      : { ca, requestCert: true, rejectUnauthorized: clientCertificateRequired === true }),
  };
}

export function tlsServer(tls: ServerTls, onConnection: (socket: Socket) => void): Server {
  const server = createServer(tlsOptions(tls), onConnection);
  takeRenewals(server, tls);
  return server;
}

/** New connections get renewed certificates; those that are there live on. */
export function takeRenewals(server: Pick<Server, "setSecureContext">, { onRenewed }: ServerTls): void {
  onRenewed?.((renewed) => server.setSecureContext(tlsOptions(renewed)));
}

/**
 * Common name of a client certificate that the authority signed and that is valid; undefined for any other.
 */
export function commonNameOf(socket: object): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  const { CN } = socket.getPeerCertificate().subject ?? {};
  return typeof CN === "string" && CN.length > 0 ? CN : undefined;
}
