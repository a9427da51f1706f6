/** The newest records, which replication keeps in memory. */
import { expect, test } from "vitest";
import { RecentRecords } from "../../../../host/gateway/data/copies/recent.ts";

test("beyond the limit the older half goes, and a node that needs it is sent to the disk", () => {
  const recent = new RecentRecords(40, 0);
  for (const place of [1, 2, 3, 4, 5]) recent.add({ place, record: new Uint8Array(10) });
  expect(recent.behind(2, 100)).toBeUndefined();
  expect(recent.behind(3, 100)?.map(({ place }) => place)).toEqual([4, 5]);
});

test("a frame does not end inside a payload", () => {
  const recent = new RecentRecords(100, 0);
  for (const place of [1, 2, 3, 4, 5])
    recent.add({ place, record: new Uint8Array(10), continues: place === 3 || place === 4 });
  expect(recent.behind(0, 20)?.map(({ place }) => place)).toEqual([1, 2, 3, 4]);
});
