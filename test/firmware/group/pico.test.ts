// @module-tag slow
// @module-tag release
/** The example pump-group on emulated Picos, whose watchdog, UART and flash take their real time. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { buildFirmware, type PulseMeter, type Relay, type Rs485 } from "../../../host/exports/testing.ts";
import { runStorm, verdictOf } from "../../support/group/storm.ts";
import { byTier, seedOr } from "../../support/tier.ts";

type Parts = { line: Rs485; pump: Relay; flow: PulseMeter };
const APP = join(import.meta.dirname, "../../../firmware/apps/pump-group/app.ts");
const app = await buildFirmware<Parts>(APP, { board: "pico" });

test("under seeded faults, two pumps never run together, and one runs again in time", async () => {
  const seed = seedOr(1);
  const report = await runStorm<Parts>(await app.startGroup({ seed }), {
    seed,
    faults: byTier({ short: 1, hunt: 50 }),
    onPump: ({ parts }, isOn) => {
      parts.flow.hertz = isOn ? 5 : 0;
    },
  });
  expect(verdictOf(report)).toBe("");
});
