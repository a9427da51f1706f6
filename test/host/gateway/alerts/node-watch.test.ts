/** What the leader finds out about other nodes: a wrong clock, and a replica that does not catch up. */
import { expect, test } from "vitest";
import { Findings } from "../../../../host/gateway/alerts/findings.ts";
import { nodesWatch } from "../../../../host/gateway/alerts/watches/nodes.ts";
import type { WatchParts } from "../../../../host/gateway/alerts/watches/watch.ts";
import { WriteBehind } from "../../../../host/gateway/alerts/write-behind.ts";
import type { Records } from "../../../../host/model/alerts/records.ts";
import { MINUTE } from "../../../support/gateway/alert-rig.ts";

const LOOK_MS = 10_000;

/** The watch of the node attic, which leads a site whose store always answers. */
function leader(copies?: object) {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs, wallMs: () => Date.UTC(2026, 0, 1) + nowMs };
  const tables = { clocks: new Map(), conditions: new Map(), rulebooks: new Map() };
  const records = {
    isLoaded: true,
    all: (table: keyof typeof tables) => tables[table],
    write: async (table: keyof typeof tables, key: string, value: unknown) =>
      value === undefined ? tables[table].delete(key) : tables[table].set(key, value),
  } as unknown as Records;
  const conditions = new WriteBehind(records, "conditions");
  const host = { clock, copies, row: () => undefined, ownership: { state: () => undefined } };
  const watch = nodesWatch({
    host,
    findings: new Findings(host as unknown as WatchParts["host"], conditions, "attic"),
    alerting: { leads: true, own: { conditions }, site: { records } },
    site: { gateway: "attic", store: { get: async () => undefined }, boxes: async () => [] },
  } as unknown as WatchParts);
  /** Lets time pass while other nodes report their clocks, and returns every finding that was seen. */
  return async (minutes: number, aheadMs: Record<string, number> = {}, lookMs = LOOK_MS) => {
    const seen = new Set<string>();
    for (const endMs = nowMs + minutes * MINUTE; nowMs < endMs; nowMs += lookMs) {
      if (nowMs % (2 * MINUTE) === 0)
        for (const [node, ms] of Object.entries(aheadMs)) tables.clocks.set(node, clock.wallMs() + ms);
      watch.look([], []);
      for (const { code, summary } of conditions.all().values()) seen.add(`${code} ${summary}`);
      await new Promise(setImmediate);
    }
    return [...seen];
  };
}

test.each([
  [{ barn: 10 * MINUTE, cellar: 0 }, /^CLOCK_OFF The clock of node barn is 10 min.* ahead$/],
  [{ barn: -10 * MINUTE }, /^CLOCK_OFF The clock of node barn is 10 min.* behind$/],
])("without copied logs, the clocks %o raise an alert until they are set", async (aheadMs, alert) => {
  const pass = leader();
  expect(await pass(6, aheadMs)).toEqual([expect.stringMatching(alert)]);
  await pass(4, { ...aheadMs, barn: 0 });
  expect(await pass(2, { ...aheadMs, barn: 0 })).toEqual([]);
});

test("a small difference, one late report and a silent node are not wrong clocks", async () => {
  const pass = leader();
  expect(await pass(10, { barn: 0, cellar: 50_000 })).toEqual([]);
  expect(await pass(2, { barn: -90_000, cellar: 0 })).toEqual([]);
  expect(await pass(20, { cellar: 0 })).toEqual([]);
});

test("a node whose timers were held up does not think that it has lost its majority", async () => {
  expect(await leader()(30, {}, 15 * MINUTE)).toEqual([]);
});

test("a replica raises an alert when it has not caught up at all for ten minutes", async () => {
  const barn = { gateway: "barn", isHeard: true, behindBytes: 9e6 };
  const pass = leader({ peers: [barn] });
  expect(await pass(9)).toEqual([]);
  barn.behindBytes = 8e6;
  expect(await pass(9)).toEqual([]);
  expect(await pass(2)).toEqual([expect.stringMatching(/^COPY_BEHIND .* barn is 8.* MB behind/)]);
  barn.behindBytes = 1000;
  expect(await pass(1)).toEqual([]);
});
