/** Groups of boards. This is the app's side of firmware/sdk/group. */
import * as sdk from "tardigrade/firmware";
import { announceObject, hasStorage, leaveGroup, openLine, openMember } from "../../library/primitives";
import { type Listeners, notifyAll, withListener } from "../changes.ts";
import { claimName, type Options } from "../shadow-entry.ts";
import type { BooleanOptions, NumberOptions } from "../states.ts";
import { GROUP_OF_FIVE, GROUP_OF_THREE } from "../versions.ts";
import { type Duty, type DutyOptions, GroupDuty } from "./duty.ts";
import { Members } from "./members.ts";
import { GroupReading, type SharedReading } from "./reading.ts";
import { Requests } from "./requests.ts";
import { GroupSetting, type SharedSetting } from "./shared.ts";
import {
  addDependent,
  digestOfName,
  flashFailure,
  HAS_MAJORITY,
  HAS_VOTE,
  has,
  IS_STRANDED,
  presentBits,
  refresh,
  twinNumber,
} from "./summary.ts";
import { TopicLine } from "./topic-line.ts";
import { GroupTotal, type SharedTotal, Totals } from "./totals.ts";

/** A slower line cannot carry enough heartbeats. */
const BAUD_MIN = 19_200;
/** A pull resistor needs some microseconds to discharge an open pin. */
const JUMPER_SETTLE_US = 100;

let hasGroup = false;

export interface GroupOptions {
  /** The count of its boards. Three survive the loss of one, and five the loss of two. */
  readonly size: 3 | 5;
  /** This board's number, from 1 to `size`. */
  readonly number: number;
  /** The UART at the RS-485 transceiver, with 19,200 baud or more. The group needs it for itself. Boards on Wi-Fi can use a `TopicLine`. */
  readonly line: sdk.Uart | TopicLine;
  /** The pin at DE of a transceiver that does not turn round by itself. The app then waits while a frame leaves. */
  readonly enablePin?: number;
}

/**
 * Three or five boards on one RS-485 pair or MQTT topic, which share a duty and values, and need no gateway for it. An app can have one
 * group. The state with the group's name shows this board's role. It needs the capabilities `uart`, `storage`, `shadow` and
 * `events`, and `pins` for an `enablePin`.
 * @example const pumps = new Group("pumps", { size: 3, number: jumperNumber(2, 3), line: new Uart(8, 9, 19_200) });
 */
export class Group {
  readonly size: number;
  readonly number: number;
  private readonly role: sdk.StateText;
  private readonly members: Members;
  private requests: Requests | undefined = undefined;
  private totals: Totals | undefined = undefined;
  private ownDuty: GroupDuty | undefined = undefined;
  private listeners: Listeners | undefined = undefined;
  /** These are the facts that were last announced. */
  private hadMajority = false;
  private wasStranded = false;
  private present = 0;
  private twin = 0;
  private failure = 0;

  /** Boards with another name or size belong to another group, whose frames are ignored. @setup */
  constructor(
    private readonly name: string,
    options: GroupOptions,
  ) {
    const { size, number, line, enablePin = -1 } = options;
    if (hasGroup) throw new RangeError("An app can have only one group.");
    if (size !== 3 && size !== 5) throw new RangeError("A group's size must be 3 or 5.");
    if (!(number >= 1 && number <= size && number === (number | 0)))
      throw new RangeError(
        `This board has the number ${number | 0}, but its group has the numbers 1 to ${size | 0}`,
      );
    if (!(line instanceof TopicLine) && (line.status < 0 || line.baud < BAUD_MIN))
      throw new RangeError('A group needs "uart" in app.json, and a working Uart with 19,200 baud or more.');
    if (!hasStorage()) throw new RangeError('A group keeps its votes in flash. Add "storage" to app.json.');
    hasGroup = true;
    this.size = size;
    this.number = number;
    claimName(name);
    announceObject(size === 3 ? GROUP_OF_THREE : GROUP_OF_FIVE, name);
    this.role = sdk.stateText(name, "joining");
    this.members = new Members(name, size, number);
    openMember(digestOfName(name) ^ size, size, number, () => refresh());
    if (line instanceof TopicLine) line.open();
    else openLine(line, enablePin);
    addDependent(this);
  }

  /** Whether more than half of the boards work together, as far as this board has heard in the last 3 s. */
  get hasMajority(): boolean {
    return has(HAS_MAJORITY);
  }

  /** Returns whether the board with this number is this one, or was heard in the last 3 s. */
  hears(number: number): boolean {
    return number >= 1 && number <= this.size && ((presentBits() >> (number - 1)) & 1) !== 0;
  }

