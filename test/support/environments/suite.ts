/** Installs another system, and runs one of its scenarios, which the hunt's seed chooses. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { runIsolated } from "../namespaces.ts";
import { drawVariants } from "../tier.ts";
import { ENVIRONMENT_VARIABLE, type Environment } from "./environment.ts";
import type { Scenario } from "./scenarios.ts";

const LIMIT_S = 1800;

export function testEnvironment(
  install: (scratch: string) => Promise<Environment>,
  scenarios: readonly Scenario[],
): void {
  let scratch: string;
  let environment: Environment;
  beforeAll(async () => {
    scratch = mkdtempSync(join(tmpdir(), "tardi-environment-"));
    environment = await install(scratch);
  }, LIMIT_S * 1000);
  afterAll(() => rmSync(scratch, { recursive: true, force: true }));

  for (const scenario of drawVariants(scenarios))
    test(scenario, { timeout: (LIMIT_S + 60) * 1000 }, async () => {
      const given = `${ENVIRONMENT_VARIABLE}=${JSON.stringify(environment)}`;
      const program = [process.execPath, join(import.meta.dirname, "run-scenario.ts"), scenario];
      const { code, stdout, stderr } = await runIsolated(["timeout", `${LIMIT_S}`, "env", given, ...program]);
      expect(code, stdout + stderr).toBe(0);
    });
}
