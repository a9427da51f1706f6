// @module-tag slow
/** Holds, trips and runs that end early, with a real gateway. The relays count even the shortest start. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createSimulation, type Relay } from "../../../host/exports/testing.ts";
import type { CommandView } from "../../../host/model/service/commands.ts";

vi.setConfig({ testTimeout: 120_000 });
const APP = "test/fixtures/apps/feeder/app.ts";

async function start(time = "06:00", nodes = 1) {
  const simulation = createSimulation({ at: `2026-01-01T${time}Z` });
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite("test/fixtures/sites/feeder.yaml", { nodes });
  const floor = { wet: false };
  const sensor = site.addZigbeeSensor("floor", () => floor);
  simulation.every("10s", () => sensor.report());
  const board = await site.addBoard<Record<"auger" | "pump" | "air" | "burner", Relay>>("one", APP);
  const records: string[] = [];
  site.gateway.events((one) => {
    if (one.type === "event" || one.type === "error") records.push(one.name);
  });
  const pass = simulation.pass.bind(simulation);
  await pass("1m");
  const ask = <Answer>(verb: string, input: object) =>
    site.request<Answer>(verb, { device: "one", ...input });
  return {
    ...board.parts,
    site,
    board,
    pass,
    ask,
    count: (name: string) => records.filter((one) => one === name).length,
    set: (desired: object) => ask("shadow/set", { desired }).then(() => pass("2s")),
    /** Gives the result, or the message of the failure. */
    command: (name: string, args = {}) =>
      ask<CommandView>("command", { name, args, timeoutMs: 200_000 }).then(
        ({ result }) => result ?? "done",
        (error: Error) => error.message,
      ),
    leak: (isWet: boolean) => {
      floor.wet = isWet;
      sensor.report();
      return pass("2s");
    },
    cutPower: () => {
      site.inject("power cut", { at: board, for: "2s" });
      return pass("20s");
    },
    alerts: async () =>
      (await site.request<{ code: string; state: string }[]>("alerts", {})).flatMap(({ code, state }) =>
        state === "resolved" ? [] : code,
      ),
    latest: (metric: string) =>
      site.gateway.device("one")?.metrics.find(({ name }) => name === metric)?.value,
  };
}

