/**
 * A new ext4 file system on a loop device. Its counter in /proc/diskstats has everything that one side
 * writes, the file system's journal included, and nothing that other programs write.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { basename } from "node:path";

const SECTOR_BYTES = 512;
/** The column of /proc/diskstats that counts written sectors, from 0. */
const WRITTEN_COLUMN = 9;

export interface OwnDisk extends Disposable {
  readonly folder: string;
  writtenBytes(): number;
}

export function ownDisk(folder: string): OwnDisk {
  if (process.platform !== "linux" || process.getuid?.() !== 0)
    throw new Error("This suite mounts a file system for each side, so it needs root on Linux.");
  const run = (command: string, ...args: string[]): string =>
    execFileSync(command, args, { encoding: "utf8" });
  const image = `${folder}.img`;
  mkdirSync(folder, { recursive: true });
  // Otherwise the kernel would initialise the file system in the background, during the measurement.
  run("mkfs.ext4", "-q", "-N", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=0", image, "4G");
  run("mount", "-o", "loop", image, folder);
  const device = basename(run("findmnt", "-n", "-o", "SOURCE", folder).trim());
  return {
    folder,
    writtenBytes: () => {
      const lines = readFileSync("/proc/diskstats", "utf8").split("\n");
      const columns = lines.map((line) => line.trim().split(/\s+/)).find(([, , name]) => name === device);
      return Number(columns?.[WRITTEN_COLUMN]) * SECTOR_BYTES;
    },
    [Symbol.dispose]: () => {
      run("umount", "--lazy", folder);
      rmSync(image);
    },
  };
}
