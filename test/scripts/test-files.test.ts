/** No test file can fall between the tiers, or be left out without being counted. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { PARTS, partOf, readTestFile, testFiles } from "../../scripts/testing/test-files.ts";
import { planOf, programsOf, withoutMissing } from "../../scripts/testing/test-plan.ts";
import { ALL_PROGRAMS } from "../../scripts/testing/test-programs.ts";
import { scratchFolder } from "../support/command-line.ts";

const folder = scratchFolder();
const all = testFiles("hunt");
const pathsOf = (...args: string[]) => planOf(args).files.map(({ path }) => path);

test("every file belongs to a part, and no part is empty", () => {
  const parts = Map.groupBy(all, ({ path }) => partOf(path));
  expect(parts.get(undefined)).toBeUndefined();
  expect([...parts.keys()].sort()).toEqual(Object.keys(PARTS).sort());
});

test("the tags and needs of a file decide its tiers", () => {
  const samples = ["protocols/crc", "assembly/gossip/gossip", "peers/fleet", "environments/arm"].map(
    (name) => `test/${name}.test.ts`,
  );
  const among = (paths: string[]) => samples.filter((path) => paths.includes(path));
  expect(among(pathsOf())).toEqual(samples.slice(0, 1));
  expect(among(pathsOf("--all"))).toEqual(samples.slice(0, 3));
  expect(among(pathsOf("test"))).toEqual(samples.slice(0, 3));
  expect(among([...planOf(["test"]).leftOut])).toEqual(samples.slice(3));
  expect(among(pathsOf(...samples))).toEqual(samples);
});

test("`npm test` has each file that guards a promise", () => {
  const page = readFileSync(join(import.meta.dirname, "../promises.md"), "utf8");
  const rows = page.match(/^\| (?!promise ).*/gm) ?? [];
  const standard = new Set(pathsOf());
  expect(rows).not.toEqual([]);
  for (const row of rows) {
    const named = Array.from(row.matchAll(/\]\((.+?)\)/g), ([, path]) => `test/${path}`);
    expect(named, row).not.toEqual([]);
    expect(
      named.filter((path) => !standard.has(path)),
      "files of test/promises.md outside `npm test`",
    ).toEqual([]);
  }
});

test("the release's tier has only the files with its tag, and a part of a file is never noted as passed", () => {
  expect(pathsOf("--release", "test/released")).toContain("test/released/site-upgrade.test.ts");
  expect(pathsOf("--release")).not.toContain("test/protocols/crc.test.ts");
  expect(() => pathsOf("--release", "--all")).toThrow("different tiers");
  expect(() => pathsOf("--continue", "-t", "store")).toThrow("Remove -t.");
});

test("some file needs each program of the list", () => {
  expect(programsOf(all)).toEqual(ALL_PROGRAMS.toSorted());
});

test("a misspelt tag is refused, also in a file with the line ends of Windows", () => {
  const file = join(folder, "one.test.ts");
  writeFileSync(file, ["slow", "lnog"].map((tag) => `// ${"@module-tag"} ${tag}\r\n`).join(""));
  expect(() => readTestFile(file)).toThrow('has the unknown tag "lnog". The tags are: slow,');
  writeFileSync(file, "// @needs nginx, mosquito\r\n");
  expect(() => readTestFile(file)).toThrow('has the unknown program "mosquito". The programs are:');
});

test("parts and paths choose files, and the other arguments go to Vitest", () => {
  const plan = planOf(["chaos", "--all", "./test/protocols/crc.test.ts", "-t", "store"]);
  expect(plan).toMatchObject({ tier: "all", isWhole: false, vitestArgs: ["-t", "store"] });
  expect(new Set(plan.files.map(({ path }) => partOf(path)))).toEqual(new Set(["chaos", "core"]));
  expect(pathsOf("peers/fleet.test")).toEqual(["test/peers/fleet.test.ts"]);
  expect(() => pathsOf("store", "stroe")).toThrow('"stroe" is neither a part nor');
});

test("a missing program skips only the files that name it, and their tests are counted", () => {
  const files = ["nginx postgresql", "nginx"].map((needs, at) => {
    const file = join(folder, `${at}.test.ts`);
    writeFileSync(file, `// @needs ${needs}\ntest("a", a);\ndescribe("b", () => {\n  test.each(b);\n});`);
    return readTestFile(file);
  });
  expect(withoutMissing(files, (program) => (program === "postgresql" ? "a server" : undefined))).toEqual({
    runnable: [files[1]],
    skippedTests: 2,
    reasons: [`${files[0]?.path} needs a server.`],
  });
});
