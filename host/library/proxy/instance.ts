/**
 * One instance of a service, with its connections and its circuit breaker. A failure may be the fault of one
 * path only. The instance therefore remembers which paths failed, and its open breaker need not stop others.
 */
import { type CircuitBreaker, createCircuitBreaker } from "../../core/policy/circuit-breaker.ts";
import { Connections } from "./connections.ts";
import { connectorTo, connectorToNode } from "./connector.ts";
import type { ProxyParts, ServiceSettings } from "./settings.ts";

/** Beyond this number, the path that failed first is forgotten. */
const FAILED_PATHS_MAX = 256;
/** The permit of a request that passes an open breaker. */
export const NO_PERMIT = 0;

export interface Address {
  readonly url: string;
  /** The fingerprint of the node, if the URL is that of another node's proxy. */
  readonly fingerprint?: string;
}

/** What an attempt has shown about an instance. `ignored` has shown nothing. */
export type Verdict = "success" | "path-failed" | "unreachable" | "ignored";

export class Instance {
  readonly url: string;
  readonly fingerprint: string | undefined;
  /** The value of the Host header. */
  readonly host: string;
  readonly connections: Connections;
  readonly breaker: CircuitBreaker;
  inFlight = 0;
  readonly #failedPaths = new Set<string>();
  #isReachable = true;
  #isRetired = false;

  constructor(parts: ProxyParts, settings: ServiceSettings, { url, fingerprint }: Address) {
    const { node, logger, clock } = parts;
    const { name: service, failures, openMs } = settings;
    this.url = url;
    this.fingerprint = fingerprint;
    this.host = new URL(url).host;
    const isNode = node !== undefined && fingerprint !== undefined;
    this.connections = new Connections(
      isNode ? connectorToNode(url, node, fingerprint) : connectorTo(url),
      clock,
    );
    this.breaker = createCircuitBreaker(parts, { consecutiveFailures: failures, openMs });
    this.breaker.on("stateChange", ({ from, to }) => {
      if (from === "closed")
        logger.warn("an instance keeps failing, so requests to it are paused", { service, url });
      if (to === "closed") logger.info("an instance answers again", { service, url });
    });
  }

  /** Whether a request may still succeed although the breaker is open. */
  mayServe(path: string): boolean {
    return this.#isReachable && !this.#failedPaths.has(path);
  }

  report(permit: number, path: string, verdict: Verdict): void {
    if (this.#isRetired) return;
    if (verdict !== "ignored") this.#isReachable = verdict !== "unreachable";
    if (verdict === "success" && this.#failedPaths.size > 0) this.#failedPaths.clear();
    if (verdict === "path-failed" && this.#failedPaths.add(path).size > FAILED_PATHS_MAX)
      this.#failedPaths.delete(this.#failedPaths.values().next().value ?? "");
    if (permit !== NO_PERMIT)
      this.breaker.report(permit, verdict === "success" || verdict === "ignored" ? verdict : "failure");
    else if (verdict === "success") this.breaker.reset();
  }

  /** Requests in progress may finish. */
  retire(): void {
    this.#isRetired = true;
    this.connections.close(() => this.breaker.close());
  }
}
