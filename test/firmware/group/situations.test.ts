// @module-tag slow
/** More situations of a group. group.test.ts has those in which two pumps could run, or a value be lost. */
import { describe, expect, test } from "vitest";
import { buildGroup, type Pumps, roles, running, type Strap, settled } from "../../support/group/rig.ts";

const start = await buildGroup();
const pumping = async (straps: readonly Strap[] = []) => settled(await start(straps));
const levels = (group: Pumps) => group.members.map(({ gateway }) => gateway.shadow().reported.level);
/** The values of the app's command `do`. It returns ten times the holder's number, and 1 more if it hears board 3. */
const NOTHING = 0;
const FORGET = 1;
const FILL_STORAGE = 3;

describe("the duty", () => {
  test("it stays where it is while another board dies, and through some noise", async () => {
    const group = await pumping(["enablePin"]);
    group.line.setNoise(0.002);
    await group.clock.advance("10s");
    group.line.repair();
    group.member(3).powerOff();
    await group.clock.advance("10s");
    expect([running(group), group.member(1).parts.pump.starts]).toEqual([[1], 1]);
    expect(group.member(1).gateway.records).toMatchObject([{ name: "group-board-missing", value: 3 }]);
  });

  test("a board declines it at once, and takes it back only by a handover", async () => {
    const group = await pumping();
    const [first, second] = [group.member(1).gateway, group.member(2).gateway];
    await first.command("decline", { on: true });
    expect(running(group)).toEqual([]);
    await group.clock.until(() => running(group).includes(2), "1s");
    expect(await second.command("swap")).toBe(false);
    await first.command("decline", { on: false });
    await group.clock.advance("2s");
    expect([running(group), await first.command("swap"), await second.command("swap")]).toEqual([
      [2],
      false,
      true,
    ]);
    await group.clock.until(() => running(group).includes(1), "1s");
  });

  test("a handover to a board that dies just then is called off", async () => {
    const group = await pumping();
    group.member(2).powerOff();
    expect(await group.member(1).gateway.command("swap")).toBe(true);
    await group.clock.until(() => running(group).length === 0, "1s");
    await group.clock.until(() => running(group).includes(1), "3s");
  });

  test('with "serve", a mute board runs its pump if the majority has none', async () => {
    const group = await pumping(["five", "servesAlone"]);
    for (const number of [3, 4]) await group.member(number).gateway.command("decline", { on: true });
    group.member(1).powerOff();
    group.line.cut(2, "send");
    await group.clock.until(() => running(group).includes(2), "25s");
  });

  test("the app learns of the majority, the duty and the others, also when noise jams the line", async () => {
    const group = await pumping();
    const look = () => group.member(2).gateway.command("do", { value: NOTHING });
    await group.member(3).gateway.command("set", { value: 6 });
    expect(await look()).toBe(11);
    group.line.setNoise(0.6);
    await group.clock.advance("6s");
    expect([await look(), running(group)]).toEqual([0, []]);
    expect(group.member(1).gateway.shadow().reported.heard).toBe(" mine many 6 lost few");
  });

  test("slow clocks put a takeover off", async () => {
    const group = await pumping();
    for (const member of group.members) member.setDrift(-10);
    await group.clock.advance("1s");
    group.member(1).powerOff();
    expect(await group.clock.until(() => running(group).includes(2))).toBeGreaterThan(8600);
  });

  test("boards whose apps have filled the storage still vote, and take over", async () => {
    const group = await pumping();
    for (const { gateway } of group.members) await gateway.command("do", { value: FILL_STORAGE });
    expect(await group.member(1).gateway.command("set", { value: 5 })).toBe(1);
    group.member(1).powerOff();
    await group.clock.until(() => running(group).includes(2), "10s");
  });
});

