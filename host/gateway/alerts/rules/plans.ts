/** Finds the checks of a series. Series with the same checks share one plan. */

import { matches } from "../../../model/alerts/match.ts";
import type { AlertSettings } from "../../../model/alerts/settings.ts";
import type { Subject } from "../../../model/sample.ts";
import { keyOfName } from "../../control/expressions/translation.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Meanings } from "../../data/state/meanings.ts";
import { batteryLevelCheck, builtInStateChecks, hasStateCheck } from "./built-in-checks.ts";
import { type Check, checksOf, eventHoldSecondsOf, isCombined, SUBJECTS, watchedName } from "./checks.ts";

export interface Plan {
  /** Plans with equal keys have equal checks, whatever else differs in the settings. */
  readonly key: string;
  readonly checks: readonly Check[];
  /** The checks without a safe range, which need every sample. */
  readonly eager: readonly Check[];
  /** A number from `low` to `high` is safe for all the other checks. */
  readonly low: number;
  readonly high: number;
}

/** Beyond this many plans, the cache starts again. */
const CACHED_MAX = 10_000;

export type RuleSettings = Pick<AlertSettings, "rules" | "batteryLowPercent" | "receivers">;

export class Plans {
  readonly #settings: RuleSettings;
  readonly #meanings: Meanings;
  /** The positions of the rules, by subject and name. */
  readonly #positions = new Map<string, number[]>();
  /** The names of the events as the rules spell them, by keyOfName(). */
  readonly #events = new Map<string, string>();
  readonly #plans = new Map<string, Plan>();

  constructor(settings: RuleSettings, meanings: Meanings) {
    this.#settings = settings;
    this.#meanings = meanings;
    for (const [at, rule] of settings.rules.entries())
      for (const subject of SUBJECTS) {
        const name = watchedName(rule, subject)?.toLowerCase();
        const key = `${subject} ${keyOfName(name ?? "")}`;
        if (subject === "event" && name !== undefined) this.#events.set(keyOfName(name), name);
        if (name !== undefined && !isCombined(rule))
          this.#positions.set(key, [...(this.#positions.get(key) ?? []), at]);
      }
  }

  /** Returns the names of a device's series. Boards do not declare events, so those come from the rules. */
  namesOf(row: DeviceRow, subject: Subject): readonly string[] {
    if (subject !== "event") return Object.keys(subject === "metric" ? row.values : row.reported.entries);
    return [...this.#events.values()];
  }

  /** Returns the name of the series that an event belongs to. */
  eventNameOf(sent: string): string {
    return this.#events.get(keyOfName(sent)) ?? sent.toLowerCase();
  }

  of(row: DeviceRow, subject: Subject, name: string): Plan | undefined {
    const { rules: all, batteryLowPercent, receivers } = this.#settings;
    const device = { device: row.id, tags: row.tags ?? [], place: row.place ?? "" };
    const isMetric = Object.hasOwn(row.values, name);
    const positions = (this.#positions.get(`${subject} ${keyOfName(name)}`) ?? []).filter((at) => {
      const rule = all[at];
      return rule !== undefined && matches(rule, device) && (rule[subject] !== undefined || !isMetric);
    });
    const state = subject === "state" ? this.#meanings.ofState(row, name) : undefined;
    const isPercent = subject === "metric" && row.values[name]?.unit === "%";
    const hasBuiltIn = state
      ? hasStateCheck(state)
      : isPercent && this.#meanings.ofMetric(row, name).class === "battery";
    if (positions.length === 0 && !hasBuiltIn) return undefined;
    const meaning = [
      subject,
      state?.name,
      state?.class,
      state?.isInverted,
      state?.sentAs,
      state?.unit,
      state?.isReadOnly,
      hasBuiltIn && batteryLowPercent,
      subject === "event" && eventHoldSecondsOf("critical", receivers),
    ];
    const id = `${meaning} ${positions}`;
    const known = this.#plans.get(id);
    if (known !== undefined) return known;
    const rules = positions.flatMap((at) => all[at] ?? []);
    const checks = rules.flatMap((rule) => checksOf(rule, subject, state ?? {}, receivers));
    if (hasBuiltIn)
      checks.unshift(...(state ? builtInStateChecks(state) : [batteryLevelCheck(batteryLowPercent)]));
    const plan = {
      key: JSON.stringify([meaning, rules]),
      checks,
      eager: checks.filter(({ safe }) => safe === undefined),
      low: Math.max(...checks.flatMap(({ safe }) => safe?.[0] ?? [])),
      high: Math.min(...checks.flatMap(({ safe }) => safe?.[1] ?? [])),
    };
    if (this.#plans.size >= CACHED_MAX) this.#plans.clear();
    this.#plans.set(id, plan);
    return plan;
  }
}
