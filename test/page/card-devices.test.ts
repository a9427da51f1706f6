/** Which devices a card shows, and what a dashboard has when nobody has saved one. */
import { Value } from "typebox/value";
import { expect, test } from "vitest";
import { problemsOf } from "../../host/model/dashboards/layout.ts";
import { Dashboard } from "../../host/model/dashboards/schemas.ts";
import type { DeviceSummary } from "../../host/model/service/devices.ts";
import { automaticDashboard } from "../../host/ui/pages/dashboards/automatic.ts";
import { Directory } from "../../host/ui/pages/dashboards/directory.ts";

const device = (id: string, more: Partial<DeviceSummary>) =>
  ({ id, metrics: [], commands: [], ...more }) as DeviceSummary;
const directoryOf = (...devices: DeviceSummary[]) =>
  new Directory(new Map(devices.map((one) => [one.id, one])));
const probe = (id: string, place: string) => device(id, { place, tags: ["probe"] });
const tank = device("fv-1", { label: "FV 1", place: "Cellar" });
const INSIDE = { inside: "probe" };

test.each(["FV 1", "fv 1", "fv-1"])("a device with the place %s is inside the tank", (place) => {
  const directory = directoryOf(tank, probe("spare", "Cellar"), probe("wet", place));
  expect(directory.resolve(tank, INSIDE)).toMatchObject({ id: "wet" });
  expect(directory.resolve(tank, { beside: "probe" })).toMatchObject({ id: "spare" });
});

test("a card does not guess between two devices, but ignores one that is out of service", () => {
  const both = [probe("a", "FV 1"), probe("b", "FV 1")] as const;
  expect(directoryOf(...both).resolve(tank, INSIDE)).toMatch("Both a and b are here.");
  expect(directoryOf({ ...both[0], isOutOfService: true }, both[1]).resolve(tank, INSIDE)).toBe(both[1]);
});

test("in a fleet, a related device belongs to the same site", () => {
  const directory = directoryOf(probe("north/a", "FV 1"), probe("south/a", "FV 1"));
  expect(directory.resolve(device("south/t", { label: "FV 1 (south)" }), INSIDE)).toMatchObject({
    id: "south/a",
  });
});

test("cards are sorted by the numbers in their names", () => {
  const found = directoryOf(probe("p-10", ""), probe("p-2", "")).devicesOf({ tag: "probe" });
  expect(found.map(({ id }) => id)).toEqual(["p-2", "p-10"]);
});

test("the automatic dashboard of 2,000 devices with 200 tags is small, and can be saved", () => {
  const devices = Array.from({ length: 2000 }, (_, at) => device(`d-${at}`, { tags: [`t-${at % 200}`] }));
  const dashboard = automaticDashboard(directoryOf(...devices));
  expect(dashboard.sections?.map(({ cards }) => cards.length)).toEqual([1, 1, 1, 1, 1, 1, 24]);
  expect([...Value.Errors(Dashboard, dashboard), ...problemsOf(dashboard)]).toEqual([]);
});
