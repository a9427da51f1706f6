/** The samples of a rule with `when` or `unless`, which come from several series. */
import { mapInSteps, type Steps } from "../../../core/steps.ts";
import { hasSelector } from "../../../model/alerts/match.ts";
import type { Rule } from "../../../model/alerts/settings.ts";
import type { Sample, Subject } from "../../../model/sample.ts";
import { devicesReadBy } from "../../control/expressions/devices-read.ts";
import { compile, type Expression } from "../../control/expressions/expression.ts";
import { Formula } from "../../control/expressions/formula.ts";
import type { SeriesName } from "../../control/expressions/series-name.ts";
import { findSeries, searchKeyOf } from "../../control/expressions/source.ts";
import type { Sources } from "../../control/expressions/sources.ts";
import type { Stored } from "../../control/expressions/stored-samples.ts";
import { keyOfName } from "../../control/expressions/translation.ts";
import { type DeviceRow, newRow } from "../../data/state/device-row.ts";
import { type Check, checksOf, conditionCheck } from "./checks.ts";

/** The groups of these rules' conditions begin with this. */
export const COMBINED_GROUP = "when ";
/** It stands for the device of a rule about the site as a whole. */
const SITE_ROW = newRow("");

export function expressionsOf({ when, unless }: Omit<Rule, "name">): readonly Expression[] {
  return [when, unless].flatMap((text) => (text === undefined ? [] : compile(text, "truth")));
}

export function seriesOfRule(rule: Rule, sources: Sources): readonly SeriesName[] {
  const key = searchKeyOf({
    key: keyOfName(rule.metric ?? rule.state ?? ""),
    prefersState: rule.state !== undefined,
  });
  if (rule.when === undefined) return sources.rowsOf(rule).flatMap((row) => findSeries(row, key) ?? []);
  return (hasSelector(rule) ? sources.rowsOf(rule) : [SITE_ROW]).map((row) => ({
    row,
    subject: "state",
    name: "condition",
  }));
}

export class CombinedSeries implements SeriesName {
  readonly row: DeviceRow;
  readonly subject: Subject;
  readonly name: string;
  readonly checks: readonly Check[];
  /** It gives the rule's condition, or the value of its metric or state. */
  readonly formula: Formula;
  readonly #unless: Formula | undefined;

  constructor(
    rule: Rule,
    { row, subject, name }: SeriesName,
    sources: Sources,
    onChange = (): void => undefined,
  ) {
    const { when, unless, maxAgeSeconds } = rule;
    const options = { device: row.id, maxAgeSeconds, onChange };
    this.row = row;
    this.subject = subject;
    this.name = name;
    this.formula = new Formula(
      sources,
      when
        ? compile(when, "truth")
        : compile(`${subject === "state" ? "state" : "value"}(${JSON.stringify(name)})`, "any"),
      options,
    );
    this.#unless = unless ? new Formula(sources, compile(unless, "truth"), options) : undefined;
    const checks = when
      ? [
          conditionCheck(
            rule,
            (timeMs) => this.formula.inputsAt(timeMs),
            () => devicesReadBy(sources, [compile(when, "truth")], row.id),
          ),
        ]
      : checksOf(rule, subject, sources.host.meanings.ofState(row, name));
    this.checks = checks.map(({ safe: _, ...check }) => ({ ...check, group: COMBINED_GROUP + rule.name }));
  }

  presentMs(): number {
    return Math.max(this.formula.presentMs(), this.#unless?.presentMs() ?? 0);
  }

  takeChanged(): number {
    return Math.min(this.formula.take("changed"), this.#unless?.take("changed") ?? Number.POSITIVE_INFINITY);
  }

  *read(fromMs: number): Steps<Stored> {
    const toMs = this.presentMs();
    const own = yield* this.formula.samples(fromMs, toMs);
    if (this.#unless === undefined) return own;
    const { samples: exceptions } = yield* this.#unless.samples(own.samples[0]?.timeMs ?? fromMs, toMs);
    const startMs = exceptions[0]?.timeMs ?? fromMs;
    const times = own.samples
      .concat(exceptions)
      .map(({ timeMs }) => timeMs)
      .sort((a, b) => a - b)
      .filter((timeMs, at, all) => timeMs >= startMs && timeMs !== all[at - 1]);
    for (const formula of [this.formula, this.#unless]) yield* formula.prepare(startMs);
    const stepItems = Math.min(this.formula.stepItems, this.#unless.stepItems);
    return {
      samples: yield* mapInSteps(times, (timeMs) => this.#sampleAt(timeMs), stepItems),
      isCut: startMs > fromMs,
    };
  }

  after(afterMs: number): readonly Sample[] {
    const toMs = this.presentMs();
    const times = new Set([
      ...this.formula.times(afterMs, toMs),
      ...(this.#unless?.times(afterMs, toMs) ?? []),
    ]);
    return [...times].sort((a, b) => a - b).map((timeMs) => this.#sampleAt(timeMs));
  }

  /** Returns the sample that the table of present values gives, for a time in which the history gets none. */
  presentSample(): Sample {
    const isExcused = this.#unless?.present() === true;
    return { timeMs: this.presentMs(), value: this.formula.present(), ...(isExcused && { isExcused }) };
  }

  close(): void {
    this.formula.close();
    this.#unless?.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** An exception that is unknown does not apply, because missing data must not hide a breach. */
  #sampleAt(timeMs: number): Sample {
    const result = this.formula.resultAt(timeMs);
    // A rule that does not apply is not broken, so its alert ends.
    const isExcused = result === null || this.#unless?.at(timeMs) === true;
    return { timeMs, value: result ?? undefined, ...(isExcused && { isExcused }) };
  }
}
