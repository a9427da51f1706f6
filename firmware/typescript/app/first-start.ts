/**
 * Keeps the loads of a new board safe until it has its settings. Such a board cannot know whether it replaces another, so
 * it asks its gateway. protocols/app-data.ts draws the messages.
 *
 *   NEW ── "start", or an hour without an answer ──► IN_SERVICE
 *    │                                                 │    ▲
 *    └─────────── "wait" ──► REPLACING ◄── "wait" ─────┘    │
 *                                └────────── "start" ───────┘
 *
 * A NEW board may have no gateway, so it waits only for PATIENCE_MS after each start. A REPLACING board waits until it is
 * told to start. The gateway restarts the app before that, so nothing that the app has derived from its defaults remains.
 *
 * A duty cycle puts off its first work until the wait is over, or for two minutes. At later wake-ups the radio is off,
 * so a NEW board does not wait then. A REPLACING board goes on sleeping with safe loads, and asks when it connects.
 *
 * The loads also wait while an app that was flashed by cable cannot use a saved value, because it has no trial to fail. That
 * wait is not saved, since each start finds the value again.
 *
 * Later versions must read the saved entry. Its name is "#start", and its value is the number of the state. A board that has
 * other saved values, but not this one, has been in service with an app of 0.7.0 or earlier.
 */
import * as sdk from "tardigrade/firmware";
import {
  announce,
  canSleep,
  floatFromBits,
  hasDutyCycle,
  hasSettings,
  runningRelease,
} from "../library/primitives";
import { PACKET_BYTES_MAX, Packet } from "./app-data.ts";
import { CONTENTS_AT, numberAt, onRequest } from "./requests.ts";
import { loadValue, SavedValue, wasAnyFound } from "./saved-value.ts";

const UNSAVED = -1;
const NEW = 0;
const IN_SERVICE = 1;
const REPLACING = 2;

export const START = 10;
/** With this answer, a console lets the board start, and leaves it NEW. The other answers are states. */
const ONLY_NOW = 3;
const AMOUNT = 11;
const UNFIT = 12;

/** As in sdk/announce.ts. */
const USES_LOAD_THAT_CANNOT_WAIT = 25;

const PATIENCE_MS = 30_000;
/** A spare that is flashed and tried at a bench runs for less than this. */
const SERVICE_MS = 3_600_000;
/** The pause between two questions doubles up to the longest. */
const FIRST_PAUSE_MS = 10;
const PAUSE_MS_MAX = 1000;
/** The connection of a duty cycle is short, and begins within this time after its work. */
const JOINING_US = 25_000_000;

interface Waiter {
  /** It is called when the wait begins or ends. */
  followWait(): void;
}

/** A daily amount, which goes on from what the old board has given today. */
interface Heir {
  describe(packet: Packet): void;
  inherit(ticket: number, amount: number): void;
}

interface Chain<Item> {
  readonly item: Item;
  readonly before: Chain<Item> | undefined;
}

let shared: FirstStart | undefined;
let isWaiting = false;
/** The number of saved values that the app cannot use, and that nobody has set again. */
let unfitCount = 0;
let waiters: Chain<Waiter> | undefined;
let heirs: Chain<Heir> | undefined;

export function waitsForSettings(): boolean {
  return mayWait() && (unfitCount > 0 || (isWaiting && !shared?.hasServed));
}

/** Call it when a saved value has given way to its default. Returns whether countUnfit(-1) is due when it is set again. */
export function waitForValue(): boolean {
  if (!mayWait() || runningRelease() !== 0) return false;
  countUnfit(1);
  return true;
}

export function countUnfit(more: number): void {
  unfitCount = Math.max(unfitCount + more, 0) | 0;
  // An app without loads has no `shared`, and so needs no timer and no heap for this.
  shared?.followUnfit();
}

export function addWaiter(item: Waiter): void {
  if (mayWait()) {
    shared ??= new FirstStart();
    waiters = { item, before: waiters };
  } else if (hasSettings()) announce(USES_LOAD_THAT_CANNOT_WAIT, 0);
}

export function addHeir(item: Heir): void {
  if (mayWait()) {
    shared ??= new FirstStart();
    heirs = { item, before: heirs };
  } else announce(USES_LOAD_THAT_CANNOT_WAIT, 0);
}

/** Ends the wait for a person at the board. A gateway that still has settings for it makes it wait again. */
export function endWait(): void {
  if (!mayWait()) return;
  countUnfit(-unfitCount);
  shared?.take(IN_SERVICE);
}

/** Returns whether a duty cycle must stay connected before it works. */
export function waitsForGateway(): boolean {
  return mayWait() && isWaiting && !shared?.hasServed;
}

