/** The file in which a single gateway keeps its alerts. */
import { expect, test } from "vitest";
import { FileRecords } from "../../../../host/gateway/alerts/file-records.ts";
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
