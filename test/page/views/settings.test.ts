// @module-tag own-process
/** The page of all settings, with their history. */
import "../../support/page/window.ts";
import { beforeEach, describe, expect, test } from "vitest";
import { Settings } from "../../../host/ui/pages/settings/settings.tsx";
import { click, fill, has, shows } from "../../support/page/screen.ts";
import { show } from "../../support/page/view.ts";
import {
  browser,
  deeds,
  hold,
  isReadEvery,
  NOW_MS,
  refusal,
  SECOND,
  serve,
  writes,
} from "../../support/page/window.ts";

describe("the settings", () => {
  const version = (number: number, state: string, more = {}) => ({
    number,
    state,
    who: "ann",
    timeMs: NOW_MS,
    changes: [],
    ...more,
  });
  const versions = (...all: object[]) => serve({ "api/config/versions": { version: 1, versions: all } });
  beforeEach(() =>
    serve({
      "api/config": {
        settings: [
          { key: "site", value: "home", from: "file" },
          { key: "tags", value: ["a"], from: "set" },
        ],
      },
    }),
  );

  test("ask before a change that restarts the gateway", async () => {
    versions();
    const settings = [
      { key: "mqtt.port", value: 1883, from: "default", isLive: false },
      { key: "log.level", value: "info", from: "default", isLive: true },
    ];
    serve({ "api/config": { settings }, "PATCH api/config": {} });
    await show(Settings);
    browser.agrees = false;
    for (const Key of ["mqtt.port", "mqtt.host", "log.level"]) {
      await fill({ Key, Value: "1" });
      await click("Set");
    }
    expect(deeds()).toEqual(Array(2).fill(expect.stringContaining("restarts the gateway")));
    expect(writes()).toEqual([["PATCH api/config", { set: { "log.level": 1 } }]]);
  });

  test("have their origins, their history and their differences from the file", async () => {
    versions(
      version(2, "taken back", { backTo: 0, reason: { message: "It failed." } }),
      version(1, "kept", { changes: [{ key: "port", after: 1 }] }),
    );
    serve({
      "api/differences": {
        differences: [
          { key: "a", changed: "gateway" },
          { key: "b", changed: "both" },
        ],
      },
    });
    await show(Settings);
    shows(
      `2 2026-03-01 12:00:00 ann (warned) rolled back rolled back to version 0; It failed. [Roll back to 2]
      1 2026-03-01 12:00:00 ann current port – → 1 a was changed on the gateway. (warned) b was changed on both sides.
      site home tardigrade.yaml tags ["a"] set here`,
      ".status, tbody, ul",
    );
    serve({ "POST api/config/rollback": {} });
    await click("Roll back to 2");
    await click("Roll back to the configuration file");
    expect(writes()).toEqual([2, 0].map((one) => ["POST api/config/rollback", { version: one }]));
  });

  test.each(["waiting", "trial"])(
    "are set, and read each second while a version is in the state %s",
    async (state) => {
      versions();
      serve({ "PATCH api/config": refusal("X", "Unknown key.") });
      await show(Settings);
      shows("Current settings", "h2");
      has("No setting has been changed yet");
      await fill({ Key: " port ", Value: "1884" });
      await click("Set");
      has("Unknown key.");
      const answer = hold("PATCH api/config");
      await fill({ Value: "debug" });
      await click("Set");
      shows("", ".status");
      versions(version(2, state));
      await answer({});
      has("The gateway is trying the new settings");
      expect(writes().map(([, body]) => body)).toEqual([{ set: { port: 1884 } }, { set: { port: "debug" } }]);
      expect(await isReadEvery(SECOND, "versions")).toBe(true);
    },
  );
});
