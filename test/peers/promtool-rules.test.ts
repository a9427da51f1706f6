// @needs prometheus
/** Prometheus fires at the same times as the gateway does, for threshold rules with a duration. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { scratchFolder } from "../support/command-line.ts";
import { gatewayStage, play, STEP_MS, scenarioOf } from "../support/gateway/rule-scenarios.ts";
import { run } from "../support/processes.ts";
import { seedsByTier } from "../support/tier.ts";

const folder = scratchFolder();
const SEEDS = seedsByTier({ short: 1, hunt: 50 });
/** Prometheus must also evaluate between two readings, where a duration may run out. */
const EVERY_MS = 15_000;
const CALM_MS = 300_000;

test.each(SEEDS)(
  "promtool test rules accepts the alerts of a gateway that restarts, seed %i",
  async (seed) => {
    const random = seededRandom(seed);
    const rules = Array.from({ length: 6 }, (_, at) => ({
      name: `r${at}`,
      metric: "level",
      above: 1 + random.below(10),
      below: random.chance(0.5) ? -1 : -9,
      forSeconds: 15 * random.below(1 + 8 * at),
    }));
    const { steps } = scenarioOf(seed, 160);
    const stage = await gatewayStage(rules);
    const startMs = await play(stage, { rules, steps }, ["restart", "edit"], random);
    const alerts = stage
      .gateway()
      .alerts()
      .filter(({ code }) => code === "THRESHOLD");
    expect(alerts.length).toBeGreaterThan(0);
    const expected = rules.flatMap(({ name, forSeconds }) =>
      Array.from({ length: (steps.length * STEP_MS) / EVERY_MS }, (_, at) => {
        const atMs = startMs + at * EVERY_MS;
        const isFiring = alerts.some(
          ({ id, sinceMs = 0, endedMs = 0 }) =>
            id.startsWith(`rule ${name} `) &&
            sinceMs + forSeconds * 1000 <= atMs &&
            atMs < endedMs + CALM_MS - EVERY_MS,
        );
        return { eval_time: `${at * EVERY_MS}ms`, alertname: name, exp_alerts: isFiring ? [{}] : [] };
      }),
    );
    // Prometheus looks at a relapse before it ends an alert, so it must end one evaluation earlier.
    const theirs = rules.map(({ name, above, below, forSeconds }) => ({
      alert: name,
      expr: `level > ${above} or level < ${below}`,
      for: `${forSeconds}s`,
      keep_firing_for: `${CALM_MS - EVERY_MS}ms`,
    }));
    const series = { series: "level", values: steps.map(({ level = "_" }) => level).join(" ") };
    const tests = [{ interval: `${STEP_MS}ms`, input_series: [series], alert_rule_test: expected }];
    const [ruleFile, testFile] = [join(folder, "rules.yaml"), join(folder, "test.yaml")];
    writeFileSync(ruleFile, JSON.stringify({ groups: [{ name: "all", rules: theirs }] }));
    writeFileSync(
      testFile,
      JSON.stringify({ rule_files: [ruleFile], evaluation_interval: `${EVERY_MS}ms`, tests }),
    );
    const { code, stdout, stderr } = await run("promtool", ["test", "rules", testFile]);
    expect({ code, output: `${stdout}${stderr}`.slice(0, 1500) }).toEqual({
      code: 0,
      output: expect.stringContaining("SUCCESS"),
    });
  },
);
