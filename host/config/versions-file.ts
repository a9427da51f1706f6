/** settings.json in the data folder: the versions of the settings, shared by gateway and command line. */
import { join, resolve } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { changeText, stampOf as fileStampOf, readText } from "../io/access-store.ts";
import { NO_VERSIONS, type Versions } from "./versions.ts";

export function settingsPath(data: string): string {
  return join(resolve(data), "settings.json");
}

/** Throws CONFIG_INVALID, FILE_UNREADABLE. */
export function readVersions(data: string): Versions {
  const path = settingsPath(data);
  return parse(readText(path), path);
}

/** All of it or nothing. Throws CONFIG_INVALID, FILE_UNREADABLE, DISK_IO. */
export function changeVersions(
  data: string,
  change: (versions: Versions) => Versions | Promise<Versions>,
): Promise<Versions> {
  const path = settingsPath(data);
  return changeText(path, async (text) => {
    const result = await change(parse(text, path));
    return { text: `${JSON.stringify(result, undefined, 1)}\n`, result };
  });
}

/** Another one says that the file was written since. */
export function stampOf(data: string): string {
  return fileStampOf(settingsPath(data));
}

function parse(text: string | undefined, path: string): Versions {
  if (text === undefined) return NO_VERSIONS;
  try {
    const found = JSON.parse(text) as Versions;
    if (found.format === 1 && Array.isArray(found.versions)) return found;
  } catch {
    // Told below.
  }
  throw new TardigradeError(
    "CONFIG_INVALID",
    `${path} is damaged, or was written by a newer version. Move it away to start with the settings in tardigrade.yaml only.`,
  );
}
