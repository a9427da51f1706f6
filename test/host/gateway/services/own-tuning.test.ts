// @module-tag slow
/** The gateway tunes its own syncs to disk, under a steady stream of messages in simulated time. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../../host/config/load.ts";
import type { GatewayTuningRule, TuningView } from "../../../../host/model/service/insight.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

const RULE: GatewayTuningRule = {
  setting: "store.syncPauseMs",
  min: 0,
  max: 500,
  metric: "syncs",
  storeMsMax: 200,
  readings: 3,
};

async function tuned(rule: Partial<GatewayTuningRule>, { syncPauseMs = 0, syncDelayMs = 0 } = {}) {
  const world = new GatewayWorld();
  const options = (more = {}) => ({
    log: { syncPauseMs },
    limits: { syncDelayMs },
    insight: { gatewayTuning: [{ ...RULE, ...rule, ...more }] },
  });
  await world.open(options());
  const pump = await world.device("pump");
  pump.connect();
  const view = () => world.gateway.tunings()[0] as TuningView;
  /** Sends a message after each of the gaps, again and again. */
  const runUntil = async (isReached: (view: TuningView) => boolean, gapsMs = [100, 900]) => {
    for (let count = 0; !isReached(view()); count += 1) {
      if (count > 5000) throw new Error(JSON.stringify(view()));
      pump.telemetry([count]);
      await world.clock.advance(gapsMs[count % gapsMs.length] ?? 0);
    }
  };
  const restart = async (more = {}) => {
    await world.settle(world.gateway.close());
    await world.open(options(more));
  };
  return { world, view, runUntil, restart };
}
const BURSTS = [50, 50, 50, 50, 1800];

test("a better value is kept and explained, a slow one is undone, and a changed rule begins again", async () => {
  const { view, runUntil, restart } = await tuned({ storeMsMax: 150 });
  await runUntil(({ trials }) => trials.length === 3, BURSTS);
  expect(view().trials.toReversed()).toMatchObject([
    {
      from: 0,
      to: 125,
      isKept: true,
      why: expect.stringMatching(/measured 6\d\d, compared with 10\d\d before/),
    },
    { from: 125, to: 250, isKept: true },
    { from: 250, to: 375, isKept: false, why: expect.stringMatching(/took 2\d\d ms .* above storeMsMax/) },
  ]);
  await runUntil(({ state }) => state === "Trying 125 instead of 250.", BURSTS);
  await restart();
  expect(view().state).toBe("Waiting, with the value 250.");
  await restart({ max: 400 });
  expect(view().state).toBe("Waiting, with the value 0.");
});

test("a kept value is undone when the load changes, and an alert stops a trial", async () => {
  const { world, view, runUntil } = await tuned({ storeMsMax: 75 });
  await runUntil(({ trials }) => trials[0]?.isKept === true, BURSTS);
  await runUntil(({ trials }) => trials.length === 2, [3, 3, 3, 3, 1988]);
  expect(view().trials[0]).toMatchObject({
    from: 0,
    to: 125,
    isKept: false,
    why: expect.stringContaining("configured value is back"),
  });
  await runUntil(({ state }) => state === "Trying 125 instead of 0.");
  world.gateway.errorMonitor.raise("test", { code: "BACKUP_FAILED", message: "A test." });
  await world.clock.advance(21_000);
  expect(view()).toMatchObject({
    state: "Paused, because the alert BACKUP_FAILED is open.",
    trials: { 0: { to: 125, isKept: false }, length: 3 },
  });
});

test("the delay is lowered for less latency, but not below the rule's bound", async () => {
  const rule = {
    setting: "store.syncDelayMs",
    min: 400,
    max: 1000,
    metric: "storeMs",
    storeMsMax: 2000,
  } as const;
  const { view, runUntil } = await tuned(rule, { syncDelayMs: 540 });
  await runUntil(({ state }) => state.startsWith("Done"), [190]);
  expect(view().state).toBe("Done: 400.");
  expect((await tuned(rule)).view().state).toMatch(/^Stopped: store.syncDelayMs is 0/);
});

test.each([
  [[{ max: 501 }], "max at most 500"],
  [[{ min: 500 }], "min must be below max"],
  [[{}, {}], "twice"],
  [[{ setting: "store.retentionMb" }], "store.syncDelayMs"],
])("the rules %j are refused", (rules, message) => {
  const gatewayTuning = rules.map((rule) => ({ ...RULE, ...rule }));
  expect(() => loadConfig(JSON.stringify({ gatewayTuning }), "test")).toThrow(message);
});
