/** Makes one backup for backUpInChild(). The arguments are DATA, FILE, PRIORITY and PURPOSE. */
import { setPriority } from "node:os";
import { backupCommand } from "./backup.ts";

const [data = "", file = "", priority, purpose] = process.argv.slice(2);
try {
  if (priority === "low") setPriority(19);
  await backupCommand(data, file, true, { isDownload: purpose === "download" });
} catch (error) {
  process.stderr.write((error as Error).message);
  process.exitCode = 1;
}
