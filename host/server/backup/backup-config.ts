/**
 * The configuration in a backup. It is one more folder beside the data:
 *
 *   backup-config/tardigrade.yaml
 *   backup-config/files.json      the paths that the configuration names
 *   backup-config/N/NAME          the file with the index N in that list, unless it was left out
 */
import { mkdir, readFile, stat, writeFile } from "node:fs/promises";
import { dirname, join, resolve, sep, win32 } from "node:path";
import { savedText } from "../../../protocols/saved-text.ts";
import { loadDocument } from "../../config/load.ts";
import { fileBeside, filesNamedIn, settingsIn, variablesNamedIn } from "../../config/references.ts";
import { MapFile } from "../../gateway/devices/modbus/config.ts";
import { findOrigin } from "./config-origin.ts";

export const CONFIG_FOLDER = "backup-config";
export const CONFIG_COPY = join(CONFIG_FOLDER, "tardigrade.yaml");
export const FILE_LIST = join(CONFIG_FOLDER, "files.json");
/** A larger file is left out with a warning. */
const FILE_MB_MAX = 64;

export interface ConfigChoice {
  /** The file that --config names. */
  readonly config?: string | undefined;
  /** Whether the backup goes to an admin, who may have no account on this machine. */
  readonly isDownload?: boolean;
}

/** Returns where a backup has a file. The path may come from another operating system. */
export function copyPathOf(path: string, index: number): string {
  return join(CONFIG_FOLDER, String(index), win32.basename(path));
}

/** Writes the folder below `into`, and returns a warning for each thing that the backup will lack. */
export async function collectConfig(data: string, into: string, choice: ConfigChoice): Promise<string[]> {
  const { config, folder } = findOrigin(data, choice.config);
  if (config === undefined)
    return ["The backup has no configuration. If this gateway has one, name it with --config."];
  const write = async (path: string, contents: string | Uint8Array): Promise<void> => {
    await mkdir(dirname(join(into, path)), { recursive: true });
    await writeFile(join(into, path), contents);
  };
  const warnings: string[] = [];
  const warnOf = (path: string) => (error: Error) =>
    void warnings.push(`The backup lacks ${path}, so keep a copy yourself: ${error.message}`);
  const text = await readSmallFile(config)
    .then((bytes) => savedText(bytes, { name: config }))
    .catch(warnOf(config));
  if (text === undefined) return warnings;
  const settings = settingsIn(text, data);
  const ofText = filesNamedIn(settingsIn(text));
  const paths = [...new Set([...ofText, ...filesNamedIn(settings)])];
  for (const [index, path] of paths.entries()) {
    const found = resolve(folder, fileBeside(path, config, folder));
    const bytes = await readSmallFile(found).catch(warnOf(path));
    if (bytes === undefined) continue;
    // An admin can put any path into a setting, and must not be able to read the machine's files that way.
    // A key outside the site's folder may also serve other programs.
    const isOwn = ofText.includes(path) && found.startsWith(resolve(dirname(config)) + sep);
    if (choice.isDownload && !isOwn && !isPublic(bytes)) continue;
    await write(copyPathOf(path, index), bytes);
  }
  await write(CONFIG_COPY, text);
  await write(FILE_LIST, JSON.stringify(paths));
  const variables = variablesNamedIn(settings);
  if (variables.length > 0)
    warnings.push(
      `A backup has no environment variables. Keep the values of these: ${variables.join(", ")}.`,
    );
  return warnings;
}

async function readSmallFile(path: string): Promise<Buffer> {
  const found = await stat(path);
  if (found.isFile() && found.size <= FILE_MB_MAX * 2 ** 20) return readFile(path);
  throw new Error(`it is not an ordinary file of at most ${FILE_MB_MAX} MB.`);
}

/** Returns whether the file is a plugin, a register map, or nothing but certificates. */
function isPublic(bytes: Buffer): boolean {
  const text = bytes.toString();
  const rest = text.replaceAll(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g, "");
  if (text.startsWith("\0asm") || rest.trim() === "") return true;
  try {
    loadDocument(MapFile, text, "map", () => undefined);
    return true;
  } catch {
    return false;
  }
}
