/**
 * Who is there. A device is online while it is heard; its last will (`availability`, a hint only) or a
 * silence that is long for it make it offline (presence-rhythm.ts).
 */

import { dueWhile, every } from "../../../io/every.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import type { DeviceState } from "../../../model/service/devices.ts";
import { Rhythm } from "./presence-rhythm.ts";

interface Presence {
  state: DeviceState;
  heardMs: number;
  /** When it last came online. */
  cameMs?: number;
  /** When its system last sent something at a pace of its own, which is not the rhythm of its app. */
  aliveMs?: number;
  /** When that last happened long after a message of its app, at a time when a sleeper would be asleep. */
  awakeMs?: number;
  /** When it was last asked for a sign of life. */
  askedMs?: number;
  /** When it last answered that, which also shows that it is awake. */
  answeredMs?: number;
  /** It said that it goes, or its connection ended, and nothing came since. */
  isGone: boolean;
  /** Its state before its bridge went offline, for as long as nothing else is known against it. */
  beforeCutOff?: DeviceState | undefined;
  readonly rhythm: Rhythm;
}

export interface Heard {
  /** Monotonic. */
  readonly atMs: number;
  /** Its last sign of life, if that has come after `atMs`. A board whose app sends nothing still gives those. */
  readonly aliveMs?: number;
  /** The silence after which it is offline, and whether its own pauses say so. */
  readonly limitMs: number;
  /** The settings give that limit for a third-party device, so nothing needs to be learnt. */
  readonly isStated?: boolean;
  readonly hasRhythm: boolean;
  /** It is a board that stays awake between its messages. */
  readonly isAwake?: boolean;
}

/** How often silence is looked for, in parts of the shortest silence that means something. */
const LOOKS = 4;
/** A silent device is asked this many looks before its limit. It is more than one, as a look may be late. */
const ASKED_LOOKS = 1.25;
/**
 * A sleeper is back asleep after the first time. An awake board reports its resources within the second. That
 * report comes just under a minute after a reading that is sent every five minutes, as is the default.
 */
export const AWAKE_MS = { after: 50_000, within: 900_000 };
const ANSWER_MS = 2000;
/**
 * Each answer triples the time until the next question, so the pause before an answer counts only up to this.
 * An idle board is then asked every 75 minutes, and one that reports each hour is not asked at all.
 */
const ASKED_PAUSE_MS_MAX = 1_500_000;
const NEVER = Number.NEGATIVE_INFINITY;

export class PresenceBoard {
  readonly #clock: Clock;
  readonly #silenceMs: number;
  readonly #onChange: (device: string, state: DeviceState) => void;
  readonly #onOverdue: ((device: string) => void) | undefined;
  readonly #devices = new Map<string, Presence>();
  /** Devices whose silence means something sooner or later than others'. */
  readonly #silences = new Map<string, number>();
  readonly #free = new Set<string>();
  readonly #stop: Dispose;
  #online = 0;

