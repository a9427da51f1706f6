// @module-tag hunt
// @needs git namespaces
/** The installed package works with the Windows build of Node.js, as far as Wine can show that. */
import { describe } from "vitest";
import { SCENARIOS, type Scenario } from "../support/environments/scenarios.ts";
import { testEnvironment } from "../support/environments/suite.ts";
import { installWindows } from "../support/environments/windows.ts";

describe("Windows under Wine", () => {
  testEnvironment(installWindows, Object.keys(SCENARIOS) as Scenario[]);
});
