/**
 * Gives the values of a step `set` to the arbiter, on the node that owns the device, and says what has become
 * of them. Asking again decides nothing again and sends nothing, because the reconciler does the repeating.
 */
import { requestError, TardigradeError } from "../../../../../protocols/error.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import {
  amend,
  decide,
  decisionIn,
  finish,
  isOff,
  isRunning,
  ordinaryWinnerOf,
  type Proposal,
  presentValue,
  winnerOf,
} from "../../../../model/arbiter/arbiter.ts";
import type { Decision, Output } from "../../../../model/arbiter/decisions.ts";
import type { Action, ActionResult, StepDecision } from "../../../../model/service/automations.ts";
import { isAction, isEqualAnswer } from "../../../../model/value-answers.ts";
import type { DeviceReconciler } from "../../outputs/device-reconciler.ts";
import {
  inDeviceTerms,
  isBoard,
  nameInDeviceTerms,
  ruleValueInDeviceTerms,
} from "../../outputs/device-terms.ts";
import { withBaseline } from "../../outputs/people.ts";
import type { Reconciler } from "../../outputs/reconciler.ts";
import { mustAccept } from "../../outputs/refusals.ts";
import { isAnswered } from "../../outputs/reports.ts";
import { differenceOf } from "../../outputs/views.ts";
import { ATTEMPT_MS } from "../operations.ts";
import { isStandstill } from "./effects.ts";

/** An end is moved only if that shortens it by more than this. */
const RETIME_MS_MIN = 1000;

export class StepDecisions {
  readonly #reconciler: Reconciler;
  readonly #device: DeviceReconciler;
  readonly #step: StepDecision;
  readonly #values: readonly (readonly [string, Value])[];

  constructor(reconciler: Reconciler, { device, values, decision }: Action) {
    if (decision === undefined)
      throw requestError("An action on a device's states needs the field decision.");
    const { host } = reconciler;
    this.#reconciler = reconciler;
    this.#device = reconciler.open(device);
    this.#values = Object.entries(inDeviceTerms(host, this.#device.row, values));
    this.#step = decision;
    this.#device.adoptDesired();
  }

