/** Users, tokens and devices that the nodes of a site share. */
import { expect, test } from "vitest";
import { accessOf, entriesOf, merge } from "../../../host/access/access-entries.ts";
import type { AccessFile } from "../../../host/access/access-file.ts";

const access = (...names: readonly string[]): AccessFile => ({
  ...{
    version: 1,
    tokens: [{ id: "t1", name: "ci", role: "viewer", hash: "00", createdMs: 1 }],
    devices: [],
  },
  users: names.map((name) => ({ name, role: "viewer", createdMs: 1 })),
});
const of = (...pairs: readonly (readonly [string, string])[]) => new Map(pairs);

test("a file and its entries say the same", () => {
  expect(accessOf(entriesOf(access("anna", "ben")))).toEqual(access("anna", "ben"));
});

test("what was changed here goes to the site, the rest comes from there", () => {
  const base = of(["a", "1"], ["b", "1"], ["c", "1"], ["d", "1"]);
  // b changed here, c there, d gone here; e new here, f new there.
  const here = of(["a", "1"], ["b", "2"], ["c", "1"], ["e", "1"]);
  const site = of(["a", "1"], ["b", "1"], ["c", "2"], ["d", "1"], ["f", "1"]);
  const { entries, news } = merge(base, here, site);
  expect([...entries].sort()).toEqual([
    ["a", "1"],
    ["b", "2"],
    ["c", "2"],
    ["e", "1"],
    ["f", "1"],
  ]);
  expect([...news]).toEqual([
    ["b", "2"],
    ["d", undefined],
    ["e", "1"],
  ]);
});

test("a node drops what the site has removed, and the site's entry wins if both created the same name", () => {
  const { entries, news } = merge(of(["a", "1"]), of(["a", "1"], ["b", "here"]), of(["b", "there"]));
  expect([...entries]).toEqual([["b", "there"]]);
  expect(news.size).toBe(0);
});

test("a revocation wins over a change that a partitioned node made, but not over a user who was added again", () => {
  const user = (role: string, createdMs: number) => of(["users/ana", JSON.stringify({ role, createdMs })]);
  expect(merge(user("viewer", 1), user("admin", 1), of())).toEqual({ entries: of(), news: of() });
  expect(merge(user("viewer", 1), user("admin", 2), of()).news).toEqual(user("admin", 2));
});
