/**
 * One followed condition or interlock for one device. Its only memory is its decision, which all nodes have.
 *
 * It has two levels while an input is in doubt: one by the present values, and one by the last live ones. Either
 * engages an interlock or switches an output off. It takes both to end an interlock or to switch on.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import {
  amend,
  decide,
  decisionIn,
  isOff,
  type Proposal,
  withdraw,
} from "../../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, SLOTS } from "../../../../model/arbiter/decisions.ts";
import type { Follower, Interlock } from "../../../../model/service/automations.ts";
import type { DoubtReason } from "../../../../model/value-doubts.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import type { Source } from "../../expressions/source.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Watcher } from "../../expressions/watchers.ts";
import type { DeviceReconciler } from "../../outputs/device-reconciler.ts";
import { nameInDeviceTerms, ruleValueInDeviceTerms } from "../../outputs/device-terms.ts";
import type { MinimumTimes } from "../../outputs/minimum-times.ts";
import { withBaseline } from "../../outputs/people.ts";
import type { Reconciler } from "../../outputs/reconciler.ts";
import { outOfRange } from "../../outputs/refusals.ts";
import { HeldFor } from "../../site-time.ts";
import type { Held } from "../held-entries.ts";

/** A condition may be unknown for this long, as after a start, before `ifUnknown` applies. */
const UNKNOWN_MS = 30_000;

export interface ConditionParts {
  readonly sources: Sources;
  readonly reconciler: Reconciler;
  readonly isPaused: (automation: string) => boolean;
}

/** "between" lies inside the hysteresis, and "unsure" has not been unknown for long. */
type Level = "on" | "off" | "between" | "unsure" | "unknown";

interface Levels {
  readonly level: Level;
  /** The level by the last live values. It is undefined if no input is in doubt. */
  readonly proven: Level | undefined;
  readonly doubted: readonly Source[];
}

const IDLE: Levels = { level: "off", proven: undefined, doubted: [] };

/** Returns the id of the entry's decisions. That of a followed condition outlasts a change of its name. */
export function idOf({ rank, name }: Held): string {
  return rank === "interlock" ? `${rank} ${name}` : SLOTS.condition;
}

/** Returns the name under which the device reports the entry's state. */
export function stateOf(host: GatewayHost, device: string, { state }: Held): string {
  const row = host.row(device);
  return row === undefined ? state : nameInDeviceTerms(row, state);
}

export class Holder implements Watcher {
  readonly held: Held;
  readonly device: string;
  readonly by: string;
  readonly id: string;
  readonly formulas: readonly [Formula, ...Formula[]];
  /** The inputs whose doubt alone keeps the output as it is. */
  blocking: readonly Source[] = [];
  /** The inputs that come from a backup, if the level depends on them. The load may have been stopped since. */
  restored: readonly Source[] = [];
  /** The condition has just become unknown. Until `ifUnknown` applies, a load may run on, but none starts. */
  #isUnsure = false;
  readonly #parts: ConditionParts;
  readonly #unknown: HeldFor;

  constructor(held: Held, device: string, parts: ConditionParts) {
    const { rank, name, maxAgeSeconds } = held;
    const onNews = (): void => parts.sources.watchers.wake(this);
    const options = { device, maxAgeSeconds, readsIdle: rank === "interlock", onNews };
    const open = (text: string): Formula => new Formula(parts.sources, compile(text, "truth"), options);
    this.held = held;
    this.device = device;
    this.by = `${rank} ${name}`;
    this.id = idOf(held);
    this.formulas = held.until === undefined ? [open(held.while)] : [open(held.while), open(held.until)];
    this.#parts = parts;
    this.#unknown = new HeldFor(parts.sources.time, () => UNKNOWN_MS);
  }

