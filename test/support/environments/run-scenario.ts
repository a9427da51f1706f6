/** Runs one scenario. suite.ts starts it in namespaces of its own, where the default ports are free. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { MAIN } from "../processes.ts";
import { type Environment, givenEnvironment } from "./environment.ts";
import { SCENARIOS, type Scenario } from "./scenarios.ts";

const other = givenEnvironment();
const { home, boot, shutdown, variables } = other;
const linux: Environment = {
  node: [process.execPath],
  variables: { TMPDIR: variables.TMPDIR, TARDIGRADE_CACHE: join(variables.TMPDIR, "linux-cache") },
  home,
  cli: MAIN,
};

execFileSync("ip", ["link", "set", "lo", "up"]);
if (shutdown) process.once("exit", () => spawnSync(shutdown[0], shutdown.slice(1), { env: variables }));
if (boot) execFileSync(boot[0], boot.slice(1), { env: variables, stdio: "ignore" });
await SCENARIOS[process.argv[2] as Scenario]({ other, linux, cwd: mkdtempSync(join(home, "work-")) });
process.exit(0);
