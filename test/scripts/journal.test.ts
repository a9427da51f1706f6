/** What a release may leave out after an interruption. */
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Journal } from "../../scripts/testing/journal.ts";
import { scratchFolder } from "../support/command-line.ts";

const folder = scratchFolder();

test("work counts only for the commit whose unchanged files it has used", () => {
  let commit: string | undefined = "first";
  const open = () => new Journal(join(folder, "commits.txt"), () => commit);
  const journal = open();
  journal.add("clean");
  commit = undefined;
  journal.add("edited");
  expect(open).toThrow("Only a run of committed files");
  commit = "first";
  expect([open().has("clean"), open().has("edited")]).toEqual([true, false]);
  commit = "second";
  expect(open().has("clean")).toBe(false);
});

test("a line that was cut off counts for nothing, and does not spoil the next one", () => {
  const path = join(folder, "torn.txt");
  const open = () => new Journal(path, () => "first");
  open().add("before");
  appendFileSync(path, "first torn");
  open().add("after");
  expect(["before", "torn", "after"].map((name) => open().has(name))).toEqual([true, false, true]);
});

test("a run that forgets its work leaves that of a run beside it", () => {
  const open = () => new Journal(join(folder, "two.txt"), () => "first");
  const [failing, other] = [open(), open()];
  failing.add("doubtful");
  other.add("sound");
  failing.forgetThisRun();
  expect(["doubtful", "sound"].map((name) => open().has(name))).toEqual([false, true]);
});
