/**
 * The one owner of time on a board. The system believes whatever a gateway says, but a gateway's clock can be hours off,
 * for example after a power cut of a computer without a clock battery. A schedule would then repeat or skip its times.
 *
 * So the board counts on from its own time, by its uptime and its clock chip, and weighs each time that it is offered:
 *
 *   the gateway's clock is   and is within two minutes   and is further off
 *   synchronised             The board follows.          The board follows.
 *   of unknown quality       The board follows.          The board follows once the new time has lasted as long as its
 *                                                        own had, and at most a day. A firm time counts as a day.
 *   not synchronised         A firm time stays. Any other is treated as in the row above.
 *
 * A time is *firm* if it comes from the clock chip, or from a synchronised gateway. Each time is held as its *origin*,
 * which is what that clock showed at uptime 0. The result is what `wallMs()`, `Date` and the local clocks show.
 */
import * as sdk from "tardigrade/firmware";
import { appOriginMs, keepOrigin, systemOriginMs } from "../library/primitives";
import { Packet, TIME } from "./app-data.ts";
import { CONTENTS_AT, numberAt, onRequest } from "./requests.ts";

/** These are places in CLOCK_QUALITIES of protocols/app-data.ts. */
const UNKNOWN = 0;
const SYNCHRONISED = 1;
const UNSYNCHRONISED = 2;
const TIME_BYTES = 6;

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 86_400_000;
const TOLERANCE_MS = 120_000;
/** Two readings of one origin differ by less than this, through rounding and the time that a call takes. */
const BLUR_MS = 5;
/** A slower answer says too little about the time. */
const ANSWER_MS_MAX = 10_000;
/** A gateway has so long after a start to contradict the clock chip. */
const CONNECT_MS = 600_000;
/** 1 January 2020. A clock that shows an earlier time has never been set. */
const SET_MS_MIN = 1_577_836_800_000;

export interface ClockChip {
  read(): number | undefined;
  write(ms: number): boolean;
}

let shared: TimeKeeper | undefined;

export function timeKeeper(): TimeKeeper {
  shared ??= new TimeKeeper();
  return shared;
}

export class TimeKeeper {
  /** It is 0 until a gateway has offered a time. Until then, the app's `setClock()` counts. */
  private originMs = 0;
  /** The uptime at which the board took its present time. */
  private sinceMs = 0;
  private source: "gateway" | "chip" | "synchronised" = "gateway";
  /** The gateway's time, while the board does not follow it. */
  private rival: { readonly originMs: number; readonly sinceMs: number; isReported: boolean } | undefined =
    undefined;
  /** The system's origin at the last look. A new one means that a gateway has spoken. */
  private toldOriginMs = 0;
  /** What the gateway last said about its clock. */
  private quality = UNKNOWN;
  private question = 0;
  private askedMs = -HOUR_MS;
  private chip: ClockChip | undefined = undefined;
  private chipDueMs = MINUTE_MS;
  /** Whether the board has followed a gateway since it last compared its time with the chip. */
  private hasFollowed = false;
  private timer = 0;

  constructor() {
    onRequest(TIME, 0, (message) => this.takeAnswer(message));
    this.setOrigin(0);
    this.wakeIn(100);
  }

  /** Whether the time is sure enough to conclude that a date in flash, which lies in its future, was wrong. */
  get isCertain(): boolean {
    if (this.originMs === 0) return this.source !== "chip" || uptimeMs() >= CONNECT_MS;
    return (
      this.source === "synchronised" || (this.rival === undefined && uptimeMs() - this.sinceMs >= DAY_MS)
    );
  }

  /** Starts from the chip's time, and keeps the chip right from now on. */
  useChip(chip: ClockChip): void {
    this.chip = chip;
    this.followChip(chip.read());
    // After a restart of the app alone, the system already has a gateway's time, which must be weighed again.
    this.toldOriginMs = 0;
    this.look();
  }

  /** Weighs what the gateway has said since the last look. Call it before a decision that depends on the time. */
  look(): void {
    const toldMs = systemOriginMs();
    if (toldMs === 0 || isNear(toldMs, this.toldOriginMs, BLUR_MS)) return;
    this.toldOriginMs = toldMs;
    const isFirst = this.originMs === 0;
    // The system shows the app's own time only while it has none of a gateway.
    if (isNear(toldMs, appOriginMs(), BLUR_MS)) return this.setOrigin(isFirst ? 0 : toldMs);
    // A gateway that was synchronised at its last answer may have restarted since.
    this.weigh(toldMs, this.quality === SYNCHRONISED ? UNKNOWN : this.quality);
    if (isFirst || this.rival?.sinceMs === uptimeMs()) this.askSoon();
  }

