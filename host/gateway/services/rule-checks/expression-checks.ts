/** Checks one expression against the devices that it reads. */
import { WEEKDAYS } from "../../../core/time-zone.ts";
import { hasSelector } from "../../../model/alerts/match.ts";
import type { DeviceMatch } from "../../../model/service/alerts.ts";
import { spellingOf } from "../../../model/units.ts";
import { type Advise, missingText } from "../../control/automations/blind-spots.ts";
import { quantityOf } from "../../control/expressions/bound-input.ts";
import { type Expression, isOwn } from "../../control/expressions/expression.ts";
import type { ClockKind } from "../../control/expressions/functions.ts";
import { programOf } from "../../control/expressions/program.ts";
import { converterOf, TIME_OF_DAY } from "../../control/expressions/quantities.ts";
import { type Input, keyOfName, TRIGGER_DEVICE } from "../../control/expressions/translation.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { Comparisons, truthInputsIn } from "./comparisons.ts";
import type { SiteModel } from "./site-model.ts";
import { checkSunTimes } from "./sun-checks.ts";
import { canBe, modelOf, type Report, type ValueModel } from "./value-model.ts";

export interface Checking {
  readonly site: SiteModel;
  /** It selects the rule's own devices. */
  readonly match: DeviceMatch;
  /** The values that `trigger.id` can have, and the devices that `trigger.device` can be. */
  readonly triggers?: { readonly ids: readonly string[]; readonly rows: readonly DeviceRow[] };
  readonly advise?: Advise;
  /** Returns what takes the findings about one of those devices, or about none. */
  reportFor(row?: DeviceRow): Report;
}

const NO_LOCATION = "needs the site's location; add location: { latitude: 52.5, longitude: 13.4 } with yours";
const CLOCK_MODELS: Partial<Record<ClockKind, ValueModel>> = {
  hour: { type: "number", unit: TIME_OF_DAY, min: 0, max: 24 },
  time: { type: "number", unit: TIME_OF_DAY, min: 0, max: 24 },
  weekday: { type: "word", choices: WEEKDAYS },
  day: { type: "number", min: 1, max: 31 },
  month: { type: "number", min: 1, max: 12 },
  sunElevation: { type: "number", unit: "deg", min: -90, max: 90 },
};

/** `unit` is the one to which the result is converted. */
export function checkExpression(expression: Expression, checking: Checking, unit?: string): void {
  const { site, match, reportFor } = checking;
  const { root, type, inputs, comments } = expression;
  const own = inputs.some(isOwn) ? site.rowsOf(match) : [];
  for (const input of inputs) checkInput(input, checking);
  checkSunTimes(root, site.settings, reportFor());
  for (const comment of comments) {
    const [, word = ""] = /^\(?([\w.]+) *(?:$|[<>)*/+]|[=!]=)/.exec(comment) ?? [];
    const isValue = own.some((row) => modelOf(row, { key: keyOfName(word) }, site.meanings));
    if (isValue || /^[\d.]+$/.test(word))
      reportFor()(
        `// ${comment} counts as a comment; write floor(a / b) to divide, or begin the comment with a word`,
      );
  }
  for (const row of own.length > 0 ? own : [undefined]) {
    const report = reportFor(row);
    const modelsOf = (input: Input, rows: readonly DeviceRow[] = row ? [row] : []): readonly ValueModel[] =>
      input.key === ""
        ? []
        : (isOwn(input) ? rows : site.rowsOf(input)).flatMap(
            (one) => modelOf(one, input, site.meanings) ?? [],
          );
    const models = inputs.map((input) => modelsOf(input));
    const quantities = inputs.map((input, at) => {
      const quantity = quantityOf(input, models[at]?.map((one) => one.unit) ?? []);
      return quantity.unit && models[at]?.some((one) => one.formerUnit)
        ? { ...quantity, isMixed: true }
        : quantity;
    });
    const isComplete = inputs.every(({ key, word, trigger }, at) =>
      key === "" ? !trigger : word !== undefined || models[at]?.length,
    );
    if (isComplete) programOf(root, type, { inputs: quantities, result: unit }, report);
    const comparisons = new Comparisons(
      root,
      {
        model: (at) =>
          inputs[at]?.trigger === "id"
            ? { type: "word", choices: checking.triggers?.ids ?? [] }
            : resultModelOf(inputs[at] as Input, models[at]?.[0], quantities[at]?.unit),
        word: (at) => (models[at]?.length ? undefined : inputs[at]?.word),
        suitsAny: (at, value) => modelsOf(inputs[at] as Input, own).some((model) => canBe(model, value)),
      },
      report,
    );
    comparisons.check();
    for (const term of truthInputsIn(root, type === "truth")) {
      const { text, at = -1 } = term;
      const input = inputs[at] as Input;
      comparisons.asTruth(term);
      const hasState = modelsOf({ ...input, prefersState: true }).some(({ isMetric }) => !isMetric);
      if (!input.tag && !input.window && models[at]?.[0]?.isMetric && hasState) report(bothText(text));
    }
  }
}

