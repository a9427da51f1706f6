/** The sectors, the space and the counted operations of the simulated disk. */
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { SimulatedFileBytes } from "../../../../host/simulation/machine/disk-file.ts";
import { loadedDice } from "../../../support/stand-in.ts";

const filled = (length: number, byte: number) => new Uint8Array(length).fill(byte);

test.each([
  [[0], [2, 2, 1]],
  [[0.25], []],
  [
    [0.5, 0.5, 0.99, 0.99],
    [1, 2, 1],
  ],
  [
    [0.75, 0, 0.5, 0],
    [0, 1],
  ],
])("with the draws %j, a power cut leaves the sectors at the versions %j", (draws, versions) => {
  const file = new SimulatedFileBytes();
  file.write(0, filled(1536, 1));
  file.write(0, filled(1024, 2));
  file.powerCut(loadedDice(...draws));
  expect(
    Buffer.from(file.read(0, 9999)).equals(Buffer.concat(versions.map((byte) => filled(512, byte)))),
  ).toBe(true);
});

test.each([0, 1, 512, 513, 4096])(
  "a large write with %d bytes before its zeros overwrites what was there",
  (count) => {
    const file = new SimulatedFileBytes();
    const bytes = filled(4096, 0).fill(7, 0, count);
    file.write(0, filled(5120, 1));
    file.write(512, bytes);
    file.beginSync()();
    file.powerCut(loadedDice(0.25));
    expect(
      Buffer.from(file.read(0, 9999)).equals(Buffer.concat([filled(512, 1), bytes, filled(512, 1)])),
    ).toBe(true);
  },
);

test("rot reaches the medium, and a clone has its own unsynced writes", () => {
  const file = new SimulatedFileBytes();
  file.write(0, filled(2, 1));
  file.beginSync()();
  file.write(2, filled(1, 5));
  for (const offset of [1, 3]) file.corrupt(offset, 2);
  const clone = file.clone();
  file.powerCut(loadedDice(0.25));
  expect([...clone.read(0, 9)]).toEqual([1, 3, 5]);
  clone.powerCut(loadedDice(0));
  expect([[...file.read(0, 9)], [...clone.read(0, 9)], file.read(9, 1).length]).toEqual([
    [1, 3],
    [1, 3, 5],
    0,
  ]);
});

test("each change is one operation, and space is counted through renames, removals and power cuts", async () => {
  const disk = new SimulatedDisk({ random: loadedDice(0), capacityBytes: 10 });
  const steps = [
    () => disk.makeFolder("a/b"),
    async () => (await disk.open("a/f", { create: true })).write(0, filled(4, 1)),
    async () => (await disk.open("g", { create: true })).write(4, filled(2, 1)),
    () => disk.rename("g", "g"),
    () => disk.powerCut(),
    () => disk.rename("a/f", "g"),
    () => disk.syncFolder("a"),
    () => disk.remove("g"),
  ];
  const counts: string[] = [];
  for (const step of steps) {
    await step();
    counts.push(`${disk.operations}:${disk.usedBytes}`);
  }
  expect([counts.join(" "), await disk.list("a"), await disk.list("")]).toEqual([
    "2:0 4:4 6:10 7:10 7:10 8:4 9:4 10:0",
    ["b"],
    ["a"],
  ]);
});

test("a full disk still overwrites, unless it copies on write", async () => {
  const disk = new SimulatedDisk({ random: loadedDice(0) });
  const file = await disk.open("f", { create: true });
  file.write(0, filled(4, 1));
  disk.capacityBytes = 1;
  file.write(0, filled(4, 2));
  disk.isCopyOnWrite = true;
  expect(() => file.write(0, filled(1, 3))).toThrow("No room");
});

test("every call of a killed process is refused, and its lock is free", async () => {
  const disk = new SimulatedDisk({ random: loadedDice(0), clock: new SimulatedClock() });
  const old = disk.mount();
  const file = await old.open("f", { create: true });
  await old.lock("l");
  disk.kill();
  const calls = [
    () => old.open("f"),
    () => old.list(""),
    () => old.makeFolder("d"),
    () => old.syncFolder(""),
    () => old.rename("f", "g"),
    () => old.remove("f"),
    () => old.lock("m"),
    () => old.readNow?.("f", 0, 1),
    () => file.read(0, 1),
    () => file.write(0, filled(1, 1)),
    () => file.sync(),
  ];
  for (const call of calls) await expect((async () => call())()).rejects.toThrow("had killed it");
  await (await disk.lock("l")).release();
  await disk.lock("l");
  expect([await disk.list(""), disk.operations]).toEqual([["f"], 1]);
});
