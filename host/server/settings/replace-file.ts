/** Replaces a file that people edit, so that a power cut leaves its old text or the new one. */
import { chmodSync, chownSync, realpathSync, statSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { TardigradeError } from "../../../protocols/error.ts";
import { renameDurably, syncPath } from "../../io/durable-files.ts";

/** The file keeps its mode, and under sudo its owner. */
export async function replaceFile(name: string, text: string): Promise<void> {
  const path = realpathSync(name);
  const draft = `${path}.pulling`;
  try {
    const { mode, uid, gid } = statSync(path);
    await rm(draft, { force: true });
    writeFileSync(draft, text, { mode, flag: "wx" });
    chmodSync(draft, mode);
    if (process.getuid?.() === 0 || process.getgroups?.().includes(gid))
      chownSync(draft, process.getuid?.() === 0 ? uid : -1, gid);
    await syncPath(draft);
    await renameDurably(draft, path);
  } catch (cause) {
    await rm(draft, { force: true });
    throw new TardigradeError("DISK_IO", `${path} could not be written: ${(cause as Error).message}`, {
      cause,
    });
  }
}
