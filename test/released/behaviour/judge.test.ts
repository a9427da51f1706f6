import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { type Correction, judge, TOLERANCE_MS } from "./judge.ts";
import { drawStory } from "./story.ts";
import type { Trace, TraceEntry } from "./trace.ts";

const story = drawStory(15);

function command(what: string, atMs: number): TraceEntry {
  return { kind: "action", device: "plug", subject: "command", what, atMs };
}

function differences(older: Trace, newer: Trace, corrections: readonly Correction[] = []): readonly string[] {
  return judge({ story, older, newer }, corrections).map(({ only, what }) => `${only} ${what}`);
}

test("an action may move within the tolerance, but not be missing, later or in another order", () => {
  const [on, off] = [command("ON", 0), command("OFF", 1)];
  expect(differences([on], [command("ON", TOLERANCE_MS)])).toEqual([]);
  expect(differences([on], [command("ON", TOLERANCE_MS + 1)])).toEqual(["older ON", "newer ON"]);
  expect(differences([on, off], [off])).toEqual(["older ON"]);
  expect(differences([on], [{ ...on, device: "pump" }])).toEqual(["older ON", "newer ON"]);
  expect(differences([on, off], [command("OFF", 0), command("ON", 1)])).not.toEqual([]);
});

test("a correction hides only the differences that it matches", () => {
  const stop: Correction = { why: "The plug stayed on.", matches: ({ what }) => what === "OFF" };
  expect(differences([], [command("ON", 0), command("OFF", 1)], [stop])).toEqual(["newer ON"]);
});

test("a seed always gives the same story, with valid settings", () => {
  expect(drawStory(15)).toEqual(story);
  for (const seed of [1, 3, 4, 5, 15]) {
    const text = JSON.stringify(drawStory(seed).settings);
    expect(loadConfig(text, "tardigrade.yaml", {})).toHaveProperty("interlocks");
  }
});
