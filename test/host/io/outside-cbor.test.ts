/** The limits on CBOR, JSON and YAML from outside, at their exact boundaries. */
import { expect, test } from "vitest";
import { LineCounter } from "yaml";
import { isBoundedCbor } from "../../../host/io/outside-cbor.ts";
import { parseOutsideJson } from "../../../host/io/outside-json.ts";
import { NOWHERE, parseTree, placesIn } from "../../../host/io/yaml/tree.ts";

test.each([
  ["17", true],
  ["1818", true],
  ["18", false],
  ["1b0000000000000001", true],
  [`1c${"00".repeat(16)}`, false],
  ["0000", false],
  ["", false],
  ["4100", true],
  ["6161", true],
  ["62", false],
  [`590100${"00".repeat(256)}`, true],
  ["820000", true],
  ["8200", false],
  ["a10000", true],
  ["a100", false],
  ["9affffffff", false],
  ["5f4100ff", true],
  ["bf0000ff", true],
  ["9f00", false],
  ["3fff", false],
  ["dfff", false],
  [`${"81".repeat(64)}00`, true],
  [`${"81".repeat(65)}00`, false],
  [`${"9f".repeat(64)}00${"ff".repeat(64)}`, true],
  [`${"9f".repeat(65)}00${"ff".repeat(65)}`, false],
  [`${"c1".repeat(64)}00`, true],
  [`${"c1".repeat(65)}00`, false],
  ["c600", false],
  ["d81b00", false],
  ["d81c00", false],
  ["d81d00", false],
  ["d83300", false],
  [`c258fe${"00".repeat(254)}`, true],
  [`c258ff${"00".repeat(255)}`, false],
  [`c358ff${"00".repeat(255)}`, false],
  [`c458ff${"00".repeat(255)}`, true],
])("CBOR item %# is bounded or not", (hex, isBounded) =>
  expect(isBoundedCbor(Buffer.from(hex, "hex"))).toBe(isBounded),
);

test("JSON has 64 levels at most, and brackets in its strings do not count", () => {
  const nested = (levels: number, inside = "0") =>
    `${'[{"a":'.repeat(levels / 2)}${inside}${"}]".repeat(levels / 2)}`;
  for (const text of [nested(64, '"\\"[{"'), `[${nested(62)},${nested(62)}]`])
    expect(parseOutsideJson(text)).toEqual(JSON.parse(text));
  for (const text of [nested(64, "[]"), `["\\\\",${nested(64)}]`, `${"[".repeat(65)}${"]".repeat(65)}`])
    expect(() => parseOutsideJson(text)).toThrow("more than 64 levels");
});

test.each([
  [`a: ${"[".repeat(32)}${"]".repeat(32)}\nb: {}`, undefined],
  [`# ]]\na: ${"[{".repeat(16)}[`, "2:36 nested deeper than 32"],
  [`${"- ".repeat(8)}a`, "1:1 indented deeper"],
  ["a: 1\n```", "2:1 ``` is Markdown"],
  ["a:\u00a01", "1:3 this is a special space"],
  ["a:\n\tb: 1", "2:1 a tab indents"],
  ["a: 1\na: 2", "2:1 this key appears twice"],
  ["a: %b", "1:4 a value that begins with % needs quotes"],
  ["password: @b", "1:11 YAML cannot read this line"],
  ["a: b: c", "check the indentation"],
])("YAML text %# has its problem at the right place", (text, words) => {
  const lines = new LineCounter();
  const [first] = parseTree(text, lines).problems;
  expect(first && `${Object.values(lines.linePos(first.position)).join(":")} ${first.message}`).toEqual(
    words && expect.stringContaining(words),
  );
});

test("a key and a value are found through aliases and merges, and a default at its section", () => {
  const { document } = parseTree(" a: &x { b: [1, 2] }\n c: *x\n <<: { d: 3 }", new LineCounter());
  const { key, value } = placesIn(document, [
    ["a", "e"],
    ["f", "g"],
  ]);
  expect([key(["a", "b"]), value(["c", "b", 1]), value(["d"]), value(["a", "z"]), value(["z"])]).toEqual([
    9, 16, 38, 7, 1,
  ]);
  expect([value(["a", "e", 0]), key(["f"]), value(["a"])]).toEqual([NOWHERE, NOWHERE, 7]);
});
