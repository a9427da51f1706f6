import { type Bme280, type Button, buildFirmware, displayText, type Ssd1306 } from "tardigrade/testing";
import { expect, test } from "vitest";

type Parts = { air: Bme280; display: Ssd1306; button: Button };
const app = await buildFirmware<Parts>(new URL("app.ts", import.meta.url));

test("the weather is shown and stored", async () => {
  const { clock, parts, gateway } = await app.start();
  Object.assign(parts.air, { celsius: -12.5, humidity: 81, pascals: 98_700 });
  await gateway.setDesired({ place: "Garden" });
  await clock.advance("6s");
  expect(displayText(parts.display)).toEqual(["Garden", "-12.5 °C", "81 %", "987 hPa"]);
  expect(gateway.latest("temperature")).toBeCloseTo(-12.5, 1);
  expect(gateway.latest("pressure")).toBeCloseTo(987, 0);
});

test("a click shows the extremes, and a long press forgets them", async () => {
  const { board, clock, parts, gateway } = await app.start();
  for (const celsius of [3, 25, 10]) {
    parts.air.celsius = celsius;
    await clock.advance("5s");
  }
  await board.press("button");
  expect(displayText(parts.display)).toEqual(["Weather", "3.0 °C lowest", "25.0 °C highest"]);
  await board.press("button", "1s");
  expect(displayText(parts.display)).toEqual(["Weather", "10.0 °C lowest", "10.0 °C highest"]);
  expect(gateway.events()).toEqual(["extremes-reset"]);
});

test("a missing sensor is one error record and no reading, until it is back", async () => {
  const { board, clock, parts, gateway } = await app.start();
  const plug = board.unplug("air");
  await clock.advance("30s");
  expect(displayText(parts.display)).toContain("-- °C");
  expect(gateway.errors()).toHaveLength(1);
  plug();
  await clock.advance("6s");
  expect(gateway.values("temperature")).toEqual([expect.closeTo(20, 1)]);
});

const HOURS = process.env.TARDIGRADE_TIER === "hunt" ? 24 : 1;

test(`${HOURS} h of link cuts and resets lose no reading`, { timeout: 120_000 }, async () => {
  const { board, clock, parts, gateway } = await app.start();
  for (let hour = 0; hour < HOURS; hour += 1) {
    parts.air.celsius = hour;
    await board.cutLink("3m");
    await clock.advance("57m");
    await board.reset();
  }
  expect(gateway.values("temperature")).toHaveLength(HOURS * 720);
});
