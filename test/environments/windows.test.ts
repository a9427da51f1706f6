/** The installed package works with the Windows build of Node.js, as far as Wine can show that. */
import { describe } from "vitest";
import { SCENARIOS, type Scenario } from "../support/environments/scenarios.ts";
import { testEnvironment } from "../support/environments/suite.ts";
import { installWindows } from "../support/environments/windows.ts";

describe.runIf(process.env.TARDIGRADE_DEEP === "1")("Windows under Wine", () => {
  testEnvironment(installWindows, Object.keys(SCENARIOS) as Scenario[]);
});
