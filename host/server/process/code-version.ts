/** Names the code that is running: its Git commit, or else the package's version. */
import { execFileSync } from "node:child_process";
import { packageRoot } from "../../../boards/package-files.ts";
import { packageVersion } from "../machine/package-version.ts";

/** What would have to be checked out to run the same again. */
export function codeVersion(): string {
  try {
    const commit = execFileSync("git", ["rev-parse", "HEAD"], {
      cwd: packageRoot(),
      stdio: ["ignore", "pipe", "ignore"],
    });
    return commit.toString().trim();
  } catch {
    return packageVersion();
  }
}
