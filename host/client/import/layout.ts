/**
 * Works out what each column of a table is for, before any value is read.
 *
 * The hard part is a column of text. It may name the series of each row, as Home Assistant's `entity_id` does,
 * or only describe the reading, as a `status` does. Dropping the first kind mixes sensors, and dividing by the
 * second tears one log apart. So a column names series if it says what was measured, or if the rows show it. If only its
 * heading suggests that, it is *presumed*, and the second pass looks for evidence (doubts.ts). Any other that varies is
 * *doubtful*, and that pass stops unless the rows show that it is only a remark.
 */
import { requestError } from "../../../protocols/error.ts";
import { knownUnitOf } from "../../model/units.ts";
import { truthOfWord } from "../../model/value-words.ts";
import type { DecimalMark } from "../../tables/numbers.ts";
import { isMissing } from "../../tables/numbers.ts";
import { TURNS_SHARE } from "./doubts.ts";
import { HEADINGS, namesOf, stemOf, wordsOf } from "./headings.ts";
import { type ImportOptions, isSameName } from "./options.ts";
import type { Table } from "./rows.ts";
import { type Column, NAMES_MAX, type Survey, verdictOf } from "./survey.ts";
import { columnNamed } from "./table.ts";
import { type TimeColumns, timeColumnsOf } from "./time-columns.ts";

const STATE = /^(true|false|yes|no|y|n|open|closed|ok)$/i;
const SUMMARY = ["mean", "min", "max", "count"];
/** A column separates series if it differs in this share of the rows that repeat a time. */
const SEPARATING_SHARE = 0.3;

/** The columns that make one reading or summary of a row. */
export interface Field {
  readonly columns: readonly [Column, ...Column[]];
  readonly name: string;
  readonly unit: string;
  /** A column that has the unit of each row. */
  readonly unitColumn: Column | undefined;
}

export interface Layout {
  readonly time: TimeColumns;
  readonly device: Column | undefined;
  /** The columns that name a series. */
  readonly keys: readonly Column[];
  readonly presumed: readonly Column[];
  readonly doubtful: readonly Column[];
  /** The columns that would be the reason if rows of one series had the same time. */
  readonly suspects: readonly Column[];
  readonly fields: readonly Field[];
  /** The columns that are not used, apart from those of --ignore. */
  readonly unused: readonly Column[];
  readonly mark: DecimalMark;
  /** It is that of `tardi export`. */
  readonly isOwn: boolean;
}

/** `proven` are the columns that the rows have shown to name series. Throws REQUEST_INVALID if no layout fits, or several do. */
export function layoutOf(
  table: Table,
  survey: Survey,
  proven: readonly Column[],
  options: ImportOptions,
): Layout {
  if (survey.rows === 0)
    throw requestError("No row is what --where or --part asks for. Check their spelling.");
  const named = (names: readonly string[] = []): Column[] =>
    names.map((name) => survey.columns[columnNamed(table.header, name)] as Column);
  const ignored = named(options.ignore);
  const all = survey.columns.filter((one) => one.filled > 0 && !ignored.includes(one));
  const time = timeColumnsOf(all, named(options.time), survey.times, options);
  const rest = all.filter((one) => !time.columns.includes(one));
  const headed = (name: string): Column | undefined => rest.find(({ heading }) => isSameName(heading, name));
  const given = [...named(options.series), ...proven];
  const device = headed("device");
  const isOwn = table.header.some((heading) => isSameName(heading, "metric"));
  const chosen = (options.column ?? []).map((pair) => pair.split("=")[0] ?? "");
  const seriesNames = [...chosen, ...(options.unit ?? []).flatMap((pair) => pair.split("=").slice(0, -1))]
    .filter((name) => !rest.some((one) => isHeadingOf(one, name)))
    .map(wordsOf);
  // An option that names a series by its cell says that the column has series.
  const isAskedFor = ({ texts }: Column): boolean =>
    seriesNames.some((words) =>
      [...texts].some((text) => wordsOf(text).every((word) => words.includes(word))),
    );
  const roles = Map.groupBy(rest, (one): Role => {
    if (one === device) return "none";
    if (given.includes(one) || one === headed("metric")) return "key";
    if (one.hasNumbers && chosen.some((name) => isHeadingOf(one, name))) return "value";
    const role = roleOf(one, rest, survey);
    return role === "presumed" && isAskedFor(one) ? "key" : role;
  });
  const of = (role: Role): Column[] => roles.get(role) ?? [];
  const fields =
    (isOwn ? summaryField(headed, of("unit")) : undefined) ?? fieldsOf(table, of("value"), of("unit"));
  if (fields.length === 0)
    throw requestError("The file has times, but no column of numbers. Remove other text from the values.");
  if (isOwn && headed("metric") === undefined)
    throw requestError("The column metric is empty. Fill in every row.");
  if (device === undefined && options.device === undefined)
    throw requestError("The file has no column device. Name the device with --device.");
  if (device?.isVarying && options.device !== undefined)
    throw requestError(
      "The file has several devices, which --device would mix. Leave it out, or choose one with --where device=NAME.",
    );
  const used = new Set([
    ...ignored,
    ...time.used,
    device,
    ...of("key"),
    ...fields.flatMap(({ columns, unitColumn }) => [...columns, unitColumn]),
  ]);
  const isFew = ({ texts }: Column): boolean => texts.size > 1 && texts.size <= NAMES_MAX;
  return {
    time,
    device: options.device === undefined ? device : undefined,
    keys: of("key"),
    presumed: of("presumed"),
    doubtful: of("doubtful"),
    suspects: [
      ...of("remark"),
      ...of("presumed"),
      ...of("doubtful"),
      ...of("value").filter((one) => !one.hasFractions),
    ].filter(isFew),
    fields,
    unused: survey.columns.filter((one) => !used.has(one) && (one.heading !== "" || one.filled > 0)),
    mark: options.decimal ?? markOf(fields),
    isOwn,
  };
}

