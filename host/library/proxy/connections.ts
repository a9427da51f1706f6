/** The HTTP/1.1 connections to one instance. Each carries one request at a time, and is kept for the next. */
import type { Socket } from "node:net";
import type { PolicyClock } from "../../core/policy/policy.ts";
import type { Connector } from "./connector.ts";
import {
  listOf,
  MalformedResponse,
  type ResponseHead,
  ResponseParser,
  type ResponseSink,
} from "./response-parser.ts";

/** An unused connection is closed after this time, which is below the five seconds of many servers. */
const KEPT_MS = 4_000;
/** A device that closes each connection without saying so has done that after this time. */
const SETTLED_MS = 100;

export interface Outgoing {
  readonly method: string;
  /** The request line and the headers, with the empty line that ends them. */
  readonly head: string;
  /** An iterable is read only once there is a connection. It must yield the bytes as they go on the wire. */
  readonly body: Buffer | AsyncIterable<Buffer> | null;
  /** Whether it can be sent again, if a kept connection turns out to be closed. */
  readonly isRepeatable: boolean;
  /** It may use a kept connection, but keeps none open for longer. Some devices serve only one at a time. */
  readonly isTransient?: boolean;
}

export interface Failure {
  /**
   * - stale: a kept connection ended before any byte of the response.
   * - refused: nothing listens at the instance's address.
   * - silent: a new connection ended before any byte of the response, or could not be made.
   * - unreadable: the service did respond, but not with a complete HTTP response.
   */
  readonly kind: "stale" | "refused" | "silent" | "unreadable";
  /** It never contains the instance's address, because callers see it. */
  readonly cause: string;
}

export interface CallListener extends ResponseSink {
  /** The connection is open, and the request is on its way. */
  onSent(): void;
  /** All bytes that have arrived were passed on, and more are due. */
  onIncomplete(): void;
  onEnd(): void;
  /** After a head with status 101, the listener owns the socket. */
  onUpgrade(socket: Socket): void;
  onFailure(failure: Failure): void;
}

/** A request in progress. Once it is over, its methods do nothing. */
export interface Call {
  pause(): void;
  resume(): void;
  abort(): void;
}

interface Connection {
  readonly socket: Socket;
  /** Removes the pool's listeners from the socket. */
  readonly detach: () => void;
  request: Request | undefined;
  responses: number;
  /** The service has shown or stated that it keeps this connection open. */
  isProven: boolean;
  idleSinceMs: number;
  keptMs: number;
}

export class Connections {
  readonly #connect: Connector;
  readonly #clock: PolicyClock;
  /** The one that was used last is at the end. */
  readonly #idle: Connection[] = [];
  #stopSweep: (() => void) | undefined;
  #isClosed = false;

  constructor(connect: Connector, clock: PolicyClock) {
    this.#connect = connect;
    this.#clock = clock;
  }

  send(outgoing: Outgoing, listener: CallListener): Call {
    const kept = this.#takeIdle(outgoing.isRepeatable);
    const connection = kept ?? this.#open();
    const request = new Request(connection, outgoing, listener, (end) =>
      this.#release(connection, end, outgoing),
    );
    connection.request = request;
    if (kept === undefined) return request;
    if (outgoing.isRepeatable) request.write();
    // The service may have closed the connection in this very turn of the event loop, as it does when it
    // stops. A request that has not been written by then can still go elsewhere.
    else setImmediate(() => request.write());
    return request;
  }

  /** Requests in progress may finish. */
  close(): void {
    this.#isClosed = true;
    this.#closeIdle();
  }

  #takeIdle(isRepeatable: boolean): Connection | undefined {
    const connection = this.#idle.pop();
    if (connection === undefined) return undefined;
    const idleMs = this.#clock.monotonicMs() - connection.idleSinceMs;
    const isSafe = isRepeatable || connection.isProven || idleMs >= SETTLED_MS;
    if (isSafe && idleMs < connection.keptMs && connection.socket.writable) {
      connection.socket.ref();
      return connection;
    }
    connection.socket.destroy();
    return undefined;
  }

  #open(): Connection {
    const socket = this.#connect(() => connection.request?.write());
    const onData = (bytes: Buffer): void => {
      if (connection.request === undefined) socket.destroy();
      else connection.request.read(bytes);
    };
    const onEnd = (error?: Error): void => {
      const at = this.#idle.indexOf(connection);
      if (at >= 0) this.#idle.splice(at, 1);
      connection.request?.disconnect(error);
      socket.destroy();
    };
    const onClose = (): void => onEnd(new Error("closed"));
    socket.on("data", onData).on("end", onEnd).on("error", onEnd).on("close", onClose);
    const connection: Connection = {
      socket,
      detach: () => socket.off("data", onData).off("end", onEnd).off("close", onClose),
      request: undefined,
      responses: 0,
      isProven: false,
      idleSinceMs: 0,
      keptMs: KEPT_MS,
    };
    return connection;
  }

  #release(connection: Connection, end: End, { isTransient }: Outgoing): void {
    const { socket } = connection;
    connection.request = undefined;
    if (end === "upgraded") connection.detach();
    else if (end === "reusable" && !this.#isClosed && !(isTransient && connection.responses === 1)) {
      if (!isTransient) connection.idleSinceMs = this.#clock.monotonicMs();
      socket.unref().resume();
      this.#idle.push(connection);
      this.#sweepLater();
    } else socket.destroy();
    // The others have been unused for longer, so they are probably closed too.
    if (end === "stale") this.#closeIdle();
  }

  #sweepLater(): void {
    const sweep = (): void => {
      this.#stopSweep = undefined;
      const nowMs = this.#clock.monotonicMs();
      for (const { socket, idleSinceMs, keptMs } of this.#idle)
        if (nowMs - idleSinceMs >= keptMs) socket.destroy();
      if (this.#idle.length > 0) this.#sweepLater();
    };
    this.#stopSweep ??= this.#clock.alarm(KEPT_MS / 4, sweep, { background: true });
  }

  #closeIdle(): void {
    for (const { socket } of this.#idle.splice(0)) socket.destroy();
    this.#stopSweep?.();
    this.#stopSweep = undefined;
  }
}

