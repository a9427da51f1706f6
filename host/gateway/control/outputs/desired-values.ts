/** Keeps a device's stored desired values and its decisions in step. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import {
  decide,
  decisionIn,
  deliveryName,
  isDesiredReplaced,
  type Proposal,
  withSeen,
} from "../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, SLOTS } from "../../../model/arbiter/decisions.ts";
import { isAction, isNearAnswer } from "../../../model/value-answers.ts";
import { conflictsOf } from "../../data/state/desired-replica.ts";
import { type DeviceRow, stampedMs } from "../../data/state/device-row.ts";
import { unitOfState } from "../../data/state/unit-changes.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { isBoard, mayBeMeasured, reportedIn, valueInDeviceTerms } from "./device-terms.ts";

/** An action that could not be sent within this time is dropped. */
const ACTION_MS = 60_000;

/** Returns the parts of a decision that a desired value determines. */
export function proposalFor(
  host: GatewayHost,
  row: DeviceRow,
  state: string,
  given: Value | undefined,
  atMs: number,
): Omit<Proposal, "by" | "source"> {
  const value = given === undefined ? undefined : valueInDeviceTerms(host, row, state, given);
  const isOnce = value !== undefined && !isBoard(host, row) && isAction(state, value, reportedIn(row, state));
  return {
    id: SLOTS.desired,
    rank: "ordinary",
    atMs,
    value,
    ...(given !== value && { given }),
    ...(isOnce && { delivery: "action", giveUpMs: atMs + ACTION_MS }),
  };
}

export function isAdopted(output: Output, stored: Value | undefined): boolean {
  const decision = decisionIn(output, SLOTS.desired);
  return (
    stored === (decision?.given ?? decision?.value) ||
    (stored === undefined && (isDesiredReplaced(output) || output.decisions[0] !== decision))
  );
}

type Stored = { readonly state: string; readonly stored: Value | undefined; readonly isUncertain: boolean };

/** Makes a decision of a desired value that an older version has written, or that has won a conflict. */
export function adopt(
  host: GatewayHost,
  row: DeviceRow,
  { state, stored, isUncertain }: Stored,
  output: Output,
  nowMs: number,
): Output {
  const rival = conflictsOf(row).conflicts?.some(({ key }) => key === state)
    ? decisionIn(output, SLOTS.desired)
    : undefined;
  const stampMs = stampedMs(row, "desired") ?? nowMs;
  const proposal = proposalFor(host, row, state, stored, Math.min(rival?.atMs ?? stampMs, nowMs));
  const unit = typeof stored === "number" ? unitOfState(row, state, proposal.atMs) : undefined;
  const next = decide(
    output,
    {
      ...proposal,
      by: "somebody",
      source: "person",
      ...(unit && { unit }),
      ...(isUncertain && { isUncertain }),
    },
    nowMs,
  );
  if (proposal.value === undefined || row.isReportStale || row.reported.version < row.desired.version)
    return next;
  const value = reportedIn(row, state);
  const isDifferent = !isNearAnswer(proposal.value, value) && !mayBeMeasured(host, row, state);
  if (output.seen !== undefined || (isDifferent && !isBoard(host, row))) return next;
  const answers = deliveryName(decisionIn(next, SLOTS.desired) as Decision);
  return withSeen(
    next,
    { value, answers, isDifferent, boot: isBoard(host, row) ? row.helloBoot : undefined },
    nowMs,
  );
}
