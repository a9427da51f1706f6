/**
 * Reports a value that looks like a sensor for leaks, smoke or gas, but that nothing watches. No LoRaWAN codec can
 * declare a class, so such a sensor would otherwise tell nobody.
 */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import { HAZARDS, hazardInName, hazardInWord } from "../../../model/alerts/hazards.ts";
import { truthOfValue } from "../../../model/value-words.ts";
import { VIRTUAL_APP } from "../../control/expressions/sources.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Meanings } from "../../data/state/meanings.ts";
import { wordsOf } from "../../data/state/state-codes.ts";
import { nameOf } from "../../data/state/summary.ts";
import { isVariable } from "../../data/state/variables.ts";
import type { Watch, WatchParts } from "./watch.ts";

const CODE = "HAZARD_UNWATCHED";

interface Candidate {
  readonly name: string;
  readonly value: Value;
  readonly class: string;
  /** The setting that makes the gateway watch it. */
  readonly line: string;
  /** That setting names the device. */
  readonly isOfDevice?: boolean;
}

export function possibleHazardsWatch({ host, findings }: WatchParts): Watch {
  /** Returns the key of its condition. */
  const raise = (row: DeviceRow, found: Candidate): string => {
    const { name, value, line } = found;
    const hazard = HAZARDS.get(found.class)?.[1];
    // What may be an alarm gets an alert of its own, so that an acknowledgement of the warning does not cover it.
    const isAlarm = truthOfValue(value, found) === true;
    const kind = `possible ${isAlarm ? "alarm" : "hazard"} ${name}`;
    const key = `${kind} ${row.id}`;
    findings.ofDevice(key, row, {
      code: CODE,
      // The devices of one alert need the same line.
      group: found.isOfDevice ? key : kind,
      severity: isAlarm ? "error" : "warning",
      summary: isAlarm
        ? `${nameOf(row)} may have detected ${hazard}: ${name} is ${JSON.stringify(value)}`
        : `${nameOf(row)} seems to watch for ${hazard} with ${name}, but no alert follows from that value`,
      ofMany: isAlarm ? `may have detected ${hazard}` : `have a value ${name} from which no alert follows`,
      advice: `If it is such a sensor, add ${line}. Otherwise add { code: ${CODE}, device: ${row.id} } to alerts.ignore. Then run tardi config apply.`,
    });
    return key;
  };
  return {
    dueMs: ON_EVENTS,
    look: (_served, due) => {
      const standing = [...findings.conditions.all()].filter(([, { code }]) => code === CODE);
      const byDevice = Map.groupBy(standing, ([, { device }]) => device);
      for (const row of due) {
        const all = row.app === VIRTUAL_APP ? [] : candidatesOf(row, host.meanings);
        const keys = all.filter(({ name }) => !findings.isWatched(row, name)).map((one) => raise(row, one));
        for (const [key] of byDevice.get(row.id) ?? []) if (!keys.includes(key)) findings.clear(key);
      }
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
    found.push({ name, value, class: hazard, line, isOfDevice: !named });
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