  /** Resolves when the device has confirmed the values, or when they are overruled. */
  async set(): Promise<ActionResult> {
    let interruptedBy: string | undefined;
    const device = this.#device;
    mustAccept(this.#reconciler.host, device.row, Object.fromEntries(this.#values));
    for (const [state, value] of this.#values) {
      const output = device.change(state, (before, nowMs) => {
        if (decisionIn(before, this.#step.id) !== undefined) return before;
        const proposal = this.#proposal(state, value, before, nowMs);
        const timed = before.decisions.find((one) => one.by === proposal.by && isRunning(one));
        interruptedBy ??=
          timed &&
          before.decisions.find(
            (one) => one.order > timed.order && one.value !== timed.value && !one.hasYielded,
          )?.by;
        const last = ordinaryWinnerOf(before);
        // The decision has just reached its end by itself.
        if (proposal.outcome && last?.outcome && last.by === proposal.by && last.after === value)
          return before;
        const reported = device.reported(state);
        const hasWayBack = proposal.giveUpMs !== undefined && device.deliveryOf(state).isSafe(reported);
        return decide(hasWayBack ? withBaseline(before, reported, nowMs) : before, proposal, nowMs);
      });
      const own = decisionIn(output, this.#step.id);
      if (!own?.wasApplied) device.witness(state, own);
    }
    device.pass();
    return { ...(await this.#outcome()), ...(interruptedBy && { interruptedBy }) };
  }

  /** Gives up the values that still wait for the device. */
  withdraw(): void {
    for (const [state] of this.#values)
      this.#device.change(state, (output, nowMs) => {
        const own = decisionIn(output, this.#step.id);
        return own?.giveUpMs === undefined ? output : finish(output, own, nowMs, nowMs);
      });
    this.#device.pass();
  }

  /** Moves the ends forward, now that the run knows when its wait began. */
  retime(): void {
    for (const { state, inMs } of this.#step.ends ?? [])
      this.#device.change(nameInDeviceTerms(this.#device.row, state), (output, nowMs) => {
        const own = decisionIn(output, this.#step.id);
        const isShorter =
          own !== undefined && isRunning(own) && nowMs + inMs < (own.untilMs ?? 0) - RETIME_MS_MIN;
        return isShorter ? amend(output, own, { untilMs: nowMs + inMs }, nowMs) : output;
      });
    this.#device.pass();
  }

  /** Moves, removes or adds the ends, now that the run knows which step will set back. */
  prolong(): void {
    const { row } = this.#device;
    for (const [state] of this.#values)
      this.#device.change(state, (output, nowMs) => {
        const own = decisionIn(output, this.#step.id);
        if (own === undefined || (own.outcome ?? own.delivery) !== undefined) return output;
        const end = this.#step.ends?.find((one) => nameInDeviceTerms(row, one.state) === state);
        const after = end && ruleValueInDeviceTerms(this.#reconciler.host, row, state, end.value);
        if (!isRunning(own) && !end?.isAlways && !isOff(after)) return output;
        return amend(output, own, { after, forMs: end?.inMs, untilMs: end && nowMs + end.inMs }, nowMs);
      });
    this.#device.pass();
  }

  #proposal(state: string, value: Value, output: Output, nowMs: number): Proposal {
    const { host } = this.#reconciler;
    const { row } = this.#device;
    const { id, by, atMs, leftMs, lasts, ends = [], setsBack = [] } = this.#step;
    const off = isOff(value) ? this.#device.offsWithoutRun.get(`${by} ${state}`) : undefined;
    const madeMs = off !== undefined && host.clock.monotonicMs() < off.untilMs ? off.atMs : atMs;
    const decision = { id, by, value, source: "automation", rank: "ordinary" } as const;
    const plain = { ...decision, atMs: Math.min(madeMs, nowMs) };
    const giveUpMs = nowMs + leftMs;
    const reported = this.#device.reported(state);
    if (!isBoard(host, row) && isAction(state, value, reported))
      return { ...plain, delivery: "action", giveUpMs };
    const running = output.decisions.find((one) => one.by === by && isRunning(one));
    const end = ends.find((one) => nameInDeviceTerms(row, one.state) === state);
    const after = end && ruleValueInDeviceTerms(host, row, state, end.value);
    const starts = after === true || isStandstill(value);
    const isWayBack = isOff(after) || (!starts && isEqualAnswer(after, running?.after ?? reported));
    if (end !== undefined && after !== value && (end.isAlways || isWayBack))
      return { ...plain, forMs: end.inMs, after, giveUpMs };
    const isEnd = setsBack.some((one) => nameInDeviceTerms(row, one) === state);
    if (isEnd && (running !== undefined || lasts === "always" || isOff(value)))
      return { ...plain, outcome: "ended" };
    const isSafe = this.#device.deliveryOf(state).isSafe(value);
    return lasts === "always" || (lasts === "if-off" && isSafe) ? plain : { ...plain, giveUpMs };
  }

  async #outcome(): Promise<ActionResult> {
    const { host } = this.#reconciler;
    const device = this.#device;
    const endMs = host.clock.monotonicMs() + (this.#step.answerMs ?? ATTEMPT_MS);
    for (;;) {
      const results = this.#values.map(([state, value]) => this.#resultOf(state, value));
      const [pending] = this.#values[results.indexOf(undefined)] ?? [];
      if (pending === undefined) return results.find((one) => one?.overruled) ?? {};
      if (host.isGone(device.id)) throw new TardigradeError("LINK_DOWN", `${device.id} is offline.`);
      const leftMs = endMs - host.clock.monotonicMs();
      const output = this.#reconciler.book.get(device.id, pending);
      if (leftMs < 1) throw new TardigradeError("TIMED_OUT", differenceOf(device, pending, output));
      const { promise, resolve } = Promise.withResolvers<void>();
      const stop = host.clock.alarm(leftMs, resolve, { background: true });
      device.listeners.add(resolve);
      await promise;
      device.listeners.delete(resolve);
      stop();
      host.ownership.mustServe(device.id);
    }
  }

  /** Returns undefined while the value is on its way. Throws SHADOW_INVALID if it will never arrive. */
  #resultOf(state: string, given: Value): ActionResult | undefined {
    const device = this.#device;
    const output = this.#reconciler.book.get(device.id, state);
    const own = decisionIn(output, this.#step.id);
    const winner = winnerOf(output);
    if (own?.wasApplied) return {};
    if (own?.outcome === "withdrawn" || (own?.outcome === "ended" && own.after !== undefined))
      throw new TardigradeError("SHADOW_INVALID", `${device.id} has not confirmed the change in time.`);
    if (winner === undefined || (own?.delivery === "action" && winner.rank === "ordinary")) return undefined;
    if (presentValue(winner) !== (own?.value ?? given)) return this.#overruled(state, own, winner);
    if (!isAnswered(output, device.now.boot)) return undefined;
    if (output.seen?.isDifferent)
      throw new TardigradeError("SHADOW_INVALID", differenceOf(device, state, output));
    return {};
  }

  /** The value of a run's last step waits below the higher rank. Any other is given up with its run. */
  #overruled(state: string, own: Decision | undefined, winner: Decision): ActionResult | undefined {
    const { by, rank } = winner;
    const isPending = own?.giveUpMs !== undefined;
    // The later decision may still be given up.
    if (isPending && winner.giveUpMs !== undefined) return undefined;
    if (isPending && this.#step.isLast && own.delivery === undefined && rank !== "ordinary") {
      this.#device.change(state, (output, nowMs) => amend(output, own, { giveUpMs: undefined }, nowMs));
      this.#device.passSoon();
    }
    return { overruled: { by, rank } };
  }
}
