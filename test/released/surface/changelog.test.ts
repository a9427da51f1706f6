import { expect, test } from "vitest";
import { LAST_VERSION } from "../versions.ts";
import { goneSilently } from "./changelog.ts";

const BEFORE = { "tardi update <>": ["--hours <>", "--json"], "GET /api/info": ["answer.totals.old"] };
const NOW = { "tardi update []": ["--json"] };
const changelogWith = (later: string, last = "") => `## Unreleased\n${later}\n## [${LAST_VERSION}]\n${last}`;

test("a name may go only if a section after the last release has it whole, in backticks", () => {
  const gone = (later: string, last?: string) => goneSilently(BEFORE, NOW, changelogWith(later, last));
  const both = ["tardi update <> --hours <>", "GET /api/info"];
  expect(gone("`tardi update --hours` and `GET /api/info` are gone.")).toEqual([]);
  expect(gone("", "`--hours` and `/api/info`")).toEqual(both);
  expect(gone("--hours and /api/info")).toEqual(both);
  expect(gone("`--hours-max`, `--site-hours` and `/api/info/more`")).toEqual(both);
});
