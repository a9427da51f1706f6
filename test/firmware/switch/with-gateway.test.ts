// @module-tag slow
/** The variants of guarantees.test.ts: holds, runs that end early and a PID, with a real gateway. */
import { describe, expect, test, vi } from "vitest";
import { startFeeder } from "../../support/switch/feeder-site.ts";

vi.setConfig({ testTimeout: 120_000 });

describe("an interlock", () => {
  test("keeps a load on whose safe state is on", async () => {
    const { air, leak, command } = await startFeeder();
    await command("air", { on: false });
    await leak(true);
    await command("air", { on: false });
    expect(air.isOn).toBe(true);
    await leak(false);
    expect(air.isOn).toBe(false);
  });

  const WISHES = ["app on", "app off", "person on", "person off"];
  test.each(WISHES)("gives way to the latest wish, after %s before it", async (before) => {
    const { pump, leak, set, command, pass, alerts } = await startFeeder();
    const wish = async (what: string) => {
      const on = what.endsWith(" on");
      await (what.startsWith("app") ? command("pump", { on }) : set({ pump: on }));
      await pass("5s");
    };
    for (const during of [undefined, ...WISHES]) {
      await wish(before);
      await leak(true);
      const { starts } = pump;
      if (during !== undefined) await wish(during);
      expect([pump.isOn, pump.starts], during).toEqual([false, starts]);
      await leak(false);
      await pass("90s");
      const isOn = (during ?? before).endsWith(" on");
      expect([pump.isOn, pump.starts - starts, await alerts()], during).toEqual([isOn, Number(isOn), []]);
    }
  });

  test.each(["ends", "is deleted"])(
    "outlasts restarts of both sides, and lets go if it %s unseen",
    async (how) => {
      const { site, board, pump, set, leak, pass, cutPower } = await startFeeder();
      const crash = () => {
        site.inject("crash", { for: "5s" });
        return pass("2m");
      };
      await set({ pump: true });
      await leak(true);
      await crash();
      const reconnect = site.inject("network outage", { at: board });
      await cutPower();
      await (how === "ends" ? leak(false) : site.configure({ interlocks: [] }));
      await crash();
      expect([pump.isOn, pump.starts]).toEqual([false, 1]);
      reconnect();
      await pass("2m");
      expect([pump.isOn, pump.starts]).toEqual([true, 2]);
    },
  );

  test.each([true, false])(
    "that a restored gateway has lost stays only if the leak does: %s",
    async (isWet) => {
      const { site, pump, command, leak, pass } = await startFeeder();
      const archive = (await site.nodes[0]?.backUp()) as string;
      await command("pump", { on: true });
      await leak(true);
      const mend = site.inject("network outage");
      await leak(isWet);
      await site.nodes[0]?.restore(archive);
      mend();
      await pass("3m");
      expect([pump.isOn, pump.starts]).toEqual(isWet ? [false, 1] : [true, 2]);
    },
  );

  test("holds and lets go with a full disk", async () => {
    const { site, pump, set, leak, pass, cutPower } = await startFeeder();
    await set({ pump: true });
    site.inject("full disk");
    await pass("1m");
    await leak(true);
    await cutPower();
    expect([pump.isOn, pump.starts]).toEqual([false, 1]);
    await leak(false);
    await pass("20s");
    expect(pump.isOn).toBe(true);
  });

  test("returns to an on that the board has restored after a power cut", async () => {
    const { pump, set, command, leak, pass, cutPower, alerts } = await startFeeder();
    await set({ pump: false });
    await command("pump", { on: true });
    await cutPower();
    await leak(true);
    await leak(false);
    await pass("90s");
    expect([pump.isOn, await alerts()]).toEqual([true, []]);
  });

  test("revives no run if it ends before the board has confirmed the hold", async () => {
    const { site, board, pump, command, leak, pass } = await startFeeder();
    await command("start");
    pump.onChange = () => void site.inject("network outage", { at: board, for: "20s" });
    await leak(true);
    await leak(false);
    await pass("2m");
    expect([pump.starts, await command("is-held")]).toEqual([1, false]);
  });

  test("is sent again if the board was away", async () => {
    const { site, board, command, leak, pass, alerts } = await startFeeder();
    const reconnect = site.inject("network outage", { at: board });
    await leak(true);
    await pass("2m");
    expect(await alerts()).toContain("OUTPUT_DIFFERS");
    reconnect();
    await pass("2m");
    expect([await command("is-held"), await alerts()]).toEqual([true, []]);
  });

  test("passes to another node", async () => {
    const { site, pump, set, leak, pass } = await startFeeder("06:00", 3);
    await set({ pump: true });
    await leak(true);
    site.inject("power cut", { at: site.ownerOf("one") });
    await pass("2m");
    expect([pump.isOn, pump.starts]).toEqual([false, 1]);
    await leak(false);
    expect(pump.isOn).toBe(true);
  });

  test("can be ended at the board, until the gateway is back", async () => {
    const { site, board, pump, set, command, leak, pass, cutPower } = await startFeeder();
    await set({ pump: true });
    await leak(true);
    await command("end-hold-later");
    const reconnect = site.inject("network outage", { at: board });
    await pass("70s");
    await cutPower();
    expect(pump.isOn).toBe(true);
    reconnect();
    await pass("1m");
    expect([pump.isOn, await command("is-held")]).toEqual([false, true]);
  });
});

describe("a run that ends early", () => {
  test("is a miss of a schedule that does not wait for it", async () => {
    const { pump, set, pass, count } = await startFeeder("08:59");
    await pass("10s");
    await set({ pump: false });
    expect([pump.starts, count("rinse-missed")]).toEqual([1, 1]);
  });

  test.each([
    ["5s", 1],
    ["40s", 0],
  ] as const)("is reported once if the power is cut after %s: %i", async (time, reports) => {
    const { auger, command, pass, cutPower, count, latest } = await startFeeder("07:59");
    await command("start");
    await pass(time);
    await cutPower();
    await cutPower();
    await pass("1m");
    expect([count("plan-missed"), count("COMMAND_FAILED"), auger.starts, latest("fedToday")]).toEqual([
      reports,
      reports,
      1,
      120,
    ]);
  });

  test("makes no room in the next day's amount", async () => {
    const { command, pass, leak, latest } = await startFeeder("23:58");
    await pass("40s");
    void command("feed", { grams: 250 });
    await pass("30s");
    await command("book", { grams: 200 });
    await leak(true);
    await pass("1m");
    expect(latest("fedToday")).toBe(200);
  });
});

describe("a PID", () => {
  test.each([
    ["keeps a burner's minimum time when the room is warm", 23, true],
    ["stops it at once without a reading", -1, false],
  ])("%s", async (_title, sensed, isOn) => {
    const { burner, set, pass } = await startFeeder();
    await set({ sensed: 19 });
    await pass("15s");
    await set({ sensed });
    await pass("80s");
    expect([burner.starts, burner.isOn]).toEqual([1, isOn]);
    await pass("40s");
    expect(burner.isOn).toBe(false);
  });

  test("drops its integral when ki becomes 0", async () => {
    const { burner, set, pass } = await startFeeder();
    await set({ sensed: 20, ki: 0.01 });
    await pass("2m");
    await set({ sensed: 22, ki: 0 });
    await pass("10m");
    expect([burner.starts, burner.isOn]).toEqual([1, false]);
  });
});
