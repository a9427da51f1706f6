/**
 * What stored and live messages share on the forwarder's connection: the broker's window, its rate limits,
 * and the timeout for answers. It also sends the live messages, which go first.
 *
 * Each connection has an *opening*, in which only live messages are out. That puts alerts and current values
 * before the backlog. It also shows whom to blame if the broker refuses a topic by closing the connection.
 */
import type { Clock, Dispose, LiveMessage, LiveTraffic, Logger } from "../seams.ts";
import type { Ack } from "./acknowledgements.ts";
import { AnswerWatch } from "./answer-watch.ts";
import { Pacer, type RateLimits } from "./pacer.ts";
import type { PointQuota } from "./point-quota.ts";
import { encodePublish } from "./publish-packets.ts";
import { ENDS_MAX, type Peer, QUOTA_TRIES, type SharedLine } from "./qos2-packet.ts";
import { isTemporary, REASON, reasonText } from "./reason-codes.ts";

export const ANSWER_MS = 10_000;
const LIVE_OPEN_MAX = 16;
const BUSY_MS = 1000;
const BLAMED_TOPICS_MAX = 64;

export interface LinkLimits extends RateLimits {
  readonly pointsPerSecond?: number | undefined;
  readonly packetBytes?: number | undefined;
  readonly inFlight?: number | undefined;
  readonly answerSeconds?: number | undefined;
}

export interface Wire {
  write(bytes: Uint8Array): void;
  ping(answered: () => void): void;
}

export interface SendLineOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: LinkLimits;
  readonly quota?: PointQuota | undefined;
  /** Returns a packet id that no stored message has. */
  readonly allocate: () => number;
  /** Something may be sent now. */
  readonly onRoom: () => void;
  /** MQTT allows a publish to be repeated only on a new connection, so this one has to end. */
  readonly onUnanswered: () => void;
}

interface Connected {
  readonly peer: Peer;
  readonly wire: Wire;
  readonly watch: AnswerWatch;
  readonly live: LiveTraffic | undefined;
  /** The opening sends until it finds no live message, and then waits for the answers. */
  opening: "sending" | "waiting" | "over";
  liveAccepted: number;
}

export class SendLine implements SharedLine {
  readonly #options: SendLineOptions;
  readonly #pacer: Pacer;
  readonly #open = new Map<number, LiveMessage>();
  /** How many connections ended while only a message on this topic was out. */
  readonly #ends = new Map<string, number>();
  /** How often in a row a quota of points has refused a message, by its topic. */
  readonly #overQuota = new Map<string, number>();
  #connected: Connected | undefined;
  /** The last connection ended with live messages open, so the first ones of the next go one by one. */
  #isCareful = false;
  #stopPacing: Dispose | undefined;
  #stopBusy: Dispose | undefined;

  constructor(options: SendLineOptions) {
    this.#options = options;
    this.#pacer = new Pacer(options.limits);
  }

  get liveCount(): number {
    return this.#open.size;
  }

