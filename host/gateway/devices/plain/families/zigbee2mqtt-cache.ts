/**
 * Tells the cache of Zigbee2MQTT from the reports of its devices. Both come on the same topics, and each has all the
 * values of its device. Taking the cache for a report starts a pump on a wet floor, and the opposite loses a reading.
 *
 * The bridge sends its cache in rounds, with exactly one message for each device (lib/controller.ts). So only a device's
 * first message in a round can be the cache, and its second is always a report.
 *
 *   reloaded   The bridge has started, which it shows by `online` and then its list of devices. This cache comes from
 *              a file that is saved every five minutes, so after a crash it is older than what the gateway knows.
 *   repeated   The bridge answers Home Assistant's birth message after 30 s, or has renamed a device. This cache is
 *              what the bridge has last heard. From version 2.12.1, `online` marks the beginning of the answer. For
 *              an older bridge, only the time since the birth message shows it.
 *
 * `linkquality` is that of the last radio frame since the bridge's start. So the reloaded cache has none, or null. A
 * user can filter it out of all messages, so its absence counts only in a round, or if it vanishes just after `online`.
 */
import type { Cached } from "../decoder.ts";
import type { Json } from "../payload.ts";

/** The list follows `online` within this time if the bridge has started. Later, a device has joined. */
const LIST_MS = 60_000;
/** The bridge's timer is 30 s. A round that has not reached a device by the end has been lost on the way. */
const ANSWER = { fromMs: 29_000, toMs: 45_000 };
/** The answer follows its `online` in one burst. */
const BURST_MS = 2000;
const RENAME_MS = 5000;
/** The messages on further topics all count as the first. */
const TOPICS_MAX = 250_000;

interface Round {
  /** The topics that have had their message. */
  readonly taken: Set<string>;
  readonly fromMs: number;
  readonly toMs: number;
}

export interface CacheSettings {
  readonly answersRequests: boolean;
  /** It says `online` just before each answer. */
  readonly marksAnswers: boolean;
  readonly sendsAtStart: boolean;
}

/** All times are monotonic. */
export class CacheRounds {
  readonly #onRound: () => void;
  /** The bridge's retained settings may be lost. These take no report for an answer. */
  #settings: CacheSettings = { answersRequests: true, marksAnswers: true, sendsAtStart: true };
  /** When the bridge has said `online`, until its list has followed. */
  #onlineMs = Number.NEGATIVE_INFINITY;
  /** The bridge has been heard since it last went offline. */
  #isConnected = false;
  /** The round of the bridge's last start. A device without a cache has no message in it. */
  #start: Round | undefined;
  /** The topics whose last message had a `linkquality`. */
  readonly #withQuality = new Set<string>();
  /** The bridge answers each birth message. The oldest is first. */
  #answers: Round[] = [];
  /** When the last birth message was published. */
  #requestedMs = Number.NEGATIVE_INFINITY;
  /** Until when the cache of each renamed device may come. */
  readonly #renamed = new Map<string, number>();

  /** `onRound` is called when the next messages may be the cache. */
  constructor(onRound: () => void) {
    this.#onRound = onRound;
  }

  configure(settings: CacheSettings): void {
    this.#settings = settings;
  }

  /** The bridge has said `online`. If that is late, the gateway has missed what followed, which may have been a start. */
  connected(nowMs: number, isLate: boolean): void {
    const sinceMs = nowMs - this.#requestedMs;
    const isDue = ANSWER.fromMs <= sinceMs && sinceMs < ANSWER.toMs;
    const isAnswer = !isLate && (isDue || this.#isConnected);
    // A bridge that connects has not heard the requests before.
    if (!isAnswer) this.disconnected();
    else if (this.#settings.marksAnswers || !isDue) this.#expect(nowMs, nowMs + BURST_MS);
    this.#isConnected = !isLate;
    if (isAnswer && isDue) return;
    this.#onlineMs = nowMs;
    if (isLate) this.listed(nowMs);
  }

  /** The bridge has answered a question. */
  heard(): void {
    this.#isConnected = true;
  }

  disconnected(): void {
    this.#isConnected = false;
    this.#requestedMs = Number.NEGATIVE_INFINITY;
    this.#answers = [];
  }

  /** The bridge has published its list of devices. */
  listed(nowMs: number): void {
    if (nowMs - this.#onlineMs > LIST_MS) return;
    this.#onlineMs = Number.NEGATIVE_INFINITY;
    this.#start = { taken: new Set(), fromMs: nowMs, toMs: nowMs + LIST_MS };
    this.#onRound();
  }

  /** Somebody has published Home Assistant's birth message. */
  requested(nowMs: number): void {
    this.#requestedMs = nowMs;
    if (!this.#settings.marksAnswers) this.#expect(nowMs + ANSWER.fromMs, nowMs + ANSWER.toMs);
  }

  #expect(fromMs: number, toMs: number): void {
    if (!this.#settings.answersRequests) return;
    const open = this.#answers.filter((round) => round.toMs > fromMs - ANSWER.fromMs).slice(-15);
    this.#answers = [...open, { taken: new Set<string>(), fromMs, toMs }];
    this.#onRound();
  }

  renamed(device: string, nowMs: number): void {
    this.#renamed.set(device, nowMs + RENAME_MS);
  }

  /** Returns whether a round is still to come. */
  isAwaited(nowMs: number): boolean {
    return this.#answers.some(({ toMs }) => toMs > nowMs);
  }

  /** Takes a message. Its topic differs from the device's name if each value has a topic of its own. */
  originOf(topic: string, device: string, values: Readonly<Record<string, Json>>, nowMs: number): Cached {
    const { linkquality } = values;
    this.#isConnected = true;
    if (nowMs >= (this.#start?.toMs ?? nowMs)) this.#start = undefined;
    const isFirst = this.#start !== undefined && takes(this.#start.taken, topic);
    const isAnswer = this.#answers.some(
      ({ taken, fromMs, toMs }) => fromMs <= nowMs && nowMs < toMs && takes(taken, topic),
    );
    const isRenamed = this.#renamed.size > 0 && nowMs < (this.#renamed.get(device) ?? 0);
    if (topic === device) this.#renamed.delete(device);
    const hasLostQuality = linkquality === undefined && this.#withQuality.delete(topic);
    if (typeof linkquality === "number") takes(this.#withQuality, topic);
    if (linkquality === null || (hasLostQuality && nowMs - this.#onlineMs <= LIST_MS))
      return { round: "reloaded", isHeard: false };
    if (isFirst)
      return { round: "reloaded", isHeard: linkquality !== undefined || !this.#settings.sendsAtStart };
    return { round: isAnswer || isRenamed ? "repeated" : undefined, isHeard: true };
  }
}

/** Returns whether the topic is new to the set. */
function takes(taken: Set<string>, topic: string): boolean {
  if (taken.has(topic)) return false;
  if (taken.size < TOPICS_MAX) taken.add(topic);
  return true;
}
