/** The verdict sees each kind of broken promise, and nothing else. */
import { expect, test } from "vitest";
import { type DeviceLedger, type Evidence, judge, NO_VIOLATIONS } from "./ledger.ts";

const meter: DeviceLedger = {
  id: "m",
  kind: "meter",
  isConfined: false,
  produced: 3,
  acknowledged: [1, 2],
  repeated: {},
  dropped: 0,
  refused: 1,
  waiting: 0,
};
const [one, two] = ["10:01,m,n,1", "10:02,m,n,2"];
const onBoth = (...rows: readonly string[]) => ({ exports: { a: rows, b: rows } });
const twice = { ...onBoth(one, two, "10:03,m,n,2"), forwarded: ["m 1", "m 2", "m 2"] };
const device = (changes: Partial<DeviceLedger>) => ({ devices: [{ ...meter, ...changes }] });

test.each<[string, Partial<Evidence>, object]>([
  ["a refused reading may be missing", {}, {}],
  ["a reading that one node lacks", { exports: { a: [one, two], b: [one] } }, { lost: 1, unequal: 1 }],
  ["a reading that all nodes lack", onBoth(one), { lost: 1 }],
  ["a reading with two times", { exports: { a: [one, two], b: [one, "10:03,m,n,2"] } }, { unequal: 2 }],
  ["a duplicate", twice, { storedTwice: 1, forwardedTwice: 1 }],
  ["a duplicate that its sender repeated", { ...twice, ...device({ repeated: { 2: 2 } }) }, {}],
  ["a reading that the uplink lacks", { forwarded: ["m 1"] }, { notForwarded: 1 }],
  ["a message without an answer", device({ waiting: 1 }), { stuck: 1 }],
  ["drops although the only node stores", device({ dropped: 4, isConfined: true }), { dropped: 4 }],
  [
    "drops although other nodes store",
    { ...device({ dropped: 4 }), wasConfinedNodeUnable: true },
    { dropped: 4 },
  ],
  [
    "drops when the only node is down",
    { ...device({ dropped: 4, isConfined: true }), wasConfinedNodeUnable: true },
    {},
  ],
])("%s", (_case, changes, violations) => {
  const sound = {
    devices: [meter],
    ...onBoth(one, two),
    forwarded: ["m 1", "m 2"],
    wasConfinedNodeUnable: false,
  };
  expect(judge({ ...sound, ...changes }).violations).toEqual({ ...NO_VIOLATIONS, ...violations });
});
