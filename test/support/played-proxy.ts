/** A proxy's services without sockets. The test plays the instances and the caller. */
import { Writable } from "node:stream";
import { vi } from "vitest";
import type { CallListener, Failure, Outgoing } from "../../host/library/proxy/connections.ts";
import { type Exchange, exchangeOf } from "../../host/library/proxy/exchange.ts";
import type { Headers } from "../../host/library/proxy/headers.ts";
import { Service } from "../../host/library/proxy/service.ts";
import type { ServiceSettings } from "../../host/library/proxy/settings.ts";
import { openTestCore } from "./core.ts";
import { settle } from "./manual-clock.ts";
import { RecordingMeter } from "./quiet.ts";
import { FakeClock, fakeLogger } from "./small-fakes.ts";

const core = openTestCore();

export class PlayedCaller extends Writable {
  headersSent = false;
  head: [status: number, headers: Headers] | undefined;
  flushes = 0;
  text = "";
  isFull = false;

  writeHead(status: number, _reason: string, headers: Headers): void {
    this.headersSent = true;
    this.head = [status, headers];
  }

  flushHeaders(): void {
    this.flushes += 1;
  }

  override write(chunk: Buffer): boolean {
    // An empty write sends the headers.
    if (chunk.length === 0) this.flushes += 1;
    this.text += chunk;
    return !this.isFull;
  }
}

export function playedExchange(request: Partial<Exchange> = {}) {
  const caller = new PlayedCaller();
  const plain = { method: "GET", path: "/x", prefix: "", headers: {}, body: null };
  const exchange = exchangeOf(caller, { ...plain, socket: undefined, trace: undefined, ...request });
  return { caller, exchange };
}

/** A request that has reached the connections of an instance. */
export class PlayedCall {
  readonly host: string;
  readonly outgoing: Outgoing;
  readonly listener: CallListener;
  readonly pause = vi.fn();
  readonly resume = vi.fn();
  readonly abort = vi.fn();

  constructor(host: string, outgoing: Outgoing, listener: CallListener) {
    this.host = host;
    this.outgoing = outgoing;
    this.listener = listener;
  }

  head(status: number, headers: Headers = {}): Promise<void> {
    this.listener.onSent();
    this.listener.onHead({ status, reason: "", headers });
    return settle();
  }

  async answer(status: number, headers: Headers = {}): Promise<void> {
    await this.head(status, headers);
    if (this.abort.mock.calls.length === 0) this.listener.onEnd();
    await settle();
  }

  fail(kind: Failure["kind"], isSent = kind !== "silent" && kind !== "refused"): Promise<void> {
    if (isSent) this.listener.onSent();
    this.listener.onFailure({ kind, cause: "why" });
    return settle();
  }
}

export function playedProxy() {
  const clock = new FakeClock();
  clock.nowMs = 10_000;
  const random = { u32: () => 2 ** 31 };
  const parts = { core, clock, random, meter: new RecordingMeter(), logger: fakeLogger() };
  const calls: PlayedCall[] = [];
  const probes: PlayedCall[] = [];
  const play = (service: Service): Service => {
    for (const { connections, host } of service.instances)
      connections.send = (outgoing, listener) => {
        const call = new PlayedCall(host, outgoing, listener);
        (outgoing.head.includes("tardigrade-probe") ? probes : calls).push(call);
        return call;
      };
    return service;
  };
  /** Opens a service with an instance for each letter of `hosts`. */
  const serviceAt = (hosts: string, settings: Partial<ServiceSettings> = {}): Service => {
    const urls = [...hosts].map((host) => `http://${host}`);
    const limits = { timeoutMs: 1000, idleMs: 3000, attempts: 3, queue: 0, queueMs: 500, openMs: 60_000 };
    return play(
      new Service(parts, {
        name: "s",
        urls,
        announce: false,
        failures: 9,
        healthPath: "/healthz",
        ...limits,
        ...settings,
      }),
    );
  };
  return { clock, parts, calls, probes, play, serviceAt, last: () => calls.at(-1) as PlayedCall };
}
