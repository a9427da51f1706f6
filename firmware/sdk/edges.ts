/** Edges of inputs. An interrupt records their times, and the app receives them in order. */
import { Input, PULL_DOWN } from "./pins";
import * as tardi from "./tardi";
import { CALLBACK_EDGE, setCallback } from "./timer";

/** An object that receives edges: the level after each edge, and its time in microseconds since boot. */
export interface EdgeListener {
  onEdge(level: bool, atUs: u64): void;
}

class Subscription {
  constructor(
    readonly pin: u32,
    readonly listener: EdgeListener,
    readonly next: Subscription | null,
  ) {}
}
let subscriptions: Subscription | null = null;

class EdgeCallback implements EdgeListener {
  constructor(private readonly callback: (level: bool, atUs: u64) => void) {}
  onEdge(level: bool, atUs: u64): void {
    this.callback(level, atUs);
  }
}

/**
 * An input that reports each edge. It needs the capability `pins`. Up to 512 edges are queued while the app
 * is busy. Further edges are lost, and the error INPUT_LOST is reported. A real Wi-Fi board
 * keeps them, with averaged times. `status` is 0, -PIN_INVALID or -NOT_SUPPORTED.
 */
export class Edges {
  readonly status: i32;
  constructor(
    readonly pin: u32,
    pull: u32 = PULL_DOWN,
  ) {
    const status = new Input(pin, pull).status;
    this.status = status < 0 ? status : tardi.edge_watch(pin);
    expectEdges();
  }
  read(): bool {
    return tardi.pin_read(this.pin) > 0;
  }
  /**
   * Calls `callback` for each edge. Call this in setup() only. `atUs` is accurate to a few microseconds, and
   * in the callback `now()` is that time in whole milliseconds.
   */
  onEdge(callback: (level: bool, atUs: u64) => void): void {
    this.listen(new EdgeCallback(callback));
  }
  /** Works like `onEdge()`, but calls an object. */
  listen(listener: EdgeListener): void {
    if (this.status == 0) subscribe(this.pin, listener);
  }
}

export function subscribe(pin: u32, listener: EdgeListener): void {
  subscriptions = new Subscription(pin, listener, subscriptions);
}

/** Registers the handler of edges, which arrive even if the app has no listener. */
export function expectEdges(): void {
  setCallback(CALLBACK_EDGE, dispatch);
}

/** Passes queued edges to their listeners. firmware/system/edges.ts documents the layout of an edge. */
function dispatch(): void {
  const edge = tardi.edge();
  const pin = (<u32>edge >> 1) & 63;
  let one = subscriptions;
  while (one !== null) {
    if (one.pin == pin) one.listener.onEdge((edge & 1) != 0, edge >> 8);
    one = one.next;
  }
}