/** Returns the names by which a user or an earlier import may know a field. */
export function aliasesOf({ columns: [{ heading }], name }: Field): string[] {
  return [...new Set([heading, stemOf(heading), name])];
}

function isHeadingOf({ heading }: Column, name: string): boolean {
  return isSameName(heading, name) || isSameName(stemOf(heading), name);
}

type Role = "value" | "key" | "presumed" | "doubtful" | "unit" | "remark" | "none";

function roleOf(column: Column, all: readonly Column[], { rows, repeats }: Survey): Role {
  const { heading, texts, hasNumbers, hasFractions, isVarying } = column;
  const isFlux = all.some((one) => one.heading === "_value" || one.heading === "_field");
  if (heading === "" || heading === "time_estimated" || (isFlux && /^(result|table)$/.test(heading)))
    return "none";
  if (/^(interval|duration)$/i.test(heading) && [...texts].filter((text) => !isMissing(text)).length === 1)
    return "none";
  const isFew = texts.size <= NAMES_MAX;
  const separates = isFew && repeats > 0 && column.differences >= SEPARATING_SHARE * repeats;
  const isRecurring = isFew && isVarying && 2 * texts.size <= rows;
  const takesTurns = column.changes >= TURNS_SHARE * rows && !HEADINGS.rowNumber(heading);
  // A name or a type may be that of anything, unless the column of values needs it to say what it has.
  const isQuantity =
    HEADINGS.quantity(heading) &&
    (!/^(name|type)$/i.test(heading) || all.some((one) => HEADINGS.value(one.heading)));
  const isConstant = !isVarying && column.filled === rows;
  const naming = separates || takesTurns || isQuantity || isConstant || !isFew ? "key" : "presumed";
  if (HEADINGS.unit(heading) || (!hasNumbers && areUnits(texts))) return "unit";
  if (HEADINGS.value(heading) && hasNumbers) return "value";
  // All other columns of InfluxDB 2 are tags.
  if (isFlux && all.some((one) => one.heading === "_value")) return "key";
  // An id that is new in each row only numbers the rows.
  if ((HEADINGS.id(heading) || /^(\d{16,}|0\d{11,})$/.test(column.first)) && !HEADINGS.quantity(heading))
    return isRecurring
      ? naming
      : isFew && isVarying && (texts.size < rows || !hasNumbers)
        ? "doubtful"
        : "none";
  const isNaming = HEADINGS.quantity(heading) || HEADINGS.place(heading);
  if (hasNumbers) {
    const isBeside = all.some((one) => one !== column && one.hasNumbers && !HEADINGS.id(one.heading));
    if (!isNaming || hasFractions || !isFew || !isBeside) return "value";
    return separates || !isVarying || HEADINGS.quantity(heading)
      ? naming
      : isRecurring
        ? "doubtful"
        : "value";
  }
  if (isNaming) return naming;
  const isState = [...texts].every(
    (text) => isMissing(text) || STATE.test(text) || truthOfWord(text) !== undefined,
  );
  if (!isVarying || !isFew || isState || column.filled < rows || HEADINGS.remark(heading)) return "remark";
  return separates ? "key" : "doubtful";
}

/** A, B and C are units too, but more likely phases. */
function areUnits(texts: ReadonlySet<string>): boolean {
  return (
    [...texts].every(knownUnitOf) && [...texts].some((text) => !/^[A-Za-z]$/.test(text) && text.length < 6)
  );
}

function summaryField(
  headed: (name: string) => Column | undefined,
  units: readonly Column[],
): Field[] | undefined {
  const [mean, ...others] = SUMMARY.flatMap((name) => headed(name) ?? []);
  if (mean === undefined || headed("value") !== undefined) return undefined;
  if (others.length < SUMMARY.length - 1)
    throw requestError(`A file with the column metric also needs value, or all of ${SUMMARY.join(", ")}.`);
  return [{ columns: [mean, ...others], name: "value", unit: "", unitColumn: units[0] }];
}

function fieldsOf(table: Table, values: readonly Column[], unitColumns: readonly Column[]): Field[] {
  const names = namesOf(values.map(({ heading }) => heading));
  // A column of units belongs to the values before it, or else to the first ones.
  const ownerOf = (unit: Column): Column | undefined =>
    values.find(({ heading }) => HEADINGS.value(heading) && unitColumns.length === 1) ??
    values.findLast(({ at }) => at < unit.at) ??
    values[0];
  return values.map((column, index) => {
    const { name = "", unit = "" } = names[index] ?? {};
    const below = table.units[column.at]?.replace(/^-+$/, "");
    return {
      columns: [column],
      name,
      unit: below || unit || (table.unitAbove ?? ""),
      unitColumn: unitColumns.find((one) => ownerOf(one) === column),
    };
  });
}

function markOf(fields: readonly Field[]): DecimalMark {
  const evidence = verdictOf(fields.flatMap(({ columns }) => columns.map(({ mark }) => mark)));
  if (evidence?.answer !== "either") return evidence?.answer ?? "point";
  throw requestError(
    `Line ${evidence.line}: "${evidence.text}" may have a decimal mark or a mark for thousands. Add --decimal point or --decimal comma.`,
  );
}
