/** No test file can fall between the tiers. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { DEEP_PARTS, deepPartOf, type Tier, tagsOf, testFiles } from "../../scripts/test-files.ts";
import { scratchFolder } from "../support/command-line.ts";

const folder = scratchFolder();
const pathsOf = (tier: Tier) => testFiles(tier).map(({ path }) => path);

test("every file belongs to a deep part, and no part is empty", () => {
  const parts = Map.groupBy(pathsOf("deep"), deepPartOf);
  expect(parts.get(undefined)).toBeUndefined();
  expect([...parts.keys()].sort()).toEqual(Object.keys(DEEP_PARTS).sort());
});

test("the tags of a file decide its tiers", () => {
  const samples = ["protocols/crc", "host/store/log-crash", "peers/fleet"].map(
    (name) => `test/${name}.test.ts`,
  );
  const inTier = (tier: Tier) => new Set(pathsOf(tier).filter((path) => samples.includes(path)));
  expect(inTier("quick")).toEqual(new Set(samples.slice(0, 1)));
  expect(inTier("node")).toEqual(new Set(samples.slice(0, 2)));
  expect(inTier("standard")).toEqual(new Set(samples));
});

test("a misspelt tag is refused, also in a file with the line ends of Windows", () => {
  const file = join(folder, "one.test.ts");
  writeFileSync(file, ["slow", "debain"].map((tag) => `// ${"@module-tag"} ${tag}\r\n`).join(""));
  expect(() => tagsOf(file)).toThrow('has the unknown tag "debain". The tags are: slow,');
});
