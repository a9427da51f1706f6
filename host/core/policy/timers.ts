/**
 * One timer wheel for all policies that wait on a clock: a timeout that is started and stopped costs two
 * calls into the core instead of a timer of the platform, of which one at a time is armed, for what is due
 * next.
 *
 * The alarm keeps the process alive while timers run. It is left armed when the last one stops, since the
 * next call of the same turn would arm it again, and taken away when the turn is over and still none runs.
 *
 * Where the clock is read once a turn of the event loop, a timer counts from its turn's end: what it waits
 * for cannot come before, and by the time of the turn's begin a call that is made late in a busy turn would
 * have no time at all. Timers are taken as if turns were short, and those of a long one run on when they are
 * due.
 */
import { type Core, checkHandle } from "../core.ts";
import { heldFor } from "../forgotten.ts";
import { giveRegion, type Region, takeRegion } from "../regions.ts";
import { type CallContext, within } from "./context.ts";
import { exactMs, type PolicyClock, type Turn } from "./policy.ts";

const CAPACITY = 64;
/** What a step of the wheel stands for. */
const TICK_MS = 1.024;
const LINK_MASK = 0xf_ffff;
/** A turn that is not long: timers may be early by so much. */
const TURN_MS = 2;

export class PolicyTimers {
  readonly #core: Core;
  readonly #clock: PolicyClock;
  readonly #wheel: number;
  /** The region in use, in a list that is given to whoever frees it. */
  readonly #memory: [Region];
  #capacity = CAPACITY;
  /** By tag. */
  readonly #calls: ((() => void) | undefined)[] = [];
  readonly #contexts: CallContext[] = [];
  readonly #turns: (Turn | undefined)[] = [];
  readonly #delaysMs: number[] = [];
  /** What start() gave. */
  readonly #timers: number[] = [];
  /** Timers that run on: what start() gave, and what the wheel knows them by now. */
  readonly #runOn = new Map<number, number>();
  readonly #freeTags: number[] = [];
  /** By place in the wheel. */
  readonly #tags: number[] = [];
  #running = 0;
  #alarm: (() => void) | undefined;
  #alarmMs = Number.POSITIVE_INFINITY;
  #isIdleChecked = false;

