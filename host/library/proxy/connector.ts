/** Opens sockets to an instance: plain TCP, TLS, or mutual TLS to another node of the site. */
import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { fingerprintOf } from "../../io/tls/identity.ts";
import type { ProxyNode } from "./settings.ts";

/** Calls `onReady` once the socket may carry a request. A failure is an `error` event of the socket. */
export type Connector = (onReady: () => void) => Socket;

/** Lets the kernel notice a peer that vanished during a long stream. */
const KEEP_ALIVE_MS = 60_000;

export function connectorTo(url: string): Connector {
  const at = addressOf(url);
  if (!url.startsWith("https:")) return (onReady) => tuned(connect(at, onReady));
  const name = isIP(at.host) === 0 ? { servername: at.host } : {};
  let session: Buffer | undefined;
  return (onReady) =>
    tuned(connectTls({ ...at, ...name, session, ALPNProtocols: ["http/1.1"] }, onReady))
      .on("session", (given: Buffer) => (session = given))
      .on("error", () => (session = undefined));
}

/**
 * No authority vouches for a node, so nothing is sent before its key is seen to be the announced member's.
 * Sessions are not resumed, because a resumed session shows no certificate.
 */
export function connectorToNode(url: string, node: ProxyNode, fingerprint: string): Connector {
  const { cert, key } = node.identity;
  const at = addressOf(url);
  return (onReady) => {
    const socket = connectTls({ ...at, cert, key, rejectUnauthorized: false }, () => {
      const shown = socket.getPeerX509Certificate()?.raw;
      if (shown && fingerprintOf(shown) === fingerprint && node.isMember(fingerprint)) return onReady();
      const foreign = new Error("a different node answers at that address");
      socket.destroy(Object.assign(foreign, { code: "NODE_FOREIGN" }));
    });
    return tuned(socket);
  };
}

function addressOf(url: string): { readonly host: string; readonly port: number } {
  const { hostname, port, protocol } = new URL(url);
  return { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port) || (protocol === "https:" ? 443 : 80) };
}

function tuned(socket: Socket): Socket {
  return socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS);
}
