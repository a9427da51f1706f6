/** A WebSocket's handshake goes the way of any request; after the service's 101 only bytes cross. */
import { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { PolicyClock } from "../../core/policy/policy.ts";
import { FrameGate } from "./frame-gate.ts";

/** When the proxy stops, both ends of a WebSocket have so long for the closing handshake. */
const CLOSING_MS = 2_000;
const GO_AWAY = Symbol("go away");

export function isWebSocket(request: IncomingMessage): boolean {
  return (request as { upgrade?: boolean }).upgrade === true && request.method === "GET";
}

/**
 * Node stops parsing at any offer of another protocol, and the body of a POST that offers h2c would be lost.
 * Its `shouldUpgradeCallback` is newer than the oldest Node that we run on.
 */
export class UpgradedForWebSockets extends IncomingMessage {
  declare private offersUpgrade: boolean;

  get upgrade(): boolean {
    if (!this.offersUpgrade) return false;
    const { method, headers } = this;
    return method === "CONNECT" || (method === "GET" && headers.upgrade?.toLowerCase() === "websocket");
  }

  set upgrade(offersUpgrade: boolean) {
    this.offersUpgrade = offersUpgrade;
  }
}

/** What Node's server does for other requests. Undefined where an earlier answer is still under way. */
export function handshakeResponse(request: IncomingMessage, head: Buffer): ServerResponse | undefined {
  const { socket } = request;
  const response = new ServerResponse(request);
  socket.on("error", () => socket.destroy());
  try {
    response.assignSocket(socket);
  } catch {
    socket.destroy();
    return undefined;
  }
  socket.unshift(head);
  socket.once("end", () => {
    if (response.statusCode !== 101) socket.destroy();
  });
  socket.on("drain", () => response.emit("drain"));
  response.shouldKeepAlive = false;
  return response.once("finish", () => socket.destroySoon());
}

/**
 * Both sockets close after `idleMs` without a byte either way, and at most so long after the service's end.
 */
export function tunnel(caller: Socket, service: Duplex, idleMs: number, clock: PolicyClock): void {
  // As it is without TLS: a caller that has no more to say gets the rest.
  caller.allowHalfOpen = true;
  caller.setTimeout(idleMs, () => caller.destroy());
  caller.once("close", () => service.destroy());
  service.on("error", () => caller.destroy());
  service.once("end", () => {
    if (caller.destroyed) return;
    // Closing a socket that still receives resets it, and loses the last bytes sent (RFC 9112, 9.6).
    caller.unpipe(service).resume();
    const stopCut = clock.alarm(idleMs, () => caller.destroy());
    caller.once("close", stopCut);
    service.destroy();
  });
  const gate = new FrameGate();
  caller.once(GO_AWAY, () => {
    gate.goAway();
    const stopCut = clock.alarm(CLOSING_MS, () => caller.destroy());
    caller.once("close", stopCut);
  });
  caller.pipe(service).pipe(gate).pipe(caller);
}

/**
 * Closes the WebSocket on a caller's connection, if it has one. Only the caller gets a close frame from the
 * proxy. Its reply reaches the service behind its last message, and the service then ends the connection.
 */
export function closeTunnel(caller: Socket): void {
  caller.emit(GO_AWAY);
}
