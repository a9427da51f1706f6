/** Finds out what a device has under a value's name, from its running release or else from its own reports. */
import type { FormField, Table } from "../../../../../protocols/app-data.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { BuildNeeds, SavedDeclaration } from "../../../../../protocols/release-needs.ts";
import { shortest } from "../../../../../protocols/state-descriptions.ts";
import { isMembersState } from "../../../../model/board-groups.ts";
import type { Unit } from "./unit.ts";

export interface PresentValue {
  readonly name: string;
  /** It is absent unless the gateway has the release that the device runs. */
  readonly declared: SavedDeclaration | undefined;
  /** It is empty if the running app names none. */
  readonly unit: string;
  readonly fields?: readonly FormField[] | undefined;
  readonly references?: readonly number[] | undefined;
  /** It is absent for a total, and while the app is stopped. */
  readonly value?: Value | Table | undefined;
  /** A value that somebody has asked for, and that the device has not confirmed. */
  readonly asked?: Value | Table | undefined;
  /** Somebody has set it through the gateway. */
  readonly isDecided: boolean;
}

/** Returns undefined if the device is not known to have such a value. */
export function presentValue(
  unit: Unit,
  running: BuildNeeds | undefined,
  { name, kind }: Pick<SavedDeclaration, "name" | "kind">,
): PresentValue | undefined {
  const named = running?.saved.filter((one) => one.name === name) ?? [];
  const declared = named.find((one) => one.kind === kind) ?? named[0];
  // A state with the name of a total may show it in another unit.
  if ((declared?.kind ?? kind) === "total") {
    const total = declared ?? unit.totals?.find((one) => one.name === name);
    return total && { name, declared, unit: total.unit ?? "", isDecided: false };
  }
  const state = unit.states?.find((one) => one.name === name);
  const [reported, desired] = [own(unit.reported, name), own(unit.desired, name)];
  // An app that checks its values declares all that it saves.
  if (declared === undefined && (running?.checksSavedValues || (state ?? reported) === undefined))
    return undefined;
  const fields =
    declared?.fields ?? unit.forms?.find((one) => one.kind !== "command" && one.name === name)?.fields;
  const reference = unit.forms?.find((one) => one.name === `calibrate-${name}`)?.fields[0];
  // The report only names a table, in a text such as "list of 4 (3fa2c1d0)".
  const isTable = fields !== undefined || /^(list of \d+|record) \([0-9a-f]{1,8}\)$/.test(String(reported));
  const table = own(unit.tables, name);
  const isPending = desired !== undefined && plain(desired) !== plain(reported);
  return {
    name,
    declared,
    unit: declared?.unit ?? state?.unit ?? reference?.unit ?? "",
    fields,
    references: declared?.references ?? reference?.choices?.map(Number),
    value: isTable ? table?.reported : plain(reported),
    asked: isPending ? (isTable ? table?.desired : desired) : undefined,
    isDecided: desired !== undefined,
  };
}

/** Returns the names of the values that the device saves. */
export function savedNames(unit: Unit, running: BuildNeeds | undefined): readonly string[] {
  if (running?.checksSavedValues) return running.saved.map(({ name }) => name);
  const settings = (unit.states ?? []).filter(
    (one) =>
      one.isReadOnly === false &&
      !one.switch &&
      !one.isOfProgram &&
      !isMembersState(one.name, own(unit.reported, one.name)),
  );
  return [...settings, ...(running?.saved ?? unit.totals ?? [])].map(({ name }) => name);
}

/** A board may report a number in single precision. */
function plain(value: Value | undefined): Value | undefined {
  return typeof value === "number" && Math.fround(value) === value && !Number.isInteger(value)
    ? shortest(value)
    : value;
}

function own<Item>(record: Readonly<Record<string, Item>> | undefined, name: string): Item | undefined {
  return record !== undefined && Object.hasOwn(record, name) ? record[name] : undefined;
}
