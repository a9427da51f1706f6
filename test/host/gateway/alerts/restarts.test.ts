/** A restart of the gateway must neither repeat an alert nor delay one, even if the clock then shows 1970. */
import { expect, test } from "vitest";
import { ERRORS } from "../../../../protocols/table.ts";
import { alertRig, HOUR, MINUTE } from "../../../support/gateway/alert-rig.ts";

/** Returns a gateway whose board has sent a reading every five minutes. The next one is due. */
async function withBoard(metric = { name: "temperature", unit: "Cel" }) {
  const rig = await alertRig();
  const board = await rig.world.device("chest", { metrics: [metric] });
  board.connect();
  for (let count = 0; count < 4; count += 1) {
    board.telemetry([50 + rig.world.random.unit()]);
    await rig.pass(5 * MINUTE);
  }
  return {
    ...rig,
    board,
    loseProbe: () => board.error(ERRORS.PART_MISSING.number, { component: "ds18b20" }),
    told: (code: string) => rig.phone.got.filter((one) => one.status === "firing" && one.alert.code === code),
  };
}

test.each([0, 10, 20])(
  "a probe that dies during a power cut is missed after three readings, with %i minutes in 1970",
  { tags: "slow" },
  async (minutes) => {
    const { world, board, loseProbe, pass, powerCut, jumpWall, told } = await withBoard();
    board.disconnect();
    await pass(HOUR / 2);
    board.powerCut();
    const offMs = minutes > 0 ? MINUTE - world.clock.wallMs() : 0;
    await powerCut(offMs);
    for (let minute = 0; minute < 20; minute += 5) {
      if (minute === minutes) jumpWall(-offMs);
      loseProbe();
      await pass(5 * MINUTE);
    }
    expect(told("READING_STALE")).toHaveLength(1);
  },
);

test("a probe that died before a start in 1970 is missed as soon as the clock is set", async () => {
  const { world, loseProbe, pass, powerCut, jumpWall, told } = await withBoard();
  loseProbe();
  await pass(MINUTE);
  const offMs = MINUTE - world.clock.wallMs();
  await powerCut(offMs);
  await pass(7 * MINUTE);
  loseProbe();
  jumpWall(10 * MINUTE - offMs);
  await pass(2 * MINUTE);
  expect(told("READING_STALE")).toHaveLength(1);
});

test("a restart does not restart the wait for a dead probe", async () => {
  const { loseProbe, pass, powerCut, told } = await withBoard();
  loseProbe();
  await pass(4 * MINUTE);
  await powerCut();
  await pass(9 * MINUTE);
  expect(told("READING_STALE")).toHaveLength(1);
});

test("a last reading that has waited on its board does not restart the wait for a dead probe", async () => {
  const { board, loseProbe, pass, powerCut, told } = await withBoard();
  board.disconnect();
  board.telemetry([50]);
  await pass(2 * MINUTE);
  loseProbe();
  await pass(HOUR);
  await powerCut();
  board.connect();
  // After ten minutes, a rule that reads the probe would raise an alert of its own.
  await pass(8 * MINUTE);
  expect(told("READING_STALE")).toHaveLength(1);
});

test("a restart does not announce a step of the clock again", async () => {
  const { world, pass, powerCut, jumpWall, told } = await withBoard();
  jumpWall(HOUR);
  await pass(5 * MINUTE);
  await powerCut(HOUR);
  await pass(3 * MINUTE);
  expect(told("CLOCK_SET")).toHaveLength(1);
  expect(world.gateway.alerts().filter(({ code }) => code === "CLOCK_SET")).toMatchObject([
    { state: "raised" },
  ]);
});

test("the forecast of a battery reports no error after a start in 1970", async () => {
  const { world, pass, powerCut } = await withBoard({ name: "battery", unit: "%" });
  await powerCut(MINUTE - world.clock.wallMs());
  await pass(5 * MINUTE);
  expect(world.gateway.errors().map(({ code }) => code)).not.toContain("REQUEST_INVALID");
});