  get state(): string {
    return stateOf(this.#parts.sources.host, this.device, this.held);
  }

  get holdsStartBack(): boolean {
    return this.restored.length > 0 || this.#isUnsure;
  }

  /** It is an interlock, and its load runs. */
  get isGuarding(): boolean {
    const { held, device, state } = this;
    const output = this.#parts.reconciler.devices.get(device);
    if (held.rank !== "interlock" || output === undefined) return false;
    const reported = output.reported(state);
    return reported !== undefined && reported !== this.#inDeviceTerms(held.value ?? false);
  }

  get minimums(): MinimumTimes | undefined {
    const { value = true, minOnSeconds = 0, minOffSeconds = 0 } = this.held as Follower;
    if (minOnSeconds + minOffSeconds === 0) return undefined;
    return { on: this.#inDeviceTerms(value), onMs: 1000 * minOnSeconds, offMs: 1000 * minOffSeconds };
  }

  look(): number | undefined {
    const { reconciler } = this.#parts;
    const { host } = reconciler;
    const role = reconciler.roleFor(this.device);
    const wasWaiting = this.holdsStartBack;
    this.blocking = [];
    this.restored = [];
    this.#isUnsure = false;
    if (role === "none" || host.row(this.device) === undefined) return this.#unknown.leftMs(false);
    const device = reconciler.open(this.device);
    const isIdle = device.row.isOutOfService && this.held.rank === "condition";
    const levels = isIdle ? IDLE : this.#levels();
    const { level, proven, doubted } = levels;
    if (proven === "unknown") this.restored = this.#withReason(doubted, "restored");
    const { held } = this;
    this.#isUnsure = level === "unsure" && held.ifUnknown !== "release";
    if (wasWaiting && !this.holdsStartBack) device.passSoon();
    // A node that sees only a part of the site acts only on what it knows, and only towards safety.
    const seesAll = role === "owner" && !host.copies?.isCatchingUp;
    if (!seesAll && level !== "on" && level !== "off") return undefined;
    if (held.rank === "interlock" && (seesAll || level === "on")) this.#interlock(device, held, levels);
    if (held.rank === "condition" && level !== "unsure") this.#follow(device, held, levels, seesAll);
    if (level !== "unsure") return undefined;
    // An "off" from before a restart need not wait for the condition.
    const own = this.#ownIn(reconciler.book.get(this.device, this.state));
    if (isOff(own?.value) && device.witness(this.state, own)) device.passSoon();
    return this.#unknown.leftMs(true);
  }

  /** Returns what the entry would decide if it were added now, and decides nothing. */
  proposalFor(output: Output, nowMs: number): Proposal | undefined {
    const { held, id, by } = this;
    const { level } = this.#levels();
    const settled = level === "unsure" ? "unknown" : level;
    const decision = { id, by, rank: held.rank, source: "automation", atMs: nowMs } as const;
    if (held.rank === "interlock") {
      const holds = [level, settled].every((one) => isEngaged(held, one, this.#wasEngaged(output)));
      return holds ? { ...decision, value: this.#inDeviceTerms(held.value ?? false) } : undefined;
    }
    const on = this.#inDeviceTerms(held.value ?? true);
    const otherwise = this.#inDeviceTerms(held.otherwise ?? !on);
    if (settled === "unknown")
      return { ...decision, value: this.#inDeviceTerms(held.ifUnknown ?? otherwise) };
    const isOn = settled === "on" || (settled === "between" && this.#ownIn(output)?.value === on);
    return { ...decision, value: isOn ? on : otherwise };
  }

  /** An interlock that was renamed while it was engaged stays engaged. */
  #wasEngaged(output: Output): boolean {
    const isRenamed = output.decisions.some(
      (one) => one.rank === "interlock" && one.outcome === undefined && one.condition === this.held.while,
    );
    return this.#ownIn(output) !== undefined || isRenamed;
  }

  #levels(): Levels {
    const levelIn = (view: "present" | "proven"): Level => {
      const [begins, ends] = this.formulas;
      const isBegun = begins[view]();
      const isEnded = ends === undefined ? (isBegun === undefined ? undefined : !isBegun) : ends[view]();
      return levelOf(isBegun, isEnded, this.held.rank === "interlock");
    };
    const found = levelIn("present");
    const level = this.#unknown.leftMs(found === "unknown") > 0 && found === "unknown" ? "unsure" : found;
    const doubted = this.formulas.flatMap((formula) => formula.doubted);
    return { level, proven: doubted.length === 0 ? undefined : levelIn("proven"), doubted };
  }

  #interlock(device: DeviceReconciler, entry: Interlock, { level, proven, doubted }: Levels): void {
    const { id, by, state } = this;
    const value = this.#inDeviceTerms(entry.value ?? false);
    const decision = { id, by, value, rank: "interlock", source: "automation" } as const;
    this.#change(device, (output, nowMs) => {
      const own = this.#ownIn(output);
      const wasEngaged = this.#wasEngaged(output);
      const byPresent = isEngaged(entry, level, wasEngaged);
      const byProven =
        proven === undefined ? byPresent : isEngaged({ ifUnknown: "hold" }, proven, wasEngaged);
      if (!byPresent && !byProven) return withdraw(output, id, nowMs);
      // Whoever hears that a leak has stopped a pump need not hear that it came late.
      // A cache that went back is different.
      this.blocking = !byPresent ? doubted : proven === "off" ? this.#withReason(doubted, "reloaded") : [];
      if (own?.value === value) return output;
      const based = withBaseline(output, device.reported(state), nowMs);
      return decide(based, { ...decision, atMs: nowMs, condition: entry.while }, nowMs);
    });
  }

  #follow(device: DeviceReconciler, entry: Follower, levels: Levels, seesAll: boolean): void {
    const { level, proven = level, doubted } = levels;
    const { id, by, state } = this;
    const on = this.#inDeviceTerms(entry.value ?? true);
    const otherwise = this.#inDeviceTerms(entry.otherwise ?? !on);
    const own = this.#ownIn(this.#parts.reconciler.book.get(device.id, state));
    const given = this.#inDeviceTerms(entry.ifUnknown ?? otherwise);
    // A number that would be refused must not leave the load as it is.
    const ifUnknown = outOfRange(this.#parts.sources.host.meanings, device.row, state, given)
      ? otherwise
      : given;
    const valueAt = (one: Level): Value =>
      one === "on" || (one === "between" && own?.value === on) ? on : otherwise;
    const wanted = level === "unknown" ? ifUnknown : valueAt(level);
    const isProven = level === "unknown" || (proven !== "unknown" && valueAt(proven) === wanted);
    const value = isProven || isOff(wanted) ? wanted : own?.value;
    if (value !== wanted || (!isProven && proven !== "unknown" && isOff(wanted))) this.blocking = doubted;
    if (value === undefined || (!seesAll && !isOff(value))) return;
    const decision = { id, by, value, otherwise, rank: "condition", source: "automation" } as const;
    this.#change(device, (output, nowMs) => {
      if (own?.value !== value) return decide(output, { ...decision, atMs: nowMs }, nowMs);
      const isSame = own.by === by && own.otherwise === otherwise;
      return isSame ? output : amend(output, own, { by, otherwise }, nowMs);
    });
  }

