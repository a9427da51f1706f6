/** The exact bytes that limit a module's memory and tables, and each way in which a module is malformed. */
import { expect, test } from "vitest";
import { limitModule } from "../../../../host/io/plugins/wasm-limits.ts";

const HEADER = "0061736d01000000";
const limit = (sections: string, header = HEADER) =>
  Buffer.from(
    limitModule(Buffer.from(header + sections.replaceAll(" ", ""), "hex"), {
      memoryPagesMax: 128,
      tableEntriesMax: 3,
    }).bytes,
  )
    .toString("hex")
    .slice(HEADER.length);

test.each([
  ["05 03 01 00 01", "05 05 01 01 01 8001"],
  ["05 04 01 00 8001", "05 06 01 01 8001 8001"],
  ["05 08 01 01 00 ffffffff0f", "05 05 01 01 00 8001"],
  ["04 08 02 70 00 03 6f 01 00 01", "04 09 02 70 01 03 03 6f 01 00 01"],
  ["00 01 aa", "00 01 aa"],
])("the sections %s become %s", (before, after) => expect(limit(before)).toBe(after.replaceAll(" ", "")));

test.each([
  ["05 04 01 00 8101", "It needs 8.06 MB of memory to start, but its limit is 8 MB"],
  ["04 04 01 70 00 04", "starts with 4 entries"],
  ["04 04 01 6e 00 00", "a table of a type"],
  ["05 03 01 02 00", "is shared"],
  ["05 02 00 00", "bytes follow the end"],
  ["00 02 aa", "ends too early"],
  ["05 08 01 01 00 8080808010", "is too long"],
  ["00 808080808000", "is too long"],
])("the sections %s are refused: %s", (sections, words) => expect(() => limit(sections)).toThrow(words));

test("a module needs the whole header", () =>
  expect(() => limit("", "0061736d02000000")).toThrow("no WebAssembly header"));
