/** TCP under TLS 1.3 with a pre-shared key: both sides prove that they have it, and nobody listens in. */
import { once } from "node:events";
import type { AddressInfo, Socket } from "node:net";
import { connect, createServer } from "node:tls";
import { connectionError, listenError, probedStreamOf } from "../network.ts";
import type { Network } from "../seams.ts";

const TLS = { minVersion: "TLSv1.3", ciphers: "TLS_AES_128_GCM_SHA256" } as const;
const HANDSHAKE_MS = 5000;
const CONNECTIONS_MAX = 256;

/** `onForeign` hears of a connection whose handshake showed another key. */
export function keyedNetwork(key: Uint8Array, onForeign: () => void): Network {
  return {
    isProven: true,
    connect: async (address) => {
      // No authority is trusted: a server without the key cannot prove itself by a certificate.
      const socket = connect({
        ...{ ...TLS, ...address, ca: [], checkServerIdentity: () => undefined },
        pskCallback: () => ({ psk: key, identity: "member" }),
      });
      socket.setTimeout(HANDSHAKE_MS, () => socket.destroy(new Error("the handshake timed out")));
      await once(socket, "secureConnect").catch((cause: Error) => {
        socket.destroy();
        throw connectionError(address, cause);
      });
      socket.setTimeout(0);
      if (socket.isSessionReused()) return probedStreamOf(socket);
      socket.destroy();
      throw connectionError(address, new Error("the other side did not authenticate with the key"));
    },
    listen: async (address, onConnection) => {
      const sockets = new Set<Socket>();
      const server = createServer(
        { ...TLS, handshakeTimeout: HANDSHAKE_MS, pskCallback: () => key },
        (socket) => onConnection(probedStreamOf(socket)),
      );
      server.maxConnections = CONNECTIONS_MAX;
      server.on("connection", (socket: Socket) =>
        sockets.add(socket.once("close", () => sockets.delete(socket))),
      );
      server.on("tlsClientError", (error: NodeJS.ErrnoException, socket) => {
        socket.destroy();
        if (error.code === "ERR_SSL_BINDER_DOES_NOT_VERIFY") onForeign();
      });
      await once(server.listen(address.port, address.host), "listening").catch((cause: Error) => {
        throw listenError(address, cause);
      });
      return {
        port: (server.address() as AddressInfo).port,
        close: () =>
          new Promise((closed) => {
            server.close(() => closed());
            for (const socket of sockets) socket.destroy();
          }),
      };
    },
  };
}
