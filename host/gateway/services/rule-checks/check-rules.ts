/**
 * Checks alert rules, computed values, automations, outputs and interlocks against the device model. It
 * refuses nothing, because devices change after the settings were saved.
 */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { nearest } from "../../../../protocols/nearest.ts";
import type { Path } from "../../../io/yaml/path.ts";
import { hasSelector } from "../../../model/alerts/match.ts";
import type { Rule } from "../../../model/alerts/settings.ts";
import { isFullBrightness } from "../../../model/announced-ranges.ts";
import type { DeviceMatch } from "../../../model/service/alerts.ts";
import type { Computed, WrittenAutomation } from "../../../model/service/automations.ts";
import { spellingOf, ucumOf } from "../../../model/units.ts";
import { isAction } from "../../../model/value-answers.ts";
import { idleReasonOf } from "../../alerts/watches/idle-rules.ts";
import { resultUnitOf, typeOf } from "../../control/automations/computed/entry.ts";
import { SITE_PREFIX, withSingleTriggers } from "../../control/automations/short-forms.ts";
import { templatesIn } from "../../control/automations/templates.ts";
import { triggersOf } from "../../control/automations/triggers/settings.ts";
import { bareNameAdviceOf, usesOf } from "../../control/automations/uses.ts";
import { compile, expressionProblem } from "../../control/expressions/expression.ts";
import { byHandText, converterOf } from "../../control/expressions/quantities.ts";
import { keyOfName } from "../../control/expressions/translation.ts";
import { amountInDeviceTerms, nameInDeviceTerms } from "../../control/outputs/device-terms.ts";
import { outOfRange } from "../../control/outputs/refusals.ts";
import { canHold } from "../../control/outputs/switch-holds.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { eventNamesOf, maySendEvent } from "../../data/state/event-names.ts";
import { checkAnswers } from "./answer-checks.ts";
import { type Checking, checkExpression } from "./expression-checks.ts";
import { checkSince } from "./since-checks.ts";
import { type RuleSettings, SiteModel } from "./site-model.ts";
import { checkTargets } from "./step-targets.ts";
import { canBe, modelOf, reportMisfit, type ValueModel } from "./value-model.ts";

export interface RuleDoubt {
  /** The kind and the name of the entry, such as "automation water". */
  readonly entry: string;
  readonly path: Path;
  readonly message: string;
  /** It may be right after all, as when a device has not reported yet. So it raises no alert. */
  readonly isUnsure: boolean;
}

export interface CheckOptions {
  /** The rows are only some of the site's devices. */
  readonly isPartial?: boolean;
  /** YAML has dropped a `!` before these values. */
  readonly dropped?: readonly Path[];
}

/** Returns the context for a key of an entry. Without a device, the key is about the entry's own. */
type At = (path: Path, device?: string) => Checking;

/** The settings must have been loaded. */
export function checkRules(
  settings: RuleSettings,
  rows: ReadonlyMap<string, DeviceRow>,
  { isPartial = false, dropped = [] }: CheckOptions = {},
): readonly RuleDoubt[] {
  const site = new SiteModel(settings, rows, isPartial);
  const doubts = new Map<string, RuleDoubt>();
  const each = <Entry extends DeviceMatch & { readonly name: string }>(
    kind: string,
    list: Path,
    entries: readonly Entry[] | undefined,
    check: (entry: Entry, at: At) => void,
  ): void => {
    for (const [index, one] of entries?.entries() ?? []) {
      const at: At = (inside, device) => ({
        site,
        match: device ? { device } : one,
        reportFor:
          (row) =>
          (text, isUnsure = false) => {
            const path = [...list, index, ...inside];
            const message = row && !(device ?? one.device) ? `on ${row.id}, ${text}` : text;
            if (doubts.get(`${path} ${text}`)?.isUnsure !== false)
              doubts.set(`${path} ${text}`, { entry: `${kind} ${one.name}`, path, message, isUnsure });
          },
      });
      check(one, at);
      for (const path of dropped)
        if ([...list, index].every((part, depth) => part === path[depth]))
          at(path.slice(list.length + 1)).reportFor()(
            "YAML drops the ! before this value; remove it, or negate with not or notEquals",
          );
    }
  };
  each("alert rule", ["alerts", "rules"], settings.alerts?.rules, checkAlertRule);
  const ignored = settings.alerts?.ignore?.map((entry, index) => ({ ...entry, name: String(index + 1) }));
  each("ignore entry", ["alerts", "ignore"], ignored, ({ unless }, at) => checkConditions({ unless }, at));
  each("computed value", ["computed"], settings.computed, checkComputed);
  each("automation", ["automations"], settings.automations, checkAutomation);
  each("output", ["outputs"], settings.outputs, (output, at) => {
    const { state, value = true, otherwise, ifUnknown } = output;
    checkConditions({ while: output.while, until: output.until }, at);
    for (const [key, one] of Object.entries({ value, otherwise, ifUnknown }))
      if (one !== undefined) checkSet(state, one, at([key]));
  });
  each("interlock", ["interlocks"], settings.interlocks, (interlock, at) => {
    checkConditions({ while: interlock.while, until: interlock.until }, at);
    checkSet(interlock.state, interlock.value ?? false, at(["value"]), true);
    checkAnswers(compile(interlock.while, "truth"), at(["while"]));
  });
  return [...doubts.values()];
}

