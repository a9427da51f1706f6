/**
 * TCP connections of a simulated site. Bytes arrive in order or not at all. While the way is cut they wait,
 * and the sender tries again after ever longer pauses, as the kernel does. So a connection stays stuck long
 * after its network has healed, unless the program gives it up.
 */
import type { ByteStream, Clock, Dispose } from "../../io/seams.ts";

const LATENCY_MS = 0.5;
const RETRY_MS = { first: 200, max: 120_000 } as const;

/** One machine's side of a connection. */
export interface Host {
  /** Runs what has arrived: at once, after a pause of the process, or never if the process is dead. */
  run(call: () => void): void;
}

export class TcpConnection {
  readonly near: ByteStream;
  readonly far: ByteStream;
  /** No packet passes, as if a router had forgotten the connection. */
  isStuck = false;

  constructor(
    clock: Clock,
    hosts: { readonly near: Host; readonly far: Host },
    isCut: (sender: "near" | "far") => boolean,
  ) {
    const near = new TcpEnd(clock, hosts.near, () => this.isStuck || isCut("near"));
    const far = new TcpEnd(clock, hosts.far, () => this.isStuck || isCut("far"));
    near.peer = far;
    far.peer = near;
    this.near = near;
    this.far = far;
  }

  get isClosed(): boolean {
    return (this.near as TcpEnd).isClosed && (this.far as TcpEnd).isClosed;
  }
}

class TcpEnd implements ByteStream {
  peer: TcpEnd | undefined;
  isClosed = false;
  readonly #clock: Clock;
  readonly #host: Host;
  readonly #isBlocked: () => boolean;
  /** `undefined` stands for the end of the stream. */
  #unsent: (Uint8Array | undefined)[] = [];
  #onData: ((bytes: Uint8Array) => void) | undefined;
  #onClose: (() => void) | undefined;

  constructor(clock: Clock, host: Host, isBlocked: () => boolean) {
    this.#clock = clock;
    this.#host = host;
    this.#isBlocked = isBlocked;
  }

  write(bytes: Uint8Array): boolean {
    if (!this.isClosed) this.#send(new Uint8Array(bytes));
    return true;
  }

  onData(listener: (bytes: Uint8Array) => void): Dispose {
    this.#onData = listener;
    return () => undefined;
  }

  onDrain(): Dispose {
    return () => undefined;
  }

  onClose(listener: () => void): Dispose {
    this.#onClose = listener;
    return () => undefined;
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#send(undefined);
  }

  #send(bytes: Uint8Array | undefined): void {
    if (this.#unsent.push(bytes) === 1) this.#clock.alarm(LATENCY_MS, () => this.#transmit(RETRY_MS.first));
  }

  #transmit(retryMs: number): void {
    if (this.#isBlocked()) {
      this.#clock.alarm(retryMs, () => this.#transmit(Math.min(2 * retryMs, RETRY_MS.max)));
      return;
    }
    const unsent = this.#unsent;
    this.#unsent = [];
    const peer = this.peer as TcpEnd;
    for (const bytes of unsent) peer.#host.run(() => peer.#arrive(bytes));
  }

  #arrive(bytes: Uint8Array | undefined): void {
    if (this.isClosed) return;
    if (bytes !== undefined) return this.#onData?.(bytes);
    this.isClosed = true;
    this.#onClose?.();
  }
}
