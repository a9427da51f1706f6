/** What a gateway answers about all devices that have a tag. */

import type { Value } from "../../../protocols/messages.generated.ts";
import type { ErrorCode } from "../../../protocols/table.ts";
import type { Visible } from "../visible.ts";
import type { CommandRequest } from "./commands.ts";
import type { DesiredOptions, DesiredPatch } from "./shadows.ts";

/** The outcome of a group's command or shadow change on one device. */
export interface GroupOutcome {
  readonly device: string;
  /** "ok", or the error code of the failure. */
  readonly outcome: "ok" | ErrorCode;
  /** A description of the failure, if there was one. */
  readonly message?: string;
  /** What the device answered to the command. */
  readonly result?: Value;
}

export interface GroupRun {
  readonly tag: string;
  /** All devices that have the tag. */
  readonly devices: readonly string[];
  /** Resolves with one outcome for each device, in order of arrival. It never rejects. */
  readonly outcomes: Promise<readonly GroupOutcome[]>;
}

/** The same when all have answered. */
export interface GroupReport {
  readonly tag: string;
  readonly devices: number;
  readonly outcomes: readonly GroupOutcome[];
}

export interface GroupService {
  /**
   * Sends a command to every device with the tag, including those of other gateways. `tell` is called later
   * with each outcome. Throws DEVICE_UNKNOWN if no device has the tag, REQUEST_INVALID or QUEUE_FULL.
   */
  commandGroup(
    tag: string,
    command: CommandRequest,
    tell?: (outcome: GroupOutcome) => void,
    visible?: Visible,
  ): GroupRun;
  /** Works like setDesired(), for every device with the tag. */
  setDesiredGroup(
    tag: string,
    patch: DesiredPatch,
    tell?: (outcome: GroupOutcome) => void,
    options?: Pick<DesiredOptions, "enforce" | "by">,
    visible?: Visible,
  ): GroupRun;
}
