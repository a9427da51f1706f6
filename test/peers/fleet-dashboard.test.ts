// @needs postgresql
/** The queries of the fleet's Grafana dashboard, on a real PostgreSQL. */
import { expect, test } from "vitest";
import { fleetDashboardJson } from "../../scripts/reference/fleet-dashboard.ts";
import { startFleet, status, telemetry } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";

test("each panel has the reading under its device's name", { timeout: 120_000 }, async () => {
  await using postgres = await startPostgres(["fsync=off"]);
  await using fleet = await startFleet({ database: await postgres.create() });
  await fleet.deliver("north", [{ ...status("pump"), label: "Well pump" }, telemetry("a", 7)]);
  const { panels, templating } = JSON.parse(fleetDashboardJson());
  expect(await fleet.column(templating.list[1].query)).toEqual(["flow"]);
  const rowsOf = (at: number) => {
    const sql = panels[at].targets[0].rawSql
      .replace(/\$\{metric.*?}/, "'flow'")
      .replace("$__timeFilter(hour)", "hour <= now()");
    return fleet.column(`select to_json(found) from (${sql}) found`);
  };
  expect(await rowsOf(0)).toMatchObject([{ site: "north", name: "Well pump", value: 7 }]);
  expect(await rowsOf(1)).toMatchObject([{ metric: "north Well pump", value: 7 }]);
});
