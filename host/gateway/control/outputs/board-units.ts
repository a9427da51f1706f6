/**
 * A decision of 250 cm must not reach an app that counts in mm as 250. So each decision for a board notes the unit of
 * its state, and is converted when the app declares another. One that cannot be converted is kept for a rollback, and
 * is not sent. All this can be repeated, on any node.
 */
import type { Shadow, Value } from "../../../../protocols/messages.generated.ts";
import {
  isOfStoppedApp,
  type StateDescription,
  statesDescribedIn,
} from "../../../../protocols/state-descriptions.ts";
import { presentValue, put, winnerOf, withSeen } from "../../../model/arbiter/arbiter.ts";
import {
  type Decision,
  type Output,
  type Outputs,
  outputIn,
  SLOTS,
} from "../../../model/arbiter/decisions.ts";
import { type Place, readingOf } from "../../../model/temperatures.ts";
import { converted, spellingOf } from "../../../model/units.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { unitOfState } from "../../data/state/unit-changes.ts";
import { isAnswered } from "./reports.ts";

/** The board and the gateway may round a conversion differently. */
const ROUNDING_SHARE = 1e-5;

export class BoardUnits {
  readonly #rowOf: () => DeviceRow;
  /** What the app has reported since its last hello. The row gets it only later. */
  #app: { readonly boot: number | undefined; readonly states: ReadonlyMap<string, Declared> } | undefined;
  /** While the app is stopped, this is what the C program around it has reported. */
  #program: ReadonlyMap<string, Declared> | undefined;

  constructor(rowOf: () => DeviceRow) {
    this.#rowOf = rowOf;
  }

  /** Another app may run from now on. */
  forget(): void {
    this.#app = undefined;
    this.#program = undefined;
  }

  /** `declared` is what an app with large tables has sent with its hello. */
  reported(
    report: Shadow,
    declared: readonly StateDescription[] | undefined,
    boot: number | undefined,
  ): void {
    const described = new Map(statesDescribedIn(report, declared).map((one) => [one.name, one]));
    const states = report.entries.map(
      ({ key, value }) =>
        [
          key,
          {
            ...described.get(key)?.accepts,
            value,
            unit: described.get(key)?.unit,
            isDescribed: described.has(key),
          },
        ] as const,
    );
    if (isOfStoppedApp(report))
      this.#program = new Map(states.filter(([key]) => described.get(key)?.isOfProgram));
    else this.#app = { boot, states: new Map(states) };
  }

