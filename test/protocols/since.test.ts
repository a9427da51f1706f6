/**
 * Which version brought what: the table says it, and devices have a list of what they keep from older
 * gateways.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Field, MESSAGES, type MessageRow, PROTOCOL_MINOR } from "../../protocols/table.ts";

const FILE = "assembly/codec/newer-fields.ts";
/** What a gateway speaks at most that does not say it. */
const MINOR_UNSAID = 3;
/**
 * A device says hello before it knows the gateway's version; receipts are the link's; only a gateway that
 * began a handshake gets its answer, and sealed messages.
 */
const TO_ALL = new Set(["hello", "linkReceipt", "handshake", "sealed"]);
const rows: readonly MessageRow[] = MESSAGES;

/** Kind, key, minor version of what devices send; key 0 stands for the whole kind. */
function laterRows(table: readonly MessageRow[]): readonly number[] {
  return table
    .filter(({ name, direction }) => direction !== "down" && !TO_ALL.has(name))
    .flatMap(({ kind, since, fields }) =>
      [{ key: 0, since }, ...fields].map((part) => [kind, part.key, part.since ?? 0]),
    )
    .filter(([, , since = 0]) => since > MINOR_UNSAID)
    .flat();
}

test("devices have a list of what they send that is later than 1.3", () => {
  const source = readFileSync(join(import.meta.dirname, "../..", FILE), "utf8");
  const listed = JSON.parse(
    /memory\.data<u8>\((\[[^\]]*\])\)/.exec(source)?.[1]?.replace(/,\s*\]/, "]") ?? "null",
  );
  expect(listed, FILE).toEqual(laterRows(rows));
  expect(source).toContain(`NEWER_ROWS: u32 = ${listed.length / 3};`);
  // As it will be one day.
  const note: Field = { key: 12, name: "note", type: "text", max: 8, optional: true, since: 5, doc: "" };
  const tomorrow = rows.map((row) => ({ ...row, fields: [...row.fields, note] }));
  const spectrum: MessageRow = { kind: 15, name: "spectrum", direction: "up", since: 6, doc: "", fields: [] };
  const log = tomorrow.filter(({ name }) => ["hello", "welcome", "log"].includes(name));
  expect(laterRows([...log, spectrum])).toEqual([6, 13, 14, 6, 12, 5, 15, 0, 6]);
});

test("what came later is optional, and the newest of it is the protocol's minor version", () => {
  const versions = rows.flatMap(({ since = 0, fields }) => [
    since,
    ...fields.map((field) => field.since ?? 0),
  ]);
  expect(Math.max(...versions)).toBe(PROTOCOL_MINOR);
  for (const { since = 0, fields } of rows)
    for (const field of fields)
      if ((field.since ?? 0) > since) expect(field).toMatchObject({ optional: true });
});
