/** While the history awaits its check after a crash, a query waits or fails, and the rest of the gateway goes on. */
import { expect, test, vi } from "vitest";
import { DEADLINE_MS } from "../../../../host/model/long-reads.ts";
import { historyDamaged } from "../../../../host/store/history/damage.ts";
import { alertRig } from "../../../support/gateway/alert-rig.ts";

const RANGE = { device: "one", fromMs: 0, toMs: 8e15, limit: 10 };
const QUERY = { ...RANGE, metric: "temperature", resolution: "raw" } as const;

async function openUnchecked() {
  const ended = Promise.withResolvers<void>();
  const historyCheck = { isOpen: true, finish: vi.fn(() => ended.promise) };
  const rules = [{ name: "warm", metric: "temperature", above: 8, forSeconds: 0 }];
  const rig = await alertRig({ rules }, { historyCheck });
  await rig.device("one", { value: () => 9 });
  const entries = [{ key: "door", value: true }];
  await rig.pass(1000);
  rig.world.devices.get("one")?.model.raw({ kind: "shadow", role: 1, version: 0, entries });
  await rig.pass(25_000);
  const { gateway } = rig.world;
  const outcomes: unknown[] = [];
  const ask = (signal?: AbortSignal): void => {
    for (const read of [
      gateway.readHistory(QUERY, { signal }).then(({ points }) => points.length > 0),
      gateway
        .readStateHistory({ ...RANGE, state: "door" }, { signal })
        .then(({ changes }) => changes.length > 0),
    ])
      void read.catch(({ code }) => code).then((outcome) => outcomes.push(outcome));
  };
  return { ...rig, gateway, historyCheck, ended, outcomes, ask };
}

test("queries wait for the check and bring it forward, and alerts do not wait", async () => {
  const { phone, pass, historyCheck, ended, outcomes, ask } = await openUnchecked();
  await pass(60_000);
  expect([phone.got.length, historyCheck.finish.mock.calls]).toEqual([1, []]);
  ask();
  await pass(5000);
  expect([outcomes, historyCheck.finish.mock.calls.length]).toEqual([[], 2]);
  historyCheck.isOpen = false;
  ended.resolve();
  await pass(1000);
  expect(outcomes).toEqual([true, true]);
});

test("a query that cannot wait fails until the check has ended", async () => {
  const { gateway, historyCheck } = await openUnchecked();
  const reads = [
    () => gateway.history(QUERY),
    () => gateway.historyPage(QUERY),
    () => gateway.stateHistory({ ...RANGE, state: "door" }),
  ];
  for (const read of reads) expect(read).toThrow("still checking its history");
  historyCheck.isOpen = false;
  for (const read of reads) expect(read).not.toThrow();
});

test.each(["STATE_CORRUPT", "TIMED_OUT", "LINK_DOWN"])("a waiting query can end with %s", async (code) => {
  const { pass, ended, outcomes, ask } = await openUnchecked();
  const leaving = new AbortController();
  ask(leaving.signal);
  if (code === "STATE_CORRUPT") ended.reject(historyDamaged("a page is lost"));
  if (code === "LINK_DOWN") leaving.abort({ code });
  await pass(code === "TIMED_OUT" ? DEADLINE_MS + 1 : 1);
  expect(outcomes).toEqual([code, code]);
});
