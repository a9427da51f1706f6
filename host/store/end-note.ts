/**
 * A log whose last sector reads as zeros looks like one that ends earlier. So a log that is closed notes its
 * end in the name of an empty file, which has no contents that could be damaged.
 */
import type { Disk } from "../io/seams.ts";

const NOTE = /^end-(\d+)$/;

/** Returns the end that is noted among the names in a log's folder, or 0. */
export function notedEnd(names: readonly string[]): number {
  return Math.max(0, ...names.flatMap((name) => NOTE.exec(name)?.[1] ?? []).map(Number));
}

/** The note need not be durable, because an earlier one stays true. */
export async function noteEnd(disk: Disk, folder: string, end: number): Promise<void> {
  for (const name of await disk.list(folder)) if (NOTE.test(name)) await disk.remove(`${folder}/${name}`);
  await (await disk.open(`${folder}/end-${end}`, { create: true })).close();
}
