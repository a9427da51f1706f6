/** Says what the user should know about the folder of a fleet server's embedded database. */
import { statSync } from "node:fs";
import { readFleetData } from "../../fleet/settings/config.ts";

/** The command itself reports a file that is wrong. */
export function remarkOnFleetData(path: string): string | undefined {
  try {
    // A pipe can be read only once.
    return statSync(path).isFile() ? readFleetData(path)?.remark : undefined;
  } catch {
    return undefined;
  }
}
