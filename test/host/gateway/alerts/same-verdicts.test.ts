// @module-tag slow
/** Generated rules and series give the same alerts, whatever happens to the gateway meanwhile. */
import { expect, test } from "vitest";
import type { AlertView } from "../../../../host/model/service/alerts.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import {
  gatewayStage,
  play,
  STEP_MS,
  type Stage,
  scenarioOf,
  siteStage,
  type Trouble,
} from "../../../support/gateway/rule-scenarios.ts";
import { IS_HUNT, seedsByTier } from "../../../support/tier.ts";

const isOfRule = ({ id }: AlertView): boolean => /^(rule|state|event) /.test(id);

async function outcomeOf(open: typeof gatewayStage, seed: number, troubles: readonly Trouble[]) {
  const scenario = scenarioOf(seed, 140);
  const stage = await open(scenario.rules);
  const startMs = await play(stage, scenario, troubles, seededRandom(seed).fork("troubles"));
  const stepOf = (ms = Number.NaN): number => Math.round((ms - startMs) / STEP_MS);
  const nameOf = ({ id, sinceMs }: AlertView): string => `${id.split(" ")[1]} from ${stepOf(sinceMs)}`;
  let alerts = stage.gateway().alerts().filter(isOfRule).reverse();
  // While data is missing, the last value holds. An alert may then be withdrawn, or end and be raised again.
  if (troubles.includes("late")) {
    const upheld = alerts.filter(({ summary }) => !summary?.startsWith("Later data"));
    alerts = [...new Map(upheld.map((alert) => [nameOf(alert), alert])).values()];
  }
  const sent = new Set(stage.sent.map(({ alert }) => `${alert.id} ${alert.raisedMs}`));
  expect(alerts.filter(({ id, raisedMs }) => !sent.has(`${id} ${raisedMs}`))).toEqual([]);
  const lineOf = (alert: AlertView): string =>
    `${nameOf(alert)} to ${stepOf(alert.endedMs)}: ${alert.code === "STATE" ? "" : alert.summary}`;
  return { stage, alerts, lines: alerts.map(lineOf).sort() };
}

async function expectSamePreviews(
  { gateway, clock, settings }: Stage,
  alerts: readonly AlertView[],
): Promise<void> {
  for (const { name, ...rule } of settings.rules) {
    const [{ count, newest }] = await Promise.all([gateway().previewRule(rule), clock.advance(1)]);
    const raised = alerts.filter(({ id }) => id.split(" ")[1] === name).reverse();
    const spanOf = ({ sinceMs, endedMs }: Pick<AlertView, "sinceMs" | "endedMs">) => [name, sinceMs, endedMs];
    expect([count, newest.map(spanOf)]).toEqual([raised.length, raised.slice(0, 10).map(spanOf)]);
  }
}

// With seed 88, a backlog reaches further back than the replay after a restart.
test.each(seedsByTier({ short: [88], hunt: 12 }))(
  "restarts, edits and late data change nothing, seed %i",
  async (seed) => {
    const calm = await outcomeOf(gatewayStage, seed, []);
    expect(calm.lines.length).toBeGreaterThan(3);
    await expectSamePreviews(calm.stage, calm.alerts);
    for (const late of [[], ["late"]] as const)
      expect(
        (await outcomeOf(gatewayStage, seed, ["restart", "edit", "update", ...late])).lines,
        `${late}`,
      ).toEqual(calm.lines);
  },
);

test.runIf(IS_HUNT).each(seedsByTier({ short: 1, hunt: 3 }))(
  "failovers change nothing, seed %i",
  { timeout: 600_000 },
  async (seed) => {
    const calm = await outcomeOf(gatewayStage, seed, []);
    const late = seed % 2 === 0 ? (["late"] as const) : [];
    expect((await outcomeOf(siteStage, seed, ["restart", "edit", ...late])).lines).toEqual(calm.lines);
  },
);
