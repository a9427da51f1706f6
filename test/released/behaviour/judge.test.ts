import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { HOUR } from "./cast.ts";
import { CORRECTIONS } from "./corrections.ts";
import { judge, TOLERANCE_MS } from "./judge.ts";
import { drawStory } from "./story.ts";
import type { Trace, TraceEntry } from "./trace.ts";

const drawn = drawStory(15, "0.4.0");
const rule = { name: "rule-1", device: "meter", when: 'movingMax(power, "24h") < 100', forSeconds: 0 };
const story = {
  ...drawn,
  settings: { ...drawn.settings, alerts: { rules: [{ ...rule, severity: "critical" }] } },
};

function command(what: string, atMs: number): TraceEntry {
  return { kind: "action", device: "plug", subject: "command", what, atMs };
}

function alert(subject: string, severity: string, atMs: number): TraceEntry {
  return { kind: "alert", device: "meter", subject, what: `opens as ${severity}`, atMs };
}

function differences(older: Trace, newer: Trace): readonly string[] {
  return judge({ story, older, newer }, CORRECTIONS).map(({ only, what }) => `${only} ${what}`);
}

test("an action may move within the tolerance, but not be missing, later or in another order", () => {
  const [on, off] = [command("ON", 0), command("OFF", 1)];
  expect(differences([on], [command("ON", TOLERANCE_MS)])).toEqual([]);
  expect(differences([on], [command("ON", TOLERANCE_MS + 1)])).toEqual(["older ON", "newer ON"]);
  expect(differences([on, off], [off])).toEqual(["older ON"]);
  expect(differences([on], [{ ...on, device: "pump" }])).toEqual(["older ON", "newer ON"]);
  expect(differences([on, off], [command("OFF", 0), command("ON", 1)])).not.toEqual([]);
});

test("a window's alert may be missing only while the window fills", () => {
  const early = alert("CONDITION rule-1", "critical", HOUR);
  expect(differences([early, { ...early, what: "closes", atMs: 2 * HOUR }], [])).toEqual([]);
  expect(differences([early], [{ ...early, atMs: 19.2 * HOUR }])).toEqual([]);
  expect(differences([early], [])).toHaveLength(1);
  expect(differences([alert("CONDITION rule-1", "critical", 30 * HOUR)], [])).toHaveLength(1);
});

test("a silent device's alert may be more severe, but not missing, later or milder", () => {
  const [error, critical] = [alert("DEVICE_SILENT", "error", 0), alert("DEVICE_SILENT", "critical", 0)];
  expect(differences([error], [critical])).toEqual([]);
  expect(differences([error], [])).toHaveLength(1);
  expect(differences([error], [{ ...critical, atMs: HOUR }])).toHaveLength(2);
  expect(differences([critical], [error])).toHaveLength(2);
});

test("a seed always gives the same story, with valid settings that the older version knows", () => {
  expect(drawStory(15, "0.4.0")).toEqual(drawn);
  expect(drawn.settings).not.toHaveProperty("interlocks");
  for (const seed of [1, 3, 4, 5, 15]) {
    const text = JSON.stringify(drawStory(seed, "0.5.0").settings);
    expect(loadConfig(text, "tardigrade.yaml", {})).toHaveProperty("interlocks");
  }
});
