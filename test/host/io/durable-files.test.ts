/** What a command reports as done must survive a power cut. */
import { mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { changeText } from "../../../host/io/access-store.ts";
import { syncPath } from "../../../host/io/durable-files.ts";
import { segmentName } from "../../../host/store/segment.ts";
import { dialogue, scratchFolder } from "../../support/command-line.ts";

const folder = scratchFolder();

/** Replaces fsync, and calls `onSync` with the inode of each synced file or folder. */
async function watchSyncs(onSync: (inode: number) => void): Promise<void> {
  await using handle = await open(import.meta.filename);
  const spy = vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, "sync");
  spy.mockImplementation(async function (this: FileHandle) {
    onSync((await this.stat()).ino);
  });
  onTestFinished(() => spy.mockRestore());
}

test("a change of credentials syncs their folder after the rename", async () => {
  let names: string[] = [];
  await watchSyncs((inode) => {
    if (inode === statSync(folder).ino) names = readdirSync(folder);
  });
  await changeText(join(folder, "access.json"), async () => ({ text: "{}", result: undefined }));
  expect(names).toContain("access.json");
});

test("a restore syncs every file and folder", async () => {
  const [backup, data] = [join(folder, "backup"), join(folder, "data")];
  mkdirSync(join(backup, "log"), { recursive: true });
  writeFileSync(join(backup, "log", segmentName(0)), "");
  mkdirSync(join(backup, "state"));
  writeFileSync(join(backup, "state/data.mdb"), "history");
  const synced = new Set<number>();
  await watchSyncs((inode) => synced.add(inode));
  await dialogue().prints(`restore ${backup} --data ${data}`, /is restored/);
  const paths = ["..", ".", "log", "state", "state/data.mdb"];
  expect(paths.filter((path) => !synced.has(statSync(join(data, path)).ino))).toEqual([]);
});

test("a share that cannot sync is accepted, and a failing disk is not", async () => {
  let code = "EINVAL";
  await watchSyncs(() => {
    throw Object.assign(new Error(code), { code });
  });
  await syncPath(folder);
  code = "EIO";
  await expect(syncPath(folder)).rejects.toThrow("EIO");
});
