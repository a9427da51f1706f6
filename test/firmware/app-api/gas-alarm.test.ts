/** The short case of driver-failures.test.ts: a sensor's mark of failure does not switch a load. */
import { expect, test } from "vitest";
import { Scd4x } from "../../../boards/parts/scd4x.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const APP = `import { every, I2c, Output, Scd4x } from "tardigrade/app";
const sensor = new Scd4x(new I2c(8, 9));
const fan = new Output(6);
export function setup() {
  every(15_000, async () => {
    const air = await sensor.measure();
    if (air !== undefined) fan.write(air.ppm > 2000);
  });
}`;
const app = await quickFirmware(appWriter()([APP], { language: "typescript" }));

test("neither an invalid sample nor gas beyond the range stops a fan", async () => {
  const sensor = new Scd4x({ sda: 8, scl: 9 });
  const { board, clock, gateway } = await app.start({ parts: { sensor } });
  const levels: number[] = [];
  for (sensor.ppm of [9000, 0, 50_000, 500]) {
    await clock.advance("1m");
    levels.push(Number(board.pin(6)));
  }
  expect(levels).toEqual([1, 1, 1, 0]);
  expect(gateway.errors()).toEqual(["PART_DATA", "SENSOR_RANGE"]);
});
