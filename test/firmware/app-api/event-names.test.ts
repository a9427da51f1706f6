// @module-tag slow
/** An app lists the events that it can send, so that a rule for a misspelt one does not pass for a guard. */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createSimulation } from "../../../host/exports/testing.ts";
import type { AlertView } from "../../../host/model/service/alerts.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const write = appWriter();
const EVENTS = ["pump-dry", "PUMP_DRY", "pump-dyr", "door-open", "door-shut", "tank-2-full", "tank-2-empty"];
const SENDS = `import { event as tell, every, state } from "tardigrade/app";
const count = state("count", 0);
export function setup() {
  every(3_600_000, () => {
    tell("pump-dry");
    tell(count.value > 1 ? "door-open" : "door-shut");
    tell(\`tank-\${count.value}-full\`);
  });
}`;

test.each([
  ["spells its events out", SENDS, ["events", "shadow"], ["pump-dyr", "tank-2-empty"]],
  ["computes a name", SENDS.replace('"pump-dry"', "String(count.value)"), ["events", "shadow"], []],
  ["lacks the capability", "export function setup() {}", [], EVENTS],
])("an app that %s", { timeout: 120_000 }, async (_, source, capabilities, idle) => {
  const app = write([source], { language: "typescript", capabilities });
  const rules = EVENTS.map((event, at) => ({ name: `rule ${at}`, event }));
  const automations = [0, 2].map((at) => ({
    name: `run-${at}`,
    device: "one",
    event: EVENTS[at],
    steps: [{ notify: "Dry" }],
  }));
  const file = join(dirname(app), "site.yaml");
  writeFileSync(file, JSON.stringify({ site: "farm", alerts: { rules }, automations }));
  const simulation = createSimulation();
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite(file);
  await site.addBoard("one", app);
  await simulation.pass("12m");
  const alerts = (await site.request("alerts", {})) as readonly AlertView[];
  const found = alerts.filter(({ code }) => code === "RULE_IDLE");
  const eventsOf = (kind: string) =>
    found.flatMap(({ id }) => (id.includes(kind) ? EVENTS[Number(id.at(-1))] : [])).sort();
  expect(eventsOf("rule ")).toEqual(idle.toSorted());
  expect(eventsOf("run-")).toEqual(idle.filter((event) => /^pump-/.test(event)));
  if (source === SENDS) expect(found.map(({ cause }) => cause).join()).toContain('did you mean "pump-dry"?');
});
