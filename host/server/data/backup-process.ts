/** Makes one backup for backUpInChild(). The arguments are DATA, FILE and PRIORITY. */
import { setPriority } from "node:os";
import { backupCommand } from "./backup.ts";

const [data = "", file = "", priority] = process.argv.slice(2);
try {
  if (priority === "low") setPriority(19);
  await backupCommand(data, file, true);
} catch (error) {
  process.stderr.write((error as Error).message);
  process.exitCode = 1;
}
