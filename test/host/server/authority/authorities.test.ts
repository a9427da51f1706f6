/** The steps by which a site changes its certificate authority, merged in any order. */
import { expect, test } from "vitest";
import {
  type Authorities,
  merge,
  NO_AUTHORITIES,
  retireReplaced,
  signerFor,
  stateOf,
  switchTo,
} from "../../../../host/server/authority/authorities.ts";

const knowing = (ranks: Record<string, number>) =>
  merge(NO_AUTHORITIES, { trusted: Object.entries(ranks).map(([id, rank]) => ({ id, rank, pem: "" })) });
const shown = (all: Authorities) =>
  all.trusted.map((one) => `${one.id}${one.rank} ${stateOf(all, one)}`).join(", ");

test("nodes agree on the order, and each keeps the authority that it uses", () => {
  const [one, other] = [knowing({ c: 1, n: 0 }), knowing({ b: 1, c: 0 })];
  const both = merge(one, other);
  expect([shown(both), merge(other, one)]).toEqual(["b1 in use, c1 in use, n0 new", both]);
  expect(["c", "n"].map((own) => signerFor(both, ({ id }) => id === own)?.id)).toEqual(["c", "b"]);
});

test("a switch replaces the others, and an old backup brings no retired one back", () => {
  const before = knowing({ a: 0, n: 0 });
  const switched = switchTo(before, "n");
  expect([
    shown(switched),
    shown(switchTo(switched, "a")),
    shown(merge(before, retireReplaced(switched))),
  ]).toEqual(["n2 in use, a0 replaced", "a3 in use, n2 replaced", "n2 in use"]);
  expect(shown(merge(switched, { retired: ["a", "n"] }))).toBe("n2 in use");
  expect(() => retireReplaced(before)).toThrow("none can be retired");
  expect(() => switchTo(before, "x")).toThrow("no authority with this id");
});
