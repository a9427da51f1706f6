// @module-tag slow
/** `tardi test` with scenarios for a site, including the examples of the manual. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { runScenarioFiles } from "../../../../../host/simulation/tools/scenarios/scenario-files.ts";
import { ROOT } from "../../../../support/processes.ts";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-site-scenario-"));
const automations = [
  {
    name: "bell",
    device: "door",
    event: "press",
    equals: "long",
    lateSeconds: 10,
    steps: [{ device: "bell", command: "ring", args: { times: 2 } }],
  },
];
writeFileSync(join(folder, "site.yaml"), JSON.stringify({ automations }));
afterAll(() => rmSync(folder, { recursive: true }));
const PRESS = "event: { device: door, name: press, value: long }";

test("the manual's scenarios pass", async () => {
  const results = await runScenarioFiles([join(ROOT, "docs/examples/automations")], { timeout: 1 });
  expect(results.map(({ failure, error }) => failure ?? error)).toEqual([undefined, undefined]);
  expect(results.flatMap(({ warnings = [] }) => warnings).join()).not.toContain("expected no alert");
  expect(results[1]?.output).toContain("2026-03-29 06:40:00 pump set running=false");
});

test("a scenario uses this computer's time zone, and ignores links, the uplink and limits", async () => {
  vi.stubEnv("TZ", "Asia/Tokyo");
  onTestFinished(() => void vi.unstubAllEnvs());
  const settings = {
    automations: [{ name: "wake", at: ["12:05"], steps: [{ publish: "radio", payload: "on" }] }],
    serial: [{ port: join(folder, "missing"), device: "door" }],
    plain: { plugins: [{ file: join(folder, "missing.wasm"), family: "radio", filters: ["radio"] }] },
    forward: { url: "mqtt://cloud.invalid" },
    limits: { devices: 1 },
  };
  const steps = [{ delay: "10m" }, { "expect-actions": ["publish radio on"] }, { "expect-alert": "none" }];
  const file = join(folder, "linked.test.yaml");
  writeFileSync(join(folder, "linked.yaml"), JSON.stringify(settings));
  writeFileSync(file, JSON.stringify({ site: "linked.yaml", devices: { door: {}, bell: {} }, steps }));
  const [result] = await runScenarioFiles([file], { timeout: 1 });
  expect(result?.failure ?? result?.error ?? result?.output).toBe("2026-01-05 12:05:00 publish radio on");
});

test("a pump runs while any valve is open, unless its tank is dry", async () => {
  const pump = { device: "pump", state: "running" };
  const settings = {
    outputs: [{ ...pump, name: "demand", while: 'any(tag("valve").open)' }],
    interlocks: [{ ...pump, name: "dry", while: "dry" }],
  };
  const valve = { tags: ["valve"], states: { open: false } };
  const devices = { a: valve, b: valve, pump: { states: { running: false, dry: false } } };
  const story = [
    [{ a: { open: true }, b: { open: true } }, true],
    [{ a: { open: false } }, true],
    [{ pump: { dry: true } }, false],
    [{ pump: { dry: false } }, true],
    [{ b: { open: false } }, false],
  ];
  const steps = story.flatMap(([report, isOn]) => [
    { report },
    { expect: `device("pump").running == ${isOn}` },
  ]);
  const file = join(folder, "pump.test.yaml");
  writeFileSync(join(folder, "pump.yaml"), JSON.stringify(settings));
  writeFileSync(file, JSON.stringify({ site: "pump.yaml", devices, steps }));
  const [result] = await runScenarioFiles([file], { timeout: 1 });
  expect(result?.failure ?? result?.error ?? result?.output).toMatch(/^(.*\n)+.* pump set running=false$/);
  expect(result?.failure).toBeUndefined();
});

test.each([
  [
    [PRESS.replace("long", "short"), PRESS, "expect-actions: none"],
    ":6: expected the actions none, but saw bell ring times=2.",
  ],
  [["offline: bell", PRESS, "delay: 20s", "expect-alert: none"], "but saw AUTOMATION_FAILED"],
  [['expect: device("door").open'], 'but device("door").open is false'],
  [["expect-alert: SMOKE"], "expected the alert SMOKE, but saw none"],
  [["report: { door: { opn: true } }"], ":4: door has no metric or state opn"],
  [["offline: gate"], "gate is not listed"],
  [["wait: 1s"], 'no key "wait"'],
])("the steps %j fail with their line and cause", async (steps, message) => {
  const file = join(folder, "a.test.yaml");
  const head =
    "site: site.yaml\ndevices: { door: { states: { open: false } }, bell: { commands: [ring] } }\nsteps:";
  writeFileSync(file, [head, ...steps].join("\n  - "));
  const [result] = await runScenarioFiles([file], { timeout: 1 });
  expect(result?.failure ?? result?.error).toContain(message);
});
