/**
 * A record such as `day` can take the place of settings such as `dayFrom`. The board takes over what it has saved of
 * them. A request that had not reached it by then is only in the gateway's log, so it becomes a request for the record.
 */
import type { Form, FormField, TableRow } from "../../../../protocols/app-data.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { formerSettingOf } from "../../../../protocols/release-needs.ts";
import { misfitOf } from "../../../model/app-data/forms.ts";
import { presentValue, winnerOf } from "../../../model/arbiter/arbiter.ts";
import { type Outputs, outputIn, SLOTS } from "../../../model/arbiter/decisions.ts";
import type { DesiredPatch } from "../../../model/service/shadows.ts";
import { convertedFor } from "../../../model/temperatures.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { isAnswered } from "../outputs/reports.ts";

export interface CarriedRequest {
  /** It sets the record, and removes the desired values of the former settings. */
  readonly patch: DesiredPatch;
  readonly by: string;
}

/** `tableOf` returns the JSON that a text names. A request that does not fit its field stays as it is, undelivered. */
export function carriedRequests(
  { reported }: DeviceRow,
  outputs: Outputs,
  forms: { readonly list: readonly Form[]; readonly atMs?: number },
  tableOf: (text: string) => string | undefined,
): readonly CarriedRequest[] {
  return forms.list.flatMap(({ kind, name, fields }) => {
    if (kind !== "record") return [];
    const decidedMs = winnerOf(outputIn(outputs, name))?.atMs ?? Number.NEGATIVE_INFINITY;
    const requests = fields.flatMap((field) => {
      const former = formerSettingOf(name, field.name);
      const output = outputIn(outputs, former);
      const winner = winnerOf(output);
      if (winner?.id !== SLOTS.desired || winner.source !== "person") return [];
      const hasArrived = isAnswered(output, output.seen?.boot) && !output.seen?.isDifferent;
      if (hasArrived || Object.hasOwn(reported.entries, former)) return [];
      if (winner.atMs <= decidedMs || winner.atMs > (forms.atMs ?? 0)) return [];
      const value = inUnit(presentValue(winner), winner.unit, field);
      return value === undefined || misfitOf(field, value) ? [] : { former, field, value, by: winner.by };
    });
    const json = requests[0] && tableOf(String(reported.entries[name]));
    if (requests[0] === undefined || json === undefined) return [];
    const record: TableRow = {
      ...JSON.parse(json),
      ...Object.fromEntries(requests.map(({ field, value }) => [field.name, value])),
    };
    const removed = Object.fromEntries(requests.map(({ former }) => [former, null]));
    return { patch: { ...removed, [name]: record }, by: requests[0].by };
  });
}

function inUnit(value: Value | undefined, from: string | undefined, to: FormField): Value | undefined {
  return typeof value === "number" && from && to.unit
    ? convertedFor(value, from, { ...to, usual: to.default })
    : value;
}
