/**
 * One followed condition or interlock for one device. Its only memory is its decision, which all nodes have.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { amend, decide, decisionIn, isOff, withdraw } from "../../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, SLOTS } from "../../../../model/arbiter/decisions.ts";
import type { Follower, Interlock } from "../../../../model/service/automations.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Watcher } from "../../expressions/watchers.ts";
import type { DeviceReconciler } from "../../outputs/device-reconciler.ts";
import { nameInDeviceTerms, valueInDeviceTerms } from "../../outputs/device-terms.ts";
import type { MinimumTimes } from "../../outputs/minimum-times.ts";
import { withBaseline } from "../../outputs/people.ts";
import type { Reconciler } from "../../outputs/reconciler.ts";
import { HeldFor } from "../../site-time.ts";
import { followed, isEngaged, type Level, levelOf, UNKNOWN_MS } from "./levels.ts";

export interface ConditionParts {
  readonly sources: Sources;
  readonly reconciler: Reconciler;
}

export type Held =
  | { readonly rank: "interlock"; readonly entry: Interlock }
  | { readonly rank: "condition"; readonly entry: Follower };

export class Holder implements Watcher {
  readonly held: Held;
  readonly device: string;
  readonly by: string;
  /** The id of its decision. That of a followed condition outlasts a change of its name. */
  readonly id: string;
  readonly formulas: readonly [Formula, ...Formula[]];
  readonly #parts: ConditionParts;
  readonly #unknown: HeldFor;

  constructor(held: Held, device: string, parts: ConditionParts) {
    const { rank, entry } = held;
    const open = (text: string): Formula =>
      new Formula(parts.sources, compile(text, "truth"), {
        device,
        maxAgeSeconds: entry.maxAgeSeconds,
        readsIdle: rank === "interlock",
        onNews: () => parts.sources.watchers.wake(this),
      });
    this.held = held;
    this.device = device;
    this.by = `${rank} ${entry.name}`;
    this.id = rank === "interlock" ? this.by : SLOTS.condition;
    this.formulas = entry.until === undefined ? [open(entry.while)] : [open(entry.while), open(entry.until)];
    this.#parts = parts;
    this.#unknown = new HeldFor(parts.sources.time, () => UNKNOWN_MS);
  }

  get state(): string {
    const row = this.#parts.sources.host.row(this.device);
    return row === undefined ? this.held.entry.state : nameInDeviceTerms(row, this.held.entry.state);
  }

  get minimums(): MinimumTimes | undefined {
    const { held, device } = this;
    const { host } = this.#parts.sources;
    const row = host.row(device);
    if (held.rank !== "condition" || row === undefined) return undefined;
    const { value = true, minOnSeconds = 0, minOffSeconds = 0 } = held.entry;
    return {
      on: valueInDeviceTerms(host, row, this.state, value),
      onMs: 1000 * minOnSeconds,
      offMs: 1000 * minOffSeconds,
    };
  }

  look(): number | undefined {
    const { reconciler } = this.#parts;
    const { host } = reconciler;
    const role = reconciler.roleFor(this.device);
    if (role === "none" || host.row(this.device) === undefined) return this.#unknown.leftMs(false);
    const device = reconciler.open(this.device);
    const level = device.row.isOutOfService && this.held.rank === "condition" ? "off" : this.#level();
    // A node that sees only a part of the site acts only on what it knows, and only towards safety.
    const seesAll = role === "owner" && !host.copies?.isCatchingUp;
    if (!seesAll && level !== "on" && level !== "off") return undefined;
    const { held } = this;
    if (held.rank === "interlock") {
      if (seesAll || level === "on") this.#interlock(device, held.entry, level);
    } else if (level !== "unsure") this.#follow(device, held.entry, level, seesAll);
    return level === "unsure" ? this.#unknown.leftMs(true) : undefined;
  }

  #level(): Level {
    const [begins, ends] = this.formulas;
    const isBegun = begins.live();
    const isEnded = ends === undefined ? (isBegun === undefined ? undefined : !isBegun) : ends.live();
    const level = levelOf(isBegun, isEnded, this.held.rank === "interlock");
    return this.#unknown.leftMs(level === "unknown") > 0 && level === "unknown" ? "unsure" : level;
  }

  #interlock(device: DeviceReconciler, entry: Interlock, level: Level): void {
    const { state, id, by } = this;
    const value = this.#inDeviceTerms(device, entry.value ?? false);
    this.#change(device, (output, nowMs) => {
      const own = this.#ownIn(output);
      // An interlock that was renamed while it was engaged stays engaged.
      const isRenamed = output.decisions.some(
        (one) => one.rank === "interlock" && one.outcome === undefined && one.condition === entry.while,
      );
      if (!isEngaged(entry, level, own !== undefined || isRenamed)) return withdraw(output, id, nowMs);
      if (own?.value === value) return output;
      return decide(
        withBaseline(output, device.reported(state), nowMs),
        { id, by, value, rank: "interlock", source: "automation", atMs: nowMs, condition: entry.while },
        nowMs,
      );
    });
  }

  #follow(
    device: DeviceReconciler,
    entry: Follower,
    level: Exclude<Level, "unsure">,
    seesAll: boolean,
  ): void {
    const { book } = this.#parts.reconciler;
    const { state, id, by } = this;
    const on = this.#inDeviceTerms(device, entry.value ?? true);
    const otherwise = this.#inDeviceTerms(device, entry.otherwise ?? !on);
    const ifUnknown = this.#inDeviceTerms(device, entry.ifUnknown ?? otherwise);
    const own = this.#ownIn(book.get(device.id, state));
    const value = followed({ value: on, otherwise, ifUnknown }, level, own?.value);
    if (!seesAll && !isOff(value)) return;
    this.#change(device, (output, nowMs) => {
      if (own?.value !== value)
        return decide(
          output,
          { id, by, value, otherwise, rank: "condition", source: "automation", atMs: nowMs },
          nowMs,
        );
      return own.by === by && own.otherwise === otherwise
        ? output
        : amend(output, own, { by, otherwise }, nowMs);
    });
  }

  #change(device: DeviceReconciler, edit: (output: Output, nowMs: number) => Output): void {
    const { state } = this;
    const before = this.#parts.reconciler.book.get(device.id, state);
    const output = device.change(state, edit);
    const own = this.#ownIn(output);
    if (device.witness(state, own) || output !== before) device.passSoon();
  }

  #ownIn(output: Output): Decision | undefined {
    const own = decisionIn(output, this.id);
    return own?.outcome === undefined ? own : undefined;
  }

  #inDeviceTerms({ row }: DeviceReconciler, value: Value): Value {
    return valueInDeviceTerms(this.#parts.sources.host, row, this.state, value);
  }
}
