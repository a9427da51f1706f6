/** The part of language.test.ts that `npm test` runs. */
import { test } from "vitest";
import { expectDraftLikeNode, QUICK_SUITES } from "../../support/typescript/suites.ts";

test.each(QUICK_SUITES)(
  "%s: a board that always collects shows what Node shows",
  { timeout: 240_000 },
  expectDraftLikeNode,
);
