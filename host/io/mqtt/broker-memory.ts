/**
 * Notices when the upstream broker has forgotten what it had acknowledged. mosquitto acknowledges a message
 * from its memory, and by default saves that only every half hour, or never. After a crash it has either no
 * session for us, or an old one, and its absent subscribers have lost the messages in between.
 *
 * To tell an old session from the present one, we keep a *mark* in it, which is a subscription to an unused
 * topic. The mark moves soon after each delivery. In MQTT 5, the answer to ending a subscription says whether it
 * existed, so the first move of a connection shows whether the broker still had the last mark.
 */
import type { Clock, Dispose } from "../seams.ts";
import type { Peer } from "./qos2-packet.ts";
import type { Connection } from "./raw-connection.ts";

/** A crash is missed if the broker has saved the last mark, and lost only deliveries of this last span. */
export const MARK_MS = 30_000;
/** The names repeat, so the marks that earlier processes have left are removed in passing. */
const MARK_NAMES = 1024;
/** Some brokers refuse a subscription by closing the connection, so it is not tried for ever. */
const FAILURES_MAX = 2;

export interface MemoryOptions {
  readonly clock: Clock;
  /** A topic on which nobody publishes. */
  readonly unusedTopic: string;
  /** An earlier process has sent messages in this session. */
  readonly isContinued: boolean;
  /** Gets the time of the last delivery, if this process has made it. */
  readonly onForgotten: (lastMs: number | undefined) => void;
}

export class BrokerMemory {
  readonly #options: MemoryOptions;
  #isContinued: boolean;
  #deliveredMs: number | undefined;
  /** The number of the mark that the broker has confirmed. */
  #mark: number | undefined;
  #failures = 0;
  /** It is set only while the connection can have a mark. */
  #connection: Connection | undefined;
  #stop: Dispose | undefined;

  constructor(options: MemoryOptions) {
    this.#options = options;
    this.#isContinued = options.isContinued;
  }

  connected(connection: Connection, { version, qos, hasSession }: Peer): void {
    const lastMs = this.#deliveredMs;
    // Brokers without QoS 2 often report no session at all, and only MQTT 5 says at once which kind this is.
    const isStated = version === 5 && qos === 2;
    if (!hasSession) {
      if (lastMs !== undefined || (this.#isContinued && isStated)) this.#options.onForgotten(lastMs);
      this.reset();
    }
    this.#connection = isStated ? connection : undefined;
    if (this.#mark !== undefined) void this.#move(() => this.#options.onForgotten(lastMs));
  }

  /** A flow of QoS 2 is complete. */
  delivered(): void {
    const { clock } = this.#options;
    this.#deliveredMs = clock.wallMs();
    if (this.#stop !== undefined || this.#connection === undefined) return;
    // Without any mark, nothing would show a crash.
    this.#stop = clock.alarm(this.#mark === undefined ? 0 : MARK_MS, () => void this.#move(), {
      background: true,
    });
  }

  /** Call it when the next session is meant to be a new one. */
  reset(): void {
    this.#isContinued = false;
    this.#deliveredMs = undefined;
    this.#mark = undefined;
  }

  disconnected(): void {
    this.#stop?.();
    this.#stop = undefined;
    this.#connection = undefined;
  }

  async #move(onMissing?: () => void): Promise<void> {
    const [connection, old] = [this.#connection, this.#mark];
    if (connection === undefined || this.#failures >= FAILURES_MAX) return;
    const topicOf = (mark: number): string => `${this.#options.unusedTopic}/${mark}`;
    const next = ((old ?? -1) + 1) % MARK_NAMES;
    const outcome = await connection.subscribe([topicOf(next)], 0);
    this.#failures = outcome === "accepted" ? 0 : this.#failures + 1;
    if (this.#connection !== connection) return;
    this.#stop?.();
    this.#stop = undefined;
    if (outcome !== "accepted") return;
    this.#mark = next;
    if (old !== undefined && !(await connection.unsubscribe(topicOf(old)))) onMissing?.();
  }
}
