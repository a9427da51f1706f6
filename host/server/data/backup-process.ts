/** One backup of scheduled-backups.ts: DATA FILE. */
import { setPriority } from "node:os";
import { backupCommand } from "./backup.ts";

const [data = "", file = ""] = process.argv.slice(2);
try {
  setPriority(19);
  await backupCommand(data, file, true);
} catch (error) {
  process.stderr.write((error as Error).message);
  process.exitCode = 1;
}