  /** Adds a listener for each change of `hasMajority`. */
  onMajority(listener: (hasMajority: boolean) => void): void {
    this.listeners = withListener(this.listeners, listener as (value: unknown) => void);
  }

  /** Declares the group's one duty. @setup */
  duty(options?: DutyOptions): Duty {
    if (this.ownDuty !== undefined) throw new RangeError("A group has one duty. Tie all its switches to it.");
    const duty = new GroupDuty(options);
    this.ownDuty = duty;
    return duty;
  }

  /** Declares one of up to eight shared settings and totals. It also counts among the app's settings and states. */
  setting(
    name: string,
    initial: boolean,
    options?: Omit<BooleanOptions, "wasStoredAs" | "wasNamed" | "wasUnit" | "migrate">,
  ): SharedSetting<boolean>;
  setting(
    name: string,
    initial: number,
    options?: Omit<NumberOptions, "wasStoredAs" | "wasNamed" | "wasUnit" | "migrate">,
  ): SharedSetting<number>;
  /** @setup */
  setting(name: string, initial: boolean | number, options?: Options): SharedSetting<boolean | number> {
    if (typeof initial !== "number" && typeof initial !== "boolean")
      throw new RangeError("A shared setting must be a number or a boolean.");
    return new GroupSetting(this.openRequests(), name, initial, options);
  }

  /** Declares one of up to eight shared settings and totals. @setup */
  total(name: string): SharedTotal {
    const totals = this.totals ?? new Totals(this.openRequests(), this.name);
    this.totals = totals;
    return new GroupTotal(totals, name);
  }

  /** Declares one of up to four readings. A board sends about one a second, in turn. @setup */
  reading(name: string): SharedReading {
    return new GroupReading(name, this.size);
  }

  /**
   * Makes this board a blank one, without its vote and its copy of the shared values. It is needed only when a majority of
   * the boards is lost for good. When all boards are blank, they found a new group.
   */
  forget(): void {
    leaveGroup();
    refresh();
  }

  /** @internal */
  update(): void {}

  /** @internal */
  announce(): void {
    this.role.report(this.roleNow());
    this.members.report(this.ownDuty !== undefined);
    this.reportFaults();
    const { hasMajority, listeners } = this;
    if (hasMajority === this.hadMajority) return;
    this.hadMajority = hasMajority;
    if (listeners !== undefined) notifyAll(listeners, hasMajority);
  }

  private roleNow(): string {
    const duty = this.ownDuty;
    if (duty?.isMine) return "duty";
    if (twinNumber() === this.number) return "number-twice";
    if (!has(HAS_VOTE)) return "joining";
    if (!this.hasMajority) return "no-majority";
    if (duty === undefined || !duty.canServe) return "voter";
    return duty.isDeclined ? "declined" : "standby";
  }

  private reportFaults(): void {
    const missed = this.present & ~presentBits();
    this.present = presentBits();
    for (let bit = 0; bit < 5; bit += 1)
      if (((missed >> bit) & 1) !== 0) sdk.eventWith("group-board-missing", bit + 1, sdk.WARNING);
    if (has(IS_STRANDED) && !this.wasStranded) sdk.event("group-no-majority", sdk.CRITICAL);
    this.wasStranded = has(IS_STRANDED);
    const twin = twinNumber();
    if (twin !== 0 && twin !== this.twin) sdk.eventWith("group-number-twice", twin, sdk.CRITICAL);
    this.twin = twin;
    const failure = flashFailure();
    if (failure !== 0 && failure !== this.failure) sdk.reportError(failure, this.name);
    this.failure = failure;
  }

  private openRequests(): Requests {
    const requests = this.requests ?? new Requests();
    this.requests = requests;
    return requests;
  }
}

/**
 * Reads a board's number from jumpers to 3.3 V, so that all boards can run the same image. Without a jumper it is 1. A jumper at
 * the first pin adds 1, at the second 2, and at the third 4. It needs the capability `pins`.
 * @setup
 */
export function jumperNumber(firstPin: number, secondPin: number, thirdPin?: number): number {
  const third = thirdPin === undefined ? 0 : readJumper(thirdPin);
  return 1 + readJumper(firstPin) + 2 * readJumper(secondPin) + 4 * third;
}

function readJumper(pin: number): number {
  const input = new sdk.Input(pin, sdk.PULL_DOWN);
  sdk.waitMicroseconds(JUMPER_SETTLE_US);
  return input.read() ? 1 : 0;
}
