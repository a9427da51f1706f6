/** A pause follows its automation through a change of name. */
import { expect, test } from "vitest";
import { pausesOf } from "../../../../../host/gateway/control/automations/pauses.ts";
import type { Automation } from "../../../../../host/model/service/automations.ts";
import { ON, rig } from "../../../../support/outputs/plug-rig.ts";

const on = (name: string, device: string): Automation => ({
  name,
  when: "true",
  steps: [{ device, set: { power: true } }, { notify: "Done" }],
});
const BEFORE = [on("water", "pump"), on("flush", "pump"), on("light", "lamp")];
const RECORD = pausesOf(undefined, BEFORE, { name: "water", isPaused: true }).text;
const pausedAmong = (record: string, automations: readonly Automation[]) =>
  automations.map(({ name }) => name).filter((name) => pausesOf(record, automations).names.has(name));

test.each([
  ["a new name", [on("stop", "pump"), ...BEFORE.slice(1)], ["stop"]],
  ["a further automation for its device", [...BEFORE, on("rinse", "pump")], ["water"]],
  ["its removal beside a new automation for another device", [...BEFORE.slice(1), on("fan", "fan")], []],
  ["a new name for another automation", [BEFORE[0] as Automation, on("rinse", "pump")], ["water"]],
])("after %s, the right automations are paused", (_, automations, paused) => {
  expect(pausedAmong(RECORD, automations)).toEqual(paused);
});

test("an automation that is added long after the removal of a paused one runs", () => {
  const record = pausesOf(RECORD, BEFORE.slice(1)).text;
  expect(pausedAmong(record, [...BEFORE.slice(1), on("rinse", "pump")])).toEqual([]);
});

test("a record of version 0.5.0 keeps its pauses, and a record without pauses is empty", () => {
  expect(pausedAmong('["water"]', BEFORE)).toEqual(["water"]);
  expect(pausesOf(RECORD, BEFORE, { name: "water", isPaused: false }).text).toBe("[]");
});

test("a renamed automation starts no pump, also after a restart, until it is resumed", async () => {
  const entry = { name: "a", device: "room", when: "wet", steps: [ON] };
  const { site, plug, wet } = await rig({ automations: [entry] });
  await site.settle(site.request("automation/pause", { name: "a", isPaused: true }));
  await site.configure({ automations: [{ ...entry, name: "b" }] });
  await site.pass(15);
  await wet(true);
  await wet(false);
  site.inject("crash", { at: site.node, for: "5s" });
  await site.pass(40);
  await wet(true);
  await wet(false);
  expect(plug.isOn).toBe(false);
  await site.settle(site.request("automation/pause", { name: "b", isPaused: false }));
  await wet(true, 5);
  expect(plug.isOn).toBe(true);
});

test("an automation whose name begins with the word targets can be paused", () => {
  const automations = [{ name: "targets reached", device: "pump", steps: [] }];
  const { text } = pausesOf('["targets reached"]', automations);
  expect([...pausesOf(text, automations).names]).toEqual(["targets reached"]);
});
