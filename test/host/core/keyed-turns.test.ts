import { expect, test } from "vitest";
import { KeyedTurns } from "../../../host/core/keyed-turns.ts";

test("work waits for the earlier work of its key, also if that fails, and the key is then forgotten", async () => {
  const turns = new KeyedTurns();
  const first = Promise.withResolvers<void>();
  const begun: string[] = [];
  const failed = turns.run("a", () => first.promise);
  const second = turns.run("a", async () => begun.push("a"));
  await turns.run("b", async () => begun.push("b"));
  expect([begun, turns.has("a"), turns.has("b")]).toEqual([["b"], true, false]);
  first.reject(new Error("full"));
  await expect(failed).rejects.toThrow("full");
  expect([await second, turns.has("a")]).toEqual([2, false]);
});
