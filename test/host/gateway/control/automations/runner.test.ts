/** What a runner stores of its triggers' memories, if their news comes out of order or too fast. */
import { expect, test } from "vitest";
import type { AlertParts } from "../../../../../host/gateway/control/alert-parts.ts";
import type { StateRecord } from "../../../../../host/gateway/control/automations/runs/records.ts";
import { Runner, type RunnerParts } from "../../../../../host/gateway/control/automations/runs/runner.ts";
import { AutomatedSite } from "../../../../support/automations/site.ts";

async function rig() {
  const site = await new AutomatedSite({}).open();
  const parts = site.node.host?.serviceOf("alerts") as AlertParts;
  const { sources } = parts;
  const written: StateRecord[] = [];
  const records = {
    mustLead: () => undefined,
    archive: async () => undefined,
    write: async (_key: string, record: StateRecord) => void written.push(structuredClone(record)),
  };
  const shared: object = { sources, records, isBrokerUp: () => true, onAlerts: () => undefined };
  const slot = { version: "1", memory: { armedMs: 0, markMs: 0 } };
  const runner = new Runner("a", "", { ...slot, more: [slot], runs: 0, alerts: {} }, shared as RunnerParts);
  runner.automation = { name: "a", steps: [{ publish: "siren" }] };
  const tell = (at: number, markMs: number, agoMs?: number): void => {
    const dueMs = sources.host.clock.wallMs() - (agoMs ?? 0);
    const firing = { dueMs, isMissed: false, values: {}, cause: `trigger ${at}`, device: "", scope: {} };
    const slots = runner.slots.with(at, { ...slot, memory: { armedMs: 0, markMs } });
    runner.tell(slots, at, agoMs === undefined ? undefined : firing);
  };
  return { site, tell, written };
}

function marksOf({ memory, more = [] }: StateRecord): readonly number[] {
  return [memory.markMs, ...more.map((one) => one.memory.markMs)];
}

test("the earlier firing runs first, and no memory is stored before its own run", async () => {
  const { site, tell, written } = await rig();
  tell(0, 1, 1000);
  tell(1, 2, 5000);
  await site.pass(1);
  const begun = written.filter(({ run }) => run?.steps[0]?.state === "begun");
  expect(begun.map((record) => [record.run?.cause, marksOf(record)])).toEqual([
    ["trigger 1", [0, 2]],
    ["trigger 0", [1, 2]],
  ]);
});

test("a full queue drops a firing with an alert, but still stores its memory", async () => {
  const { site, tell, written } = await rig();
  for (let markMs = 1; markMs < 256; markMs += 1) tell(0, markMs);
  tell(1, 7, 0);
  tell(0, 256);
  await site.pass(1);
  const last = written.at(-1) as StateRecord;
  expect([marksOf(last), last.runs]).toEqual([[256, 7], 0]);
  expect(last.alerts.problem?.cause).toContain("came faster");
});
