/** Lists the values that each rule of the settings reads or sets. */
import type { Config } from "../../../config/load.ts";
import { typeOf } from "../../../gateway/control/automations/computed/entry.ts";
import { withSingleTriggers } from "../../../gateway/control/automations/short-forms.ts";
import { templatesIn } from "../../../gateway/control/automations/templates.ts";
import { triggersOf } from "../../../gateway/control/automations/triggers/settings.ts";
import { usesOf } from "../../../gateway/control/automations/uses.ts";
import { compile, expressionProblem } from "../../../gateway/control/expressions/expression.ts";
import {
  keyOfName,
  TRIGGER_DEVICE,
  type ValueType,
} from "../../../gateway/control/expressions/translation.ts";
import type { DeviceMatch } from "../../../model/service/alerts.ts";
import type { WrittenAutomation } from "../../../model/service/automations.ts";

export interface Read {
  /** The result of keyOfName(). */
  readonly key: string;
  readonly match: DeviceMatch;
  /** Any of the devices will do, as for the mean of a tag. */
  readonly isOfAny?: boolean;
  readonly isClock?: boolean;
  readonly isSun?: boolean;
}

export interface Reader {
  readonly kind: string;
  readonly name: string;
  readonly reads: readonly Read[];
}

export function readersIn(config: Config): readonly Reader[] {
  const { alerts, computed = [], automations = [], outputs = [], interlocks = [], variables } = config;
  const each = <Entry extends { readonly name: string }>(
    kind: string,
    entries: readonly Entry[],
    readsOf: (entry: Entry) => readonly Read[],
  ): Reader[] => entries.map((entry) => ({ kind, name: entry.name, reads: readsOf(entry) }));
  const ignored = alerts.ignore?.map((entry, at) => ({ ...entry, name: String(at + 1) })) ?? [];
  return [
    ...each("interlock", interlocks, (one) => readsIn([one.while, one.until], "truth", one)),
    ...each("output", outputs, (one) => readsIn([one.while, one.until], "truth", one)),
    ...each("automation", automations, (one) => readsOfAutomation(one, variables)),
    ...each("computed value", computed, (one) => readsIn([one.formula], typeOf(one), one)),
    ...each("ignore entry", ignored, (one) => readsIn([one.unless], "truth", one)),
    ...each("alert rule", alerts.rules, (rule) => {
      const subject = rule.metric ?? rule.state;
      const advice = templatesIn(rule.advice).filter((text) => !expressionProblem(text, "any", true));
      return [
        ...(subject === undefined ? [] : [{ key: keyOfName(subject), match: rule, isOfAny: true }]),
        ...readsIn([rule.when, rule.unless], "truth", rule),
        ...readsIn(advice, "any", rule),
      ];
    }),
  ];
}

function readsOfAutomation(automation: WrittenAutomation, variables: Config["variables"]): readonly Read[] {
  const matchOf = (device: string | undefined): DeviceMatch =>
    device === undefined ? automation : { device };
  const watched = triggersOf(withSingleTriggers(automation)).map(({ device }) => matchOf(device));
  return usesOf(automation, variables)
    .flatMap((use): readonly Read[] => {
      if ("set" in use) return [{ key: keyOfName(use.set), match: matchOf(use.device) }];
      return "expression" in use && !use.isImplied
        ? readsIn([use.expression], use.type, matchOf(use.device))
        : [];
    })
    .flatMap((read) =>
      read.match.device === TRIGGER_DEVICE ? watched.map((match) => ({ ...read, match })) : read,
    );
}

export function readsIn(
  texts: readonly (string | undefined)[],
  type: ValueType,
  own: DeviceMatch,
): readonly Read[] {
  return texts
    .flatMap((text) => (text ? compile(text, type).inputs : []))
    .map(({ key, device, tag, clock }) => ({
      key,
      match: device !== undefined ? { device } : tag !== undefined ? { tag } : own,
      isOfAny: tag !== undefined,
      isClock: clock !== undefined,
      isSun: /sun/i.test(clock ?? ""),
    }));
}
