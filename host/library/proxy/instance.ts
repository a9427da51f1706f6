/** One instance of a service, with its connections, its health and its probes. */
import { Connections } from "./connections.ts";
import { connectorTo, connectorToNode } from "./connector.ts";
import { SERVICE_HEADER } from "./headers.ts";
import { Health, type PauseReason, RANK, type Verdict } from "./health.ts";
import { type Probed, Prober } from "./prober.ts";
import type { ProxyParts, ServiceSettings } from "./settings.ts";

/** At this path, the proxy of another node says whether it can serve a service. */
export const NODE_HEALTH_PATH = "/.tardi/healthz";

const PAUSE_MESSAGES: Readonly<Record<PauseReason, string>> = {
  refused: "an instance refuses connections, so requests to it are paused",
  silent: "an instance does not answer its probe, so requests to it are paused",
  draining: "an instance answers its probe with an error, so it gets no new requests",
  outlier: "an instance fails far more often than its peers, so requests to it are paused",
  failing: "an instance keeps failing, so requests to it are paused",
};

export interface Address {
  readonly url: string;
  /** The fingerprint of the node, if the URL is that of another node's proxy. */
  readonly fingerprint?: string;
}

export class Instance {
  readonly url: string;
  readonly fingerprint: string | undefined;
  /** The value of the Host header. */
  readonly host: string;
  readonly connections: Connections;
  readonly health: Health;
  readonly prober: Prober;
  inFlight = 0;
  readonly #parts: ProxyParts;
  readonly #settings: ServiceSettings;
  readonly #all: () => readonly Instance[];
  #loggedPause: PauseReason | undefined;
  #isRetired = false;

  /** `all` returns the service's instances, including this one. */
  constructor(
    parts: ProxyParts,
    settings: ServiceSettings,
    { url, fingerprint }: Address,
    all: () => readonly Instance[],
  ) {
    const { node, clock } = parts;
    const { name, failures, openMs, timeoutMs, healthPath } = settings;
    this.url = url;
    this.fingerprint = fingerprint;
    this.host = new URL(url).host;
    this.#parts = parts;
    this.#settings = settings;
    this.#all = all;
    const isNode = node !== undefined && fingerprint !== undefined;
    this.connections = new Connections(
      isNode ? connectorToNode(url, node, fingerprint) : connectorTo(url),
      clock,
    );
    const peers = (): Health[] => all().flatMap((one) => (one === this ? [] : [one.health]));
    this.health = new Health({ failures, openMs, peers, answersProbes: isNode });
    const lines = [
      `GET ${isNode ? NODE_HEALTH_PATH : healthPath} HTTP/1.1`,
      `Host: ${this.host}`,
      "Connection: keep-alive",
      "User-Agent: tardigrade-probe",
      ...(isNode ? [`${SERVICE_HEADER}: ${name}`] : []),
    ];
    this.prober = new Prober(clock, {
      connections: this.connections,
      // A new connection to a node costs a full TLS handshake, so that one is kept.
      request: {
        method: "GET",
        head: `${lines.join("\r\n")}\r\n\r\n`,
        body: null,
        isRepeatable: true,
        isTransient: !isNode,
      },
      timeoutMs,
      need: () => this.#probeNeed(),
      onSent: () => this.health.onProbeSent(),
      onLate: () => this.health.onProbeLate(),
      onEnd: (finding) => {
        this.health.onProbeEnd(finding, clock.monotonicMs());
        this.#logChange();
      },
    });
  }

  /** Counts a request in. A probe gives way to it, so that the instance never has more than `concurrency`. */
  enter(): void {
    this.inFlight += 1;
    if (this.#isFull()) this.prober.cancel();
  }

  /** `period` is that of the instance's health when the request began. */
  report(period: number, path: string, verdict: Verdict): void {
    if (this.#isRetired) return;
    this.health.onRequest(period, path, verdict, this.#parts.clock.monotonicMs());
    if (!this.#logChange() || this.health.pause === undefined) return;
    // An instance that shuts down refuses new connections, but would still pass a probe on a kept one.
    this.prober.wake(this.health.pause === "refused" ? "later" : "now");
  }

  /** Requests in progress may finish. */
  retire(): void {
    this.#isRetired = true;
    this.prober.close();
    this.connections.close();
  }

  #isFull(): boolean {
    return this.inFlight >= (this.#settings.concurrency ?? Number.POSITIVE_INFINITY);
  }

  /** An only instance is left in peace until it is paused, because requests have nowhere else to go. */
  #probeNeed(): ReturnType<Probed["need"]> {
    const isAlone = this.#all().length === 1 && !this.#settings.announce;
    if (isAlone && this.health.pause === undefined) return "never";
    if (this.#isFull()) return "later";
    const nowMs = this.#parts.clock.monotonicMs();
    return this.health.rank(nowMs, false) === RANK.good && this.health.stallLoad(nowMs) === 0
      ? "routine"
      : "now";
  }

  /** Returns whether a pause has begun, ended or changed its reason. */
  #logChange(): boolean {
    const { pause } = this.health;
    if (pause === this.#loggedPause) return false;
    this.#loggedPause = pause;
    const fields = { service: this.#settings.name, url: this.url };
    if (pause === undefined) this.#parts.logger.info("an instance answers again", fields);
    else this.#parts.logger.warn(PAUSE_MESSAGES[pause], fields);
    return true;
  }
}
