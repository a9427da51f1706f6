/** The file in which a single gateway keeps its alerts. */
import { expect, test } from "vitest";
import { FileRecords } from "../../../../host/gateway/alerts/file-records.ts";
import { replaceFile } from "../../../../host/io/replace-file.ts";
import type { Silence } from "../../../../host/model/service/alerts.ts";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";

test("a change that the disk has refused is written by the next flush", async () => {
  const disk = new SimulatedDisk({ random: seededRandom(1) });
  const records = new FileRecords(disk);
  await records.write("silences", "night", {} as Silence);
  disk.failSyncs();
  await expect(records.flush()).rejects.toThrow();
  await records.flush();
  const loaded = new FileRecords(disk);
  await loaded.load();
  expect([...loaded.all("silences").keys()]).toEqual(["night"]);
});

const patience = (quietMs: number) => ({ quietMs, goneMs: 0 });

async function start(disk: SimulatedDisk) {
  const records = new FileRecords(disk.mount());
  await records.load();
  await records.flush();
  return records;
}

test("the patience of 0.6.0 moves out of alerts.json, and survives a power cut at each disk operation", async () => {
  const tables = [["patience", Object.entries({ a: patience(1), b: patience(2) })]];
  const states = [[1, 2], [1, 20], [20], [20, 30]].map(String);
  for (let operation = 1, reached = 0; reached < 3; operation += 1) {
    const disk = new SimulatedDisk({ random: seededRandom(operation) });
    await replaceFile(disk, "alerts.json", Buffer.from(JSON.stringify({ format: 1, tables })));
    disk.crashAfter(operation, "power");
    reached = 0;
    const records = await start(disk).catch(() => undefined);
    for (const [device, value] of Object.entries({ b: patience(20), a: undefined, c: patience(30) })) {
      await records?.write("patience", device, value);
      await records?.flush().catch(() => undefined);
      if (disk.crashArmed) reached += 1;
    }
    disk.disarm();
    disk.powerCut();
    const found = [...(await start(disk)).all("patience")].sort().map(([, { quietMs }]) => quietMs);
    expect(states.slice(reached, reached + 2)).toContain(String(found));
    expect((await disk.open("alerts.json")).sizeBytes()).toBeLessThan(50);
  }
});

test("a change of patience appends a line, a damaged line costs one device, and the file stays small", async () => {
  const disk = new SimulatedDisk({ random: seededRandom(1) });
  const records = await start(disk);
  const sizes: number[] = [];
  for (let count = 0; count < 2500; count += 1) {
    await records.write("patience", `d${count % 3}`, patience(count));
    await records.flush();
    sizes.push((await disk.open("patience.log")).sizeBytes());
  }
  expect(sizes.filter((size, at) => size < (sizes[at - 1] ?? 0)).length).toBe(2);
  expect(await disk.list("")).toEqual(["patience.log"]);
  disk.corrupt("patience.log", (sizes.at(-1) ?? 0) - 15);
  const damaged = await start(disk);
  expect([...damaged.all("patience").values()]).toEqual([2496, 2497, 2498].map(patience));
  expect(damaged.damagedPatienceLines).toBe(1);
  // The next save rewrites the file, so the damage is not reported at every start.
  await damaged.write("patience", "d0", patience(1));
  await damaged.flush();
  expect((await start(disk)).damagedPatienceLines).toBe(0);
});
