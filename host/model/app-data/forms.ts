/** Checks values against the fields that an app has declared, and says what to write instead. */
import type { Form, FormField, TableRow } from "../../../protocols/app-data.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { nearest } from "../../../protocols/nearest.ts";
import { LIMITS } from "../../../protocols/table.ts";

const TIME = /^(\d\d?):([0-5]\d)$/;
const encoder = new TextEncoder();

/** Returns the rest of a sentence that begins with the field's name, or undefined if the value fits. */
export function misfitOf(field: FormField, value: unknown): string | undefined {
  const { type, min = -Number.MAX_VALUE, max = Number.MAX_VALUE, choices } = field;
  if (value === undefined || value === null)
    return field.isOptional || field.default !== undefined ? undefined : "is missing";
  const not = `, not ${JSON.stringify(value)?.slice(0, 60)}`;
  if (type === "boolean") return typeof value === "boolean" ? undefined : `must be true or false${not}`;
  if (type === "number") {
    const range = field.min === undefined ? "" : ` from ${roundedOf(min)} to ${roundedOf(max)}`;
    return typeof value === "number" && value >= min && value <= max
      ? undefined
      : `must be a number${range}${not}`;
  }
  if (type === "time")
    return typeof value === "string" && Number(TIME.exec(value)?.[1]) < 24
      ? undefined
      : `must be a time of day such as "08:30"${not}`;
  if (typeof value !== "string" || !value.isWellFormed()) return `must be a text${not}`;
  if (choices?.includes(value) === false) return `must be one of ${choices.join(", ")}${not}`;
  const bytesMax = field.maxBytes ?? LIMITS.TEXT_VALUE_BYTES_MAX;
  return encoder.encode(value).length > bytesMax ? `can have at most ${bytesMax} bytes` : undefined;
}

/**
 * Returns a table's JSON in the one spelling that the app gets, or else a sentence that says what is wrong. `given` may
 * be JSON itself, as on the command line.
 */
export function checkedTable(
  form: Form,
  given: unknown,
): { readonly json: string } | { readonly problem: string } {
  const table = typeof given === "string" ? parsed(given) : given;
  const isList = form.kind === "list";
  const rows: readonly unknown[] = Array.isArray(table) ? table : [table];
  if (
    Array.isArray(table) !== isList ||
    rows.some((row) => typeof row !== "object" || !row || Array.isArray(row))
  ) {
    const row = `{${form.fields.map(({ name }) => `"${name}": …`).join(", ")}}`;
    return { problem: `"${form.name}" must be JSON such as ${isList ? `[${row}]` : row}.` };
  }
  for (const [at, row] of (rows as readonly TableRow[]).entries()) {
    const problem = problemOfRow(form.fields, row);
    if (problem !== undefined)
      return { problem: `In ${isList ? `row ${at + 1} of ` : ""}"${form.name}", ${problem}` };
  }
  const spelt = (rows as readonly TableRow[]).map((row) => speltRow(form.fields, row));
  const json = JSON.stringify(isList ? spelt : spelt[0]);
  const { length } = encoder.encode(json);
  return length > LIMITS.TABLE_BYTES_MAX
    ? {
        problem: `"${form.name}" can have ${LIMITS.TABLE_BYTES_MAX} bytes as JSON, and has ${length}. Remove some rows.`,
      }
    : { json };
}

/** Returns a sentence without its capital about the first field that does not fit. */
export function problemOfRow(fields: readonly FormField[], row: TableRow): string | undefined {
  const names = fields.map(({ name }) => name);
  const unknown = Object.keys(row).find((key) => !names.includes(key));
  if (unknown !== undefined) {
    const near = nearest(unknown, names);
    return `there is no field "${unknown.slice(0, 40)}"; ${near ? `did you mean ${near}?` : `it has ${names.join(", ")}.`}`;
  }
  for (const field of fields) {
    const misfit = misfitOf(field, Object.hasOwn(row, field.name) ? row[field.name] : undefined);
    if (misfit !== undefined) return `${field.name} ${misfit}.`;
  }
  return undefined;
}

/** Returns a row with the defaults that the app gives it. */
export function filledRow(fields: readonly FormField[], row: TableRow): TableRow {
  return Object.fromEntries(
    fields.flatMap(({ name, default: initial }) => {
      const value = (Object.hasOwn(row, name) ? row[name] : undefined) ?? initial;
      return value === undefined ? [] : [[name, value]];
    }),
  );
}

/** A value that is its field's default is left out, which leaves room for more rows. */
function speltRow(fields: readonly FormField[], row: TableRow): TableRow {
  const filled = filledRow(fields, row);
  return Object.fromEntries(
    fields.flatMap(({ name, type, default: initial }): [string, Value][] => {
      const value = filled[name];
      if (!Object.hasOwn(filled, name) || value === undefined || value === initial) return [];
      return [[name, type === "time" ? String(value).padStart(5, "0") : value]];
    }),
  );
}

/** A limit that an app has computed may have noise in its last digits. */
function roundedOf(limit: number): number {
  return Number(limit.toPrecision(12));
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