function checkConditions(texts: Readonly<Record<string, string | undefined>>, at: At): void {
  for (const [key, text] of Object.entries(texts))
    if (text) checkExpression(compile(text, "truth"), at([key]));
}

function checkAlertRule(rule: Rule, at: At): void {
  const { when, unless, metric, state, equals, notEquals, above, below } = rule;
  checkConditions({ when, unless }, at);
  // Stored settings can have any text as advice, and a wrong template must not keep their alerts from being raised.
  for (const text of templatesIn(rule.advice)) {
    const problem = expressionProblem(text, "any", when === undefined || hasSelector(rule));
    if (problem === undefined) checkExpression(compile(text, "any"), at(["advice"]));
    else at(["advice"]).reportFor()(`{{${text}}} ${problem}`);
  }
  if (when !== undefined) return;
  const { site, reportFor } = at([]);
  const rows = site.rowsOf(rule);
  const input = { key: keyOfName(metric ?? state ?? ""), prefersState: state !== undefined };
  // RULE_IDLE is raised for these, once the devices have had time to report.
  const idle = idleReasonOf(rule, rows, site.meanings);
  if (idle !== undefined && site.canMiss(rule, input.key)) reportFor()(idle, true);
  const value = equals ?? notEquals;
  const units = new Set<string>();
  for (const row of idle === undefined ? rows : []) {
    const model = modelOf(row, input, site.meanings);
    if (model?.unit) units.add(model.unit);
    const limit = [above, below, value].find((one) => typeof one === "number");
    if (model?.formerUnit && limit)
      reportFor(row)(
        `${changeText(input.key, model)}, and ${limit} has no unit; write a condition with when, and ${limit} ${spellingOf(model.formerUnit)} in it`,
      );
    if (model === undefined || value === undefined || canBe(model, value)) continue;
    const report = at([equals === undefined ? "notEquals" : "equals"]).reportFor(row);
    const lead = `the rule ${equals === undefined ? "always" : "never"} alerts, because ${state}`;
    // A rule for all devices also meets states that only share the name.
    const isForAll = (rule.device ?? rule.tag ?? rule.place) === undefined && rows.length > 1;
    reportMisfit(lead, model, value, (message, isUnsure) => report(message, isUnsure || isForAll));
  }
  const [first = ""] = units;
  const other = [...units].find((unit) => converterOf(unit, first));
  const odd = [...units].find((unit) => unit !== first && !converterOf(unit, first));
  // A rule for all devices also meets metrics that only share the name.
  if (odd !== undefined && (above || below))
    reportFor()(
      `its devices report ${spellingOf(first)} and ${spellingOf(odd)}, which cannot be converted; use a rule for each`,
      !hasSelector(rule),
    );
  if (other === undefined || !(above || below)) return;
  const example = `${(rule.metric ?? rule.state ?? "").toLowerCase().replaceAll("-", "_")} ${above ? `> ${above}` : `< ${below}`} ${spellingOf(first)}`;
  reportFor()(
    `its limit has no unit, but its devices report ${spellingOf(first)} and ${spellingOf(other)}; write when: ${example}`,
  );
}

function checkComputed(entry: Computed, at: At): void {
  const { formula: text, unit = "", scale, offset, integrateOver } = entry;
  const expression = compile(text, typeOf(entry));
  const [input] = expression.inputs;
  checkExpression(expression, at(["formula"]), resultUnitOf(entry));
  if (!input || !unit || (resultUnitOf(entry) ?? scale ?? offset ?? integrateOver) !== undefined) return;
  const { site, reportFor } = at(["unit"]);
  for (const row of site.rowsOf((input.device ?? input.relation) ? input : entry)) {
    const from = modelOf(row, input, site.meanings)?.unit ?? "";
    if (converterOf(from, ucumOf(unit)) === undefined) continue;
    const remedy = byHandText({ text, unit: from }, { text: "", unit: ucumOf(unit) });
    reportFor(row)(
      `${text} is in ${spellingOf(from)}, and a copy only gets the other unit's name; ${remedy}, or add scale: 1`,
    );
  }
}

