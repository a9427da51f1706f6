/** What `tardi restore` accepts as a backup and as an empty folder, and which credentials it restores. */
import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { EMPTY_ACCESS, serializeAccess } from "../../../host/access/access-file.ts";
import { accessPath, readAccess } from "../../../host/config/access-files.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { nodeDisk } from "../../../host/io/disk.ts";
import { backupCommand } from "../../../host/server/backup/backup.ts";
import { restoreCommand } from "../../../host/server/backup/restore.ts";
import { scheduleBackups } from "../../../host/server/backup/scheduled-backups.ts";
import { mustNotBeRestoring, RESTORING } from "../../../host/server/data/folder-marks.ts";
import { segmentName } from "../../../host/store/segment.ts";
import { RecordingMeter } from "../../support/quiet.ts";
import { until } from "../../support/until.ts";

const folder = mkdtempSync(join(tmpdir(), "tardi-restore-"));
const at = (...names: string[]): string => join(folder, ...names);
const SEGMENT = join("log", segmentName(0));
const tar = (...args: string[]): unknown => execFileSync("tar", args, { cwd: folder });
const umask = process.umask();

function writeTokens(data: string, ...ids: string[]): void {
  const tokens = ids.map((id) => ({ id, name: "a", role: "admin", hash: id + id, createdMs: 1 }) as const);
  writeFileSync(accessPath(data), serializeAccess({ ...EMPTY_ACCESS, tokens }));
}

beforeAll(async () => {
  for (const name of ["log", "member", "lost+found"]) mkdirSync(at("data", name), { recursive: true });
  writeFileSync(at("data", SEGMENT), "readings");
  writeFileSync(at("data", "member", "key.pem"), "the node's key");
  await backupCommand(at("data"), at("backup.tgz"), true);
  mkdirSync(at("wrapped", "monday"), { recursive: true });
  tar("xzf", "backup.tgz", "-C", "wrapped/monday");
  writeFileSync(at("wrapped", "monday", "log", `._${segmentName(0)}`), "of macOS");
  writeFileSync(at("plain.tar"), gunzipSync(readFileSync(at("backup.tgz"))));
  tar("czf", "dot.tgz", "-C", "wrapped/monday", ".");
  tar("czf", "wrapped.tgz", "./wrapped");
  tar("czf", "by-hand.tgz", "data");
  tar("czf", "two.tgz", "-C", "wrapped", "monday", "-C", "..", "data");
});
afterAll(() => {
  process.umask(umask);
  rmSync(folder, { recursive: true });
});

test.each(["backup.tgz", "plain.tar", "dot.tgz", "wrapped.tgz", "by-hand.tgz", "wrapped/monday", "wrapped"])(
  "%s is restored into a fresh mount, which stays the same folder",
  async (backup) => {
    const disk = mkdtempSync(at("disk-"));
    mkdirSync(join(disk, "lost+found"));
    const { ino } = statSync(disk);
    await restoreCommand(at(backup), disk, true);
    expect(readdirSync(disk, { recursive: true }).sort()).toEqual([
      // That archive was made from the data folder, which has noted the first backup.
      ...(backup === "by-hand.tgz" ? ["former-access.json"] : []),
      "just-restored",
      "log",
      SEGMENT,
      "lost+found",
      "restored",
    ]);
    expect(readFileSync(join(disk, SEGMENT), "utf8")).toBe("readings");
    expect(statSync(disk).ino).toBe(ino);
  },
);

test("a restore refuses what is no backup of one stopped gateway, and leaves nothing behind", async () => {
  await expect(restoreCommand(at("two.tgz"), at("new"), true)).rejects.toThrow("the data of 2 gateways");
  mkdirSync(at("var", "log"), { recursive: true });
  await expect(restoreCommand(at("var"), at("new"), true)).rejects.toThrow("is not a gateway backup");
  const running = await nodeDisk(at("data")).lock("lock");
  await expect(restoreCommand(at("data"), at("new"), true)).rejects.toMatchObject({ code: "LOG_LOCKED" });
  await running.release();
  expect(existsSync(at("new"))).toBe(false);
  await expect(restoreCommand(at("backup.tgz"), at("var"), true)).rejects.toThrow(
    "is not empty (it holds log)",
  );
});

test("no gateway starts on an interrupted restore, and the restore can be repeated", async () => {
  mkdirSync(at("half", RESTORING, "log"), { recursive: true });
  expect(() => mustNotBeRestoring(at("half"))).toThrow("was interrupted");
  await restoreCommand(at("backup.tgz"), at("half"), true);
  mustNotBeRestoring(at("half"));
  expect(existsSync(at("half", SEGMENT))).toBe(true);
});

test("a token that was revoked after a scheduled backup stays revoked when that is restored", async () => {
  const [data, backups] = [at("data"), at("backups")];
  mkdirSync(backups);
  writeTokens(data, "0000000a", "0000000b");
  const backup = join(backups, `tardigrade-${new Date().toISOString().replace(/:|\.\d+/g, "")}.tar.gz`);
  await backupCommand(data, backup, true);
  const monitor = { raise: () => undefined, clear: () => undefined, isRaised: () => false };
  const parts = { data, clock: systemClock(), meter: new RecordingMeter(), monitor };
  const stop = scheduleBackups({ folder: backups, everyHours: 24, keep: 2 }, parts);
  const copy = join(backups, "tardigrade-access.json");
  await until("the credentials are copied", () => existsSync(copy));
  writeTokens(data, "0000000b");
  await until("the revocation is copied", () => !readFileSync(copy, "utf8").includes("0000000a"));
  stop();
  await restoreCommand(backup, at("later"), true);
  expect(readAccess(at("later"))?.tokens).toMatchObject([{ id: "0000000b", isSuspended: true }]);
});

test("a folder that is restored into a project hides itself from Git", async () => {
  mkdirSync(at("project"));
  writeFileSync(at("project", ".gitignore"), "/data/\n");
  const restore = () => restoreCommand(at("backup.tgz"), at("project", "copy"), true);
  await restore();
  expect(readFileSync(at("project", "copy", ".gitignore"), "utf8")).toBe("*\n");
  await expect(restore()).rejects.toThrow(/it holds \w/);
});
