/**
 * Variables are states that the gateway keeps for a device. They travel in `edit` records, and the row shows
 * them among the reported states. A declaration and a value have separate timestamps, so a node that declares
 * a variable before it has caught up cannot reset the value.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { StateModel } from "../../../model/device-model.ts";
import { acceptedValue, type Declaration, type Stamps } from "../../../model/variable-values.ts";
import type { DeviceRow, Reported } from "./device-row.ts";

/** A row remembers this many steps, which is more than can be applied and not yet stored as done. */
const STEPS_MAX = 64;

interface Shown {
  readonly entries: Reported["entries"];
  readonly variables?: readonly StateModel[] | undefined;
}

export function isVariable({ variables }: Shown, name: string): boolean {
  return variables?.some((one) => one.name === name) ?? false;
}

/** Returns the states that the device itself has reported. */
export function ownEntries(reported: Shown): Reported["entries"] {
  if (reported.variables === undefined) return reported.entries;
  return Object.fromEntries(Object.entries(reported.entries).filter(([name]) => !isVariable(reported, name)));
}

/** Adds the variables to the reported states. A state of the device hides a variable of the same name. */
export function showVariables(row: DeviceRow): void {
  if (row.variables === undefined) return;
  const entries = { ...ownEntries(row.reported) };
  const variables: StateModel[] = [];
  for (const [name, { content: declared }] of Object.entries(row.variables.declared)) {
    if (declared === null || Object.hasOwn(entries, name)) continue;
    entries[name] = shownValue(declared, row.variables.values[name]?.content);
    variables.push(declared.state);
  }
  row.reported = { ...row.reported, entries, variables };
}

/** Takes the variables of a record, or of another node's row. */
export function takeVariables(row: DeviceRow, other: DeviceRow["variables"], isNewest = false): void {
  const { declared = {}, values = {}, steps = [] } = row.variables ?? {};
  if (other !== undefined)
    row.variables = {
      declared: merged(declared, other.declared, isNewest),
      values: merged(values, other.values, isNewest),
      steps: [...new Set([...steps, ...other.steps])].slice(-STEPS_MAX),
    };
  showVariables(row);
}

function shownValue(declared: Declaration, value: Value | null = null): Value {
  return (value === null ? undefined : acceptedValue(declared, value)) ?? declared.initial;
}

function merged<Content>(own: Stamps<Content>, other: Stamps<Content>, isNewest: boolean): Stamps<Content> {
  const news = Object.entries(other).filter(
    ([name, { stamp }]) => isNewest || stamp > (own[name]?.stamp ?? ""),
  );
  return { ...own, ...Object.fromEntries(news) };
}
