/** The machine's TCP. write() says false above the socket's high-water mark. */
import { createServer, type Server, Socket } from "node:net";
import { TardigradeError } from "../../protocols/error.ts";
import type { ByteStream, Dispose, Network } from "./seams.ts";

/** A writer that ignores write() saying false is cut off when this many bytes wait. */
const SEND_BYTES_HARD_MAX = 16 * 1024 * 1024;
/** The kernel probes a connection that was idle for so long, and ends it after ten probes, a second apart. */
const KEEP_ALIVE_MS = 30_000;
/** A closed stream gives up its unsent bytes when the other side takes none for so long. */
const LINGER_MS = 10_000;

export function nodeNetwork(): Network {
  return { connect, listen };
}

function connect(address: { readonly host: string; readonly port: number }): Promise<ByteStream> {
  return new Promise((resolve, reject) => {
    const socket = new Socket();
    const refuse = (cause: Error): void => {
      socket.destroy();
      reject(connectionError(address, cause));
    };
    socket.once("error", refuse);
    socket.connect(address.port, address.host, () => {
      socket.off("error", refuse);
      resolve(probedStreamOf(socket));
    });
  });
}

export function connectionError(
  { host, port }: { readonly host: string; readonly port: number },
  cause: Error,
): TardigradeError {
  return new TardigradeError(
    "CONNECTION_FAILED",
    `Nothing answers at ${host}:${port}; check that it runs and that the address is right.`,
    { cause, context: { component: "network", operation: "connect", host, port } },
  );
}

function listen(
  address: { readonly host: string; readonly port: number },
  onConnection: (stream: ByteStream) => void,
): Promise<{ readonly port: number; close(): Promise<void> }> {
  return new Promise((resolve, reject) => {
    const open = new Set<Socket>();
    const server = createServer((socket) => {
      open.add(socket);
      socket.once("close", () => open.delete(socket));
      onConnection(probedStreamOf(socket));
    });
    server.once("error", (cause) => reject(listenError(address, cause)));
    server.listen(address.port, address.host, () => {
      const bound = server.address();
      const port = typeof bound === "object" && bound !== null ? bound.port : address.port;
      resolve({ port, close: () => closeServer(server, open) });
    });
  });
}

function closeServer(server: Server, open: Set<Socket>): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    for (const socket of open) socket.destroy();
  });
}

export function listenError(
  address: { readonly host: string; readonly port: number },
  cause: Error,
): TardigradeError {
  const context = { component: "network", operation: "listen", host: address.host, port: address.port };
  if ((cause as NodeJS.ErrnoException).code === "EADDRINUSE") {
    return new TardigradeError(
      "PORT_IN_USE",
      `Another process listens on ${address.host}:${address.port}; stop it or choose another port.`,
      { cause, context },
    );
  }
  return new TardigradeError("CONNECTION_FAILED", `Cannot listen on ${address.host}:${address.port}.`, {
    cause,
    context,
  });
}

/**
 * Returns a stream that ends when the other machine has vanished while nothing was sent. Without it a server
 * keeps the connections that clients gave up during a partition, until it has no room for new ones.
 */
export function probedStreamOf(socket: Socket): ByteStream {
  socket.setKeepAlive(true, KEEP_ALIVE_MS);
  return streamOf(socket);
}

export function streamOf(socket: Socket): ByteStream {
  let failure: Error | undefined;
  let closed = false;
  socket.setNoDelay(true);
  passChunksOn(socket);
  socket.on("error", (error) => {
    failure = error;
  });
  socket.once("close", () => {
    closed = true;
  });
  return {
    write: (bytes) => {
      if (closed || socket.destroyed) return false;
      // The caller may reuse its bytes at once; the socket keeps what it could not send yet. A small
      // Buffer comes from Node's pool.
      const clear = socket.write(Buffer.from(bytes));
      if (socket.writableLength > SEND_BYTES_HARD_MAX) {
        socket.destroy(
          new TardigradeError("QUEUE_FULL", "The other side reads too slowly, so the connection was closed."),
        );
      }
      return clear;
    },
    onData: (listener) => subscribe(socket, "data", (bytes: Buffer) => listener(bytes)),
    onDrain: (listener) => subscribe(socket, "drain", listener),
    onClose: (listener) => {
      if (!closed) return subscribe(socket, "close", () => listener(failure));
      let wanted = true;
      queueMicrotask(() => wanted && listener(failure));
      return () => {
        wanted = false;
      };
    },
    close: () => {
      if (socket.destroyed) return;
      socket.setTimeout(LINGER_MS, () => socket.destroy());
      socket.end(() => socket.destroy());
    },
  };
}

/**
 * While a socket flows and holds nothing, a chunk goes straight to its listeners. Readable's push() does the
 * same, but also schedules a tick to ask for more, which a socket does not need. That tick was 7 % of the
 * time of a replicated write.
 */
function passChunksOn(socket: Socket): void {
  const push = socket.push.bind(socket);
  socket.push = (chunk: Buffer | null): boolean => {
    const isFlowing = chunk !== null && socket.readableFlowing === true && socket.readableLength === 0;
    return (isFlowing && socket.emit("data", chunk)) || push(chunk);
  };
}

function subscribe<A extends unknown[]>(
  socket: Socket,
  event: string,
  listener: (...args: A) => void,
): Dispose {
  socket.on(event, listener as (...args: unknown[]) => void);
  return () => {
    socket.off(event, listener as (...args: unknown[]) => void);
  };
}
