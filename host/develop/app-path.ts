/** Finds the source file of an app that somebody has named. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { packageRoot } from "../../boards/package-files.ts";

/** An app that comes with the package goes by its name: blink, check. */
export function appPath(app: string): string {
  if (!/^[a-z0-9-]+$/.test(app) || existsSync(app)) return app;
  const own = join(packageRoot(), "firmware/apps", app, "app.ts");
  return existsSync(own) ? own : app;
}

/** The word `base` means a board's base, unless a file has that name. */
export function namesBase(app: string): boolean {
  return app === "base" && !existsSync(app);
}
