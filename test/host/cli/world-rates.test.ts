// @module-tag slow
/** `tardi world run --fault-every`, and runs that test next to nothing. */
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { buildProgram } from "../../../host/cli/main.ts";
import { faultRates } from "../../../host/cli/simulate/world-options.ts";
import { ROOT } from "../../support/processes.ts";

async function world(options: string) {
  const out = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => out.mockRestore());
  const app = join(ROOT, "firmware/apps/weather-station/app.ts");
  await buildProgram().parseAsync(["world", "run", "--json", "--app", app, ...options.split(" ")], {
    from: "user",
  });
  return JSON.parse(String(out.mock.lastCall?.[0]));
}

test("a site whose board is reset before it measures says so, and rarer resets mend that", async () => {
  const site = "--gateways 1 --boards 1 --for 122s --faults board-reset --fault-every";
  expect((await world(`${site} 1s`)).warnings).toEqual([
    expect.stringContaining("of about 72 without faults"),
  ]);
  expect((await world(`${site} 1s,board-reset=1m`)).warnings).toEqual([]);
});

test("a cluster to which nothing happened says so", async () => {
  const { warnings } = await world("--for 5s --nodes 3 --fault-every 500h");
  expect(warnings).toEqual([expect.stringContaining("No fault happened")]);
});

test("a decimal comma and an unknown kind are refused", async () => {
  expect(() => faultRates("1,5h")).toThrow("1.5h");
  await expect(world("--fault-every rust=1h")).rejects.toThrow('A rate is given for "rust"');
});
