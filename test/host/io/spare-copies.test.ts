/** A small file is restored from its spare copy when it is damaged, and never when it was edited. */
import { existsSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { changeText } from "../../../host/io/access-store.ts";
import { damagedSmallFiles, mendSmallFiles } from "../../../host/server/data/small-files.ts";
import { scratchFolder } from "../../support/command-line.ts";

const data = join(scratchFolder(), "data");
const path = join(data, "settings.json");
const SAVED = '{ "above": 4 }\n';
const save = (text: string) => changeText(path, async () => ({ text, result: undefined }));

/** Decay leaves the time of the last write as it is. */
async function afterChange(text: string, modifiedSeconds: number): Promise<[string, number]> {
  writeFileSync(path, text);
  utimesSync(path, modifiedSeconds, modifiedSeconds);
  await mendSmallFiles(data);
  return [readFileSync(path, "utf8"), damagedSmallFiles(data).length];
}

beforeEach(async () => {
  rmSync(data, { recursive: true, force: true });
  await save(SAVED);
  await afterChange(SAVED, 1000);
});

test.each([
  ["a digit that decays", '{ "above": 5 }\n', 1000],
  ["a flipped bit that breaks the syntax", 'z "above": 4 }\n', 2000],
  ["zeros", "\0".repeat(SAVED.length), 2000],
  ["a truncation", '{ "ab', 2000],
])("%s: the file is restored, with a report", async (_, text, seconds) => {
  expect(await afterChange(text, seconds)).toEqual([SAVED, 1]);
  expect(readFileSync(`${path}.damaged`, "utf8")).toBe(text);
});

test.each(['{ "above": 12 }\n', '{ "above": 4 }', '{ "above": 4, }\r\n'])(
  "the edit %j stays",
  async (text) => {
    expect(await afterChange(text, 2000)).toEqual([text, 0]);
  },
);

test("an edit of one bit stays, and the report ends when a person has chosen", async () => {
  expect(await afterChange('{ "above": 5 }\n', 2000)).toEqual(['{ "above": 5 }\n', 1]);
  renameSync(`${path}.before`, path);
  expect(await afterChange(SAVED, 3000)).toEqual([SAVED, 0]);
});

test("neither what a change has removed nor a deleted file comes back", async () => {
  await save("{}");
  expect(await afterChange("", 2000)).toEqual(["{}", 1]);
  rmSync(path);
  await mendSmallFiles(data);
  expect(existsSync(path)).toBe(false);
});
