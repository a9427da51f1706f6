/** The pages of docs that are made from the sources, by path. */

import { alertsPage } from "./alerts.ts";
import { firmwarePage, pluginPage } from "./assembly-api.ts";
import { benchResultsPage } from "./bench-results.ts";
import { commandPage } from "./commands.ts";
import { configurationPage, fleetConfigurationPage } from "./configuration.ts";
import { dashboardJson } from "./dashboard.ts";
import { familyPage } from "./device-families.ts";
import { driverPage } from "./drivers.ts";
import { entryPages, virtualPage } from "./entry-pages.ts";
import { environmentsPage } from "./environments.ts";
import { errorPage } from "./errors.ts";
import { fleetDashboardJson } from "./fleet-dashboard.ts";
import { readmeWithFigures } from "./headline-figures.ts";
import { httpPage } from "./http.ts";
import { libraryPage, policyPage } from "./library-api.ts";
import { limitsPage } from "./limits.ts";
import { messagePage } from "./messages.ts";
import { metricPage } from "./metrics.ts";
import { requestsPage } from "./requests.ts";
import { statusPage } from "./status.ts";
import { targetsPage } from "./targets.ts";
import { testingPage } from "./testing.ts";
import { topicsPage } from "./topics.ts";
import { tracesPage } from "./traces.ts";

export async function referencePages(): Promise<ReadonlyMap<string, string>> {
  return new Map([
    ["README.md", readmeWithFigures()],
    ["docs/reference/alerts.md", alertsPage()],
    ["docs/reference/bench-results.md", benchResultsPage()],
    ["docs/reference/commands.md", commandPage()],
    ...entryPages(),
    ["docs/reference/configuration.md", configurationPage()],
    ["docs/reference/device-families.md", familyPage()],
    ["docs/reference/drivers.md", driverPage()],
    ["docs/reference/errors.md", errorPage()],
    ["docs/reference/firmware.md", firmwarePage()],
    ["docs/reference/fleet-configuration.md", fleetConfigurationPage()],
    ["docs/reference/http.md", await httpPage()],
    ["docs/reference/library.md", libraryPage()],
    ["docs/reference/limits.md", limitsPage()],
    ["docs/reference/messages.md", messagePage()],
    ["docs/reference/metrics.md", metricPage()],
    ["docs/reference/plugin.md", pluginPage()],
    ["docs/reference/policies.md", policyPage()],
    ["docs/deploy/grafana-dashboard.generated.json", dashboardJson()],
    ["docs/deploy/grafana-fleet-dashboard.generated.json", fleetDashboardJson()],
    ["docs/reference/environments.md", environmentsPage()],
    ["docs/reference/topics.md", topicsPage()],
    ["docs/reference/traces.md", tracesPage()],
    ["docs/reference/requests.md", requestsPage()],
    ["docs/reference/targets.md", targetsPage()],
    ["docs/reference/testing.md", testingPage()],
    ["docs/reference/virtual.md", virtualPage()],
    ["docs/status.md", statusPage()],
  ]);
}
