/** Keys of coordination: apart from each other, and from what device ownership reads. */
import { expect, test } from "vitest";
import {
  keysPrefix,
  rangeOf,
  turnPrefix,
  turnsPrefix,
  withinKey,
} from "../../../../host/cluster/coordination/layout.ts";
import { membershipRange } from "../../../../host/cluster/ownership/membership.ts";
import { compareKeys } from "../../../../host/store/ordered-map.ts";
import { codeOf } from "../../../support/core/policy-rig.ts";

const isWithin = (key: string, { from, to }: { readonly from: string; readonly to: string }): boolean =>
  compareKeys(from, key) <= 0 && (to === "" || compareKeys(key, to) < 0);

test("a range has the keys that begin with its prefix, and no others", () => {
  const prefixes = [
    "a/",
    "a",
    "é",
    "a\ud7ff",
    "a\u{10ffff}",
    "a\u{10ffff}\u{10ffff}",
    "\u{10ffff}",
    "\uffff",
    "",
  ];
  const keys = prefixes.flatMap((prefix) =>
    ["", "\u0000", "0", "é", "\ue000", "\u{1f600}", "\u{10ffff}x"].map((rest) => prefix + rest),
  );
  for (const prefix of prefixes) {
    const range = rangeOf(prefix);
    const found = keys.filter((key) => isWithin(key, range));
    expect(found, JSON.stringify(prefix)).toEqual(keys.filter((key) => key.startsWith(prefix)));
  }
});

test("names do not reach into each other, nor into what is kept for a site's devices", () => {
  const turns = turnsPrefix("plant");
  expect(keysPrefix("plant/turns")).toBe("coordination/plant%2Fturns/keys/");
  expect(turnPrefix(turns, "locks", "a/b").startsWith(turnPrefix(turns, "locks", "a"))).toBe(false);
  for (const prefix of ["sites/plant", "ownership"])
    for (const own of [turns, keysPrefix("plant")])
      expect(isWithin(own, membershipRange(prefix))).toBe(false);
});

test("what no key can hold is refused", () => {
  const turns = turnsPrefix("plant");
  expect(codeOf(() => keysPrefix(""))).toBe("ARGUMENT");
  expect(codeOf(() => turnPrefix(turns, "locks", "\ud800"))).toBe("ARGUMENT");
  expect(codeOf(() => turnPrefix(turns, "locks", "x".repeat(480)))).toBe("ARGUMENT");
  expect(codeOf(() => withinKey("é".repeat(257)))).toBe("ARGUMENT");
  expect(withinKey("é".repeat(256))).toHaveLength(256);
});
