// @module-tag slow
/** `tardigrade/testing` where a test or its app goes wrong; firmware/apps has the tests that go well. */
import { expect, test } from "vitest";
import { parsePairs } from "../../../../host/cli/site/site-commands.ts";
import { buildFirmware } from "../../../../host/exports/testing.ts";

const build = (folder: string) => buildFirmware(new URL(`../../../../${folder}/app.ts`, import.meta.url));
const station = await build("firmware/apps/weather-station");

test("a trap fails the wait and each after it, without a link too, unless it is allowed", async () => {
  const app = await build("test/fixtures/apps/trap");
  const { board, clock } = await app.start();
  await expect(board.cutLink("24h")).rejects.toThrow(
    /trapped at 1\.\d+ s: app\.ts:\d+, a throw.*, in .*tick/,
  );
  await expect(clock.until(() => true)).rejects.toMatchObject({ code: "APP_TRAP" });
  const allowed = await app.start({ allowTraps: true });
  await allowed.clock.advance("1s");
  expect(allowed.gateway.errors()).toEqual(["APP_TRAP"]);
});

test("a test's mistakes are named", async () => {
  const { board, clock, gateway } = await station.start();
  await expect(board.press("up")).rejects.toThrow("the board has air, display, button");
  await expect(board.press("air")).rejects.toThrow("only a button");
  await expect(clock.advance("1,5s" as never)).rejects.toThrow("is not a duration");
  await expect(clock.until(() => false, "1s")).rejects.toThrow("did not become true within 1 s");
  await expect(station.start({ at: "2026-07-01T06:00" })).rejects.toThrow("not a time with a zone");
  expect(() => gateway.values("temp")).toThrow("it has temperature, humidity, pressure");
  expect(() => board.pin(40)).toThrow("0 to 29");
  const forgotten = clock.advance("1s");
  await expect(clock.advance("1s")).rejects.toThrow("an await is missing");
  await forgotten;
});

test("a long cut of the link costs no reading", async () => {
  const { board, clock, gateway } = await station.start();
  await board.cutLink("20m");
  await clock.advance("3s");
  const { readings, dropped } = gateway.device().counts;
  expect({ readings, dropped }).toEqual({ readings: 3 * 240, dropped: 0 });
});

test("an analog input reaches the app", async () => {
  const { board, clock, gateway } = await (await build("firmware/apps/greenhouse")).start();
  board.setAnalog(0, 0.48);
  await clock.advance("10s");
  expect(gateway.latest("temperature")).toBeCloseTo(20, 1);
});

test("a text that looks like a number reaches the board when it is typed as advised", async () => {
  const { gateway } = await station.start();
  const set = (typed: string) => gateway.setDesired(parsePairs([typed], true));
  await expect(set("place=12")).rejects.toThrow(`in a shell: 'place="12"'`);
  await set('place="12"');
  expect(gateway.shadow().reported).toEqual({ place: "12" });
});
