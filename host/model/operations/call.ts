/**
 * What it takes to carry out an operation. The package's public types reach this file, so it must not import
 * TypeBox, which users do not install.
 */

import type { ErrorCode } from "../../../protocols/table.ts";
import type { Clock } from "../../io/seams.ts";
import type { GroupOutcome } from "../service/groups.ts";
import type { Visible } from "../visible.ts";

/**
 * The connection on which a request has arrived, if that gives it a right. Only the code that owns the
 * connection sets it. No field of a request can, and nodes do not pass it on.
 */
export type Origin = "uplink";

/**
 * Opens an operation to log-ins that are limited to tags. In both cases, a field `device` of the input must be one of
 * the caller's devices.
 * - "device": that field is required and is all that must be checked, so the answer tells of no other device.
 * - "filtered": the handler uses `visible` to leave out other devices. Only the node that was asked knows the limit,
 *   so such an operation cannot have `atOwner`.
 */
export type Limited = "device" | "filtered";

/** What a handler gets beside its input. */
export interface Call<Service> {
  readonly service: Service;
  readonly clock: Clock;
  /** The name of the user, token or client that asks. */
  readonly by: string;
  readonly origin?: Origin | undefined;
  /** The devices that the caller may see. */
  readonly visible: Visible;
  /** It is aborted when the caller has left. Only HTTP can tell that. */
  readonly signal?: AbortSignal | undefined;
  /** An operation on a group calls this with each device's outcome. */
  readonly tell: (outcome: GroupOutcome) => void;
}

/** Says that the node that owns a device should carry out the operation, whichever node was asked. */
export interface AtOwner<Input> {
  /** Returns the device, or undefined if this request can be carried out anywhere. */
  device(input: Input): string | undefined;
  /** The error when the owner does not answer. The default is TIMED_OUT. */
  readonly unanswered?: ErrorCode;
  /** Runs on the owner. Returns an input with which nothing begins after the caller has stopped waiting. */
  within?(input: Input, leftMs: number): Input;
  /** Returns the input to send to the owner, and how long the owner may take. */
  prepare?(input: Input, newId: () => string): { readonly input: Input; readonly timeoutMs: number };
}

/** The owner knows more about the device than the other nodes do, or only the owner may change it. */
export const AT_OWNER: Pick<AtOwner<{ readonly device?: string }>, "device"> = {
  device: ({ device }) => device,
};

/** The part of an operation in the gateway's table that the dispatcher uses. */
export interface Callable {
  readonly role: "viewer" | "operator" | "admin";
  readonly limited?: Limited;
  readonly mqtt: { readonly verb: string };
  readonly feature: string | undefined;
  readonly atOwner?: AtOwner<Readonly<Record<string, unknown>>>;
  handle(input: Readonly<Record<string, unknown>>, call: Call<unknown>): unknown;
}
