/** An interlock holds a switch, a run that ends early fails, and a trip is an alert, all with a real gateway. */
import { expect, test, vi } from "vitest";
import { startFeeder } from "../../support/switch/feeder-site.ts";

vi.setConfig({ testTimeout: 120_000 });

test("an interlock ends all runs, and its end revives none", async () => {
  const { pump, command, leak, pass, alerts, count } = await startFeeder();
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

test("an interlock holds a read-only switch against its schedule, without a link and across a power cut", async () => {
  const { site, board, auger, leak, pass, cutPower, count, latest, command, alerts } =
    await startFeeder("07:57");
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

test("a run that ends early fails its own command, and no other", async () => {
  const { command, pass } = await startFeeder();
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

test("a trip is an alert until staff reset it, and only what was given stays booked", async () => {
  const { site, board, auger, command, ask, pass, alerts, count, latest } = await startFeeder("07:56");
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