function checkAutomation(automation: WrittenAutomation, at: At): void {
  const { site } = at([]);
  const starts = triggersOf(withSingleTriggers(automation));
  const triggers = {
    ids: [...new Set(starts.map(({ id = "" }) => id))],
    rows: starts.flatMap(({ device }) => site.rowsOf(device ? { device } : automation)),
  };
  checkTargets(automation, at);
  for (const use of usesOf(automation, site.settings.variables)) {
    const checking = at(use.path, use.device);
    const advise: Checking["advise"] = (input) =>
      bareNameAdviceOf(automation, use, input, (device) =>
        site.rowsOf({ device }).some((row) => modelOf(row, input, site.meanings)),
      );
    if ("set" in use) checkSet(use.set, use.value, checking);
    else if ("event" in use) checkEvent(use.event, checking);
    else {
      const expression = compile(use.expression, use.type);
      checkExpression(expression, { ...checking, triggers, advise });
      checkSince(expression, use, { automation, starts }, checking);
    }
  }
}

function checkSet(
  name: string,
  given: Value,
  { site, match, reportFor }: Checking,
  isInterlock = false,
): void {
  const key = keyOfName(name);
  const rows = site.rowsOf(match);
  if (rows.length === 0 && site.canMiss(match, key))
    reportFor()(
      match.device !== undefined && site.rowsOf({ device: match.device }).length === 0
        ? `the device ${match.device} has not connected yet, or its id is misspelt`
        : `no device that has connected matches the tag or place for ${name}`,
      true,
    );
  for (const row of isAction(name, given, undefined) ? [] : rows) {
    const report = reportFor(row);
    const model = modelOf(row, { key, prefersState: true }, site.meanings);
    const value = amountInDeviceTerms(row, nameInDeviceTerms(row, name), given);
    const status = row.reported.states?.find((one) => keyOfName(one.name) === key)?.switch;
    const rangeProblem = outOfRange(site.meanings, row, nameInDeviceTerms(row, name), value);
    const outcome = isInterlock && value === 0 ? "the device may ignore this 0" : `${value} is never sent`;
    if (isInterlock && canHold(status, value)) {
      if (!status?.keepsHold)
        report(
          `${name} is not held after a restart until its board connects; build its app again, and check its flash`,
        );
    } else if (model === undefined || model.isMetric) {
      const near = nearest(name, Object.keys(row.reported.entries));
      const variable = name.startsWith(SITE_PREFIX) ? ", and the site declares no such variable" : "";
      if (site.canMiss(match, key))
        report(
          `${row.id} has reported no state ${name}${variable}${near ? `; did you mean ${near}?` : ""}`,
          true,
        );
    } else if (model.isReadOnly) report(`${name} is read-only; set another state, or use a command`);
    else if (model.formerUnit && (typeof given === "number" || String(given).endsWith("}}")))
      report(
        `${changeText(name, model)}, so ${given} ${typeof given === "number" ? `still counts in ${spellingOf(model.formerUnit)}` : "is refused"}; write it with its unit, as in "${given} ${model.formerUnit}"`,
      );
    else if (rangeProblem !== undefined) report(`${outcome}, because ${rangeProblem}`);
    else if (
      !(row.model && isFullBrightness(value, model.max)) &&
      templatesIn(value).length === 0 &&
      !(model.type === "word" && model.isOpen) &&
      !canBe(model, value)
    )
      reportMisfit(`${JSON.stringify(value)} does not suit ${name}, which`, model, value, report);
  }
}

function changeText(name: string, { formerUnit = "", unit = "" }: ValueModel): string {
  return `an update has changed ${name} from ${spellingOf(formerUnit)} to ${spellingOf(unit)}`;
}

/** A third-party device may send more events than it has so far. */
function checkEvent(event: string, { site, match, reportFor }: Checking): void {
  const rows = site.rowsOf(match);
  const key = keyOfName(event);
  const names = [...new Set(rows.flatMap((row) => eventNamesOf(row) ?? []))];
  if (rows.some((row) => maySendEvent(row, event))) return;
  const near = nearest(key, names);
  const hint = near ? `did you mean ${near}?` : `the known ones are ${names.slice(0, 8).join(", ")}`;
  if (rows.some((row) => modelOf(row, { key }, site.meanings)))
    reportFor()(`${event} is a value, and no event of that name is known; use change or when`, true);
  else if (names.length > 0) reportFor()(`no event ${event} is known; ${hint}`, true);
  else if (rows.length > 0 && rows.every(({ model }) => model === undefined))
    reportFor()(`no event ${event} is known, because the app sends no events`, true);
}
