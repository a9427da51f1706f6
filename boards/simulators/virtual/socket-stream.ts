/** The byte stream below a virtual board's MQTT client: TCP, TLS, a Unix socket or a WebSocket. */
import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import type { ErrorCode } from "../../../protocols/table.ts";
import type { BrokerAddress, ByteStream } from "./mqtt-client.ts";

export interface StreamTarget extends BrokerAddress {
  /** Replaces the host and the port. */
  readonly unixPath?: string;
  readonly webSocketUrl?: string;
  /** The certificates to trust, in place of those of Node.js. */
  readonly ca?: string | undefined;
}

/** Beyond this many unsent bytes the stream is full, and messages wait in the board's outbox. */
const UNSENT_BYTES_MAX = 65_536;

/** Causes by the codes of Node's errors. The first that matches counts. */
const CAUSES: readonly (readonly [RegExp, ErrorCode])[] = [
  [/ENOTFOUND|EAI_/, "MQTT_HOST_UNKNOWN"],
  [/ENETDOWN|ENETUNREACH/, "NETWORK_DOWN"],
  [/CERT_HAS_EXPIRED|CERT_NOT_YET_VALID/, "TLS_CERTIFICATE_EXPIRED"],
  [/ALTNAME|HOSTNAME_MISMATCH/, "TLS_CERTIFICATE_NAME"],
  [/^ERR_(SSL|TLS)|EPROTO/, "TLS_FAILED"],
  [/CERT|UNABLE_TO_VERIFY|INVALID_CA|INVALID_PURPOSE/, "TLS_CERTIFICATE_UNTRUSTED"],
];

export function openSocketStream(target: StreamTarget, wake: () => void): ByteStream {
  const input = new Input(wake);
  return target.webSocketUrl === undefined
    ? overSocket(target, input)
    : overWebSocket(target.webSocketUrl, input);
}

/** What has arrived, and why the connection ended. The bytes are read before the cause. */
class Input {
  readonly wake: () => void;
  isOpen = false;
  cause: ErrorCode | undefined;
  readonly #chunks: Uint8Array[] = [];
  #offset = 0;

  constructor(wake: () => void) {
    this.wake = wake;
  }

  opened(): void {
    this.isOpen = true;
    this.wake();
  }

  received(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#chunks.push(bytes);
    this.wake();
  }

  ended(cause: ErrorCode): void {
    this.cause ??= cause;
    this.wake();
  }

  read(into: Uint8Array): number | ErrorCode {
    const [chunk] = this.#chunks;
    if (chunk === undefined) return this.cause ?? 0;
    const piece = chunk.subarray(this.#offset, this.#offset + into.length);
    into.set(piece);
    this.#offset += piece.length;
    if (this.#offset === chunk.length) {
      this.#chunks.shift();
      this.#offset = 0;
    }
    return piece.length;
  }
}

function overSocket({ host, port, isTls, unixPath, ca }: StreamTarget, input: Input): ByteStream {
  const place = unixPath === undefined ? { host, port } : { path: unixPath };
  const socket: Socket = isTls
    ? connectTls({ ...place, ca, ...(isIP(host) === 0 && { servername: host }) })
    : connect(place);
  let causeOfEnd: ErrorCode = "MQTT_UNREACHABLE";
  socket.setNoDelay(true);
  socket.once("connect", () => {
    causeOfEnd = "TLS_FAILED";
  });
  socket.once(isTls ? "secureConnect" : "connect", () => {
    causeOfEnd = "MQTT_CLOSED";
    input.opened();
  });
  socket.on("data", (bytes: Buffer) => input.received(bytes));
  socket.on("drain", input.wake);
  socket.on("error", ({ code = "" }: NodeJS.ErrnoException) =>
    input.ended(CAUSES.find(([pattern]) => pattern.test(code))?.[1] ?? causeOfEnd),
  );
  socket.on("close", () => input.ended(causeOfEnd));
  return {
    read: (into) => input.read(into),
    write: (bytes) => {
      if (input.cause !== undefined) return input.cause;
      if (!input.isOpen || socket.writableLength > UNSENT_BYTES_MAX) return 0;
      // The packets of one turn of the event loop leave in one system call.
      if (socket.writableCorked === 0) {
        socket.cork();
        process.nextTick(() => socket.uncork());
      }
      socket.write(Buffer.from(bytes));
      return bytes.length;
    },
    close: () => {
      socket.uncork();
      socket.destroy();
    },
  };
}

/** A WebSocket reports neither why it failed nor that it has room again. A response wakes the client. */
function overWebSocket(url: string, input: Input): ByteStream {
  const socket = new WebSocket(url, "mqtt");
  const end = (): void => input.ended(input.isOpen ? "MQTT_CLOSED" : "MQTT_UNREACHABLE");
  socket.binaryType = "arraybuffer";
  socket.addEventListener("open", () => input.opened());
  socket.addEventListener("message", ({ data }) => input.received(new Uint8Array(data)));
  socket.addEventListener("error", end);
  socket.addEventListener("close", end);
  return {
    read: (into) => input.read(into),
    write: (bytes) => {
      if (input.cause !== undefined) return input.cause;
      if (!input.isOpen || socket.bufferedAmount > UNSENT_BYTES_MAX) return 0;
      socket.send(new Uint8Array(bytes));
      return bytes.length;
    },
    close: () => socket.close(),
  };
}
