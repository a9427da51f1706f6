/** The names of a configuration file that counts without --config. */
import { existsSync } from "node:fs";

export const CONFIG_FILES = ["tardigrade.yaml", "tardigrade.yml"] as const;

export function configFilesHere(): string[] {
  return CONFIG_FILES.filter((name) => existsSync(name));
}