describe("an interlock", () => {
  test("ends all runs, and its end revives none", async () => {
    const { pump, command, leak, pass, alerts, count } = await start();
    for (let run = 0; run < 3; run += 1) await command("start");
    await leak(true);
    expect([pump.isOn, await command("is-held"), await command("start")]).toEqual([
      false,
      true,
      expect.stringContaining("The switch pump is held."),
    ]);
    await pass("2m");
    expect(await alerts()).toEqual([]);
    await leak(false);
    await pass("2m");
    expect([pump.starts, await command("is-held"), await alerts()]).toEqual([1, false, []]);
    expect(count("COMMAND_FAILED")).toBeGreaterThan(0);
  });

  test("holds a read-only switch against its schedule, without a link and across a power cut", async () => {
    const { site, board, auger, leak, pass, cutPower, count, latest, command, alerts } = await start("07:57");
    await leak(true);
    await cutPower();
    site.inject("network outage", { at: board, for: "3m" });
    await pass("5m");
    expect([auger.starts, count("plan-missed"), latest("fedToday")]).toEqual([0, 1, 0]);
    await leak(false);
    expect(await command("feed", { grams: 10 })).toBe("done");
    await pass("2m");
    expect((await alerts()).filter((code) => code.startsWith("OUTPUT"))).toEqual([]);
  });

  test("keeps a load on whose safe state is on", async () => {
    const { air, leak, command } = await start();
    await command("air", { on: false });
    await leak(true);
    await command("air", { on: false });
    expect(air.isOn).toBe(true);
    await leak(false);
    expect(air.isOn).toBe(false);
  });

  const WISHES = ["app on", "app off", "person on", "person off"];
  test.each(WISHES)("gives way to the latest wish, after %s before it", async (before) => {
    const { pump, leak, set, command, pass, alerts } = await start();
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
      const { site, board, pump, set, leak, pass, cutPower } = await start();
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
      const { site, pump, command, leak, pass } = await start();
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
    const { site, pump, set, leak, pass, cutPower } = await start();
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
    const { pump, set, command, leak, pass, cutPower, alerts } = await start();
    await set({ pump: false });
    await command("pump", { on: true });
    await cutPower();
    await leak(true);
    await leak(false);
    await pass("90s");
    expect([pump.isOn, await alerts()]).toEqual([true, []]);
  });

  test("revives no run if it ends before the board has confirmed the hold", async () => {
    const { site, board, pump, command, leak, pass } = await start();
    await command("start");
    pump.onChange = () => void site.inject("network outage", { at: board, for: "20s" });
    await leak(true);
    await leak(false);
    await pass("2m");
    expect([pump.starts, await command("is-held")]).toEqual([1, false]);
  });

  test("is sent again if the board was away", async () => {
    const { site, board, command, leak, pass, alerts } = await start();
    const reconnect = site.inject("network outage", { at: board });
    await leak(true);
    await pass("2m");
    expect(await alerts()).toContain("OUTPUT_DIFFERS");
    reconnect();
    await pass("2m");
    expect([await command("is-held"), await alerts()]).toEqual([true, []]);
  });

  test("passes to another node", async () => {
    const { site, pump, set, leak, pass } = await start("06:00", 3);
    await set({ pump: true });
    await leak(true);
    site.inject("power cut", { at: site.ownerOf("one") });
    await pass("2m");
    expect([pump.isOn, pump.starts]).toEqual([false, 1]);
    await leak(false);
    expect(pump.isOn).toBe(true);
  });

  test("can be ended at the board, until the gateway is back", async () => {
    const { site, board, pump, set, command, leak, pass, cutPower } = await start();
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
  test("fails its own command, and no other", async () => {
    const { command, pass } = await start();
    const open = [command("water"), command("feed", { grams: 50 }), command("water")];
    await pass("5s");
    const failed = expect.stringContaining("The switch pump was switched off early.");
    expect(await Promise.all([...open, command("pump", { on: false })])).toEqual([
      failed,
      "done",
      failed,
      "done",
    ]);
    expect(await command("water")).toBe("done");
  });

  test("is a miss of a schedule that does not wait for it", async () => {
    const { pump, set, pass, count } = await start("08:59");
    await pass("10s");
    await set({ pump: false });
    expect([pump.starts, count("rinse-missed")]).toEqual([1, 1]);
  });

  test.each([
    ["5s", 1],
    ["40s", 0],
  ] as const)("is reported once if the power is cut after %s: %i", async (time, reports) => {
    const { auger, command, pass, cutPower, count, latest } = await start("07:59");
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
    const { command, pass, leak, latest } = await start("23:58");
    await pass("40s");
    void command("feed", { grams: 250 });
    await pass("30s");
    await command("book", { grams: 200 });
    await leak(true);
    await pass("1m");
    expect(latest("fedToday")).toBe(200);
  });
});

test("a trip is an alert until staff reset it, and only what was given stays booked", async () => {
  const { site, board, auger, command, ask, pass, alerts, count, latest } = await start("07:56");
  expect(await command("feed", { grams: 601 })).toContain("cannot book that amount");
  expect(await command("feed", { grams: 400 })).toContain("was on for too long");
  await pass("4m");
  expect([auger.starts, count("plan-missed"), Math.floor(latest("fedToday") ?? 0)]).toEqual([1, 1, 300]);
  const query = {
    device: "one",
    metric: "fed",
    fromMs: 0,
    toMs: Number.MAX_SAFE_INTEGER,
    limit: 100,
    resolution: "raw",
  } as const;
  const totals = site.gateway.historyPage(query).points.map(({ value }) => Math.floor(value));
  expect([...new Set(totals)]).toEqual([0, 300]);

  const reconnect = site.inject("network outage", { at: board });
  site.inject("crash", { for: "5s" });
  await pass("1m");
  await expect(ask("output/reset", { states: ["feeding"] })).rejects.toThrow("has not confirmed the reset");
  await expect(ask("output/reset", { states: ["ki"] })).rejects.toThrow("It has feeding, pump, air, burner.");
  reconnect();
  await pass("2m");
  expect(await alerts()).toContain("SWITCH_TRIPPED");
  await ask("output/reset", { states: ["feeding"] });
  await pass("2m");
  expect(await alerts()).not.toContain("SWITCH_TRIPPED");
  expect([await command("feed", { grams: 10 }), auger.starts]).toEqual(["done", 2]);
});

describe("a PID", () => {
  test.each([
    ["keeps a burner's minimum time when the room is warm", 23, true],
    ["stops it at once without a reading", -1, false],
  ])("%s", async (_title, sensed, isOn) => {
    const { burner, set, pass } = await start();
    await set({ sensed: 19 });
    await pass("15s");
    await set({ sensed });
    await pass("80s");
    expect([burner.starts, burner.isOn]).toEqual([1, isOn]);
    await pass("40s");
    expect(burner.isOn).toBe(false);
  });

  test("drops its integral when ki becomes 0", async () => {
    const { burner, set, pass } = await start();
    await set({ sensed: 20, ki: 0.01 });
    await pass("2m");
    await set({ sensed: 22, ki: 0 });
    await pass("10m");
    expect([burner.starts, burner.isOn]).toEqual([1, false]);
  });
});
