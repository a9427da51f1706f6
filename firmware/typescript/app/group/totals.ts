/**
 * Groups of boards. These are the sums that all boards add to. Every ten minutes, a board saves all its amounts in its own flash,
 * and passes them on to the group (firmware/sdk/group/ledger.ts).
 */
import * as sdk from "tardigrade/firmware";
import {
  addToPart,
  hasDue,
  isBatchOpen,
  markDue,
  openBatch,
  openPart,
  readShared,
  saveLedger,
  spentChanges,
  unconfirmedAmount,
} from "../../library/primitives";
import { reportRefusal } from "../shadow-entry.ts";
import { BURST, BURST_WITH_RESERVE, type Lasting, type Requests } from "./requests.ts";
import { declareValue, isCurrent } from "./shared.ts";

const SAVE_EVERY_MS = 600_000;
/** openBatch() takes this in place of the part that must come first. */
const IN_TURN = -1;

/** A sum that all boards add to, such as run hours. It begins at 0. */
export interface SharedTotal {
  /** The confirmed sum, and what this board has added since. */
  readonly value: number;
  /** The confirmed sum alone. It survives the loss of all power, and the loss of this board. */
  readonly saved: number;
  /**
   * Adds an amount. It is in this board's flash within ten minutes, and before an update. With a majority, it is part of `saved`
   * within 20 minutes, or 40 if the board adds to more than four totals. NaN and the infinities change nothing, and are
   * reported as ARGUMENT.
   */
  add(amount: number): void;
  /** Saves now, and gives whether that was confirmed within 15 s. If not, the board keeps trying. No amount counts twice. */
  save(): Promise<boolean>;
  /** Works like a shared setting's `fetch()`, for `saved`. */
  fetch(): Promise<number | undefined>;
}

/** Saves all totals of the board. */
export class Totals implements Lasting {
  /** The result of the last batch. */
  private sending: Promise<boolean> | undefined = undefined;
  private isQueued = false;
  private first = IN_TURN;
  /** The last period has had no batch, because the board was short of changes. */
  private isOverdue = false;

  constructor(
    readonly requests: Requests,
    private readonly name: string,
  ) {
    // What the board had added before its restart goes on as soon as all totals are declared.
    setTimeout(() => this.saveAll(), 1);
    setInterval(() => this.saveAll(), SAVE_EVERY_MS);
  }

  async saveOne(part: number, name: string): Promise<boolean> {
    for (;;) {
      while (this.isQueued) if (!(await this.sending)) return false;
      if (unconfirmedAmount(part) === 0) return true;
      // A batch from before a restart goes first, and lacks what was added since.
      const isNewBatch = !isBatchOpen();
      if (!(this.requests.admits(name, BURST) && (await this.send(part)))) return false;
      if (isNewBatch) return true;
    }
  }

  open(): boolean {
    return openBatch(this.first);
  }

  done(): void {
    this.isQueued = false;
    this.sendIfSpare();
  }

  private saveAll(): void {
    markDue();
    if (this.isOverdue && !this.isQueued && this.requests.admits(this.name, BURST_WITH_RESERVE))
      void this.send(IN_TURN);
    else this.sendIfSpare();
    this.isOverdue = !this.isQueued && hasDue();
    const status = saveLedger();
    if (status < 0) sdk.reportError(-status, this.name);
  }

  /** Totals leave half of the burst to the settings, for one period. */
  private sendIfSpare(): void {
    if (!this.isQueued && hasDue() && spentChanges() < BURST / 2) void this.send(IN_TURN);
  }

  private send(first: number): Promise<boolean> {
    this.isQueued = true;
    this.first = first;
    const sending = this.requests.send(0, 0, 0, this);
    this.sending = sending;
    return sending;
  }
}

export class GroupTotal implements SharedTotal {
  private readonly digest: number;
  private readonly part: number;

  constructor(
    private readonly totals: Totals,
    private readonly name: string,
  ) {
    this.digest = declareValue(name);
    this.part = openPart(this.digest);
  }

  get value(): number {
    return this.saved + unconfirmedAmount(this.part);
  }

  get saved(): number {
    return readShared(this.digest, 0);
  }

  add(amount: number): void {
    if (Number.isFinite(amount)) addToPart(this.part, amount);
    else reportRefusal(this.name);
  }

  save(): Promise<boolean> {
    return this.totals.saveOne(this.part, this.name);
  }

  async fetch(): Promise<number | undefined> {
    return (await isCurrent(this.totals.requests, this.name)) ? this.saved : undefined;
  }
}
