/** How `npm run mutants` chooses its lines and their tests. */
import { expect, test } from "vitest";
import { importersIn } from "../../scripts/mutants/imports.ts";
import { placesInDiff, placesNamed } from "../../scripts/mutants/places.ts";
import { RelatedTests } from "../../scripts/mutants/related.ts";
import { requestOf } from "../../scripts/mutants/request.ts";
import type { TestFile } from "../../scripts/testing/test-files.ts";

const named = (argument: string) =>
  placesNamed(argument, import.meta.dirname, ["host/a/one.ts", "host/a/two.ts", "host/ab.ts"]);

test("a place is a folder, a file, some lines or one column", () => {
  expect(named("./host/a/").map(({ file }) => file)).toEqual(["host/a/one.ts", "host/a/two.ts"]);
  expect(named("host/ab.ts:3-5")).toEqual([{ file: "host/ab.ts", firstLine: 3, lastLine: 5 }]);
  expect(named("host/ab.ts:3:5")).toEqual([{ file: "host/ab.ts", firstLine: 3, lastLine: 3, column: 5 }]);
});

test("wrong arguments are refused with their reason", () => {
  expect(() => named("host/b.ts")).toThrow("is no source file or folder");
  expect(() => named("host/a:3")).toThrow("gives lines of a folder");
  expect(() => named("host/ab.ts:5-3")).toThrow("end before they begin");
  expect(() => requestOf(["--count", "0"])).toThrow("--count needs a whole number from 1");
  expect(() => requestOf(["--seed", "1"])).toThrow("--seed needs --count");
  expect(() => requestOf(["host", "--since", "main"])).toThrow("either places or --since");
});

test("a change consists of the lines that it adds", () => {
  const diff = ["+++ a.ts", "@@ -1 +1 @@", "+x", "@@ -5,2 +4,0 @@", "+++ b.ts", "@@ -0,0 +7,3 @@ f()"];
  expect(placesInDiff(diff.join("\n"))).toEqual([
    { file: "a.ts", firstLine: 1, lastLine: 1 },
    { file: "b.ts", firstLine: 7, lastLine: 9 },
  ]);
});

test("tests that share rare words come first, the cheaper before the dearer, and none that cannot reach the file", () => {
  const viaAll = 'import "../host/all.ts";';
  const texts = new Map([
    ["host/pump.ts", 'export const code = "DRY_RUN";'],
    ["host/all.ts", 'import "./pump.ts";'],
    ["host/cli/entry.ts", 'import("../all.ts");'],
    ["test/command.test.ts", 'run("build/programs/cli.js");'],
    ["test/other.test.ts", viaAll],
    ["test/slow.test.ts", `${viaAll} DRY_RUN`],
    ["test/quick.test.ts", `${viaAll} DRY_RUN`],
    ["test/types.test.ts", 'import type { code } from "../host/pump.ts"; DRY_RUN'],
  ]);
  const tests = [...texts.keys()]
    .filter((path) => path.startsWith("test/"))
    .map(
      (path): TestFile => ({
        path,
        tags: path.includes("slow") ? ["slow"] : [],
        needs: [],
        declaredTests: 1,
      }),
    );
  const related = new RelatedTests(texts, importersIn(texts), tests).of({ file: "host/pump.ts", line: 1 });
  expect(related.map(({ path }) => path)).toEqual(
    ["quick", "slow", "other", "command"].map((name) => `test/${name}.test.ts`),
  );
});
