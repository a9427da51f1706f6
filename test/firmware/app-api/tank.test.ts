// @module-tag hunt
// @module-tag release
/** The example tank does the same with `tardigrade/app` as with the SDK alone, and on both boards. */
import { beforeAll, describe, expect, test } from "vitest";
import {
  Button,
  Ds18b20,
  displayText,
  type Firmware,
  Relay,
  RotaryEncoder,
  Ssd1306,
} from "../../../host/exports/testing.ts";
import { byTier } from "../../support/tier.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const EXAMPLE = "firmware/apps/tank";
const WITH_SDK = "test/fixtures/apps/sdk-examples/tank";
const RUNS = [
  [EXAMPLE, "virtual"],
  [EXAMPLE, "pico"],
  [WITH_SDK, "virtual"],
  [WITH_SDK, "pico"],
] as const;

describe.each(RUNS.slice(0, byTier({ short: 1, hunt: 4 })))(
  "%s on %s",
  { timeout: 120_000 },
  (folder, on) => {
    let app: Firmware<unknown>;
    beforeAll(async () => {
      app = await quickFirmware(`${folder}/app.ts`, on);
    }, 120_000);
    const start = () =>
      app.start({
        parts: {
          probe: Object.assign(new Ds18b20({ pin: 10 }), { celsius: 20 }),
          valve: new Relay({ pin: 3, on: "high" }),
          screen: new Ssd1306({ sda: 6, scl: 7 }),
          knob: new RotaryEncoder({ a: 8, b: 9 }),
          push: new Button({ pin: 2 }),
        },
      });

    test("it cools between two points, lets the valve rest, and closes it without a probe", async () => {
      const { board, clock, parts, gateway } = await start();
      const coolsAt = async (celsius: number, seconds = 20) => {
        parts.probe.celsius = celsius;
        await clock.advance(seconds * 1000);
        expect(gateway.shadow().reported.cooling).toBe(parts.valve.isOn);
        return parts.valve.isOn;
      };
      await gateway.setDesired({ mode: "hold" });
      expect(await coolsAt(20, 85)).toBe(false);
      // A `Switch` would carry out the waiting "on" at the end of its rest.
      expect(await coolsAt(17.5, 30)).toBe(false);
      expect(await coolsAt(18.25)).toBe(false);
      expect(await coolsAt(18.375)).toBe(true);
      expect(await coolsAt(18)).toBe(true);
      expect(await coolsAt(17.875)).toBe(false);
      expect(await coolsAt(19, 140)).toBe(true);
      board.unplug("probe");
      expect(await coolsAt(19)).toBe(false);
      expect(displayText(parts.screen)).toContain("PROBE FAULT");
      expect(gateway.errors()).toEqual(["PART_MISSING"]);
      expect(gateway.values("target")).toEqual([18, 18, 18, 18, 18]);
      expect(gateway.values("temperature").slice(-2)).toEqual([19, 19]);
    });

    test("a batch follows its profile, also after a power cut without a gateway", async () => {
      const { board, clock, parts, gateway } = await start();
      await expect(gateway.command("start")).rejects.toMatchObject({ code: "COMMAND_REJECTED" });
      await gateway.command("start", { name: "Pils 7" });
      await gateway.command("skip", { day: 3 });
      if (folder === EXAMPLE) {
        const points = [
          { day: 0, celsius: 10 },
          { day: 4, celsius: 14 },
        ];
        await gateway.setDesired({ points });
        await gateway.setDesired({ points: points.toReversed() });
        expect(gateway.shadow().tables?.points?.reported).toEqual(points);
      } else {
        await gateway.setDesired({ profile: "0:10 4:14" });
        await gateway.setDesired({ profile: "0:10 4:99" });
        expect(gateway.shadow().reported.profile).toBe("0:10 4:14");
      }
      expect(gateway.shadow().reported.mode).toBe("profile");
      expect(gateway.events()).toEqual(["batch-started"]);
      await board.cutLink();
      await board.powerCut();
      await clock.advance("23s");
      expect(displayText(parts.screen)).toEqual(["Pils 7", "Beer 20.0°C", "profile 13.0°C", "Day 3.0"]);
    });

    test("the knob and its button choose the mode, which survives a power cut", async () => {
      const { board, clock, parts, gateway } = await start();
      parts.knob.position = 3;
      await clock.advance("2s");
      expect(displayText(parts.screen)).toContain("hold 19.5°C");
      await board.powerCut();
      expect(gateway.shadow().reported).toMatchObject({ mode: "hold", hold: 19.5 });
      await board.press("push");
      expect(gateway.shadow().reported.mode).toBe("profile");
      await board.press("push", "2s");
      expect(gateway.shadow().reported.mode).toBe("off");
    });
  },
);
