/**
 * Lets the gateway hold and reset a switch, and keeps what a restart must not forget.
 *
 * Each report has the switch's status (protocols/state-descriptions.ts), and the gateway repeats its request until that
 * status agrees. A hold has no timeout, because a lost link says nothing about the leak that caused it.
 *
 * Later versions must read the saved entry. Its name is "#pin" and the pin as one byte, so a hold stays with its load
 * when an update renames the switch. Its value is a number with the bits HELD_OFF, HELD_ON, TRIPPED and UNWATCHED_RUN.
 */
import * as sdk from "tardigrade/firmware";
import { reportSwitch } from "../library/primitives";
import { CONTENTS_AT, onRequest } from "./requests.ts";
import { loadValue, SavedValue } from "./saved-value.ts";

/** The holder that stands for all interlocks of the gateway. */
export const GATEWAY = 1;
/** The holder that stands for the duty of a group. */
export const DUTY = 2;

const SWITCH_REQUEST = 6;
const RESET = 4;
const HELD_OFF = 1;
const HELD_ON = 2;
const TRIPPED = 4;
const WAITS_FOR_RELEASE = 8;
const SAFE_ON = 16;
const KEEPS_HOLD = 32;
const UNWATCHED_RUN = 64;

interface Load {
  readonly isWanted: boolean;
  readonly hasTripped: boolean;
  write(on: boolean): void;
  setHold(holder: number, level: boolean | undefined): void;
}

/** Says who holds a switch. Each holder is one bit, and ends only its own hold. "Off" wins over "on". */
export class Holds {
  private offHolders = 0;
  private onHolders = 0;

  /** Returns the level at which these holders keep the switch. */
  levelOf(holders = -1): boolean | undefined {
    if ((this.offHolders & holders) !== 0) return false;
    return (this.onHolders & holders) !== 0 ? true : undefined;
  }

  set(holder: number, level: boolean | undefined): void {
    this.offHolders = level === false ? this.offHolders | holder : this.offHolders & ~holder;
    this.onHolders = level === true ? this.onHolders | holder : this.onHolders & ~holder;
  }
}

export class SwitchLink {
  /** A trip outlasts a trap, as it does in the system. */
  readonly wasTripped: boolean;
  readonly holds = new Holds();
  private readonly saved: SavedValue;
  private status = -1;

  constructor(
    private readonly load: Load,
    private readonly name: string,
    pin: number,
    private readonly slot: number,
    private readonly isSafeOn: boolean,
  ) {
    const key = `#pin${String.fromCharCode(pin)}`;
    const kept = (loadValue(key, 0) as number) | 0;
    this.saved = new SavedValue(key, kept);
    this.holds.set(GATEWAY, this.levelIn(kept));
    // After a boot, the app starts at the uptime 0.
    this.wasTripped = (kept & TRIPPED) !== 0 && sdk.now() > 0;
    if ((kept & UNWATCHED_RUN) !== 0) sdk.reportError(sdk.COMMAND_FAILED, name, 0, sdk.WARNING);
    onRequest(SWITCH_REQUEST, slot, (message) => {
      const request = message[CONTENTS_AT] | 0;
      // The system dates a change only outside this callback. The date keeps an older "on" from reviving a run.
      setTimeout(() => this.take(request), 1);
    });
  }

  update(hasUnwatchedRun: boolean): void {
    const { load, saved } = this;
    const held = this.holds.levelOf(GATEWAY);
    const kept = (held === undefined ? 0 : held ? HELD_ON : HELD_OFF) | (load.hasTripped ? TRIPPED : 0);
    saved.save(kept | (hasUnwatchedRun ? UNWATCHED_RUN : 0));
    const status =
      kept |
      (held !== undefined && held !== (load.isWanted && !load.hasTripped) ? WAITS_FOR_RELEASE : 0) |
      (this.isSafeOn ? SAFE_ON : 0) |
      (saved.isInFlash ? KEEPS_HOLD : 0);
    if (status === this.status) return;
    // States that are declared later take room too, so the verdict waits for the end of setup().
    if (this.status < 0) setTimeout(() => this.checkRoom(), 1);
    this.status = status;
    reportSwitch(this.slot, status);
  }

  private checkRoom(): void {
    if (!reportSwitch(this.slot, this.status)) sdk.reportError(sdk.POOL_FULL, this.name, 0, sdk.WARNING);
  }

  private take(request: number): void {
    if (request <= HELD_ON) this.load.setHold(GATEWAY, this.levelIn(request));
    else if (request === RESET && this.load.hasTripped) this.load.write(false);
  }

  /** A hold outlasts the evidence for it, so it keeps a load on only if that is the safe state. */
  private levelIn(bits: number): boolean | undefined {
    if ((bits & HELD_OFF) !== 0) return false;
    return (bits & HELD_ON) !== 0 && this.isSafeOn ? true : undefined;
  }
}
