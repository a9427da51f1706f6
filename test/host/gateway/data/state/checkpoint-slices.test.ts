// @module-tag slow
/** What may happen in the turns between the slices of a checkpoint. */
import { expect, test } from "vitest";
import type { Positioned } from "../../../../../host/gateway/data/state/apply-message.ts";
import { DerivedState } from "../../../../../host/gateway/data/state/derived-state.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { SimulatedState } from "../../../../../host/simulation/machine/state.ts";
import { SLICE_STEPS } from "../../../../../host/store/checkpointed-state.ts";
import { eraseRange } from "../../../../../host/store/history/erase.ts";
import { beginFiles, notePacked } from "../../../../../host/store/history/format.ts";
import { History } from "../../../../../host/store/history/history.ts";
import { mergeAll } from "../../../../../host/store/history/merge.ts";
import { RecentReadings } from "../../../../../host/store/history/recent.ts";
import { FakeClock, range } from "../../../../support/small-fakes.ts";

const T = Date.UTC(2027, 0, 1);
const DEVICES = range(SLICE_STEPS + 10).map((at) => `d${at}`);
/** Neither its row nor its block is in the first slice. */
const LAST = DEVICES.at(-1) as string;
const ALWAYS = { fromMs: 0, toMs: 2 * T };
const APP = { app: "a", version: "1", board: "b", capabilities: 0, reason: 0, commands: [] };
const hello = (session: number) => ({
  type: "hello",
  hello: { ...APP, kind: "hello", boot: 1, session, uptimeUs: session, metrics: [{ name: "t", unit: "" }] },
  boot: 1,
  seq: 0,
  replaced: false,
  gaps: [],
});
const reading = (seq: number) => ({
  type: "message",
  message: {
    kind: "telemetry",
    boot: 1,
    seq,
    uptimeUs: seq * 1e6,
    readings: [{ metric: 0, offsetUs: 0, value: seq }],
  },
});
const report = (value: string) => ({
  type: "message",
  message: { kind: "shadow", role: 1, version: 0, entries: [{ key: "s", value }] },
});
const seen = ({ state, rows }: DerivedState) => ({
  seq: rows.get(LAST)?.seq,
  values: new History().raw(state, { device: LAST, metric: "t", ...ALWAYS }).points.map(({ value }) => value),
});

/** Each device's first reading is saved, and its second is not. `between` runs in the next first pause. */
async function fleet() {
  const clock = new FakeClock(T);
  const disk = new SimulatedState({ clock, random: seededRandom(1) });
  const store = disk.mount();
  const between: (() => unknown)[] = [];
  const pause = async () => void between.shift()?.();
  const start = () => {
    const recent = new RecentReadings();
    const started = new DerivedState({
      store,
      history: new History(),
      recent,
      clock,
      pause,
      duplicatesOf: () => 0,
    });
    started.load();
    return started;
  };
  await store.transaction((transaction) => {
    notePacked(transaction, "");
    beginFiles(transaction, 0);
  });
  const derived = start();
  const apply = (body: object, devices = [LAST]) =>
    derived.apply(
      devices.map(
        (device, at) =>
          ({ device, stamp: 1n, wallMs: T, body, offset: derived.applied + 1 + at }) as Positioned,
      ),
    );
  for (const body of [hello(1), reading(1)]) apply(body, DEVICES);
  await derived.state.checkpoint();
  apply(reading(2), DEVICES);
  return { derived, disk, start, apply, between };
}

test("a reading between two slices shows at once, and belongs to the next checkpoint", async () => {
  const { derived, start, apply, between } = await fleet();
  const { applied } = derived;
  const answers: unknown[] = [];
  between.push(() => answers.push(apply(reading(3)) && seen(derived), seen(start())));
  await derived.state.checkpoint();
  // The second answer is that of a start after a crash in that turn.
  expect(answers).toEqual([
    { seq: 3, values: [1, 2, 3] },
    { seq: 1, values: [1] },
  ]);
  expect([start().applied, seen(start())]).toEqual([applied, { seq: 2, values: [1, 2] }]);
  await derived.state.checkpoint();
  expect(seen(start())).toEqual({ seq: 3, values: [1, 2, 3] });
});

test("a deletion between two slices also takes the readings that are being saved", async () => {
  const { derived, start, between } = await fleet();
  between.push(() =>
    derived.state.derive((transaction) => {
      derived.recent.merge(transaction, LAST);
      eraseRange(transaction, `${LAST}/t`, ALWAYS);
    }),
  );
  await derived.state.checkpoint();
  expect([seen(derived).values, seen(start()).values]).toEqual([[], [1, 2]]);
  await derived.state.checkpoint();
  expect(seen(start()).values).toEqual([]);
});

test("a merge and a stop that begin between two slices wait, and lose nothing", async () => {
  const { derived, start, apply, between } = await fleet();
  const begun: Promise<void>[] = [];
  between.push(() => {
    apply(reading(3));
    begun.push(mergeAll(derived.state), derived.state.checkpoint());
  });
  await derived.state.checkpoint();
  await Promise.all(begun);
  expect(seen(start())).toEqual({ seq: 3, values: [1, 2, 3] });
});

test("after a failed write, the next checkpoint saves both what it had and what came meanwhile", async () => {
  const { derived, disk, start, apply, between } = await fleet();
  between.push(() => apply(reading(3)));
  disk.failTransactions();
  await expect(derived.state.checkpoint()).rejects.toMatchObject({ code: "DISK_FULL" });
  expect([seen(derived).values, seen(start()).values]).toEqual([[1, 2, 3], [1]]);
  await derived.state.checkpoint();
  expect([seen(start()).values, start().rows]).toEqual([[1, 2, 3], derived.rows]);
});

test("a saved row is the one in memory, also after changes in place", async () => {
  const { derived, start, apply } = await fleet();
  const edit = { type: "edit", edit: { place: "p" } };
  for (const body of [reading(5), hello(2), report("on"), report("off"), reading(3), edit, reading(6)]) {
    apply(body);
    await derived.state.checkpoint();
    expect(start().rows.get(LAST)).toEqual(derived.rows.get(LAST));
  }
});
