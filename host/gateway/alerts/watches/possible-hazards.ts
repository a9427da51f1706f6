/**
 * Reports a value that looks like a sensor for leaks, smoke or gas, but that nothing watches. No LoRaWAN codec can
 * declare a class, so such a sensor would otherwise tell nobody.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { HAZARDS, hazardInName, hazardInWord } from "../../../model/alerts/hazards.ts";
import { truthOfValue } from "../../../model/value-words.ts";
import { VIRTUAL_APP } from "../../control/expressions/sources.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Meanings } from "../../data/state/meanings.ts";
import { wordsOf } from "../../data/state/state-codes.ts";
import { nameOf } from "../../data/state/summary.ts";
import { isVariable } from "../../data/state/variables.ts";
import type { Watch, WatchParts } from "./watch.ts";

/** One that may be an alarm now has its own alert, so that an acknowledgement of the warning does not cover it. */
const GROUPS = { quiet: "possible hazard", alarmed: "possible alarm" };

interface Candidate {
  readonly name: string;
  readonly value: Value;
  readonly class: string;
  /** The setting that makes the gateway watch it. */
  readonly line: string;
}

export function possibleHazardsWatch({ host, findings }: WatchParts): Watch {
  const lookAt = (row: DeviceRow, isTroubled: boolean): void => {
    const all = candidatesOf(row, host.meanings).filter(({ name }) => !findings.isWatched(row, name));
    const alarmed = all.find((one) => truthOfValue(one.value, one) === true);
    const found = alarmed ?? all[0];
    const group = found && (alarmed ? GROUPS.alarmed : GROUPS.quiet);
    for (const other of isTroubled ? Object.values(GROUPS) : [])
      if (other !== group) findings.clear(`${other} ${row.id}`);
    if (found === undefined) return;
    const hazard = HAZARDS.get(found.class)?.[1];
    findings.ofDevice(`${group} ${row.id}`, row, {
      code: "HAZARD_UNWATCHED",
      group: group as string,
      severity: alarmed ? "error" : "warning",
      summary: alarmed
        ? `${nameOf(row)} may have detected ${hazard}: ${found.name} is ${JSON.stringify(found.value)}`
        : `${nameOf(row)} seems to watch for ${hazard} with ${found.name}, but no alert follows from that value`,
      ofMany: alarmed ? "may have detected a hazard" : "have a sensor from which no alert follows",
      advice: `If it is such a sensor, add ${found.line}. Otherwise add { code: HAZARD_UNWATCHED, device: ${row.id} } to alerts.ignore.`,
      version: found.name,
    });
  };
  return {
    look: (_served, due) => {
      const troubled = findings.devices();
      for (const row of due) if (row.app !== VIRTUAL_APP) lookAt(row, troubled.has(row.id));
    },
  };
}

function candidatesOf(row: DeviceRow, meanings: Meanings): readonly Candidate[] {
  const found: Candidate[] = [];
  for (const [name, value] of Object.entries(row.reported.entries)) {
    const named = hazardInName(name);
    const hazard = named ?? wordsOf(row.stateWords, name)?.map(hazardInWord).find(Boolean);
    if (hazard === undefined || isVariable(row.reported, name)) continue;
    const { class: own, unit, isReadOnly } = meanings.ofState(row, name);
    // What can be set is a valve or a setting.
    if (own !== undefined || unit || isReadOnly === false || !isFlag(value)) continue;
    const only = named ? "" : `device: ${row.id}, `;
    const line = `{ ${only}state: ${JSON.stringify(name)}, class: ${hazard} } to meanings`;
    found.push({ name, value, class: hazard, line });
  }
  // Many codecs send 0 and 1, which become readings.
  for (const [name, { value, unit }] of Object.entries(row.values)) {
    const hazard = unit === "" && isFlag(value) && name !== "gas" ? hazardInName(name) : undefined;
    if (hazard === undefined) continue;
    const quoted = JSON.stringify(name);
    const line = `{ name: ${quoted}, metric: ${quoted}, above: 0, forSeconds: 0, severity: critical } to alerts.rules`;
    found.push({ name, value, class: hazard, line });
  }
  if (found.length === 0) return found;
  // A normalized payload repeats what the codec says.
  const stated = row.model?.states?.filter(({ field }) => field?.startsWith("normalized ")) ?? [];
  return found.filter((one) => !stated.some((state) => state.class === one.class));
}

function isFlag(value: Value): boolean {
  return typeof value !== "number" || value === 0 || value === 1;
}
