// @module-tag own-process
/** What the page Firmware shows after a rollout has gone back. */
import "../../support/page/window.ts";
import { test } from "vitest";
import { Firmware } from "../../../host/ui/pages/firmware/firmware.tsx";
import { has } from "../../support/page/screen.ts";
import { show } from "../../support/page/view.ts";
import { HOUR, NOW_MS, serve } from "../../support/page/window.ts";

test("the page links a failure to its crash, shows the health of what runs, and suggests no release that has gone back", async () => {
  const health = (version: string, units: number) => ({
    app: "app",
    version,
    units,
    unitsEver: 1,
    runningMs: HOUR,
    crashes: 0,
    restarts: 0,
  });
  const crash = (text: string, timeMs: number) => ({ reason: "trap", text, timeMs });
  serve({
    "api/firmware": {
      releases: [{ id: "r2", name: "app", version: "2", devices: 0, boards: ["pico"] }],
      rollouts: [
        {
          id: 1,
          firmware: "app 2",
          target: "b",
          state: "reverted",
          startedMs: NOW_MS,
          sinceMs: NOW_MS,
          waves: [],
          problems: [],
          failedDevice: "b",
        },
      ],
    },
    "api/crashes": {
      releases: [health("5", 0), health("4", 0), health("3", 0), health("1", 1)],
      crashes: [],
    },
    "api/restarts": { restarts: [crash("Later.", NOW_MS + 1), crash("It trapped.", NOW_MS)] },
  });
  await show(Firmware);
  has("The crash of b<#/device/b?show=restarts>");
  has("It trapped.");
  has("Version 5 4 1 ");
  has("Release {choose}");
});
