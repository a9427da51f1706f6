/** `tardi start --drill`; its week is for test:deep. */
import { expect, test } from "vitest";
import { MAIN, run } from "../../support/processes.ts";

test("each fault gives its one alert, and none comes without", { timeout: 1_200_000 }, async () => {
  const quiet = process.env.TARDIGRADE_DEEP === "1" ? [] : ["--for", "35m"];
  const { code, stdout } = await run(process.execPath, [MAIN, "start", "--drill", "--json", ...quiet]);
  const { faults, falseAlerts } = JSON.parse(stdout);
  expect(faults.length).toBeGreaterThanOrEqual(20);
  const told = { cause: expect.any(String), advice: expect.any(String), sinceMs: expect.any(Number) };
  for (const fault of faults) expect(fault).toMatchObject({ problems: [], alert: told });
  expect([falseAlerts, code]).toEqual([[], 0]);
});
