/** The pins of three switches follow the reference through every short sequence of events. */
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { APP, sequencesOf, virtualJudge } from "../../support/switch/sequences.ts";

const differencesIn = await virtualJudge(await buildApp({ path: APP, board: "virtual", isDraft: true }));

test.each([1, 2])("every sequence of %i events does what a person expects", async (length) => {
  expect(await differencesIn(sequencesOf(length))).toEqual([]);
});

test("so does every sequence of 3 events", { tags: "slow", timeout: 120_000 }, async () => {
  expect(await differencesIn(sequencesOf(3))).toEqual([]);
});