  #change(device: DeviceReconciler, edit: (output: Output, nowMs: number) => Output): void {
    const { state } = this;
    const before = this.#parts.reconciler.book.get(device.id, state);
    const after = device.change(state, edit);
    if (device.witness(state, this.#ownIn(after)) || after !== before) device.passSoon();
  }

  #withReason(sources: readonly Source[], reason: DoubtReason): readonly Source[] {
    const { doubts } = this.#parts.sources.present;
    return sources.filter(({ series }) => series && doubts.of(series.row, series.name)?.reason === reason);
  }

  #ownIn(output: Output): Decision | undefined {
    const own = decisionIn(output, this.id);
    return own?.outcome === undefined ? own : undefined;
  }

  #inDeviceTerms(value: Value): Value {
    const { reconciler } = this.#parts;
    return ruleValueInDeviceTerms(reconciler.host, reconciler.rowOf(this.device), this.state, value);
  }
}

/** If both expressions are true, an interlock engages and a followed output goes off. */
function levelOf(begins: Value | undefined, ends: Value | undefined, isInterlock: boolean): Level {
  if (isInterlock && begins !== false) return begins === true ? "on" : "unknown";
  if (ends === true) return "off";
  if (begins === undefined || ends === undefined) return "unknown";
  return begins ? "on" : "between";
}

function isEngaged(
  { ifUnknown = "engage" }: Pick<Interlock, "ifUnknown">,
  level: Level,
  wasEngaged: boolean,
): boolean {
  if (level === "unknown" && ifUnknown !== "hold") return ifUnknown === "engage";
  return level === "on" || (level !== "off" && wasEngaged);
}
