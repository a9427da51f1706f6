/** Answers "why is this on?", and says what is wrong with an output. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import {
  decisionIn,
  isDesiredReplaced,
  isRunning,
  nextOf,
  presentValue,
  winnerOf,
} from "../../../model/arbiter/arbiter.ts";
import { type Decision, type Doubt, type Output, SLOTS } from "../../../model/arbiter/decisions.ts";
import type { DecisionView, OutputView } from "../../../model/service/outputs.ts";
import { duration } from "../../../model/wording/amounts.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { DeviceReconciler } from "./device-reconciler.ts";
import { isShared } from "./device-terms.ts";
import { isAnswered } from "./reports.ts";

export const DOUBTS: Readonly<Record<NonNullable<Doubt["reason"]>, string>> = {
  unwatched:
    "It changed while the gateway could not see the device. Nothing shows a power cut, so a person may have done that, and the new value stands.",
  "sent-again":
    "It changed while the gateway could not see the device, perhaps in a power cut. The gateway has sent the last decision again.",
  replaced:
    "A person may have changed it there. The device may also have restarted with its default, which its polls do not show.",
  "cut-short":
    "A timed decision was ended early, because the gateway has restarted and cannot tell for how long it was off.",
  shortened:
    "The clock was set ahead after a restart. The gateway counts that as time in which it was off, so a timed decision ends by the new time.",
  "not-restored":
    "It was not switched on again, because the gateway cannot tell whether it was meant to stay on.",
  restored: "The gateway was restored from a backup, and the decisions since that backup are lost.",
  "given-up": "The last request for it was given up.",
};

const BOARD_WAITS = "The board will switch when its minimum on or off time is over.";
const GROUP_WAITS = "The board's group has not confirmed it yet.";
const WAITS_FOR_INPUT =
  "Its interlock or condition has no value, or only one from a backup. It waits until the sensor reports, or you confirm the backup's value.";
const OUTDATED =
  "This node lacks records of another node, which may hold a later decision, so it does not send this one. Start that node, or set the output again.";
const FORGETS_HOLD =
  "A restart of the board would end this hold until it connects again. Build its app again, and check that its flash takes the hold.";

export function viewsOf(device: DeviceReconciler): readonly OutputView[] {
  const { now } = device;
  return Object.entries(device.outputs).flatMap(([state, output]): OutputView | [] => {
    const winner = winnerOf(output);
    const value = presentValue(winner);
    if (winner === undefined || value === undefined || device.units.isRetired(state, output)) return [];
    const reported = device.reported(state);
    const next = nextOf(output, now.wallMs);
    const status = !isAnswered(output, now.boot)
      ? "pending"
      : output.seen?.isDifferent
        ? "different"
        : "confirmed";
    const failure = device.units.misfitOf(state, winner) ?? device.deliveryOf(state).failure;
    const isOutdated = status === "pending" && device.outdated.has(state);
    const hasFailed = status === "different" || failure !== undefined || isOutdated;
    const restMs = device.relays.restMs(state, winner?.rank, value);
    const resting =
      restMs > 0
        ? `A minimum on or off time holds this decision back for another ${duration(restMs)}.`
        : device.deliveryOf(state).isWaiting &&
          (isShared(device.row, state) ? GROUP_WAITS : typeof value === "boolean" && BOARD_WAITS);
    const { heldAt, keepsHold } = device.holds.statusOf(state) ?? {};
    const problem = hasFailed
      ? differenceOf(device, state, output)
      : resting ||
        (device.withheld.has(state) && WAITS_FOR_INPUT) ||
        (heldAt !== undefined && !keepsHold && FORGETS_HOLD) ||
        (output.doubt?.reason && DOUBTS[output.doubt.reason]);
    const losers = output.decisions.filter(
      (one) => one.outcome === undefined && one.atMs > 0 && (one.value ?? value) !== value,
    );
    return {
      state,
      decision: viewOf(winner),
      ...(next && { next: { value: next.value, atMs: next.atMs } }),
      ...(reported !== undefined && { reported }),
      status,
      overruled: losers.map(viewOf),
      ...(problem && { problem }),
    };
  });
}

/** Returns the states whose stored decision the board neither has nor has answered. */
export function undeliveredOf({ outputs = {}, reported }: DeviceRow): readonly string[] {
  return Object.entries(outputs).flatMap(([state, output]) => {
    const value = presentValue(winnerOf(output));
    const isDone =
      value === undefined || value === reported.entries[state] || isAnswered(output, output.seen?.boot);
    return isDone ? [] : state;
  });
}

/** Says why the device does not have the winner's value. */
export function differenceOf(device: DeviceReconciler, state: string, output: Output): string {
  const { id, now } = device;
  const delivery = device.deliveryOf(state);
  const reported = device.reported(state);
  const wanted = presentValue(winnerOf(output));
  const failure = device.units.misfitOf(state, winnerOf(output)) ?? delivery.failure;
  if (device.outdated.has(state)) return OUTDATED;
  if (failure !== undefined) return failure;
  if (delivery.isWaiting && isShared(device.row, state)) return GROUP_WAITS;
  if (delivery.isContested(now)) return `${id} keeps changing ${state} by itself.`;
  if (!isAnswered(output, now.boot))
    return `${id} has not confirmed the change.${reported === undefined ? "" : ` It last reported ${state} as ${reported}.`}`;
  return reported === undefined
    ? `${id} has no state ${state}.`
    : `${id} was sent ${wanted} for ${state}, and has answered with ${reported}.`;
}

/** Returns the decision that an interlock keeps from applying, or head office's if the site overrules it. */
export function overruledOf(output: Output): Decision | undefined {
  const winner = winnerOf(output);
  const desired = decisionIn(output, SLOTS.desired);
  return [
    winnerOf({ decisions: output.decisions.filter(({ rank }) => rank !== "interlock") }),
    desired?.source === "fleet" && !isDesiredReplaced(output) ? desired : undefined,
  ].find((one) => presentValue(one) !== undefined && presentValue(one) !== presentValue(winner));
}

export function viewOf(decision: Decision): DecisionView {
  const { by, source, rank, atMs, untilMs, isEnforced } = decision;
  return {
    value: presentValue(decision) as Value,
    by,
    source,
    rank,
    // Nobody knows since when a device has had the value that it was first found with.
    atMs: atMs || decision.revision,
    ...(isRunning(decision) && untilMs !== undefined && { untilMs }),
    ...(isEnforced && { isEnforced }),
  };
}
