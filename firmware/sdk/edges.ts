/** Edges of inputs, timed in an interrupt and handed to the app in order. */
import { Input, PULL_DOWN } from "./pins";
import * as tardi from "./tardi";
import { CALLBACK_EDGE, setCallback } from "./timer";

/** An object that is told of edges: the level after each, and its time in microseconds since boot. */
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
 * An input that tells of each edge; capability `pins`. 512 edges can wait while the app is busy; more are
 * lost, and an error record INPUT_LOST says so. `status`: 0, -PIN_INVALID, -NOT_SUPPORTED.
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
  /** In setup() only. `atUs` is exact to some microseconds; `now()` is its whole millisecond. */
  onEdge(callback: (level: bool, atUs: u64) => void): void {
    this.listen(new EdgeCallback(callback));
  }
  /** The same for objects. */
  listen(listener: EdgeListener): void {
    if (this.status == 0) subscribe(this.pin, listener);
  }
}

export function subscribe(pin: u32, listener: EdgeListener): void {
  subscriptions = new Subscription(pin, listener, subscriptions);
}

/** Edges come whether or not somebody listens. */
export function expectEdges(): void {
  setCallback(CALLBACK_EDGE, dispatch);
}

/** firmware/system/edges.ts draws an edge. */
function dispatch(): void {
  const edge = tardi.edge();
  const pin = (<u32>edge >> 1) & 63;
  let one = subscriptions;
  while (one !== null) {
    if (one.pin == pin) one.listener.onEdge((edge & 1) != 0, edge >> 8);
    one = one.next;
  }
}