describe("the boards", () => {
  test("a board whose app is left stopped keeps off the line, and a low TX pin jams it for all", async () => {
    const group = await pumping(["noResistor"]);
    const { parts, gateway } = group.member(3);
    while (!gateway.device().stopped) {
      group.member(3).hang();
      await group.clock.advance("5s");
    }
    await group.clock.advance("5s");
    expect([running(group), group.member(1).parts.pump.starts]).toEqual([[1], 1]);
    parts.line.leads.di.drive(0);
    await group.clock.until(() => running(group).length === 0, "2.2s");
  });

  test("a board that hears nobody counts as away, although the others hear it", async () => {
    const group = await pumping();
    group.line.cut(3, "receive");
    await group.clock.advance("6s");
    expect(group.member(1).gateway.shadow().reported["pumps-members"]).toMatch(/ duty ready away$/);
  });

  test("a group of another name on the same line is ignored", async () => {
    const straps: Strap[] = [];
    const group = await pumping(straps);
    straps.push("otherName");
    const others = [await group.add(1), await group.add(2), await group.add(3)];
    await group.clock.until(() => running(group).length === 2, "15s");
    await group.member(1).gateway.command("set", { value: 5 });
    await group.clock.advance("10s");
    await group.clock.until(() => group.line.collisions > 0, "1m");
    await group.clock.advance("3s");
    expect(running(group)).toEqual([1, 1]);
    expect(others.map(({ gateway }) => gateway.shadow().reported.level)).toEqual([0, 0, 0]);
    expect(group.members.flatMap(({ gateway }) => gateway.events())).toEqual([]);
  });

  test("after two boards are lost, forget() founds a new group, which an old board then joins", async () => {
    const group = await pumping();
    await group.member(1).gateway.command("set", { value: 7 });
    await group.clock.advance("1s");
    const old = group.member(2);
    old.powerOff();
    await group.replace(1);
    const spare = await group.add(2);
    await group.member(3).gateway.command("do", { value: FORGET });
    await settled(group);
    spare.powerOff();
    old.powerOn();
    await group.clock.advance("15s");
    expect(old.gateway.shadow().reported).toMatchObject({ pumps: "standby", level: 0 });
    expect(await old.gateway.command("set", { value: 8 })).toBe(1);
    expect(group.member(1).gateway.events()).not.toContain("group-number-twice");
  });
});

test("the test tools name a wrong board, direction or share", async () => {
  const group = await start();
  expect(() => group.member(4)).toThrow("There is no board 4; the group has 1 to 3.");
  expect(() => group.line.cut(4)).toThrow("it has 1, 2, 3");
  expect(() => group.line.cut(1, "up" as never)).toThrow('"send" or "receive"');
  expect(() => group.line.setNoise(5)).toThrow("from 0 to 1");
  expect(() => group.member(1).setDrift(50)).toThrow("-10 to 10");
  await expect(group.add(9)).rejects.toThrow("3 jumpers give the numbers 1 to 8");
});

describe("shared values", () => {
  test("a change that comes before the board has its vote waits for it", async () => {
    const group = await start();
    await group.clock.until(() => running(group).length > 0, "20s");
    await group.member(3).gateway.setDesired({ level: 4 });
    await group.clock.until(() => levels(group).every((level) => level === 4), "5s");
  });

  test("the next board can be replaced as soon as the last one no longer shows that it is joining", async () => {
    // With this seed, the newcomer gets its first entries well before the change of members has ended.
    const group = await settled(await start([], { seed: 3 }));
    await group.replace(2);
    await group.clock.until(() => roles(group)[1] === "standby", "20s");
    await group.replace(3);
    await group.clock.until(() => roles(group).join() === "duty,standby,voter", "30s");
  });

  test("an app's change out of range or without a majority is refused, and a person's waits", async () => {
    const group = await pumping();
    const { gateway } = group.member(2);
    expect([await gateway.command("set", { value: -1 }), gateway.errors()]).toEqual([0, ["ARGUMENT"]]);
    group.line.cut(2);
    expect(await gateway.command("set", { value: 3 }, { timeoutMs: 20_000 })).toBe(0);
    await gateway.setDesired({ level: 4 });
    expect([gateway.shadow().desired, levels(group)]).toEqual([{ level: 4 }, [0, 0, 0]]);
    group.line.repair();
    await group.clock.advance("20s");
    expect(levels(group)).toEqual([4, 4, 4]);
  });

  test("a board that changes a value all the time runs out of its share, and the group goes on", async () => {
    const group = await pumping();
    const { gateway } = group.member(1);
    let value = 1;
    while ((await gateway.command("set", { value })) === 1 && value < 100) value += 1;
    expect([value, gateway.errors()]).toEqual([51, ["STORAGE_WEAR"]]);
    expect(await group.member(2).gateway.command("set", { value: 0 })).toBe(1);
  });

  test("a total saves itself within ten minutes", async () => {
    const group = await start();
    group.member(1).powerOff();
    await group.member(2).gateway.command("add", { value: 2 });
    expect(await group.member(2).gateway.command("add", { value: 0.5 })).toBe(2.5);
    await group.member(3).gateway.command("add", { value: 4 });
    // A silent line is cheap to simulate.
    group.line.cut(2);
    group.line.cut(3);
    await group.clock.advance("10.5m");
    group.line.repair();
    group.member(1).powerOn();
    await settled(group);
    await group.clock.advance("3s");
    expect(await group.member(1).gateway.command("ask", { value: 0 })).toBe(6.5);
  });

  test("the others see a reading with its age, also without a majority", async () => {
    const group = await start();
    group.member(1).powerOff();
    const ask = (value: number) => group.member(3).gateway.command("ask", { value });
    await group.member(2).gateway.command("record", { value: 1.25 });
    await group.clock.advance("5s");
    expect([await ask(1), await ask(2)]).toEqual([-1, 1.25]);
    expect(await ask(-2)).toBeCloseTo(5000, -3);
  });
});
