/** Which entries a search of the audit log finds, and which damage its check names. */

import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { checkAudit, lossesAmong } from "../../../../host/io/audit/check.ts";
import type { AuditEntry } from "../../../../host/io/audit/entry.ts";
import { appendAudit } from "../../../../host/io/audit/log.ts";
import { matcher, searchAudit } from "../../../../host/io/audit/search.ts";
import { folderWith } from "../../../support/folder-with.ts";

const ENTRY: AuditEntry = {
  timeMs: 10,
  who: "Anna",
  from: "attic",
  via: "cli",
  action: "user add",
  target: "ben",
  args: { role: "admin" },
  outcome: "ok",
};

test.each([
  [{ fromMs: 10, toMs: 11, via: "cli", who: "anna ATT", target: "BE", text: "admin", failed: false }, true],
  [{ fromMs: 11 }, false],
  [{ toMs: 10 }, false],
  [{ via: "http" }, false],
  [{ who: "ben" }, false],
  [{ target: "anna" }, false],
  [{ text: "viewer" }, false],
  [{ failed: true }, false],
] as const)("the query %j finds the entry: %s", (query, isFound) =>
  expect(matcher(query)(ENTRY)).toBe(isFound),
);

test("a search lists the newest first, across its slices, up to its limit", async () => {
  const lines = Array.from({ length: 2002 }, (_, timeMs) =>
    JSON.stringify({ timeMs, outcome: ["asked", "403"][timeMs % 2] }),
  );
  const folder = folderWith({ "audit.log": `${lines.join("\n")}\n{"timeMs":"no"}\n` });
  const times = async (query: object) => (await searchAudit(folder, query)).map(({ timeMs }) => timeMs);
  expect([await times({ toMs: 5 }), await times({ limit: 2, failed: true })]).toEqual([
    [4, 3, 2, 1, 0],
    [2001, 1999],
  ]);
});

test.each<[string, (lines: string[]) => string[], string[], number]>([
  ["nothing", (lines) => lines, [], 0],
  ["an entry of version 0.1.0 at the start", (lines) => ['{"timeMs":1}', ...lines], [], 0],
  [
    "a foreign entry",
    (lines) => lines.toSpliced(1, 0, '{"timeMs":1}'),
    ["line 2: was not written by Tardigrade"],
    0,
  ],
  ["a missing first entry", (lines) => lines.slice(1), ["entries 1 to 1 are missing at the beginning"], 0],
  [
    "a torn first entry",
    (lines) => lines.with(0, "{"),
    ["line 1: cannot be read", "missing at the beginning"],
    1,
  ],
  ["a missing middle", (lines) => lines.toSpliced(1, 1), ["line 2: entries 2 to 2 are missing before it"], 1],
  ["a missing end", (lines) => lines.slice(0, 1), ["entries 2 to 3 are missing at the end"], 1],
  ["no entries", () => [], ["entries 1 to 3 are missing at the beginning"], 0],
  [
    "changed entries",
    (lines) => lines.map((line) => line.replace("ben", "eve")),
    ["before it (1) was changed", "before it (2) was changed", "newest entry (3) was changed"],
    3,
  ],
])("a log with %s", async (_, change, words, losses) => {
  const folder = folderWith();
  await appendAudit(folder, ENTRY, ENTRY, ENTRY);
  const path = join(folder, "audit.log");
  writeFileSync(
    path,
    change(readFileSync(path, "utf8").trim().split("\n"))
      .map((line) => `${line}\n`)
      .join(""),
  );
  const { problems } = checkAudit(folder);
  expect([problems, lossesAmong(problems).length]).toEqual([
    words.map((some) => expect.stringContaining(some)),
    losses,
  ]);
});

test("a check counts entries, misses a head, and names 50 problems at most", async () => {
  const folder = folderWith({ "audit.log": '{"timeMs":1}\n' });
  await appendAudit(folder, ENTRY, ENTRY);
  rmSync(join(folder, "audit-cli.head"));
  expect(checkAudit(folder)).toMatchObject({
    entries: 2,
    unchained: 1,
    problems: [expect.stringContaining("head: is missing")],
  });
  expect(checkAudit(folderWith({ "audit.log": "x\n".repeat(51) })).problems).toHaveLength(50);
});