type End = "reusable" | "upgraded" | "stale" | "closed";

class Request implements Call, ResponseSink {
  readonly #connection: Connection;
  readonly #outgoing: Outgoing;
  readonly #listener: CallListener;
  readonly #release: (end: End) => void;
  readonly #parser: ResponseParser;
  #status = 0;
  #hasBytes = false;
  #isWritten = false;
  #isOver = false;

  constructor(
    connection: Connection,
    outgoing: Outgoing,
    listener: CallListener,
    release: (end: End) => void,
  ) {
    this.#connection = connection;
    this.#outgoing = outgoing;
    this.#listener = listener;
    this.#release = release;
    this.#parser = new ResponseParser(this, outgoing.method, connection.responses === 0);
  }

  write(): void {
    if (this.#isOver) return;
    const { socket } = this.#connection;
    const { head, body } = this.#outgoing;
    this.#listener.onSent();
    // Some devices read only the first packet, so a short body leaves together with its head.
    if (Buffer.isBuffer(body)) socket.write(Buffer.concat([Buffer.from(head, "latin1"), body]));
    else socket.write(head, "latin1");
    if (body === null || Buffer.isBuffer(body)) this.#isWritten = true;
    else this.#upload(body).catch(() => this.abort());
  }

  read(bytes: Buffer): void {
    this.#hasBytes = true;
    let used: number;
    try {
      used = this.#parser.push(bytes);
    } catch (error) {
      // The listener throws for a head that it cannot pass on.
      this.#fail("unreadable", error instanceof MalformedResponse ? error.message : "its head is not valid");
      return;
    }
    if (this.#isOver) return;
    if (!this.#parser.isDone) this.#listener.onIncomplete();
    else if (this.#status === 101) {
      const { socket } = this.#connection;
      socket.pause();
      this.#end("upgraded");
      if (used < bytes.length) socket.unshift(bytes.subarray(used));
      this.#listener.onUpgrade(socket);
    } else {
      const isClean = this.#parser.isPersistent && this.#isWritten && used === bytes.length;
      this.#end(isClean ? "reusable" : "closed");
      this.#listener.onEnd();
    }
  }

  /** Without an error, the service has closed the connection in order. */
  disconnect(error?: Error & { readonly code?: string }): void {
    if (error === undefined && this.#parser.endsWithConnection) {
      this.#end("closed");
      this.#listener.onEnd();
    } else if (this.#hasBytes) this.#fail("unreadable", "the connection ended in the middle of it");
    else if (error?.code === "ECONNREFUSED") this.#fail("refused", error.code);
    else this.#fail(this.#connection.responses > 0 ? "stale" : "silent", error?.code ?? "connection closed");
  }

  onInterim(head: ResponseHead): void {
    if (!this.#isOver) this.#listener.onInterim(head);
  }

  onHead(head: ResponseHead): void {
    if (this.#isOver) return;
    const connection = this.#connection;
    const { connection: options, "keep-alive": hint } = head.headers;
    const seconds = hint === undefined ? undefined : /timeout=(\d+)/i.exec(String(hint))?.[1];
    this.#status = head.status;
    connection.responses += 1;
    connection.isProven ||= connection.responses > 1 || listOf(options).includes("keep-alive");
    if (seconds !== undefined) connection.keptMs = Math.min(KEPT_MS, (Number(seconds) - 1) * 1000);
    this.#listener.onHead(head);
  }

  onBody(chunk: Buffer): void {
    if (!this.#isOver) this.#listener.onBody(chunk);
  }

  pause(): void {
    if (!this.#isOver) this.#connection.socket.pause();
  }

  resume(): void {
    if (!this.#isOver) this.#connection.socket.resume();
  }

  abort(): void {
    this.#end("closed");
  }

  async #upload(body: AsyncIterable<Buffer>): Promise<void> {
    const { socket } = this.#connection;
    for await (const chunk of body) {
      if (this.#isOver) return;
      // The callback also comes if the socket is destroyed.
      await new Promise((resolve) => socket.write(chunk, resolve));
    }
    this.#isWritten = true;
  }

  #fail(kind: Failure["kind"], cause: string): void {
    if (this.#isOver) return;
    this.#end(kind === "stale" ? kind : "closed");
    this.#listener.onFailure({ kind, cause });
  }

  #end(end: End): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#release(end);
  }
}
