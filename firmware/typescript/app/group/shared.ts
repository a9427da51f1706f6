/** Groups of boards. These are the settings that all boards of a group have in common. */
import * as sdk from "tardigrade/firmware";
import {
  declareShared,
  lastSlot,
  noteDecision,
  readShared,
  reportLevel,
  reportSwitch,
  setFactBit,
} from "../../library/primitives";
import { refuseValue, WAITING } from "../app-data.ts";
import { type Listeners, noteChange, notifyAll, withListener } from "../changes.ts";
import { Scale } from "../scale.ts";
import { checkInitial, followDesired, type Options, reportRefusal, ShadowEntry } from "../shadow-entry.ts";
import { announceSaved, announceText, IS_SHARED, refuseSaved } from "../versions.ts";
import { waitForGateway } from "./gateway-wait.ts";
import { BURST, BURST_WITH_RESERVE, READ, type Requests, SET } from "./requests.ts";
import { addDependent, digestOfName, HAS_MAJORITY, has } from "./summary.ts";

/** As SWITCH_STATUS in protocols/table.ts has it. */
const SHARED_STATUS = 192;
/** A board that finds its majority has caught up with the earlier changes by then. */
const CATCH_UP_MS = 5000;

let hasSettings = false;
/** Counts the settings for which a person's change waits. */
let waitingCount = 0;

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

export class GroupSetting implements SharedSetting<boolean | number> {
  value: boolean | number;
  private readonly digest: number;
  private readonly entry: ShadowEntry;
  private readonly slot: number;
  private listeners: Listeners | undefined = undefined;
  private hasChanged = false;
  /** The gateway repeats what it wants until the board reports it. */
  private asked: boolean | number | undefined = undefined;
  /** The uptime from which a change is a new one. It is infinite without a majority. */
  private caughtUpMs = Infinity;

  constructor(
    private readonly requests: Requests,
    name: string,
    private readonly initial: boolean | number,
    options: Options | undefined,
  ) {
    this.digest = declareValue(name);
    this.entry = new ShadowEntry(name, initial, options, true);
    this.slot = lastSlot();
    checkInitial(this.entry, initial);
    this.value = initial;
    // The group's value stands, so the gateway must not repeat an older decision to a board that has restarted.
    setFactBit(this.slot, true);
    reportSwitch(this.slot, SHARED_STATUS);
    if (!hasSettings) waitForGateway();
    hasSettings = true;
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
    const { entry } = this;
    if (typeof value === typeof this.initial && entry.accepts(value)) return await this.change(value, BURST);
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
    else if (desired !== this.asked) void this.setDesired(desired);
    entry.report(value);
  }

  notify(): void {}

  update(): void {}

  /** The app's `check` runs here, so this is not part of update(). */
  announce(): void {
    this.caughtUpMs = has(HAS_MAJORITY)
      ? Math.min(this.caughtUpMs, sdk.now() / 1000 + CATCH_UP_MS)
      : Infinity;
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
    // Only a new change may outrank a decision that waits at the gateway.
    reportLevel(this.slot, +value, this.asked === undefined && sdk.now() / 1000 >= this.caughtUpMs);
  }

  private change(value: boolean | number, burst: number): Promise<boolean> | false {
    const { requests } = this;
    return requests.admits(this.entry.name, burst) && requests.send(SET, this.digest, +value);
  }

  /** The gateway knows the first sentence of each reason, and sends the value again (host/gateway/control/app-data/app-data.ts). */
  private async setDesired(desired: boolean | number): Promise<void> {
    this.setAsked(desired);
    const isConfirmed = await this.change(desired, BURST_WITH_RESERVE);
    if (this.asked !== desired) return;
    this.setAsked(undefined);
    if (isConfirmed) return;
    const reason = has(HAS_MAJORITY)
      ? "The group has not confirmed it."
      : "The group has no majority. Check its boards and their line.";
    refuseValue(this.entry.name, reason, desired, this.value);
  }

  private setAsked(asked: boolean | number | undefined): void {
    waitingCount += (asked === undefined ? 0 : 1) - (this.asked === undefined ? 0 : 1);
    this.asked = asked;
    setFactBit(WAITING + this.slot, asked !== undefined);
    noteDecision(waitingCount > 0);
  }
}

export function isCurrent(requests: Requests, name: string): Promise<boolean> | false {
  return requests.admits(name) && requests.send(READ, 0, 0);
}

export function declareValue(name: string): number {
  const digest = digestOfName(name);
  if (declareShared(digest)) return digest;
  throw new RangeError("A group can have eight settings and totals, each with a name of its own.");
}
