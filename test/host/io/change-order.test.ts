/** A node saves its list of members at each change, and the newest list must be the one that stays. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { changeText, readText } from "../../../host/io/access-store.ts";
import { scratchFolder } from "../../support/command-line.ts";

const path = join(scratchFolder(), "list");

test("the changes of one process are applied in their order, also after one has failed", async () => {
  const append = (letter: string) =>
    changeText(path, async (text = "") => ({ text: text + letter, result: 0 }));
  const first = append("a");
  const others = [changeText(path, () => Promise.reject(new Error("refused"))), ...[..."bcd"].map(append)];
  await Promise.allSettled([first.then(() => append("e")), ...others]);
  expect(readText(path)).toBe("abcde");
});