  private weigh(offeredMs: number, quality: number): void {
    if (this.originMs === 0 && this.source === "chip") this.setOrigin(appOriginMs());
    const isFirm = this.source !== "gateway";
    const isDistrusted = isFirm && quality === UNSYNCHRONISED;
    if (!isNear(offeredMs, this.originMs, TOLERANCE_MS)) {
      const nowMs = uptimeMs();
      if (this.rival === undefined || !isNear(offeredMs, this.rival.originMs, TOLERANCE_MS))
        this.rival = { originMs: offeredMs, sinceMs: nowMs, isReported: false };
      const { sinceMs } = this.rival;
      const hasLasted = nowMs - sinceMs >= (isFirm ? DAY_MS : Math.min(sinceMs - this.sinceMs, DAY_MS));
      const isUnset = this.originMs < SET_MS_MIN;
      if (!(isUnset || quality === SYNCHRONISED || (hasLasted && !isDistrusted && offeredMs >= SET_MS_MIN)))
        return;
      this.source = "gateway";
      this.sinceMs = sinceMs;
      this.chipDueMs = 0;
      // The next question shows the gateway that the two agree.
      this.askSoon();
    } else {
      if (this.rival !== undefined) this.askSoon();
      this.rival = undefined;
      this.hasFollowed = false;
      if (isDistrusted) return;
    }
    if (quality === SYNCHRONISED) this.source = "synchronised";
    this.rival = undefined;
    this.hasFollowed = true;
    this.setOrigin(offeredMs);
  }

  private tick(): void {
    this.look();
    const nowMs = uptimeMs();
    const { rival } = this;
    if (nowMs >= this.chipDueMs) this.compareChip();
    if (this.rival !== undefined || nowMs - this.askedMs >= HOUR_MS) this.ask();
    if (rival !== undefined && !rival.isReported && nowMs - rival.sinceMs >= MINUTE_MS) {
      rival.isReported = true;
      sdk.reportError(
        sdk.TIME_DISPUTED,
        "clock",
        Math.abs(rival.originMs - this.originMs) / 1000,
        sdk.WARNING,
      );
    }
    // The pauses double after a start, so that a wrong chip is corrected soon after the board connects.
    const pauseMs = Math.min(nowMs, rival !== undefined || sdk.wallMs() === 0 ? MINUTE_MS : HOUR_MS);
    this.wakeIn(Math.min(pauseMs, this.chipDueMs - nowMs));
  }

  /** The chip drifts less than the uptime, so it is corrected only by what a gateway has just said. */
  private compareChip(): void {
    const { chip } = this;
    const boardMs = sdk.wallMs();
    const isSet = boardMs >= SET_MS_MIN;
    this.chipDueMs = uptimeMs() + (isSet ? HOUR_MS : MINUTE_MS);
    if (chip === undefined) return;
    const chipMs = chip.read() ?? 0;
    // A chip that has jumped away from a synchronised time is the one that is wrong.
    const isWrong = this.source === "synchronised" && !isNear(chipMs, boardMs, TOLERANCE_MS);
    if (chipMs >= SET_MS_MIN && !(isSet && (this.hasFollowed || isWrong))) this.followChip(chipMs);
    else if (isSet && !isNear(chipMs, boardMs, 2000)) chip.write(boardMs);
    this.hasFollowed = false;
  }

  private followChip(ms: number | undefined): void {
    if (ms === undefined || sdk.setClock(ms) < 0) return;
    if (this.source === "gateway") this.source = "chip";
    if (this.originMs !== 0) this.setOrigin(appOriginMs());
  }

  /** Tells the gateway the board's time, and asks for its own. */
  private ask(): void {
    const packet = new Packet(TIME, 2 + TIME_BYTES);
    this.question = (this.question + 1) & 0xff;
    packet.addByte(this.question);
    for (let at = 0, rest = sdk.wallMs(); at < TIME_BYTES; at += 1, rest /= 256) packet.addByte(rest & 0xff);
    if (packet.send()) this.askedMs = uptimeMs();
  }

  private takeAnswer(message: Uint8Array): void {
    if (message[CONTENTS_AT] !== this.question || uptimeMs() - this.askedMs > ANSWER_MS_MAX) return;
    this.quality = message[CONTENTS_AT + 1];
    // Whatever the system has heard so far is older than this answer.
    this.toldOriginMs = systemOriginMs();
    this.weigh(numberAt(message, CONTENTS_AT + 2, TIME_BYTES) - uptimeMs(), this.quality);
    if (this.rival !== undefined) this.wakeIn(MINUTE_MS);
  }

  private askSoon(): void {
    this.askedMs = -HOUR_MS;
    this.wakeIn(1);
  }

  private setOrigin(originMs: number): void {
    this.originMs = originMs;
    keepOrigin(originMs);
  }

  private wakeIn(ms: number): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.tick(), Math.ceil(ms));
  }
}

function uptimeMs(): number {
  return sdk.now() / 1000;
}

function isNear(oneMs: number, otherMs: number, withinMs: number): boolean {
  return Math.abs(oneMs - otherMs) < withinMs;
}
