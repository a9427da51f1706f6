/** The built-in checks, on devices whose metrics come in separate messages. */
import { expect, test } from "vitest";
import { builtInChecks, type Check } from "../../../../host/gateway/features/alerts/watches/checks.ts";
import { MINUTE_MS } from "../../../../host/gateway/features/alerts/watches/watch.ts";
import { seededRandom } from "../../../../host/world/random.ts";
import { alertRig } from "../../../support/alert-rig.ts";

test("a sensor is not stale for the time that its whole device was away", () => {
  const check = builtInChecks({ name: "temperature", unit: "Cel" }, () => 10)[0] as Check;
  const heardAt = (minute: number) =>
    check.verdict({ newestMs: minute * MINUTE_MS, nowMs: minute * MINUTE_MS });
  for (let minute = 0; minute <= 500; minute += 5) {
    check.add(20 + (minute % 2), minute * MINUTE_MS);
    heardAt(minute);
  }
  // Back after two hours, it tells of its relay first.
  expect([heardAt(620), heardAt(624)]).toEqual(["well", "well"]);
  for (let minute = 625; minute < 670; minute += 5) heardAt(minute);
  expect(heardAt(670)).toMatchObject({ code: "READING_STALE" });
});

/** Minutes at which it is called stale, while its device speaks every minute. */
function staleMinutes(minutes: number, answers: (minute: number) => boolean): number[] {
  const check = builtInChecks({ name: "temperature", unit: "Cel" }, () => 10)[0] as Check;
  return Array.from({ length: minutes }, (_, minute) => minute).filter((minute) => {
    if (answers(minute)) check.add(20 + minute / minutes, minute * MINUTE_MS);
    return typeof check.verdict({ newestMs: minute * MINUTE_MS, nowMs: minute * MINUTE_MS }) === "object";
  });
}

test("a sensor that had gaps before it died is stale", () => {
  const [first] = staleMinutes(400, (minute) => minute < 300 && minute % 30 > 3);
  expect(first).toBe(309);
});

test.each([0.1, 0.3, 0.5])("one that speaks on change, in %d of its minutes, is not in a month", (share) => {
  const random = seededRandom(1);
  expect(staleMinutes(43_200, () => random.chance(share))).toEqual([]);
});

test("what is known of a sensor outlasts a note on its device", async () => {
  const { world, pass, open, device } = await alertRig();
  let isStuck = false;
  await device("shelf", { everyMs: 30_000, value: () => 4 + (isStuck ? 0 : world.random.unit()) });
  await pass(40 * MINUTE_MS);
  void world.gateway.note("shelf", { place: "barn" });
  isStuck = true;
  await pass(65 * MINUTE_MS);
  expect(open().map(({ code }) => code)).toEqual(["READING_STUCK"]);
});
