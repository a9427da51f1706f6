import { expect, test } from "vitest";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { SimulatedState } from "../../../host/simulation/machine/state.ts";
import { CheckpointedState } from "../../../host/store/checkpointed-state.ts";
import type { StateReader } from "../../../host/store/state-store.ts";

function rig() {
  const disk = new SimulatedState({ clock: new SimulatedClock(), random: seededRandom(1) });
  const below = disk.mount();
  let saves = 0;
  const state = new CheckpointedState(below, {
    get: () => undefined,
    setAside: () => [(transaction) => transaction.put("saves", Uint8Array.of(++saves))],
  });
  state.derive((transaction) => transaction.put("derived", Uint8Array.of(1)));
  return { disk, below, state };
}

const all = (reader: StateReader) =>
  Object.fromEntries(Array.from(reader.range({ from: "a", to: "z" }), ([key, value]) => [key, value[0]]));

test("a transaction passes derived changes, unless it changes one of their keys", async () => {
  const { below, state } = rig();
  await state.transaction((transaction) => transaction.put("own", Uint8Array.of(2)));
  expect([all(below), all(state)]).toEqual([{ own: 2 }, { derived: 1, own: 2 }]);
  await state.transaction((transaction) => transaction.put("derived", Uint8Array.of(3)));
  expect(all(below)).toEqual({ derived: 3, own: 2, saves: 1 });
});

test("a checkpoint that the disk refuses stays visible, and the next one saves it", async () => {
  const { disk, below, state } = rig();
  disk.failTransactions();
  await expect(state.checkpoint()).rejects.toMatchObject({ code: "DISK_FULL" });
  expect([all(below), all(state)]).toEqual([{}, { derived: 1, saves: 1 }]);
  await state.checkpoint();
  expect(all(below)).toEqual({ derived: 1, saves: 2 });
});

test("nothing derived is saved after deriving has failed half-way", async () => {
  const { below, state } = rig();
  expect(() => state.derive(() => JSON.parse("{"))).toThrow(SyntaxError);
  await expect(state.checkpoint()).rejects.toThrow(SyntaxError);
  expect(all(below)).toEqual({});
});
