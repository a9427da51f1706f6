/** Groups of boards. These are the values that all boards of a group have in common. */
import { declareShared, lastSlot, readShared, setFactBit } from "../../library/primitives";
import { refuseValue, WAITING } from "../app-data.ts";
import { type Listeners, noteChange, notifyAll, withListener } from "../changes.ts";
import { Scale } from "../scale.ts";
import { checkInitial, followDesired, type Options, reportRefusal, ShadowEntry } from "../shadow-entry.ts";
import { announceSaved, announceText, IS_SHARED, refuseSaved } from "../versions.ts";
import { ADD, READ, type Requests, SET } from "./requests.ts";
import { addDependent, digestOfName, has, IS_STRANDED, presentBits } from "./summary.ts";

const SAVE_EVERY_MS = 600_000;

/** A setting that a change on any board, by the app or by a user, changes on all. */
export interface SharedSetting<Value> {
  /** The latest confirmed value that this board knows of. It is old while the board is cut off. */
  readonly value: Value;
  /**
   * Gives true when a majority has the value in flash. It gives false for a refused value, and after 15 s without a
   * confirmation. In that case, the change may still take effect.
   */
  set(value: Value): Promise<boolean>;
  /** Gives a value that includes every change confirmed before the call, or undefined after 15 s without a majority. */
  fetch(): Promise<Value | undefined>;
  /** Adds a listener for each change. It is not called at the start. */
  onChange(listener: (value: Value) => void): void;
}

/** A sum that all boards add to, such as run hours. It begins at 0. */
export interface SharedTotal {
  /** The confirmed sum, and what this board has added since. */
  readonly value: number;
  /** The confirmed sum alone. It survives the loss of all power. */
  readonly saved: number;
  /** Adds an amount, which is saved within ten minutes. NaN and the infinities change nothing, and are reported as ARGUMENT. */
  add(amount: number): void;
  /** Saves now, and gives whether that was confirmed within 15 s. If not, the board keeps trying. No amount counts twice. */
  save(): Promise<boolean>;
  /** Works like a shared setting's `fetch()`, for `saved`. */
  fetch(): Promise<number | undefined>;
}

export class GroupSetting implements SharedSetting<boolean | number> {
  value: boolean | number;
  private readonly digest: number;
  private readonly entry: ShadowEntry;
  private readonly slot: number;
  private listeners: Listeners | undefined = undefined;
  private hasChanged = false;
  /** The gateway repeats what it wants until the board reports it. */
  private asked: boolean | number | undefined = undefined;

  constructor(
    private readonly requests: Requests,
    name: string,
    private readonly initial: boolean | number,
    options: Options | undefined,
  ) {
    this.digest = declare(name);
    this.entry = new ShadowEntry(name, initial, options, true);
    this.slot = lastSlot();
    checkInitial(this.entry, initial);
    this.value = initial;
    // The group's value stands, so the gateway must not repeat an older decision to a board that has restarted.
    setFactBit(this.slot, true);
    followDesired(this);
    addDependent(this);
    this.takeShared();
    this.hasChanged = false;
    this.checkSaved();
  }

  /** The boards of a group run different versions during a rollout, so none of them can convert what they share. */
  private checkSaved(): void {
    const { name, options } = this.entry;
    announceSaved(name, undefined);
    announceText(IS_SHARED, name);
    const unit = options?.unit;
    const scale = unit === undefined ? undefined : new Scale(name, unit).open(true);
    const shared = readShared(this.digest, +this.initial);
    if (shared !== +this.value || scale?.converts || scale?.isForeign) refuseSaved(name, shared || Infinity);
  }

  async set(value: boolean | number): Promise<boolean> {
    const { entry, requests } = this;
    if (typeof value === typeof this.initial && entry.accepts(value))
      return requests.admits(SET, entry.name) && (await requests.send(SET, this.digest, +value));
    reportRefusal(entry.name);
    return false;
  }

