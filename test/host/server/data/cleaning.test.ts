/** Each cleaning deletes what Tardigrade has made, and leaves other files in the same folder alone. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { cached, digestOf, ENTRIES_MAX } from "../../../../boards/toolchain/cache/cache.ts";
import { RecordingFiles } from "../../../../host/gateway/services/recordings/recording-files.ts";
import { nodeDisk } from "../../../../host/io/disk.ts";
import { backupForDownload } from "../../../../host/server/admin/backup-download.ts";
import { replaceLmdb } from "../../../../host/server/data/checked-lmdb.ts";
import { prepareCodeCache } from "../../../../host/server/data/code-cache.ts";
import { folderWith } from "../../../support/folder-with.ts";

test.skipIf(process.platform === "win32").each([0, Number.POSITIVE_INFINITY])(
  "the code cache, with %d bytes to keep free",
  async (freeBytesMin) => {
    const data = folderWith({});
    mkdirSync((await prepareCodeCache(data, "older.js", { freeBytesMin: 0 })) ?? "");
    writeFileSync(join(data, "code-cache/notes.txt"), "mine");
    await prepareCodeCache(data, "present.js", { freeBytesMin });
    expect(readdirSync(join(data, "code-cache"))).toEqual(["notes.txt"]);
  },
);

test("the compile cache", async () => {
  const foreign = ["notes.txt", "pip/wheel", `${digestOf(["another tool"])}/entry`];
  const cache = folderWith(Object.fromEntries(foreign.map((path) => [path, "mine"])));
  vi.stubEnv("TARDIGRADE_CACHE", cache);
  onTestFinished(() => void vi.unstubAllEnvs());
  for (let at = 0; at <= ENTRIES_MAX; at += 1) {
    mkdirSync(join(cache, digestOf([`${at}`])));
    writeFileSync(join(cache, digestOf([`${at}`]), "used"), "");
  }
  await cached(digestOf(["new"]), [], async () => undefined);
  expect(foreign.filter((path) => existsSync(join(cache, path)))).toEqual(foreign);
  expect(readdirSync(cache)).toHaveLength(ENTRIES_MAX + foreign.length);
});

test("the folder of a backup for a download", async () => {
  const data = folderWith({ "download/backup.tar.gz": "mine" });
  await expect(backupForDownload(data)).rejects.toThrow();
  expect([readdirSync(data), readdirSync(join(data, "download"))]).toEqual([["download"], ["backup.tar.gz"]]);
});

test("interrupted recordings", async () => {
  const data = folderWith({
    "recordings/talk.mp3.partial": "mine",
    "recordings/pump_0000abcd_trap_1_2_3.rec.partial": "",
  });
  await RecordingFiles.open(nodeDisk(data));
  expect(readdirSync(join(data, "recordings"))).toEqual(["talk.mp3.partial"]);
});

test("the damaged databases of earlier repairs", async () => {
  const own = ["state.damaged-2026-01-01T00-00-00-000Z", "state.damaged-2026-02-01T00-00-00-000Z"];
  const foreign = [`${own[0]}.tar.gz`, "state.damaged-1-for-support"];
  const data = folderWith(Object.fromEntries([...own, ...foreign].map((name) => [name, ""])));
  await replaceLmdb(join(data, "state"), async () => undefined);
  expect(readdirSync(data).sort()).toEqual(["state", own[1], ...foreign].sort());
});
