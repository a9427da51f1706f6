/** A process that scans the data folder of a running gateway slowly, and sends it what it has found. */
import { setPriority } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { nodeDisk } from "../../io/disk.ts";
import type { Disk } from "../../io/seams.ts";
import { mendSmallFiles } from "../data/small-files.ts";
import { checkFolder } from "./folder-check.ts";

const BYTES_PER_MS = 10_000;
/** On Linux, this also lowers the priority of its reads. */
const NICE = 10;

function slowed(disk: Disk): Disk {
  return {
    ...disk,
    open: async (path) => {
      const file = await disk.open(path);
      const read = file.read.bind(file);
      file.read = (offset, length, scratch) =>
        sleep(length / BYTES_PER_MS).then(() => read(offset, length, scratch));
      return file;
    },
  };
}

const [data = ""] = process.argv.slice(2);
process.once("disconnect", () => process.exit());
try {
  setPriority(NICE);
} catch {
  // Its priority is lower already, or a sandbox forbids the call.
}
await mendSmallFiles(data);
process.send?.(await checkFolder({ data, disk: slowed(nodeDisk(data)), mode: "beside" }), () =>
  process.exit(),
);
