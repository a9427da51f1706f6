/** What people decide for a group at one of its boards, while that board or the whole group is away. */
import { expect, test } from "vitest";
import type { OutputView } from "../../../host/model/service/outputs.ts";
import { openStation, type Station, stationApp } from "../../support/group/station.ts";

const app = stationApp();
const differing = ({ alerts }: Station) => alerts().filter(({ code }) => code === "OUTPUT_DIFFERS");

test.each([
  { at: 1, back: [1, 2, 3], late: 0 },
  { at: 3, back: [1, 2], late: 0 },
  { at: 2, back: [1, 2, 3], late: 14_000 },
])(
  'an "off" at board $at keeps every pump from starting when $back get power, and their network $late ms later',
  async ({ at, back, late }) => {
    const station = await openStation(app);
    const { simulation, site } = station;
    const restores = [1, 2, 3].map(station.cutPower);
    await simulation.pass("5s");
    await station.set(at, { enabled: false });
    await simulation.pass("80s");
    expect(differing(station)).toHaveLength(1);
    if (late > 0)
      for (const number of back) site.inject("network outage", { at: `well-${number}`, for: late });
    for (const number of back) restores[number - 1]?.();
    await simulation.pass("90s");
    expect([station.starts(), station.reported("enabled").slice(0, 2), differing(station)]).toEqual([
      1,
      [false, false],
      [],
    ]);
    await station.set(2, { enabled: true });
    await simulation.until(() => station.running().length === 1, "5s");
  },
);

test("a decision waits with an open alert for as long as the majority is lost, and the last one wins", async () => {
  const station = await openStation(app);
  const { simulation } = station;
  const [restore] = [2, 3].map(station.cutPower);
  await simulation.pass("5s");
  await station.set(1, { level: 20, enabled: false });
  await simulation.pass("80s");
  const stop = simulation.always("the alert is open", () =>
    differing(station).some(({ devices }) => devices?.includes("well-1")),
  );
  await simulation.pass("2m");
  stop();
  await station.set(1, { level: 10 });
  await simulation.pass("500ms");
  restore?.();
  await simulation.pass("1m");
  expect([station.starts(), station.reported("level").slice(0, 2), differing(station)]).toEqual([
    1,
    [10, 10],
    [],
  ]);
});

test("a board that returns does not bring back a decision that the group has since replaced", {
  tags: "slow",
}, async () => {
  const station = await openStation(app);
  const { simulation } = station;
  const restore = station.cutPower(3);
  await station.set(3, { level: 20 });
  await simulation.until(() => station.reported("level")[0] === 20, "5s");
  expect(await station.command(2, "set", 30)).toBe(1);
  await simulation.pass("10s");
  restore();
  await simulation.pass("80s");
  expect([station.reported("level"), station.alerts()]).toEqual([[30, 30, 30], []]);
});

test("each board credits a change to its author", { tags: "slow" }, async () => {
  const { simulation, site, command } = await openStation(app);
  const authors = async () => {
    await simulation.pass("5s");
    const all = [];
    for (const device of ["well-1", "well-2", "well-3"]) {
      const { outputs } = await site.request<{ outputs: OutputView[] }>("outputs", { device });
      all.push(outputs.map(({ decision, status }) => `${decision.value} ${decision.by} ${status}`).join());
    }
    return all;
  };
  void site.gateway.setDesired("well-1", { level: 20 }, { by: "operator-a" });
  expect(await authors()).toEqual(Array(3).fill("20 operator-a confirmed"));
  void site.gateway.setDesired("well-2", { level: 30 }, { by: "operator-b" });
  expect(await authors()).toEqual(Array(3).fill("30 operator-b confirmed"));
  await command(3, "set", 40);
  expect(await authors()).toEqual(["40 the group confirmed", "40 the group confirmed", ""]);
});

test("a restart does not give a board its share of the changes again", { tags: "slow" }, async () => {
  const { simulation, command, cutPower, set, reported } = await openStation(app);
  const changesOf = async (): Promise<number> => {
    let count = 0;
    while (count < 60 && (await command(2, "set", count % 2)) === 1) count += 1;
    return count;
  };
  expect(await changesOf()).toBe(50);
  cutPower(2)();
  await simulation.pass("20s");
  expect(await changesOf()).toBe(1);
  await set(2, { level: 77 });
  await simulation.until(() => reported("level")[0] === 77, "5s");
});
