/** Groups of boards. firmware/sdk/group/duty.ts explains why two boards never have the duty together. */
import * as sdk from "tardigrade/firmware";
import { handOverDuty, offerDuty, serveWhenStranded } from "../../library/primitives";
import { type Listeners, noteChange, notifyAll, withListener } from "../changes.ts";
import { addDependent, HAS_DUTY, HAS_LAPSED, has, holderNumber, refresh } from "./summary.ts";

export interface DutyOptions {
  /** With false, this board only votes, like a third board without a pump. */
  readonly canServe?: boolean;
  /**
   * With "stop", the default, a board without a majority does not have the duty. With "serve", it takes the duty when
   * no majority has given it to a board for 20 s. **Several boards can then have the duty together.**
   */
  readonly withoutMajority?: "stop" | "serve";
}

/** A job that at most one board of a group has at a time. Pass it to a `Switch`, which is then off on all other boards. */
export interface Duty {
  readonly isMine: boolean;
  /** The number of the board that has it, as far as this board has heard. */
  readonly holder: number | undefined;
  readonly isDeclined: boolean;
  /** Gives the duty up at once, and refuses it until `accept()` or a restart, even if no other board can serve. */
  decline(): void;
  accept(): void;
  /** Passes the duty to the next board that can serve. It gives false, and changes nothing, if there is none. */
  handOver(): boolean;
  /** Adds a listener for each change of `isMine`. */
  onChange(listener: (isMine: boolean) => void): void;
  /** @internal */
  tie(load: TiedLoad): void;
}

export interface TiedLoad {
  /** Switches without calling the app's listeners. */
  followDuty(isMine: boolean): void;
  notify(): void;
}
interface Tie {
  readonly load: TiedLoad;
  readonly next: Tie | undefined;
}

export class GroupDuty implements Duty {
  isMine = false;
  isDeclined = false;
  readonly canServe: boolean;
  private ties: Tie | undefined = undefined;
  private listeners: Listeners | undefined = undefined;
  private hasChanged = false;

  constructor(options: DutyOptions | undefined) {
    this.canServe = options?.canServe ?? true;
    if (options?.withoutMajority === "serve") serveWhenStranded();
    offerDuty(this.canServe);
    addDependent(this);
  }

  get holder(): number | undefined {
    return holderNumber() || undefined;
  }

  decline(): void {
    this.setDeclined(true);
  }

  accept(): void {
    this.setDeclined(false);
  }

  handOver(): boolean {
    return handOverDuty();
  }

  onChange(listener: (isMine: boolean) => void): void {
    this.listeners = withListener(this.listeners, listener as (value: unknown) => void);
  }

  tie(load: TiedLoad): void {
    this.ties = { load, next: this.ties };
    load.followDuty(false);
  }

  update(): void {
    if (has(HAS_DUTY) === this.isMine) return;
    this.isMine = !this.isMine;
    this.hasChanged = true;
    for (let tie = this.ties; tie !== undefined; tie = tie.next) tie.load.followDuty(this.isMine);
  }

  announce(): void {
    if (!this.hasChanged) return;
    this.hasChanged = false;
    if (!this.isMine && has(HAS_LAPSED)) sdk.event("group-lease-lost", sdk.WARNING);
    noteChange();
    for (let tie = this.ties; tie !== undefined; tie = tie.next) tie.load.notify();
    const { listeners } = this;
    if (listeners !== undefined) notifyAll(listeners, this.isMine);
  }

  private setDeclined(isDeclined: boolean): void {
    if (isDeclined === this.isDeclined) return;
    this.isDeclined = isDeclined;
    offerDuty(this.canServe && !isDeclined);
    refresh();
  }
}
