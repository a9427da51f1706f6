/**
 * Writes what both languages derive from protocols/table.ts, and the pages of docs that are tables of the
 * sources. `--check` writes nothing and exits 1 when a file is stale.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  CAPABILITIES,
  CATEGORIES,
  COMMON_FIELDS,
  DESCRIPTION_ITEMS,
  ERRORS,
  type ErrorRow,
  type Field,
  LIMITS,
  MESSAGES,
  type MessageRow,
  PROTOCOL_MAJOR,
  PROTOCOL_MINOR,
  RANGE_FIELDS,
  RECOVERIES,
  SEVERITIES,
  TRAP_KINDS,
} from "../protocols/table.ts";

const ROOT = join(import.meta.dirname, "..");
const BANNER = "// Generated from protocols/table.ts by `npm run generate`. Do not edit.\n";

/** Type numbers of the AssemblyScript schema rows; assembly/codec/token.ts draws them. */
const TYPE_NUMBERS = {
  uint: 1,
  int: 2,
  u64: 3,
  float: 4,
  bool: 5,
  text: 6,
  bytes: 7,
  value: 8,
  list: 9,
} as const;
const U8_MAX = 0xff;
const U16_MAX = 0xffff;
const U32_MAX = 0xffff_ffff;

/** Imported late: they load the program that they describe, and so the generated code. */
async function pages(): Promise<ReadonlyMap<string, string>> {
  const { referencePages } = await import("./reference/pages.ts");
  const { wiringPictures } = await import("./generators/wiring-picture.ts");
  const { SDK_DECLARATIONS, sdkDeclarations } = await import("./generators/sdk-declarations.ts");
  const { appApiFiles } = await import("./generators/app-declarations.ts");
  return new Map([
    ...appApiFiles(),
    ...(await referencePages()),
    ...wiringPictures(),
    [SDK_DECLARATIONS, sdkDeclarations()],
  ]);
}

function codeFiles(): ReadonlyMap<string, string> {
  return new Map([
    ["protocols/messages.generated.ts", typescript()],
    ["assembly/errors/codes.generated.ts", codes()],
    ["assembly/codec/keys.generated.ts", keys()],
    ["assembly/codec/descriptions.generated.ts", descriptions()],
    ["assembly/codec/limits.generated.ts", `${limits()}\n${capabilities()}`],
    ["assembly/codec/schema.generated.ts", schema()],
    ["firmware/ports/bare/common/table.generated.h", cHeader()],
  ]);
}

function pascal(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1);
}

/** The compiler inlines these constants, so a name costs a board nothing. */
function namespace(name: string, type: string, values: readonly (readonly [string, number])[]): string {
  const members = values.map(([member, value]) => `  export const ${member}: ${type} = ${value};\n`);
  return `\nexport namespace ${name} {\n${members.join("")}}\n`;
}

/**
 * Each message has a namespace such as HelloKey, and the elements of each list one such as HelloMetricsKey. The field
 * `arguments` gets another name, because no constant may have that one.
 */
function keys(): string {
  const keysOf = (name: string, fields: readonly Field[]): string[] => [
    namespace(
      `${name}Key`,
      "u8",
      fields.map((field) => [field.name === "arguments" ? "argumentList" : field.name, field.key]),
    ),
    ...fields.flatMap((field) => (field.of ? keysOf(name + pascal(field.name), field.of) : [])),
  ];
  const messages = (MESSAGES as readonly MessageRow[]).flatMap((row) => keysOf(pascal(row.name), row.fields));
  return [BANNER, ...keysOf("Common", COMMON_FIELDS), ...messages].join("");
}

function descriptions(): string {
  const upper = (name: string) => name.replace(/[A-Z]/g, "_$&").toUpperCase();
  const named = (values: Readonly<Record<string, number>>) =>
    Object.entries(values).map(([name, value]) => [upper(name), value] as const);
  return (
    BANNER +
    namespace("Item", "u32", named(DESCRIPTION_ITEMS)) +
    namespace("Range", "u32", named(RANGE_FIELDS))
  );
}

/** Beside the limits, which apps import too: the schema's file would cost each of them its rows. */
function capabilities(): string {
  return Object.entries(CAPABILITIES)
    .map(([name, bit]) => `export const CAPABILITY_${name.toUpperCase()}: u32 = 1 << ${bit};\n`)
    .join("");
}

