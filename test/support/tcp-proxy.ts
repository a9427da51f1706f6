/** A proxy between a client and a server, to cut their connections as a dying process or a bad line does. */
import { connect, createServer, type Socket } from "node:net";

export interface TcpProxy {
  readonly port: number;
  /** Destroys every connection; new ones are taken. */
  cut(): void;
  /** New connections get no further until release(). */
  hold(): void;
  /** Nothing comes through, and nobody is told. */
  silence(): void;
  /** Ends both. */
  release(): void;
  /** Destroys every connection and takes no more. */
  end(): Promise<void>;
}

/** Whether a CONNECT is of MQTT 3.1.1: where the protocol's level is, behind a length of one byte. */
export function isOldConnect(connect: Uint8Array): boolean {
  return connect[8] === 4;
}

/** `admits` sees what a client sends first; false ends the connection, after the bytes if it gives some. */
export async function openTcpProxy(
  targetPort: number,
  admits: (first: Uint8Array) => boolean | Uint8Array = () => true,
): Promise<TcpProxy> {
  const sockets = new Set<Socket>();
  const held: (() => void)[] = [];
  let isHeld = false;
  let isSilent = false;
  const server = createServer((client) => {
    if (isHeld) {
      client.on("error", () => {});
      held.push(() => join(client));
    } else join(client);
  });
  const join = (client: Socket): void => {
    const target = connect(targetPort, "127.0.0.1");
    for (const [from, to] of [
      [client, target],
      [target, client],
    ] as const) {
      sockets.add(from);
      let isFirst = from === client;
      from.on("data", (bytes: Buffer) => {
        const verdict = !isFirst || admits(bytes);
        isFirst = false;
        if (verdict === true) to.write(bytes);
        else if (verdict === false) client.destroy();
        else client.end(verdict);
      });
      from.on("error", () => {});
      from.on("close", () => {
        sockets.delete(from);
        // A paused socket still notices the end of its connection.
        if (isSilent) held.push(() => to.destroy());
        else to.destroy();
      });
    }
  };
  const port = await new Promise<number>((resolve) => {
    server.listen(0, "127.0.0.1", () => {
      const address = server.address();
      resolve(typeof address === "object" && address !== null ? address.port : 0);
    });
  });
  const cut = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  return {
    port,
    cut,
    hold: () => {
      isHeld = true;
    },
    silence: () => {
      isHeld = true;
      isSilent = true;
      for (const socket of sockets) socket.pause();
    },
    release: () => {
      isHeld = false;
      isSilent = false;
      for (const socket of sockets) socket.resume();
      for (const go of held.splice(0)) go();
    },
    end: async () => {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      cut();
      await closed;
    },
  };
}
