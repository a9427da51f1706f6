/** The file in which a single gateway keeps its alerts. */
import { expect, test } from "vitest";
import { FileRecords } from "../../../../host/gateway/features/alerts/file-records.ts";
import type { Silence } from "../../../../host/gateway/features/alerts/types.ts";
import { SimulatedDisk } from "../../../../host/world/disk.ts";
import { seededRandom } from "../../../../host/world/random.ts";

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
