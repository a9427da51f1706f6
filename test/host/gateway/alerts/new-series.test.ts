/** A rule reads a series' history back, which must be cheap for a series that has none. */
import { expect, test, vi } from "vitest";
import { History } from "../../../../host/store/history/history.ts";
import { AutomatedSite } from "../../../support/automations/site.ts";

const HOT = { name: "hot", metric: "heat", above: 30, forSeconds: 1800 };

async function rig() {
  const site = new AutomatedSite({ "alerts.rules": [HOT] });
  const room = site.board("room", { metrics: [{ name: "heat", unit: "" }] });
  await site.open();
  return { site, room };
}

test("a rule needs three queries to see that a series is new", async () => {
  const { site, room } = await rig();
  using queries = vi.spyOn(History.prototype, "newest");
  using searches = vi.spyOn(History.prototype, "query");
  room.telemetry([20]);
  await site.pass(60);
  expect([queries.mock.calls.length, searches.mock.calls.length]).toEqual([1, 2]);
});

test("a slow series is not taken for a new one after a restart", async () => {
  const { site, room } = await rig();
  room.telemetry([35]);
  await site.pass(1700);
  room.telemetry([35]);
  await site.pass(5);
  site.cutPower(5);
  await site.pass(150);
  expect(site.openAlerts()).toContainEqual(expect.stringContaining("THRESHOLD"));
});