  get isOpening(): boolean {
    return (this.#connected?.opening ?? "over") !== "over";
  }

  get isLiveFirst(): boolean {
    return this.isOpening && this.#connected?.liveAccepted !== 0;
  }

  has(messageId: number): boolean {
    return this.#open.has(messageId);
  }

  up(peer: Peer, wire: Wire, live: LiveTraffic | undefined): void {
    const { clock, limits, onUnanswered } = this.#options;
    const watch = new AnswerWatch({
      clock,
      timeoutMs: limits.answerSeconds === undefined ? ANSWER_MS : limits.answerSeconds * 1000,
      ping: (answered) => wire.ping(answered),
      onUnanswered: () => {
        this.#slowDown();
        onUnanswered();
      },
    });
    this.#connected = { peer, wire, watch, live, opening: live ? "sending" : "over", liveAccepted: 0 };
    live?.connected();
  }

  /** `reason` is that of a DISCONNECT. Returns whether a live message seems to have ended the connection. */
  down(reason?: number): boolean {
    if (this.#connected === undefined) return false;
    if (reason === REASON.rateTooHigh || reason === REASON.quotaExceeded) this.#slowDown();
    const open = [...this.#open.values()];
    const alone = this.isOpening && open.length === 1 && reason !== REASON.takenOver ? open[0] : undefined;
    const ends = alone === undefined ? 0 : (this.#ends.get(alone.topic) ?? 0) + 1;
    if (this.#ends.size >= BLAMED_TOPICS_MAX) this.#ends.clear();
    if (alone !== undefined) this.#ends.set(alone.topic, ends);
    this.#isCareful = open.length > 0;
    this.#connected.watch.close();
    this.#connected = undefined;
    this.#open.clear();
    const refused =
      reason === undefined ? "the broker closes the connection or does not answer" : reasonText(reason);
    for (const message of open) message.done(ends >= ENDS_MAX ? { refused } : "again");
    return ends > 1;
  }

  mayPublish(): boolean {
    const { clock, onRoom } = this.#options;
    const waitMs = this.#pacer.waitMs(clock.monotonicMs());
    const resume = (): void => {
      this.#stopPacing = undefined;
      onRoom();
    };
    if (waitMs > 0) this.#stopPacing ??= clock.alarm(waitMs, resume, { background: true });
    return waitMs === 0;
  }

  sent(messageId: number, publishBytes?: number, quotaSeconds?: number): void {
    if (publishBytes !== undefined)
      this.#pacer.sent(publishBytes, this.#options.clock.monotonicMs(), quotaSeconds);
    this.#connected?.watch.sent(messageId);
  }

  sendLive(storedCount: number): void {
    const connected = this.#connected;
    if (connected?.live === undefined || this.#stopBusy !== undefined) return;
    if (this.isOpening && storedCount > 0) return;
    const most = this.#isCareful && connected.liveAccepted < LIVE_OPEN_MAX ? 1 : LIVE_OPEN_MAX;
    const room = Math.min(most, connected.peer.receiveMax - storedCount);
    for (;;) {
      if (connected.opening === "waiting" && this.#open.size === 0) connected.opening = "over";
      if (connected.opening === "waiting" || this.#open.size >= room || !this.mayPublish()) return;
      const message = connected.live.next();
      if (message !== undefined) this.#send(message, connected);
      else if (connected.opening === "sending") connected.opening = "waiting";
      else return;
    }
  }

  /** Takes note of every acknowledgement. Returns whether it was that of a live message. */
  answer({ cmd, messageId, reason }: Ack): boolean {
    const { clock, onRoom } = this.#options;
    const [connected, message] = [this.#connected, this.#open.get(messageId)];
    // A live message's id may also get the PUBCOMP of an earlier forwarder's flow.
    if (connected === undefined || (message !== undefined && cmd !== "puback")) return false;
    connected.watch.answered(messageId);
    const isAccepted = reason < REASON.unspecified;
    if (isAccepted && cmd !== "pubcomp") this.#pacer.accepted(clock.monotonicMs());
    if (message === undefined) return false;
    this.#open.delete(messageId);
    if (isAccepted) {
      connected.liveAccepted += 1;
      this.#ends.delete(message.topic);
      this.#overQuota.delete(message.topic);
      message.done("accepted");
    } else if (isTemporary(reason) || reason === REASON.idInUse) {
      this.#pauseLive(connected);
      message.done(this.#isOverQuota(message) ? { refused: reasonText(reason) } : "again");
    } else message.done({ refused: reasonText(reason) });
    onRoom();
    return true;
  }

  /**
   * Counts a refusal. Each one may cost the connection, so a message that never fits must not keep trying.
   */
  #isOverQuota({ topic }: LiveMessage): boolean {
    if (this.#options.quota === undefined) return false;
    const refusals = (this.#overQuota.get(topic) ?? 0) + 1;
    if (this.#overQuota.size >= BLAMED_TOPICS_MAX) this.#overQuota.clear();
    this.#overQuota.set(topic, refusals);
    return refusals >= QUOTA_TRIES;
  }

  /** The opening ends, because it may be the stored messages that hold the broker's quota. */
  #pauseLive(connected: Connected): void {
    const { clock, onRoom } = this.#options;
    const resume = (): void => {
      this.#stopBusy = undefined;
      onRoom();
    };
    connected.opening = "over";
    this.#stopBusy ??= clock.alarm(BUSY_MS, resume, { background: true });
  }

  #send(message: LiveMessage, { peer, wire }: Connected): void {
    const messageId = this.#options.allocate();
    const bytes = encodePublish(
      { messageId, topic: new TextEncoder().encode(message.topic), payload: message.payload },
      { version: peer.version, qos: 1, isRepeated: false },
    );
    if (bytes.length > peer.packetBytesMax)
      return message.done({
        refused: `it has ${bytes.length} bytes, but the limit is ${peer.packetBytesMax}`,
      });
    this.#open.set(messageId, message);
    this.sent(messageId, bytes.length, this.#options.quota?.secondsOf(message));
    wire.write(bytes);
  }

  #slowDown(): void {
    const { clock, logger } = this.#options;
    const publishesPerSecond = this.#pacer.slowDown(clock.monotonicMs());
    if (publishesPerSecond === undefined) return;
    logger.warn(
      "the upstream broker seems to limit the rate of publishes, so the forwarder slows down; set " +
        "forward.limits.publishesPerSecond to its limit, and forward.batch to send more in each publish",
      { publishesPerSecond },
    );
  }
}
