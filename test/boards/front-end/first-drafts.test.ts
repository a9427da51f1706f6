// @module-tag slow
// @module-tag checked
/** Three apps as a TypeScript programmer first wrote them. They change only where they misuse the SDK. */
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { Button, displayText, SerialDevice, Sht4x, Ssd1306 } from "../../../host/exports/testing.ts";
import { BOARDS_BY_TIER } from "../../support/boards/tier-boards.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const read = (file: string) =>
  readFileSync(new URL(`../../fixtures/first-drafts/${file}`, import.meta.url), "utf8");
const write = appWriter();
const SLOW = { timeout: 120_000 };

function draft(name: string, changes: Readonly<Record<string, string>> = {}): string {
  const source = Object.entries(changes).reduce(
    (text, [from, to]) => text.replace(from, to),
    read(`${name}/app.ts`),
  );
  return write([source], { ...JSON.parse(read(`${name}/app.json`)), language: "typescript" });
}

describe.each(BOARDS_BY_TIER)("on the board %s", (board) => {
  test("the blind steps its coils to a position, and remembers it", SLOW, async () => {
    // A Pico uses pins 4 and 5 itself.
    const app = await quickFirmware(draft("blind", { "[2, 3, 4, 5]": "[2, 3, 6, 7]" }), board);
    const { gateway, clock, board: device } = await app.start();
    const coils = () => [2, 3, 6, 7].map((pin) => device.pin(pin)).join("");
    await gateway.command("move", { percent: 1.525 });
    const seen = new Set<string>();
    for (let ms = 0; ms < 400; ms += 1) {
      await clock.advance(1);
      seen.add(coils());
    }
    expect([...seen].sort()).toEqual([
      "0000",
      "0001",
      "0010",
      "0011",
      "0100",
      "0110",
      "1000",
      "1001",
      "1100",
    ]);
    expect(coils()).toBe("0000");
    await device.powerCut();
    // The app sends its readings in batches of 32. It arrives here with no step if it has kept its
    // position.
    for (let move = 0; move < 33; move += 1) {
      await gateway.command("move", { percent: move % 2 === 0 ? 1.52 : 1.525 });
      await clock.advance(10);
    }
    await clock.advance("1s");
    expect(gateway.values("position").slice(-2)).toEqual([(304 / 20000) * 100, (305 / 20000) * 100]);
  });

  test("the GPS logger parses sentences, including those without a fix", SLOW, async () => {
    const app = await quickFirmware(draft("gps"), board);
    const { gateway, clock, parts } = await app.start({
      parts: { gps: new SerialDevice({ tx: 8, rx: 9, baud: 9600 }) },
    });
    for (let turn = 0; turn < 30; turn += 1) {
      parts.gps.send(
        "$GPRMC,123519,A\r\n$GPGGA,123519,4807.038,N,01131.000,W,1,08,0.9,545.4,M,46.9,M,,*47\r\n",
      );
      await clock.advance(200);
    }
    parts.gps.send("$GPGGA,1\r\n");
    await clock.advance("1s");
    expect(gateway.values("lat").slice(0, 30)).toEqual(Array(30).fill(48 + (4807.038 - 4800) / 60));
    expect(gateway.values("lon")[0]).toBe(-(11 + 31 / 60));
    expect(gateway.logs()).toEqual([
      ...Array(30).fill("fix with 08 satellites"),
      "fix with undefined satellites",
    ]);
  });

  test("the thermostat heats in proportion, and its knob edits the menu", SLOW, async () => {
    const app = await quickFirmware(draft("thermostat"), board);
    const wired = {
      sensor: new Sht4x({ sda: 16, scl: 17 }),
      display: new Ssd1306({ sda: 16, scl: 17 }),
      knob: new Button({ pin: 10, bounceMs: 0 }),
      push: new Button({ pin: 12 }),
    };
    const { clock, parts, board: device } = await app.start({ parts: wired });
    parts.sensor.celsius = 20.5;
    await clock.advance("10s");
    let heated = 0;
    for (let tick = 0; tick < 100; tick += 1) {
      await clock.advance(100);
      heated += device.pin(7);
    }
    // The error is 0.5 K: 25 % from the proportional part, and about 6 % from the integral so far.
    expect(heated).toBeGreaterThan(27);
    expect(heated).toBeLessThan(36);
    expect(displayText(parts.display)).toEqual(["20.5 °C", "> Target 21", "  Kp 0.5"]);
    await device.press("knob");
    await device.press("push");
    await device.press("knob");
    await clock.advance("1s");
    expect(displayText(parts.display)).toEqual(["20.5 °C", "  Target 21", "> Kp 0.6"]);
  });
});
