/** A timer keeps any delay, or refuses it. Otherwise it would switch a load at the wrong time. */

import { expect, test } from "vitest";
import { ERRORS } from "../../../protocols/table.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const write = appWriter();
const DAY_MS = 86_400_000;

test("long delays of setTimeout, setInterval and sleep are kept, and one that the SDK cannot keep throws", async () => {
  const path = write(
    [
      'import { after, now, sleep } from "tardigrade/firmware";',
      `const DAY_MS = ${DAY_MS};`,
      "const say = (text: string) => console.log(text, Math.round(now() / 1000 / DAY_MS));",
      "export function setup() {",
      '  setTimeout(() => say("never"), Infinity);',
      '  setTimeout(() => say("timeout"), 25 * DAY_MS);',
      '  setInterval(() => say("interval"), 26 * DAY_MS);',
      '  sleep(51 * DAY_MS).then(() => say("sleep"));',
      "  for (const days of [27, 50])",
      '    try { after(days * DAY_MS, () => say("after")); } catch (error) { say((error as Error).name); }',
      "}",
    ],
    { language: "typescript" },
  );
  const { gateway, clock } = await (await quickFirmware(path)).start();
  await clock.advance(1000);
  expect(gateway.logs()).toEqual(["RangeError 0"]);
  // So many days take half a minute.
  if (!IS_HUNT) return;
  await clock.advance(53 * DAY_MS);
  expect(gateway.logs()).toEqual([
    "RangeError 0",
    "timeout 25",
    "interval 26",
    "after 27",
    "sleep 51",
    "interval 52",
  ]);
}, 300_000);

test("an I2C timeout whose microseconds need more than 32 bits is refused like any that is too long", async () => {
  const path = write(
    [
      'import { I2c } from "tardigrade/firmware";',
      "const buses = [new I2c(8, 9, 100_000, 501), new I2c(6, 7, 100_000, 4_294_968)]; // tardi-expect-refusal",
      "export function setup() {",
      "  for (const bus of buses) console.log(bus.readRegister(0x40, 0));",
      "}",
    ],
    { language: "typescript", capabilities: ["i2c", "log"] },
  );
  const { gateway, clock } = await (await quickFirmware(path)).start();
  await clock.advance(1000);
  const refusal = `${-ERRORS.ARGUMENT.number}`;
  expect(gateway.logs()).toEqual([refusal, refusal]);
}, 300_000);