/** What the C of the ports needs: statuses and kinds of trap. */
function cHeader(): string {
  const upper = (kind: string) => kind.toUpperCase().replaceAll("-", "_");
  const errors = Object.entries(ERRORS).filter(
    ([, row]) => row.category === "device" || row.number === ERRORS.QUEUE_FULL.number,
  );
  return [
    BANNER.trimEnd(),
    "#pragma once",
    ...errors.map(([name, row]) => `#define ERROR_${name} ${row.number}`),
    ...(
      [
        "STORED_MAX",
        "CRASH_NOTE_BYTES",
        "EDGES_MAX",
        "TRANSFER_BYTES_MAX",
        "UPDATE_TRIAL_BOOTS_MAX",
        "METRICS_MAX",
        "COMMANDS_MAX",
        "DECLARED_ARGS_MAX",
        "SHADOW_ENTRIES_MAX",
        "STATE_DESCRIPTIONS_BYTES_MAX",
        "NAME_BYTES_MAX",
        "UNIT_BYTES_MAX",
        "LOG_BYTES_MAX",
        "PROGRAM_CALLS_MAX",
      ] as const
    ).map((name) => `#define ${name} ${LIMITS[name]}`),
    ...TRAP_KINDS.map((kind, number) => `#define TRAP_${upper(kind)} ${number}`),
    ...Object.entries(DESCRIPTION_ITEMS).map(
      ([name, kind]) => `#define ITEM_${name.replace(/[A-Z]/g, "_$&").toUpperCase()} ${kind}`,
    ),
    "",
  ].join("\n");
}

function typescript(): string {
  const types = {
    uint: "number",
    int: "number",
    u64: "bigint",
    float: "number",
    bool: "boolean",
    text: "string",
    bytes: "Uint8Array",
    value: "Value",
  };
  const member = (field: Field, indent: string): string => {
    const type =
      field.type === "list"
        ? `readonly {\n${(field.of ?? []).map((sub) => member(sub, `${indent}  `)).join("")}${indent}}[]`
        : types[field.type];
    return `${docComment(field.doc, indent)}\n${indent}readonly ${field.name}${field.optional ? "?" : ""}: ${type};\n`;
  };
  const rows: readonly MessageRow[] = MESSAGES;
  const kinds = rows.map((row) => `  ${row.name}: ${row.kind},\n`).join("");
  const interfaces = rows
    .map(
      (row) =>
        `${docComment(`${row.doc} (${row.direction})`)}\nexport interface ${pascal(row.name)} {\n  readonly kind: "${row.name}";\n${row.fields.map((field) => member(field, "  ")).join("")}}\n`,
    )
    .join("\n");
  return `${BANNER}
/** A shadow's, event's or command's value. */
export type Value = boolean | number | string;

export const KINDS = {\n${kinds}} as const;

export type Kind = keyof typeof KINDS;

${interfaces}
export type Message =\n${rows.map((row) => `  | ${pascal(row.name)}`).join("\n")};
`;
}

/** Returns the text as a doc comment whose lines fit into 110 columns. */
function docComment(text: string, indent = ""): string {
  if (indent.length + text.length <= 103) return `${indent}/** ${text} */`;
  const lines = text.match(new RegExp(`\\S.{0,${106 - indent.length}}(?= |$)`, "g")) ?? [];
  return `${indent}/**\n${lines.map((line) => `${indent} * ${line}\n`).join("")}${indent} */`;
}

function codes(): string {
  const row = ([name, error]: [string, { number: number; help: string }]) =>
    `${docComment(error.help)}\nexport const ${name}: i32 = ${error.number};\n`;
  const named = (prefix: string, names: readonly string[]) =>
    names.map((name, index) => `export const ${prefix}_${name.toUpperCase()}: u32 = ${index};\n`).join("");
  const facts = Object.values(ERRORS)
    .sort((a, b) => a.number - b.number)
    .map((error) => factsOf(error));
  return `${BANNER}
export const STATUS_OK: i32 = 0;

${Object.entries(ERRORS).map(row).join("")}
${named("SEVERITY", SEVERITIES)}
${named("CATEGORY", CATEGORIES)}export const CATEGORY_COUNT: u32 = ${CATEGORIES.length};

${named("RECOVERY", RECOVERIES)}
export const CODE_COUNT: i32 = ${facts.length};

/**
 * Numbers rise: number << 6 | severity << 3 | recovery. Inside a function, so that the table is in no image
 * that does not ask.
 */
export function codeRows(): usize {
  return memory.data<u16>([
${words(facts, 8).replaceAll(/^/gm, "  ").trimEnd()}
  ]);
}
`;
}

