/** The steps in which one day's file is written, replaced, repaired and deleted. */
import { expect, test, vi } from "vitest";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { SimulatedState } from "../../../../host/simulation/machine/state.ts";
import { HistoryFiles } from "../../../../host/store/files/history-files.ts";
import { encodeChunk } from "../../../../host/store/history/chunk.ts";
import { fileOf, keysOf, nameOf } from "../../../../host/store/history/periods.ts";

const period = "r/000001";
const keyOf = (device: string): string => `${keysOf(period).from}${device}/t/0`;
const nameAt = (generation: number): string => nameOf({ period, generation });
const CHUNK = encodeChunk([{ at: 0, value: 1 }], { clock: 7, burst: 0 });

/** The day has one chunk of the device "a", which is already in the first file. */
async function filedDay(seed = 1) {
  const random = seededRandom(seed);
  const disk = new SimulatedDisk({ random });
  const state = new SimulatedState({ random, clock: new SimulatedClock() });
  const start = () => new HistoryFiles(state.mount(), disk.mount());
  const files = start();
  const add = (device: string, chunk = CHUNK) =>
    files.store.transaction((one) => one.put(keyOf(device), chunk));
  await add("a");
  await files.write(period, 5);
  await files.database.flush();
  const powerCut = () => {
    disk.powerCut();
    state.crash(false);
    return start();
  };
  const names = async () => (await disk.list("history")).toSorted();
  return { files, disk, add, names, powerCut, first: fileOf(files.database, period) ?? expect.unreachable() };
}

const keysIn = (store: HistoryFiles["database"]) => Array.from(store.range(keysOf(period)), ([key]) => key);

test("a written day leaves the database, and its file knows its clocks", async () => {
  const { files, names, first } = await filedDay();
  expect(first).toMatchObject({ generation: 1, clocks: [7], writtenMs: 5 });
  expect([keysIn(files.database), keysIn(files.store)]).toEqual([[], [keyOf("a")]]);
  expect(await names()).toEqual([nameAt(1)]);
  expect(files.store.writing).toBeUndefined();
});

test("a power cut after a file was replaced loses no chunk, and brings no old file back", async () => {
  for (let seed = 1; seed <= 10; seed += 1) {
    const { files, add, names, powerCut } = await filedDay(seed);
    await add("b");
    await files.write(period, 6);
    expect(keysIn(powerCut().store), `seed ${seed}`).toEqual([keyOf("a"), keyOf("b")]);
    expect(await names(), `seed ${seed}`).toEqual([nameAt(2)]);
  }
});

test("a pause that rejects, or a damaged chunk, ends the work and leaves no draft", async () => {
  const { files, add, names } = await filedDay();
  await expect(files.write(period, 6, () => Promise.reject(new Error("Stop.")))).rejects.toThrow("Stop.");
  await add("b", CHUNK.slice(1));
  await expect(files.write(period, 6)).rejects.toThrow("fail their checksum");
  expect(await names()).toEqual([nameAt(1)]);
});

test("a day whose chunks were all deleted has no file", async () => {
  const { files, names } = await filedDay();
  await files.store.transaction((one) => one.delete(keyOf("a")));
  await files.write(period, 6);
  expect([await names(), fileOf(files.database, period)]).toEqual([[], undefined]);
});

test("an expiry frees the disk before it needs the database, and the next tidying completes it", async () => {
  const { files, names, first, powerCut } = await filedDay();
  vi.spyOn(files.database, "transaction").mockRejectedValue(new Error("The disk is full."));
  await expect(files.expire([first])).rejects.toThrow("full");
  expect(await names()).toEqual([`${nameAt(1)}.expired`]);
  const again = powerCut();
  expect(await again.repair(first)).toBe(true);
  await again.tidy();
  expect([await names(), keysIn(again.store)]).toEqual([[], []]);
});

test("tidying removes a draft, spares a stranger's file, and marks a file that is missing", async () => {
  const { files, disk, names, first } = await filedDay();
  await disk.rename(`history/${nameAt(1)}`, "history/draft");
  await (await disk.open("history/readme", { create: true })).close();
  await files.tidy();
  expect(await names()).toEqual([`${nameAt(1)}.suspect`, "readme"]);
  expect(await files.suspects()).toEqual([{ period, generation: 1 }]);
  expect(await files.repair(first)).toBe(false);
  expect(keysIn(files.store)).toEqual([]);
});

test("an intact file loses its mark, and returns to a database that has forgotten it", async () => {
  const { disk, names, first } = await filedDay();
  await (await disk.open(`history/${nameAt(1)}.suspect`, { create: true })).close();
  const empty = new SimulatedState({ random: seededRandom(1), clock: new SimulatedClock() });
  const files = new HistoryFiles(empty.mount(), disk.mount());
  expect(await files.newest()).toEqual([{ period, generation: 1 }]);
  expect(await files.repair(first)).toBe(true);
  expect(fileOf(files.database, period)).toEqual({ ...first, writtenMs: 0 });
  expect(await names()).toEqual([nameAt(1)]);
});

test("a damaged file is replaced once, and stays until the next tidying", async () => {
  const { files, disk, names, first } = await filedDay();
  disk.corrupt(`history/${nameAt(1)}`, first.root[0] + 1);
  for (const _ of ["repair", "repeated repair"]) expect(await files.repair(first)).toBe(false);
  expect(await names()).toEqual([nameAt(1), nameAt(2)]);
  expect(await files.newest()).toMatchObject([{ generation: 2 }]);
  expect(keysIn(files.store)).toEqual([keyOf("a")]);
});

test("writing pauses after it has copied a page and after it has deleted one, and closes its draft", async () => {
  const { files, disk, add } = await filedDay();
  await add("b");
  const close = vi.fn(async () => {});
  const watched = disk.mount();
  const open = watched.open.bind(watched);
  vi.spyOn(watched, "open").mockImplementation(async (path, options) => {
    const file = await open(path, options);
    return path.endsWith("draft") ? Object.assign(file, { close }) : file;
  });
  const leftAtPauses: number[] = [];
  await new HistoryFiles(files.database, watched).write(period, 6, async () => {
    leftAtPauses.push(keysIn(files.database).length);
  });
  expect(leftAtPauses).toEqual([1, 0]);
  expect(close).toHaveBeenCalledOnce();
});

test("the newest file is that of the highest generation, whatever the order of the names", async () => {
  const { files, disk } = await filedDay();
  for (const name of [10, 9].map(nameAt))
    await (await disk.open(`history/${name}`, { create: true })).close();
  expect(await files.newest()).toEqual([{ period, generation: 10 }]);
});