  constructor(core: Core, clock: PolicyClock) {
    this.#core = core;
    this.#clock = clock;
    this.#memory = [takeRegion(core, core.raw.wheelBytes(CAPACITY))];
    this.#wheel = checkHandle(
      core.raw.wheelCreate(CAPACITY, this.#memory[0].at, exactMs(clock)),
      "The timer wheel could not be created.",
    );
    heldFor(this, core, { handles: { wheelFree: this.#wheel }, regions: this.#memory });
  }

  get running(): number {
    return this.#running;
  }

  /**
   * Calls once, `delayMs` from now, some 2 ms early or late at most. A timer above 0 for stop(). Without a
   * context it runs in any: for what settles a promise alone, whose listeners have their own.
   */
  start(delayMs: number, call: () => void, context?: CallContext): number {
    const nowMs = this.#clock.monotonicMs();
    const tag = this.#freeTags.pop() ?? this.#calls.length;
    this.#calls[tag] = call;
    this.#contexts[tag] = context;
    this.#turns[tag] = this.#clock.turn?.();
    this.#delaysMs[tag] = delayMs;
    const timer = this.#add(tag, delayMs, nowMs);
    this.#timers[tag] = timer;
    return timer;
  }

  #add(tag: number, delayMs: number, nowMs: number): number {
    if (this.#running === this.#capacity) this.#grow();
    const timer = this.#core.raw.wheelAdd(this.#wheel, delayMs, tag, nowMs);
    this.#tags[timer & LINK_MASK] = tag;
    this.#running += 1;
    const dueMs = Math.ceil((nowMs + delayMs) / TICK_MS) * TICK_MS;
    if (dueMs < this.#alarmMs) this.#arm(dueMs, nowMs);
    return timer;
  }

  /** False when it is not running any more. */
  stop(timer: number): boolean {
    if (this.#core.raw.wheelCancel(this.#wheel, timer) !== 0) {
      const now = this.#runOn.get(timer);
      return now !== undefined && this.#runOn.delete(timer) && this.stop(now);
    }
    this.#release(this.#tags[timer & LINK_MASK] ?? 0);
    if (this.#running === 0 && !this.#isIdleChecked) this.#checkIdle();
    return true;
  }

  #release(tag: number): void {
    this.#calls[tag] = undefined;
    this.#contexts[tag] = undefined;
    this.#turns[tag] = undefined;
    if (this.#runOn.size > 0) this.#runOn.delete(this.#timers[tag] ?? 0);
    this.#freeTags.push(tag);
    this.#running -= 1;
  }

  #grow(): void {
    const { raw } = this.#core;
    const larger = takeRegion(this.#core, raw.wheelBytes(this.#capacity * 2));
    checkHandle(
      raw.wheelGrow(this.#wheel, this.#capacity * 2, larger.at) + 1,
      "Too many timers are running at once.",
    );
    giveRegion(this.#core, this.#memory[0]);
    this.#memory[0] = larger;
    this.#capacity *= 2;
  }

  #arm(atMs: number, nowMs: number): void {
    this.#alarm?.();
    this.#alarmMs = atMs;
    this.#alarm = this.#clock.alarm(Math.max(0, atMs - nowMs), () => this.#tick());
  }

  #disarm(): void {
    this.#alarm?.();
    this.#alarm = undefined;
    this.#alarmMs = Number.POSITIVE_INFINITY;
  }

  #tick(): void {
    this.#alarm = undefined;
    this.#alarmMs = Number.POSITIVE_INFINITY;
    const { raw } = this.#core;
    const nowMs = exactMs(this.#clock);
    for (let tag = raw.wheelPop(this.#wheel, nowMs); tag >= 0; tag = raw.wheelPop(this.#wheel, nowMs)) {
      if (this.#runsOn(tag, nowMs)) continue;
      const call = this.#calls[tag];
      const context = this.#contexts[tag];
      this.#release(tag);
      if (call !== undefined) within(context, call);
    }
    const nextMs = raw.wheelNextMs(this.#wheel);
    if (nextMs !== Number.POSITIVE_INFINITY && nextMs < this.#alarmMs) this.#arm(nextMs, nowMs);
  }

  /** Whether the timer's turn was a long one that leaves it time. */
  #runsOn(tag: number, nowMs: number): boolean {
    const turn = this.#turns[tag];
    if (turn === undefined) return false;
    this.#turns[tag] = undefined;
    const endedMs = turn.endedMs ?? nowMs;
    const leftMs = endedMs + (this.#delaysMs[tag] ?? 0) - nowMs;
    if (endedMs - turn.beganMs <= TURN_MS || leftMs <= 0) return false;
    // The wheel has given it up, and gives it another number.
    this.#running -= 1;
    this.#runOn.set(this.#timers[tag] ?? 0, this.#add(tag, leftMs, nowMs));
    return true;
  }

  #checkIdle(): void {
    this.#isIdleChecked = true;
    this.#clock.alarm(
      0,
      () => {
        this.#isIdleChecked = false;
        if (this.#running === 0) this.#disarm();
      },
      { background: true },
    );
  }
}

const timersOfCore = new WeakMap<Core, WeakMap<PolicyClock, PolicyTimers>>();

/** The one of this core and clock. */
export function timersOf(core: Core, clock: PolicyClock): PolicyTimers {
  const byClock = timersOfCore.get(core) ?? new WeakMap<PolicyClock, PolicyTimers>();
  timersOfCore.set(core, byClock);
  const timers = byClock.get(clock) ?? new PolicyTimers(core, clock);
  byClock.set(clock, timers);
  return timers;
}

/** Waits, unless the call is given up: then it rejects with the reason. */
export function pause(
  timers: PolicyTimers,
  delayMs: number,
  call: {
    readonly isAborted: boolean;
    readonly reason: unknown;
    onAbort(listener: (reason: unknown) => void): () => void;
  },
): Promise<void> {
  return new Promise((resolve, reject) => {
    if (call.isAborted) {
      reject(call.reason);
      return;
    }
    const timer = timers.start(delayMs, () => {
      forget();
      resolve();
    });
    const forget = call.onAbort((reason) => {
      timers.stop(timer);
      reject(reason);
    });
  });
}