function checkInput(input: Input, { site, match, triggers, advise, reportFor }: Checking): void {
  const { text, key, clock, trigger, word, aggregate, each } = input;
  const report = reportFor();
  if (clock?.startsWith("sun") && !site.settings.location) report(`${text} ${NO_LOCATION}`);
  if ((clock ?? trigger) !== undefined) return;
  const selector = isOwn(input) ? match : input;
  const named = word !== undefined && !hasSelector(selector) ? [] : site.rowsOf(selector);
  const rows = input.device === TRIGGER_DEVICE ? (triggers?.rows ?? []) : named;
  const models = rows.flatMap((row) => modelOf(row, input, site.meanings) ?? []);
  if (word !== undefined) {
    if (models.length > 0)
      report(
        `${text} is the device's own value here; write "${text}" for the word, or value("${text}")`,
        true,
      );
    return;
  }
  const meant = input.device === TRIGGER_DEVICE && rows[0] ? { device: rows[0].id } : selector;
  if ((key === "" ? rows : models).length === 0 && site.canMiss(meant, key))
    report(missingText(input, rows, advise), true);
  if (aggregate === undefined) return;
  const { unit } = quantityOf(
    input,
    models.map((one) => one.unit),
  );
  const odd = models.find(
    (one) => unit && one.unit && one.unit !== unit && !converterOf(one.unit, unit),
  )?.unit;
  if (unit && odd)
    report(
      `${text} mixes ${spellingOf(unit)} and ${spellingOf(odd)}, which cannot be converted; use a tag for each`,
    );
  const hasBoth = (row: DeviceRow): boolean =>
    modelOf(row, input, site.meanings)?.isMetric !==
    modelOf(row, { key, prefersState: true }, site.meanings)?.isMetric;
  if (unit === undefined && !each && rows.some(hasBoth))
    report(bothText(text.slice(aggregate.length + 1, -1)));
  if (each === undefined) return;
  // Only all() needs a word from each device.
  const choices = aggregate !== "all" && [...new Set(models.flatMap((one) => one.choices ?? []))];
  for (const model of models) {
    programOf(
      each,
      "truth",
      {
        inputs: [
          {
            unit: model.unit,
            isMixed: models.some((one) => one.formerUnit ?? converterOf(one.unit, model.unit)),
          },
        ],
      },
      report,
    );
    new Comparisons(
      each,
      {
        model: () => (choices ? { ...model, choices } : model),
        word: () => undefined,
        suitsAny: (_, value) => models.some((one) => canBe(one, value)),
      },
      report,
    ).check();
  }
}

function resultModelOf(input: Input, model: ValueModel | undefined, unit = ""): ValueModel | undefined {
  const { clock, aggregate, window, sinceMs, isOnline } = input;
  if (clock) return CLOCK_MODELS[clock];
  if (aggregate === "labels") return undefined;
  if (isOnline || aggregate === "any" || aggregate === "all") return { type: "truth", min: 0, max: 1 };
  return (aggregate ?? window ?? sinceMs) ? { type: "number", unit } : model;
}

function bothText(text: string): string {
  return `${text} is both a metric and a state, and the metric counts here; write ${text} == "on" or ${text} > 0`;
}
