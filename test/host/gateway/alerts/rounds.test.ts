/** A look visits the devices that may need it, and the quiet ones in turns. */

import { expect, test } from "vitest";
import { Rounds, TURNS } from "../../../../host/gateway/alerts/watches/rounds.ts";
import type { DeviceRow } from "../../../../host/gateway/data/state/device-row.ts";
import { DeviceIndex } from "../../../../host/model/device-index.ts";

function fleetOf(count: number) {
  const rows = new DeviceIndex<DeviceRow>();
  for (let at = 0; at < count; at += 1) rows.set(`d${at}`, { id: `d${at}` } as DeviceRow);
  const offline = new Set<string>();
  const rounds = new Rounds({
    projection: { rows },
    row: (id) => rows.get(id),
    presence: (id) => (offline.has(id) ? "offline" : "online"),
    ownership: { isShared: false, serves: () => true },
  });
  const next = (troubled: string[] = []) => rounds.next(troubled).due.map(({ id }) => id);
  return { rows, offline, rounds, next };
}

test("each look visits a whole small site", () => {
  expect(fleetOf(TURNS.devicesMin).next()).toHaveLength(TURNS.devicesMin);
});

test.each([2000, 20_000])("each of %i quiet devices has its turn within five minutes", (count) => {
  const { next } = fleetOf(count);
  const looks = Array.from({ length: TURNS.looksMax }, () => next());
  expect(new Set(looks.flat()).size).toBe(count);
  expect(Math.max(...looks.map(({ length }) => length))).toBeLessThan(700);
});

test("a device is visited after it has spoken, and for as long as it is away or has a condition", () => {
  const { rows, offline, rounds, next } = fleetOf(5000);
  const late = (ids: string[]) => ids.filter((id) => id.length === 5 && id >= "d4990").sort();
  offline.add("d4990");
  expect(late(next())).toEqual(["d4990"]);
  rounds.applied([{ type: "pins", offset: 0, row: rows.get("d4991") as DeviceRow }]);
  offline.add("d4992");
  rounds.visit("d4992");
  expect(late(next(["d4993"]))).toEqual(["d4990", "d4991", "d4992", "d4993"]);
  offline.delete("d4990");
  next();
  expect(late(next())).toEqual(["d4992"]);
  const row = Object.assign(rows.get("d4992") as DeviceRow, { isRemoved: true });
  rounds.applied([{ type: "edited", offset: 1, row }]);
  expect([late(next()), rounds.next([]).served.length]).toEqual([[], 4999]);
});
