/** Checks a table of units against a release. Either every row is right, or the error names all that are wrong. */
import { hash } from "node:crypto";
import { type Release, revisionsIn } from "../../../boards/toolchain/release/file.ts";
import type { FormField, Table } from "../../../protocols/app-data.ts";
import { isTardigradeError, requestError } from "../../../protocols/error.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { nearest } from "../../../protocols/nearest.ts";
import type { SavedDeclaration } from "../../../protocols/release-needs.ts";
import { LIMITS } from "../../../protocols/table.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import { checkedTable } from "../../model/app-data/forms.ts";
import { changedTags } from "../../model/tags.ts";
import { knownUnitOf } from "../../model/units.ts";
import type { DecimalMark } from "../../tables/numbers.ts";
import type { Row } from "../../tables/rows.ts";
import { cellValue, marksIn, type NumberStyle } from "./cell-values.ts";
import { ID_COLUMN, type UnitTable } from "./unit-table.ts";

const PROBLEMS_SHOWN = 20;
const OWN_COLUMNS = {
  revision: /^((hardware )?revision|rev)$/i,
  tags: /^tags?$/i,
  label: /^label$/i,
  place: /^place$/i,
};
const REMARK_COLUMN = /^(#.*|notes?|comments?|remarks?)$/is;
const TOTALS = /^(?:(?:grand |sub)?totals?|sum|summe|gesamt|ergebnis|totaal|totale|somme|suma|average):?$/i;
const WITH_UNIT = /^(.*?)\s*[([]([^()[\]]+)[)\]]$/;

export interface Unit {
  readonly id: string;
  readonly revision: string | undefined;
  readonly tags: readonly string[];
  readonly label: string | undefined;
  readonly place: string | undefined;
  readonly settings: Readonly<Record<string, Value | Table>>;
}

/** What the command line gives to every unit. A cell that is not empty wins, except that tags add up. */
export interface UnitDefaults {
  readonly revision?: string | undefined;
  readonly tag?: readonly string[] | undefined;
  /** Each is NAME=VALUE. */
  readonly set?: readonly string[] | undefined;
  readonly decimal?: DecimalMark | undefined;
}

/** A setting, or one field of a record. */
interface Target {
  readonly name: string;
  readonly setting: SavedDeclaration;
  readonly field?: FormField;
}
type Column =
  | { readonly own: "id" | keyof typeof OWN_COLUMNS | "remark" }
  | { readonly name: string; readonly unit?: string | undefined };
interface Cell extends NumberStyle {
  readonly name: string;
  readonly text: string;
}
type Declaring = Pick<Release, "name" | "version" | "needs" | "builds">;

/** Throws REQUEST_INVALID. */
export function checkUnits(table: UnitTable, release: Declaring, defaults: UnitDefaults): readonly Unit[] {
  const { file, header, rows, separator } = table;
  const problems: string[] = [];
  const attempt = <Result>(place: string, work: () => Result): Result | undefined => {
    try {
      return work();
    } catch (error) {
      if (!isTardigradeError(error)) throw error;
      return void problems.push(`${file === undefined ? "" : place}${error.message}`);
    }
  };
  const refuseIfWrong = (): void => {
    if (problems.length === 0) return;
    const more =
      problems.length > PROBLEMS_SHOWN ? [`There are ${problems.length - PROBLEMS_SHOWN} more.`] : [];
    const lines = [...problems.slice(0, PROBLEMS_SHOWN), ...more];
    throw requestError(
      [`Nothing was written${file ? `, because ${file} cannot be used as it is` : ""}.`, ...lines].join(
        "\n  ",
      ),
    );
  };
  const targets = targetsOf(release.needs?.flatMap(({ saved }) => saved) ?? []);
  const columns = header.map((name) => attempt("", () => columnOf(name, targets, release))) as Column[];
  const shared = (defaults.set ?? []).map((pair) =>
    attempt("", () => cellOfPair(pair, targets, release)),
  ) as Cell[];
  refuseIfWrong();
  const keys = columns.map((column) => ("own" in column ? column.own : `=${column.name}`));
  for (const [at, key] of keys.entries())
    if (key !== "remark" && keys.indexOf(key) < at)
      problems.push(`The column "${header[at]}" is there twice. Keep one.`);
  const isNumber = columns.map(
    (column) =>
      "name" in column &&
      targets.some((one) => one.name === column.name && (one.field ?? one.setting).type === "number"),
  );
  const marks = marksIn(
    rows.flatMap(({ cells }) => cells.filter((_, at) => isNumber[at])),
    separator,
  );
  if (marks.size > 1 && defaults.decimal === undefined)
    problems.push("Some numbers have a decimal point, and others a decimal comma. Write all alike.");
  refuseIfWrong();
  const style = { mark: defaults.decimal ?? [...marks][0], separator };
  const widthMin = Math.min(...rows.map(({ cells }) => cells.length));
  const lines = new Map<string, number>();
  const units = rows.map((row) => {
    const place = `Row ${row.line}: `;
    const report = <Result>(work: () => Result) => attempt(place, work);
    // Some programs end every row with a separator.
    const isTooLong = row.cells.length > Math.max(header.length, widthMin);
    if (isTooLong || row.cells.some((cell, at) => cell !== "" && !header[at]))
      return void problems.push(
        `${place}It has a cell below no column's name. Name that column, or put a cell that has a "${separator ?? ","}" in quotes.`,
      );
    const unit = unitOf(row, { columns, shared, style, release, defaults }, report);
    const first = lines.get(unit.id);
    if (first !== undefined)
      problems.push(`${place}The id ${unit.id} is in row ${first} already. Give each unit its own.`);
    else if (unit.id !== "") lines.set(unit.id, row.line);
    return unit;
  });
  refuseIfWrong();
  return units as Unit[];
}

/** Returns a text that changes with anything that the unit is given. */
export function digestOfUnit({ revision, tags, label, place, settings }: Unit): string {
  const values = Object.entries(settings).sort(([a], [b]) => (a < b ? -1 : 1));
  return hash("sha256", JSON.stringify([revision, tags, label, place, values])).slice(0, 16);
}

export function settingsText({ settings }: Unit): string {
  return Object.entries(settings)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(" ");
}

interface RowContext {
  readonly columns: readonly Column[];
  readonly shared: readonly Cell[];
  readonly style: NumberStyle;
  readonly release: Declaring;
  readonly defaults: UnitDefaults;
}
/** Runs a check. If that throws, it notes the problem and returns undefined. */
type Report = <Result>(work: () => Result) => Result | undefined;

function unitOf(
  { cells }: Row,
  { columns, shared, style, release, defaults }: RowContext,
  report: Report,
): Unit {
  const own = (name: string): string | undefined =>
    cells[columns.findIndex((column) => "own" in column && column.own === name)] || undefined;
  const id = report(() => {
    if (own("id") === undefined) throw requestError("It has no id.");
    if (TOTALS.test(own("id") ?? ""))
      throw requestError(
        `"${own("id")}" looks like a row of totals. Delete the row, or give the unit another id.`,
      );
    return checkDeviceId(own("id")?.toLowerCase() ?? "");
  });
  const revision = (own("revision") ?? defaults.revision)?.toLowerCase();
  const build = report(() => {
    const found = release.builds.find(({ app }) => app.manifest.revision === revision);
    if (found !== undefined) return found;
    const known = revisionsIn(release).join(", ");
    if (revision === undefined)
      throw requestError(
        `The hardware revision is missing. Give one of ${known} in a column "revision", or with --revision.`,
      );
    throw requestError(
      `${release.name} ${release.version} has no revision "${revision}". It has ${known || "none"}.`,
    );
  });
  const addTags = [
    ...(defaults.tag ?? []),
    ...(own("tags")
      ?.split(/[,;|\s]+/)
      .filter(Boolean) ?? []),
  ];
  const [label, place] = ["label", "place"].map((name) =>
    report(() => {
      if (Buffer.byteLength(own(name) ?? "") <= LIMITS.LABEL_BYTES_MAX) return own(name);
      throw requestError(`The ${name} can have at most ${LIMITS.LABEL_BYTES_MAX} bytes.`);
    }),
  );
  const given = columns.flatMap((column, at) =>
    "name" in column && cells[at] ? { ...style, ...column, text: cells[at] } : [],
  );
  const settings = build ? settingsOf([...shared, ...given], build.app.needs?.saved ?? [], report) : {};
  return {
    id: id ?? "",
    revision,
    tags: report(() => changedTags([], { addTags })) ?? [],
    label,
    place,
    settings,
  };
}

function settingsOf(
  cells: readonly Cell[],
  saved: readonly SavedDeclaration[],
  report: Report,
): Unit["settings"] {
  const targets = targetsOf(saved);
  const settings = new Map<string, Value | Table>();
  const records = new Map<SavedDeclaration, Record<string, Value | undefined>>();
  for (const { name, text, ...style } of new Map(cells.map((cell) => [cell.name, cell])).values())
    report(() => {
      const { setting, field } = targets.find((one) => one.name === name) ?? {};
      if (setting === undefined)
        throw requestError(`The build for this revision has no setting ${name}. Leave that cell empty.`);
      if (field === undefined)
        return settings.set(
          name,
          isTable(setting) ? tableOf(setting, text) : cellValue(name, setting, text, style),
        );
      const record = { ...records.get(setting), [field.name]: undefined as Value | undefined };
      records.set(setting, record);
      record[field.name] = cellValue(name, field, text, style);
      return undefined;
    });
  for (const [setting, record] of records)
    report(() => {
      if (settings.has(setting.name))
        throw requestError(`${setting.name} is given both whole and by its fields.`);
      // A field that is wrong has been reported already.
      if (!Object.values(record).includes(undefined)) settings.set(setting.name, tableOf(setting, record));
    });
  return Object.fromEntries(settings);
}

const isTable = ({ type }: SavedDeclaration): boolean => type === "list" || type === "record";

function tableOf({ name, type, fields = [] }: SavedDeclaration, given: unknown): Table {
  const checked = checkedTable({ kind: type === "list" ? "list" : "record", name, fields }, given);
  if ("problem" in checked) throw requestError(checked.problem);
  return JSON.parse(checked.json);
}

function targetsOf(saved: readonly SavedDeclaration[]): readonly Target[] {
  return saved
    .filter(({ kind }) => kind !== "total")
    .flatMap((setting) => [
      { name: setting.name, setting },
      ...(setting.type === "record" ? (setting.fields ?? []) : []).map((field) => ({
        name: `${setting.name}.${field.name}`,
        setting,
        field,
      })),
    ]);
}

/** The app's settings come before the columns that a table can do without. */
function columnOf(heading: string, targets: readonly Target[], release: Declaring): Column {
  if (ID_COLUMN.test(heading)) return { own: "id" };
  if (OWN_COLUMNS.revision.test(heading)) return { own: "revision" };
  const [, bare = heading, unit] = WITH_UNIT.exec(heading) ?? [];
  const names = [...new Set(targets.map(({ name }) => name))];
  const name =
    names.find((one) => one === bare) ?? names.find((one) => one.toLowerCase() === bare.toLowerCase());
  if (name !== undefined) return { name, unit: unit && (knownUnitOf(unit) ?? unit) };
  const own = (["tags", "label", "place"] as const).find((one) => OWN_COLUMNS[one].test(heading));
  if (own !== undefined) return { own };
  if (heading === "" || REMARK_COLUMN.test(heading)) return { own: "remark" };
  throw requestError(
    `${unknownSetting(bare, names, release)} Begin the name of a column that is only for you with #.`,
  );
}

function cellOfPair(pair: string, targets: readonly Target[], release: Declaring): Cell {
  const [, name, text = ""] = /^([^=]+)=(.*)$/s.exec(pair) ?? [];
  if (name === undefined) throw requestError(`--set ${pair} is not NAME=VALUE.`);
  const names = [...new Set(targets.map((one) => one.name))];
  if (!names.includes(name)) throw requestError(unknownSetting(name, names, release));
  return { name, text, mark: [...marksIn([text], ",")][0], separator: "," };
}

function unknownSetting(name: string, names: readonly string[], release: Declaring): string {
  const title = `${release.name} ${release.version}`;
  if (release.needs === undefined)
    return `${title} does not describe its settings, so "${name}" cannot be checked. Run \`tardi release\` again.`;
  const near = nearest(name, names);
  return `${title} has no setting "${name}". ${near ? `Did you mean ${near}?` : `It has ${names.join(", ") || "none"}.`}`;
}
