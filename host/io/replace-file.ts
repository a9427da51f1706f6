/**
 * The one way to replace a file so that a power cut leaves either all of the old or all of the new contents.
 */
import { DISK_FAILURES, ignoring } from "../../protocols/dropped-errors.ts";
import type { Disk } from "./seams.ts";

/** The new contents are durable when this resolves. Close the file first, or Windows does not replace it. */
export async function replaceFile(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  const partial = `${path}.partial`;
  try {
    let file = await disk.open(partial, { create: true });
    // An interrupted attempt may have left a longer file.
    if (file.sizeBytes() > 0) {
      await file.close();
      await disk.remove(partial);
      file = await disk.open(partial, { create: true });
    }
    try {
      file.write(0, bytes);
      await file.sync();
    } finally {
      await file.close();
    }
    await disk.rename(partial, path);
  } catch (error) {
    await disk.remove(partial).catch(ignoring(DISK_FAILURES, "NOT_FOUND"));
    throw error;
  }
  await disk.syncFolder(path.split("/").slice(0, -1).join("/") || ".");
}