/** A duty cycle calls this at a wake-up that is no start. */
export function skipPatience(): void {
  shared?.skipPatience();
}

/** A duty cycle calls this when it may be about to connect. */
export function askSoon(): void {
  shared?.askSoon();
}

/** An app that sleeps by itself would act, and sleep again, before the answer has come. The build refuses its loads. */
function mayWait(): boolean {
  return hasSettings() && (!canSleep() || hasDutyCycle());
}

class FirstStart {
  private state: number;
  private readonly saved: SavedValue;
  private pauseMs = FIRST_PAUSE_MS;
  private waitedMs = 0;
  private timer = 0;
  private unfitTimer = 0;
  /** Until this uptime, or until an answer, the pauses stay short. */
  private hurriedUs = 0;

  constructor() {
    this.state = (loadValue("#start", UNSAVED) as number) | 0;
    this.saved = new SavedValue("#start", this.state);
    isWaiting = this.state !== IN_SERVICE;
    if (isWaiting) this.askLater();
    onRequest(START, 0, (message) => this.take(message[CONTENTS_AT] | 0));
    onRequest(AMOUNT, 0, takeAmount);
    // Only the gateway knows that somebody has chosen the default, because that changes nothing at the board.
    onRequest(UNFIT, 0, () => countUnfit(-unfitCount));
    if (unfitCount > 0) this.followUnfit();
  }

  followUnfit(): void {
    setTimeout(tellWaiters, 1);
    this.askAboutUnfit();
  }

  get hasServed(): boolean {
    return this.state === UNSAVED && wasAnyFound();
  }

  take(answer: number): void {
    this.state = answer === ONLY_NOW ? Math.max(this.state, NEW) : answer;
    this.saved.save(this.state);
    clearTimeout(this.timer);
    // The gateway may have answered unasked, and the connection of a duty cycle may end before the next pause does.
    const asksNow = this.isHurried;
    if (hasDutyCycle()) this.hurriedUs = 0;
    if (answer === REPLACING && asksNow) this.ask();
    else if (answer === REPLACING) this.askLater();
    // The system dates a change of a switch only outside this callback.
    setTimeout(() => setWaiting(answer === REPLACING), 1);
  }

  skipPatience(): void {
    if (this.state > NEW || !isWaiting) return;
    clearTimeout(this.timer);
    setWaiting(false);
  }

  askSoon(): void {
    this.hurriedUs = sdk.now() + JOINING_US;
    this.pauseMs = FIRST_PAUSE_MS;
    this.askAboutUnfit();
    if (this.state !== REPLACING) return;
    clearTimeout(this.timer);
    this.askLater();
  }

  private get isHurried(): boolean {
    return hasDutyCycle() && sdk.now() < this.hurriedUs;
  }

  private askAboutUnfit(): void {
    clearTimeout(this.unfitTimer);
    if (unfitCount === 0) return;
    this.unfitTimer = setTimeout(
      () => {
        new Packet(UNFIT, 1).send();
        this.askAboutUnfit();
      },
      this.isHurried ? 2 * FIRST_PAUSE_MS : PAUSE_MS_MAX,
    );
  }

  private askLater(): void {
    const { pauseMs } = this;
    this.timer = setTimeout(() => this.ask(), pauseMs);
    this.waitedMs += pauseMs;
    this.pauseMs = this.isHurried ? 2 * FIRST_PAUSE_MS : Math.min(2 * pauseMs, PAUSE_MS_MAX);
  }

  private ask(): void {
    if (this.hasServed) return this.take(IN_SERVICE);
    this.state = Math.max(this.state, NEW);
    this.saved.save(this.state);
    if (this.state === NEW && this.waitedMs >= PATIENCE_MS) {
      this.timer = setTimeout(() => this.take(IN_SERVICE), SERVICE_MS);
      setWaiting(false);
      return;
    }
    const packet = new Packet(START, heirs === undefined ? 1 : PACKET_BYTES_MAX);
    for (let heir = heirs; heir !== undefined; heir = heir.before) heir.item.describe(packet);
    packet.send();
    this.askLater();
  }
}

function setWaiting(waits: boolean): void {
  if (waits === isWaiting) return;
  isWaiting = waits;
  tellWaiters();
}

function tellWaiters(): void {
  for (let waiter = waiters; waiter !== undefined; waiter = waiter.before) waiter.item.followWait();
}

function takeAmount(message: Uint8Array): void {
  let heir = heirs;
  for (let index = message[CONTENTS_AT]; index > 0; index -= 1) heir = heir?.before;
  const at = CONTENTS_AT + 1;
  heir?.item.inherit(
    numberAt(message, at, 4),
    floatFromBits(numberAt(message, at + 8, 4) | 0, numberAt(message, at + 4, 4) | 0, 8),
  );
}