  async fetch(): Promise<boolean | number | undefined> {
    return (await isCurrent(this.requests, this.entry.name)) ? this.value : undefined;
  }

  onChange(listener: (value: boolean | number) => void): void {
    this.listeners = withListener(this.listeners, listener as (value: unknown) => void);
  }

  /** The board shows the old value until the group has confirmed the new one. */
  takeDesired(): void {
    const { entry, value } = this;
    const desired = entry.read() as boolean | number;
    if (desired === value) return;
    if (!entry.accepts(desired)) entry.refuse(desired, value);
    else if (isCutOff())
      refuseValue(entry.name, "The group has no majority. Check its boards and their line.", desired, value);
    else if (desired !== this.asked) void this.setDesired(desired);
    entry.report(value);
  }

  notify(): void {}

  update(): void {}

  /** The app's `check` runs here, so this is not part of update(). */
  announce(): void {
    this.takeShared();
    if (!this.hasChanged) return;
    this.hasChanged = false;
    noteChange();
    const { listeners } = this;
    if (listeners !== undefined) notifyAll(listeners, this.value);
  }

  /** A value that this version of the app refuses stays in the group, for the boards that accept it. */
  private takeShared(): void {
    const shared = readShared(this.digest, +this.initial);
    const value = typeof this.initial === "boolean" ? shared !== 0 : shared;
    if (value === this.value || !this.entry.accepts(value)) return;
    this.value = value;
    this.hasChanged = true;
    this.entry.report(value);
  }

  private async setDesired(desired: boolean | number): Promise<void> {
    this.asked = desired;
    setFactBit(WAITING + this.slot, true);
    const isConfirmed = await this.set(desired);
    if (this.asked !== desired) return;
    this.asked = undefined;
    setFactBit(WAITING + this.slot, false);
    if (!isConfirmed)
      refuseValue(this.entry.name, "The group has not confirmed it. Try again later.", desired, this.value);
  }
}

export class GroupTotal implements SharedTotal {
  private readonly digest: number;
  private unsent = 0;
  /** The amount of the request that is under way. */
  private sent = 0;
  private sending: Promise<boolean> | undefined = undefined;

  constructor(
    private readonly requests: Requests,
    private readonly name: string,
  ) {
    this.digest = declare(name);
    setInterval(() => {
      if (requests.hasSpareChanges) this.send();
    }, SAVE_EVERY_MS);
  }

  get value(): number {
    return this.saved + this.sent + this.unsent;
  }

  get saved(): number {
    return readShared(this.digest, 0);
  }

  add(amount: number): void {
    if (Number.isFinite(amount)) this.unsent += amount;
    else reportRefusal(this.name);
  }

  async save(): Promise<boolean> {
    if (this.sending !== undefined && !(await this.sending)) return false;
    this.send();
    return this.sending === undefined ? this.unsent === 0 : await this.sending;
  }

  async fetch(): Promise<number | undefined> {
    return (await isCurrent(this.requests, this.name)) ? this.saved : undefined;
  }

  private send(): void {
    if (this.unsent === 0 || this.sending !== undefined || !this.requests.admits(ADD, this.name)) return;
    this.sent = this.unsent;
    this.unsent = 0;
    this.sending = this.requests.send(ADD, this.digest, this.sent, () => {
      this.sent = 0;
      this.sending = undefined;
    });
  }
}

/** A board that only waits for a takeover, or for its vote, is not cut off. */
function isCutOff(): boolean {
  const present = presentBits();
  return has(IS_STRANDED) || (present & (present - 1)) === 0;
}

function isCurrent(requests: Requests, name: string): Promise<boolean> | false {
  return requests.admits(READ, name) && requests.send(READ, 0, 0);
}

function declare(name: string): number {
  const digest = digestOfName(name);
  if (declareShared(digest)) return digest;
  throw new RangeError("A group can have eight settings and totals, each with a name of its own.");
}
