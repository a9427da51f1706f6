/** Keeps a gateway's secrets out of a Git repository that is made of its folder. */
import { appendFileSync } from "node:fs";
import { basename, dirname, join, relative, sep } from "node:path";
import { readText } from "../../io/access-store.ts";

/**
 * Adds the data folder, backups and the usual files of secrets to the .gitignore beside the configuration.
 * With `hasSecrets`, it also adds the configuration itself.
 */
export function hideFromGit(config: string, data: string, { hasSecrets = false } = {}): void {
  const path = join(dirname(config), ".gitignore");
  const inside = patternOf(relative(dirname(config), data));
  const file = patternOf(basename(config));
  const ofData = inside === "" ? ["/*", "!/.gitignore", `!/${file}`] : [`/${inside}/`];
  const ofConfig = hasSecrets ? [`/${file}`] : [];
  const before = readText(path)?.split(/\r?\n/) ?? [];
  const lines = [...ofData, ...ofConfig, "*.env", "*.key", "*.pem", "*.tar", "*.tar.gz"].filter(
    (line) => !line.startsWith("/../") && !before.includes(line),
  );
  if (lines.length > 0)
    appendFileSync(path, `${before.at(-1) ? "\n" : ""}# These hold secrets.\n${lines.join("\n")}\n`);
}

function patternOf(path: string): string {
  return path.replaceAll(sep, "/").replace(/[*?[\\]/g, "\\$&");
}
