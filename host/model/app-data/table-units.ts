/** Says what the numbers of a table mean, and converts them for another version of the app. */
import type { TableRow } from "../../../protocols/app-data.ts";
import { convertedFor } from "../temperatures.ts";
import { converted } from "../units.ts";
import { type Forms, tableFormOf } from "./exchange.ts";
import { checkedTable } from "./forms.ts";

export interface TableUnits {
  readonly columns: Readonly<Record<string, string>>;
  /** A calibration has what was measured at these two values. */
  readonly references?: { readonly values: readonly number[]; readonly unit: string };
}

/** Returns undefined if the app has no such table. A calibration is a record with a command `calibrate-NAME`. */
export function unitsOfTable(forms: Forms | undefined, name: string): TableUnits | undefined {
  const form = tableFormOf(forms, name);
  if (form === undefined) return undefined;
  const columns = Object.fromEntries(form.fields.flatMap(({ name, unit }) => (unit ? [[name, unit]] : [])));
  const command = forms?.list.find((one) => one.kind === "command" && one.name === `calibrate-${name}`);
  if (command === undefined || form.kind !== "record") return { columns };
  const { choices = [], unit = "" } = command.fields[0] ?? {};
  return { columns, references: { values: choices.map(Number).filter(Number.isFinite), unit } };
}

/** Returns whether a table that was written with the first units means the same with the second. */
export function hasSameUnits(from: TableUnits, to: TableUnits): boolean {
  const isSame = Object.entries(from.columns).every(([name, unit]) => unit === (to.columns[name] ?? unit));
  return isSame && hasSameReferences(from, to);
}

/** Returns the JSON of a table for the app with these forms, or a sentence that says why there is none. */
export function tableFor(
  forms: Forms | undefined,
  name: string,
  { json, units }: { readonly json: string; readonly units?: TableUnits | undefined },
): { readonly json: string } | { readonly problem: string } {
  const [form, to] = [tableFormOf(forms, name), unitsOfTable(forms, name)];
  if (form === undefined || to === undefined) return { problem: "The app has no such table." };
  if (!hasSameReferences(units ?? to, to)) return { problem: "It was measured at other references." };
  const table = JSON.parse(json) as TableRow | TableRow[];
  const rows: Record<string, unknown>[] = [table].flat().map((row) => ({ ...row }));
  for (const row of rows)
    for (const [column, value] of Object.entries(row)) {
      const [fromUnit, toUnit] = [units?.columns[column], to.columns[column]];
      const field = form.fields.find((one) => one.name === column);
      // A board also leaves out a column that it no longer has.
      if (field === undefined) delete row[column];
      else if (typeof value === "number" && fromUnit && toUnit) {
        row[column] = convertedFor(value, fromUnit, { ...field, usual: field.default });
        if (row[column] === undefined)
          return { problem: `Its ${column} was in ${fromUnit}, and is now in ${toUnit}.` };
      }
    }
  const meant = Array.isArray(table) ? rows : rows[0];
  const checked = checkedTable(form, meant);
  // The same spelling gives the same text in the shadow.
  return "json" in checked && JSON.stringify(meant) === json ? { json } : checked;
}

function hasSameReferences({ references: from }: TableUnits, { references: to }: TableUnits): boolean {
  if (from === undefined || to === undefined) return from === to;
  const values = from.values.map((one) =>
    from.unit && to.unit ? converted(one, from.unit, to.unit, false) : one,
  );
  return values.join() === to.values.join();
}