  #declared(state: string): Declared | undefined {
    return this.#app?.states.get(state) ?? this.#program?.get(state);
  }

  /** Gives the new decisions in `after` the unit in which they were meant. People see the unit that the row has. */
  stamped(state: string, before: Output, after: Output): Output {
    if (after === before) return after;
    const shown = this.#shownUnit(state);
    const own = this.#declared(state)?.unit ?? shown;
    const isNew = (one: Decision): boolean =>
      typeof one.value === "number" &&
      (one.unit ?? one.outcome) === undefined &&
      !before.decisions.some(({ order, value }) => order === one.order && value === one.value);
    if (own === undefined || !after.decisions.some(isNew)) return after;
    const decisions = after.decisions.map((one) =>
      isNew(one) ? { ...one, unit: one.source === "device" ? own : (shown ?? own) } : one,
    );
    return { ...after, decisions };
  }

  /** Converts an output's decisions to the unit that the app has reported. */
  aligned(state: string, output: Output, nowMs: number): Output {
    const declared = this.#declared(state);
    const { unit: toUnit, value: reported } = declared ?? {};
    if (toUnit === undefined) return output;
    let next = output;
    for (const one of output.decisions) {
      const unit: string = this.#unitOf(state, one) ?? toUnit;
      if (unit === toUnit || one.outcome === "withdrawn") continue;
      // What the board has made of the value shows whether that is a difference of temperatures.
      const place = { ...declared, unit: toUnit, usual: reported, formerUsual: one.value };
      const decision = inUnit(one, unit, place) ?? (one.unit === undefined ? { ...one, unit } : undefined);
      if (decision !== undefined) next = put(next, decision, nowMs);
    }
    const wanted = presentValue(winnerOf(next));
    if (wanted === presentValue(winnerOf(output)) || output.seen?.value === undefined) return next;
    // Nobody has changed the value at a board that has converted it likewise, or that has left the bare number.
    const isSame = Math.abs(Number(reported) - Number(wanted)) <= ROUNDING_SHARE * Math.abs(Number(wanted));
    return isSame || reported === output.seen.value
      ? withSeen(next, { boot: output.seen.boot }, nowMs)
      : next;
  }

  /** A decision with a unit waits until the app of this boot has reported its own. `boot` is undefined for other devices. */
  maySend(state: string, decision: Decision, boot: number | undefined): boolean {
    if (boot === undefined) return true;
    return this.#app?.boot === boot || this.#program?.has(state)
      ? this.misfitOf(state, decision) === undefined
      : this.#unitOf(state, decision) === undefined;
  }

  /** Returns whether a decision waits for the first report of this boot. */
  needsReport(outputs: Outputs, boot: number): boolean {
    if (this.#app?.boot === boot || this.#rowOf().stopped) return false;
    return Object.entries(outputs).some(([state, output]) => {
      const winner = winnerOf(output);
      return winner !== undefined && !this.maySend(state, winner, boot);
    });
  }

  /** Returns why the decision means nothing to the app that runs now, or undefined. */
  misfitOf(state: string, decision: Decision | undefined): string | undefined {
    const [declared, value] = [this.#declared(state), presentValue(decision)];
    if (!declared?.isDescribed || decision === undefined || value === undefined) return undefined;
    const unit = this.#unitOf(state, decision);
    const isOtherType = typeof value !== typeof declared.value;
    if (!isOtherType && (unit === undefined || unit === (declared.unit ?? unit))) return undefined;
    const kind = isOtherType ? `is a ${typeof declared.value}` : `is in ${spellingOf(declared.unit ?? "")}`;
    const amount = [JSON.stringify(value), unit && spellingOf(unit)].filter(Boolean).join(" ");
    return `${state} ${kind} in this version of the app, so ${amount} is not sent. Set it again.`;
  }

  /**
   * Returns whether a board has had this state, and its present app has not. Its decisions then wait for a rollback. Firmware that
   * describes no states may report only those that it has been sent, so its report proves no absence.
   */
  isRetired(state: string, output: Output): boolean {
    const { states } = this.#app ?? {};
    const isAbsent =
      states === undefined
        ? lacksState(this.#rowOf(), state)
        : !states.has(state) && [...states.values()].some((one) => one.isDescribed);
    return isAbsent && output.seen?.value !== undefined && winnerOf(output)?.rank === "ordinary";
  }

  /** A decision that an older gateway has made has the unit of its time. */
  #unitOf(state: string, { value, unit, atMs }: Decision): string | undefined {
    if (typeof value !== "number") return undefined;
    return unit ?? unitOfState(this.#rowOf(), state, atMs) ?? this.#shownUnit(state);
  }

  #shownUnit(state: string): string | undefined {
    const row = this.#rowOf();
    return row.reported.states?.find(({ name }) => name === state)?.unit ?? unitOfState(row, state);
  }
}

interface Declared extends Pick<Place, "min" | "max"> {
  readonly value: Value;
  readonly unit: string | undefined;
  readonly isDescribed: boolean;
}

/** Returns whether a board has confirmed a value with an earlier app, and its present app has no such state. */
export function isLeftBehind(row: DeviceRow, state: string): boolean {
  if (!lacksState(row, state)) return false;
  const output = outputIn(row.outputs ?? {}, state);
  const { seen } = output;
  return seen?.value !== undefined && isAnswered(output, seen.boot) && winnerOf(output)?.rank === "ordinary";
}

/** Goes by the board's last stored report. */
function lacksState({ model, stopped, reported }: DeviceRow, state: string): boolean {
  const describesStates = model === undefined && !stopped && (reported.states?.length ?? 0) > 0;
  return describesStates && !Object.hasOwn(reported.entries, state);
}

/** Returns the decision with another value. The stored desired value stays as it was written. */
export function restated(decision: Decision, value: Value): Decision {
  const given = decision.id === SLOTS.desired ? (decision.given ?? decision.value) : undefined;
  return { ...decision, value, given: given === value ? undefined : given };
}

function inUnit(
  decision: Decision,
  fromUnit: string,
  place: Place & { readonly unit: string },
): Decision | undefined {
  const { unit } = place;
  const reading = readingOf(Number(decision.value), fromUnit, place);
  if (reading === "ambiguous") return undefined;
  const convert = (value: Value | undefined): Value | undefined =>
    typeof value === "number" ? converted(value, fromUnit, unit, reading === "difference") : value;
  const value = convert(decision.value);
  if (value === undefined) return undefined;
  return {
    ...restated(decision, value),
    unit,
    after: convert(decision.after),
    otherwise: convert(decision.otherwise),
  };
}