  constructor(options: {
    readonly clock: Clock;
    readonly silenceMs: number;
    readonly onChange: (device: string, state: DeviceState) => void;
    /** Called shortly before a silent device goes offline, so that it can be asked for a sign of life. */
    readonly onOverdue?: (device: string) => void;
  }) {
    this.#onOverdue = options.onOverdue;
    this.#clock = options.clock;
    this.#silenceMs = options.silenceMs;
    this.#onChange = options.onChange;
    this.#stop = every(
      this.#silenceMs / LOOKS,
      this.#clock,
      () => this.#look(),
      () => this.#dueMs(),
    );
  }

  get onlineCount(): number {
    return this.#online;
  }

  state(device: string): DeviceState {
    return this.#devices.get(device)?.state ?? "unknown";
  }

  /** `isFromApp` is true for a reading or another message that the gateway cannot ask for. */
  heard(device: string, isFromApp = false): void {
    const presence = this.#devices.get(device);
    const nowMs = this.#clock.monotonicMs();
    if (presence === undefined)
      this.#devices.set(device, { state: "unknown", heardMs: nowMs, isGone: false, rhythm: new Rhythm() });
    else {
      const [pauseMs, isAnswer] = [nowMs - presence.heardMs, nowMs - (presence.askedMs ?? NEVER) < ANSWER_MS];
      if (presence.state === "online")
        presence.rhythm.add(isAnswer ? Math.min(pauseMs, ASKED_PAUSE_MS_MAX) : pauseMs);
      else if (!presence.isGone)
        presence.rhythm.addMissed(pauseMs, presence.heardMs - (presence.cameMs ?? 0));
      // A sleeper may wake by itself just when it is asked, and its app then sends something.
      if (isAnswer) presence.answeredMs = isFromApp ? NEVER : nowMs;
      if (isFromApp) presence.askedMs = NEVER;
      presence.heardMs = nowMs;
      presence.isGone = false;
      presence.beforeCutOff = undefined;
    }
    if (presence?.state !== "online") this.#set(device, "online");
  }

  /** Takes a sign of life that says nothing about the device's rhythm. */
  alive(device: string): void {
    const presence = this.#devices.get(device);
    if (presence && this.#clock.monotonicMs() - presence.heardMs > AWAKE_MS.after)
      presence.awakeMs = this.#clock.monotonicMs();
    if (presence?.state === "online") presence.aliveMs = this.#clock.monotonicMs();
    else if (presence?.isGone === false) this.heard(device);
  }

  /** The device's last will, or its own word. Only a device that was heard can be offline. */
  hint(device: string, word: string): void {
    const presence = this.#devices.get(device);
    // A device that is offline already: this may be our own word.
    if (word !== "offline" || presence?.state !== "online") return;
    presence.isGone = true;
    this.#set(device, "offline");
  }

  /** The last that is known of one that has not been heard: a retained word of its last will. */
  wasGone(device: string): void {
    const known = this.#devices.get(device);
    if (known !== undefined) {
      known.beforeCutOff = undefined;
      return this.hint(device, "offline");
    }
    this.#devices.set(device, { state: "unknown", heardMs: NEVER, isGone: true, rhythm: new Rhythm() });
    this.#set(device, "offline");
  }

  /** The device's bridge went offline or came back. Its return undoes only what its going has done. */
  bridged(device: string, isUp: boolean): void {
    const before = this.state(device);
    if (!isUp && before !== "offline") this.wasGone(device);
    const presence = this.#devices.get(device);
    if (presence === undefined) return;
    if (!isUp && before !== "offline") presence.beforeCutOff = before;
    if (!isUp || presence.beforeCutOff === undefined) return;
    // Its silence counts from its own last message, if this gateway has had one.
    if (presence.beforeCutOff === "unknown") presence.heardMs = this.#clock.monotonicMs();
    presence.beforeCutOff = undefined;
    presence.isGone = false;
    this.#set(device, "online");
  }

  lastHeard(device: string): Heard | undefined {
    const presence = this.#devices.get(device);
    if (presence === undefined || presence.heardMs === NEVER) return undefined;
    return {
      atMs: presence.heardMs,
      ...(Number(presence.aliveMs) > presence.heardMs && { aliveMs: Number(presence.aliveMs) }),
      limitMs: this.#limitMs(device, presence),
      hasRhythm: presence.rhythm.isKnown,
      ...(this.#free.has(device) && Number.isFinite(this.#silences.get(device)) && { isStated: true }),
      ...(isAwake(presence) && { isAwake: true }),
    };
  }

  /** Nothing that is sent to it now arrives. One that is only silent may well be there. */
  isGone(device: string): boolean {
    return this.#devices.get(device)?.isGone ?? false;
  }

  /** After which silence this device is offline; Infinity for one that only says when something changes. */
  setSilence(device: string, silenceMs: number): void {
    this.#silences.set(device, silenceMs);
  }

  /** It speaks when something changes, and says nothing when it goes. */
  setFree(device: string): void {
    this.#free.add(device);
  }

  /** Somebody else looks after it from now on, and says what it is. */
  leave(device: string): void {
    if (this.#devices.get(device)?.state === "online") this.#online -= 1;
    this.#devices.delete(device);
  }

  close(): void {
    this.#stop();
  }

  #set(device: string, state: DeviceState): void {
    const presence = this.#devices.get(device);
    if (presence === undefined || presence.state === state) return;
    if (state === "online") this.#online += 1;
    else if (presence.state === "online") this.#online -= 1;
    if (state === "online") presence.cameMs = this.#clock.monotonicMs();
    presence.state = state;
    this.#onChange(device, state);
  }

  #limitMs(device: string, { rhythm }: Presence): number {
    return this.#silences.get(device) ?? rhythm.silenceMs(this.#silenceMs, this.#free.has(device));
  }

  /** Returns when the first device must be asked for a sign of life. */
  #dueMs(): number {
    let dueMs = Number.POSITIVE_INFINITY;
    for (const [device, presence] of this.#devices) {
      const askMs =
        presence.heardMs + this.#limitMs(device, presence) - (ASKED_LOOKS * this.#silenceMs) / LOOKS;
      dueMs = Math.min(dueMs, presence.state === "online" ? askMs : dueWhile(isAwake(presence)));
    }
    return dueMs;
  }

  #look(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [device, presence] of this.#devices) {
      const isOnline = presence.state === "online";
      if (!isOnline && (presence.isGone || !isAwake(presence))) continue;
      const silentMs = nowMs - Math.max(presence.heardMs, presence.aliveMs ?? NEVER);
      const leftMs = this.#limitMs(device, presence) - silentMs;
      // A question can get lost, so an awake board is asked again after pauses that double.
      const isDue = isOnline
        ? leftMs <= (ASKED_LOOKS * this.#silenceMs) / LOOKS
        : nowMs - (presence.askedMs ?? NEVER) >= -leftMs / 2;
      if (isOnline && leftMs <= 0) this.#set(device, "offline");
      else if (isDue) {
        presence.askedMs = nowMs;
        this.#onOverdue?.(device);
      }
    }
  }
}

function isAwake({ awakeMs = NEVER, answeredMs = NEVER, heardMs }: Presence): boolean {
  return Math.max(awakeMs, answeredMs) > heardMs - AWAKE_MS.within;
}
