import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { HOUR } from "./cast.ts";
import { CORRECTIONS } from "./corrections.ts";
import { judge, TOLERANCE_MS } from "./judge.ts";
import { drawStory } from "./story.ts";
import type { Trace, TraceEntry } from "./trace.ts";

const drawn = drawStory(15, "0.4.0");
const interlocks = [{ name: "interlock-1", while: 'device("door").occupancy' }];
const story = { ...drawn, settings: { ...drawn.settings, interlocks } };

function command(what: string, atMs: number): TraceEntry {
  return { kind: "action", device: "plug", subject: "command", what, atMs };
}

function alert(subject: string, severity: string, atMs: number): TraceEntry {
  return { kind: "alert", device: "door", subject, what: `opens as ${severity}`, atMs };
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

test("the alert about an interlock's input may be a warning now, but not missing, new, later or milder", () => {
  const [info, warning] = [alert("INPUT_UNCONFIRMED", "info", 0), alert("INPUT_UNCONFIRMED", "warning", 0)];
  expect(differences([info], [warning])).toEqual([]);
  expect(differences([info], [])).toHaveLength(1);
  expect(differences([], [warning])).toHaveLength(1);
  expect(differences([info], [{ ...warning, atMs: HOUR }])).toHaveLength(2);
  expect(differences([warning], [info])).toHaveLength(2);
  expect(differences([{ ...info, device: "room" }], [{ ...warning, device: "room" }])).toHaveLength(2);
});

test("the bridge may be a new device, but may raise no alert", () => {
  const silent = { ...alert("DEVICE_SILENT", "warning", 0), device: "zigbee2mqtt-bridge" };
  expect(differences([], [{ ...silent, kind: "answer", subject: "state", what: "online" }])).toEqual([]);
  expect(differences([], [silent])).toHaveLength(1);
});

test("a seed always gives the same story, with valid settings that the older version knows", () => {
  expect(drawStory(15, "0.4.0")).toEqual(drawn);
  expect(drawn.settings).not.toHaveProperty("interlocks");
  for (const seed of [1, 3, 4, 5, 15]) {
    const text = JSON.stringify(drawStory(seed, "0.5.0").settings);
    expect(loadConfig(text, "tardigrade.yaml", {})).toHaveProperty("interlocks");
  }
});
