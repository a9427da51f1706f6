/**
 * A link over a socket. Each frame is its length (u32, big-endian) and its structured clone; an empty one is
 * a heartbeat, since a machine that loses power closes nothing.
 */

import { whole } from "../../concurrency/space.ts";
import { argument } from "../../concurrency/waiting.ts";
import { checkOptions } from "../../core/policy/options.ts";
import { portableClock } from "../../io/portable.ts";
import { cloneFromBytes, cloneToBytes } from "../../io/threads.ts";
import { type Frame, Link } from "./link.ts";
import type { ActorClock } from "./runtime.ts";
import type { AnyHandlers, Host, Ref } from "./types.ts";

const LENGTH_BYTES = 4;
const FRAME_BYTES_MAX = 2 ** 20;
/** An end that leaves so much unread is cut off. */
const UNSENT_BYTES_MAX = 2 ** 26;
const HEARTBEAT_MS = 1000;

/** What is needed of a socket of node:net or node:tls. */
export interface Socket {
  readonly writableLength: number;
  readonly destroyed: boolean;
  write(bytes: Uint8Array): unknown;
  destroy(): unknown;
  setNoDelay?(isOn: boolean): unknown;
  on(event: "data", listener: (bytes: Uint8Array) => void): unknown;
  on(event: "error" | "close", listener: (cause: unknown) => void): unknown;
}

export interface ConnectionOptions {
  /** Actors that the peer may spawn here, and references that it may look up. */
  readonly offer?: object;
  /** Milliseconds of silence after which the peer counts as gone. The default is 15,000. */
  readonly silenceMs?: number;
  readonly clock?: ActorClock;
}

export interface ActorConnection extends Host, AsyncDisposable {
  lookup<Handlers = AnyHandlers>(name: string): Promise<Ref<Handlers>>;
  close(): Promise<void>;
}

/**
 * Connects the actors of two machines over a socket. Call it at both ends. A message can have up to 1 MiB.
 */
export function connectActors(socket: Socket, options: ConnectionOptions = {}): ActorConnection {
  if (typeof socket?.write !== "function")
    throw argument("connectActors() takes a socket of node:tls or node:net.");
  checkOptions("actors", options, { offer: "object", silenceMs: "number", clock: "object" });
  const { offer = {}, silenceMs = 15_000, clock = portableClock() } = options;
  whole("silenceMs", silenceMs, { min: 3 * HEARTBEAT_MS, max: 2 ** 31 });
  let disarm: (() => void) | undefined;
  let silentMs = 0;
  const end = (cause: unknown): Promise<void> => {
    disarm?.();
    socket.destroy();
    return link.break(cause);
  };
  const write = (body: Uint8Array): void => {
    socket.write(framed(body));
    // Later, so that the call that is being posted fails with the others.
    if (socket.writableLength > UNSENT_BYTES_MAX) queueMicrotask(() => end("the peer reads too slowly."));
  };
  // Beats are counted, not time: a pause of this process is not the peer's silence.
  const beat = (): void => {
    if (silentMs >= silenceMs) return void end(`the peer was silent for ${silenceMs} ms.`);
    silentMs += HEARTBEAT_MS;
    write(new Uint8Array());
    disarm = clock.alarm(HEARTBEAT_MS, beat, { background: true });
  };
  const link = new Link({ post: (frame) => write(cloneToBytes(frame)), offered: offer });
  const read = deframer((body) => link.receive(cloneFromBytes(body) as Frame));
  const close = () => end("it was closed.");
  socket.setNoDelay?.(true);
  socket.on("error", end);
  socket.on("close", close);
  socket.on("data", (bytes) => {
    silentMs = 0;
    try {
      read(bytes);
    } catch (cause) {
      void end(
        new Error(
          "the peer uses another protocol; call connectActors() there, with the same version of Node.",
          { cause },
        ),
      );
    }
  });
  if (socket.destroyed) void close();
  else beat();
  return {
    start: (request) => link.start(request),
    lookup: <Handlers>(name: string) => link.lookup(name) as Promise<Ref<Handlers>>,
    close,
    [Symbol.asyncDispose]: close,
  };
}

function framed(body: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(LENGTH_BYTES + bounded(body.length));
  new DataView(bytes.buffer).setUint32(0, body.length);
  bytes.set(body, LENGTH_BYTES);
  return bytes;
}

function deframer(onBody: (body: Uint8Array) => void): (bytes: Uint8Array) => void {
  const head = new Uint8Array(LENGTH_BYTES);
  let part = head;
  let filled = 0;
  return (bytes) => {
    for (let at = 0; at < bytes.length;) {
      const piece = bytes.subarray(at, at + part.length - filled);
      part.set(piece, filled);
      at += piece.length;
      filled += piece.length;
      if (filled < part.length) return;
      filled = 0;
      if (part !== head) onBody(part);
      const length = part === head ? bounded(new DataView(head.buffer).getUint32(0)) : 0;
      part = length === 0 ? head : new Uint8Array(length);
    }
  };
}

function bounded(length: number): number {
  if (length <= FRAME_BYTES_MAX) return length;
  throw new RangeError(`a message can have at most ${FRAME_BYTES_MAX} bytes, not ${length}; split it.`);
}
