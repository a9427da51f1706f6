/** The table says which version brought each message and each field. */
import { expect, test } from "vitest";
import { MESSAGES, type MessageRow, PROTOCOL_MINOR } from "../../protocols/table.ts";

const rows: readonly MessageRow[] = MESSAGES;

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
