/** A group of boards, one situation at a time. situations.test.ts has more, and storm.test.ts draws faults at random. */
import { describe, expect, test } from "vitest";
import { buildGroup, type Pumps, roles, running, type Strap, settled } from "../../support/group/rig.ts";

const start = await buildGroup();
const pumping = async (straps: readonly Strap[] = []) => settled(await start(straps));
const levels = (group: Pumps) => group.members.map(({ gateway }) => gateway.shadow().reported.level);
/** This is a value of the app's command `do`. */
const DAWDLE = 2;

describe("the duty", () => {
  test("no pump starts without it, not even for a moment, and the line stays two thirds free", async () => {
    const group = await pumping(["five"]);
    expect(group.members.map(({ parts }) => parts.pump.starts)).toEqual([1, 0, 0, 0, 0]);
    expect(roles(group)).toEqual(["duty", "standby", "standby", "standby", "voter"]);
    const { busyMs, collisions } = group.line;
    await group.clock.advance("10s");
    expect(group.line.busyMs - busyMs).toBeLessThan(10_000 / 3);
    expect(group.line.collisions).toBe(collisions);
    group.member(1).powerOff();
    group.member(2).powerOff();
    await group.clock.until(() => running(group).includes(3), "10s");
  });

  test.each(["send", "receive"] as const)("a board that cannot %s loses it for good", async (direction) => {
    const group = await pumping();
    group.line.cut(1, direction);
    await group.clock.until(() => running(group).length === 0, "2.2s");
    await group.clock.until(() => running(group).includes(2), "11s");
    group.line.repair();
    await group.clock.advance("3s");
    expect(roles(group)).toEqual(["standby", "duty", "voter"]);
  });

  test.each([
    { straps: [], faulty: [1], afterMs: 100, off: [], starts: [1, 1, 0] },
    { straps: [], faulty: [1], afterMs: 1300, off: [3], starts: [1, 1, 0] },
    { straps: ["five"], faulty: [1, 2], afterMs: 100, off: [], starts: [1, 1, 1, 0, 0] },
  ] as const)(
    "boards $faulty that restart $afterMs ms after their pump's start do not win it back while $off is off",
    async ({ straps, faulty, afterMs, off, starts }) => {
      const group = await start(straps);
      for (const number of faulty) {
        await group.clock.until(() => running(group).length > 0, "12s");
        await group.clock.advance(afterMs);
        for (const other of off) group.member(other).powerOff();
        await group.member(number).board.reset();
      }
      await group.clock.until(() => running(group).length > 0, "12s");
      expect(group.members.map(({ parts }) => parts.pump.starts)).toEqual(starts);
    },
  );

  test("callbacks that each take nearly a watchdog's time do not put its end off", async () => {
    const group = await pumping(["slow"]);
    const { gateway, parts } = group.member(1);
    // A virtual board runs ahead of the test's clock while it is busy.
    const boardMs = () => parts.pump.leads.in.time.nowNs / 1e6;
    const cutMs = boardMs();
    let offMs = Number.NaN;
    parts.pump.onChange = () => {
      offMs = boardMs();
    };
    group.line.cut(1);
    await gateway.command("do", { value: DAWDLE });
    await group.clock.until(() => !parts.pump.isOn);
    expect(offMs - cutMs).toBeLessThan(2000 + 4000);
  });

  test.each([
    { straps: [], pumps: [] },
    { straps: ["servesAlone"], pumps: [1, 2] },
  ] as const)("without a majority, the pumps $pumps run with $straps", async ({ straps, pumps }) => {
    const group = await pumping(straps);
    group.line.cut(1);
    group.line.cut(2);
    await group.clock.advance("19s");
    expect([running(group), roles(group)]).toEqual([[], Array(3).fill("no-majority")]);
    await group.clock.advance("7s");
    expect(running(group)).toEqual(pumps);
    expect(group.member(3).gateway.events()).toContain("group-no-majority");
    group.line.repair();
    await group.clock.until(() => running(group).length === 1, "5s");
  });
});

describe("the boards", () => {
  test("a second board with one number is reported, and gets no vote while the first lives", async () => {
    const group = await pumping();
    const twin = await group.add(1);
    await group.clock.advance("15s");
    for (const { gateway } of group.members)
      expect(gateway.records).toMatchObject([{ name: "group-number-twice", value: 1 }]);
    expect([twin.parts.pump.starts, roles(group)]).toEqual([0, ["duty", "number-twice", "standby", "voter"]]);
  });

  test("a blank board does not make a majority with one that has missed a change", async () => {
    const group = await pumping();
    group.member(2).powerOff();
    expect(await group.member(1).gateway.command("set", { value: 7 })).toBe(1);
    group.member(3).powerOff();
    await group.replace(1);
    group.member(2).powerOn();
    await group.clock.advance("20s");
    expect([running(group), roles(group).slice(0, 2)]).toEqual([[], ["joining", "no-majority"]]);
    group.member(3).powerOn();
    await settled(group);
    expect(levels(group)).toEqual([7, 7, 7]);
  });
});

describe("shared values", () => {
  test("a confirmed change survives the loss of all power, and a user's older one does not return", async () => {
    const group = await pumping();
    await group.member(3).gateway.setDesired({ level: 4 });
    await group.clock.advance("1s");
    expect(levels(group)).toEqual([4, 4, 4]);
    expect(group.member(3).gateway.shadow()).toMatchObject({ delta: {} });
    expect(await group.member(2).gateway.command("set", { value: 9 })).toBe(1);
    for (const member of group.members) member.powerOff();
    group.member(2).powerOn();
    await group.clock.advance("2s");
    expect(levels(group)[1]).toBe(9);
    for (const member of group.members) member.powerOn();
    await settled(group);
    await group.clock.advance("5s");
    expect(levels(group)).toEqual([9, 9, 9]);
  });
});