/** A category is its codes' hundred, so that it takes no room; a number has ten bits. */
function factsOf({ number, category, severity, recovery }: ErrorRow): number {
  const hundred = CATEGORIES.indexOf(category) + 1;
  if (Math.floor(number / 100) !== hundred || number > 1023) {
    throw new RangeError(`${number} is no number of the category ${category}: those begin with ${hundred}.`);
  }
  return (number << 6) | (SEVERITIES.indexOf(severity) << 3) | RECOVERIES.indexOf(recovery);
}

function words(list: readonly number[], width: number): string {
  let text = "";
  for (let at = 0; at < list.length; at += width) {
    text += `  ${list
      .slice(at, at + width)
      .map((word) => `0x${word.toString(16)}`)
      .join(", ")},\n`;
  }
  return text;
}

/** Apart from the schema, whose tables take room in every module that imports them. */
function limits(): string {
  const constants = Object.entries(LIMITS).map(([name, value]) => `export const ${name}: i32 = ${value};\n`);
  return `${BANNER}\n${constants.join("")}`;
}

/** As the comment in schema() draws it. */
function schemaRow(field: Field, elementRow: number): number {
  const { key, max = 0, of = [] } = field;
  const wide = [U32_MAX, Number.MAX_SAFE_INTEGER].indexOf(max) + 1;
  const bound = wide > 0 ? 0 : max + elementRow * 2 ** 8;
  if (key > 31 || of.length > 7 || bound > U16_MAX || (field.of && max > U8_MAX))
    throw new RangeError(`The field ${field.name} does not fit its row.`);
  const flags = TYPE_NUMBERS[field.type] | ((field.optional ? 1 : 0) << 4) | (wide << 5);
  return (key | (of.length << 5) | (flags << 8) | (bound << 16)) >>> 0;
}

function schema(): string {
  const rows: number[] = [];
  const kinds: number[] = [];
  const flatten = (fields: readonly Field[]): number => {
    const subs = fields.map((field) => (field.of ? flatten(field.of) : 0));
    const own = fields.map((field, index) => schemaRow(field, subs[index] ?? 0));
    // Equal runs of rows are shared, because a micro:bit has no RAM to spare.
    const shared = rows.findIndex((_, start) => own.every((row, at) => rows[start + at] === row));
    return shared >= 0 ? shared : rows.push(...own) - own.length;
  };
  for (const message of MESSAGES as readonly MessageRow[]) {
    const start = flatten(message.fields);
    if (start > U8_MAX) throw new RangeError(`The fields of ${message.name} begin beyond row ${U8_MAX}.`);
    kinds.push(message.kind | (start << 8) | (message.fields.length << 16));
  }
  const kindNames = (MESSAGES as readonly MessageRow[])
    .map(
      (row) =>
        `export const KIND_${row.name.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}: u32 = ${row.kind};\n`,
    )
    .join("");
  return `${BANNER}
export * from "./limits.generated";

export const PROTOCOL_MAJOR: u32 = ${PROTOCOL_MAJOR};
export const PROTOCOL_MINOR: u32 = ${PROTOCOL_MINOR};

${kindNames}
/*
 * Schema rows, a u32 a field, since each device has them in flash and in RAM:
 *   byte 0      key (bits 0-4) | fields of a list's element (5-7)
 *   byte 1      type (0-3) | optional (4) | max is 2^32 - 1 (5) | max is 2^53 - 1 (6)
 *   bytes 2, 3  any other max; of a list its max, and the row where the element's fields begin
 * Kind rows, a u32 a message: kind (0-7) | first field row (8-15) | fields (16-23). Kinds ascend.
 */
export const SCHEMA_ROWS: usize = memory.data<u32>([
${words(rows, 8)}]);

export const SCHEMA_KIND_COUNT: i32 = ${kinds.length};

export const SCHEMA_KINDS: usize = memory.data<u32>([
${words(kinds, 8)}]);
`;
}

/** How many were stale. */
function write(files: ReadonlyMap<string, string>, isCheck: boolean): number {
  let stale = 0;
  for (const [path, text] of files) {
    const file = join(ROOT, path);
    if (existsSync(file) && readFileSync(file, "utf8") === text) continue;
    stale += 1;
    if (isCheck) console.error(`${path} is stale: run \`npm run generate\``);
    else writeFileSync(file, text);
  }
  return stale;
}

if (import.meta.main) {
  const isCheck = process.argv.includes("--check");
  const stale = write(codeFiles(), isCheck) + write(await pages(), isCheck);
  if (isCheck && stale > 0) process.exitCode = 1;
  if (!isCheck) console.error(`generate: ${stale} files written`);
}
