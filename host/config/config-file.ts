/** Finds tardigrade.yaml (or .yml): the named file, else the one here, else the defaults. */

import { readFileSync } from "node:fs";
import { LineCounter } from "yaml";
import { TardigradeError } from "../../protocols/error.ts";
import { savedText } from "../../protocols/saved-text.ts";
import { isTimeZone } from "../core/time-zone.ts";
import { parseTree } from "../io/yaml/tree.ts";
import { knownIn } from "./access-files.ts";
import { findDataFolder } from "./data-folder.ts";
import { configFilesHere } from "./file-names.ts";
import { type Config, type Environment, givenIn, type Loaded, loadLayers, loadPlace } from "./load.ts";
import type { Overrides } from "./overrides.ts";
import { choicesAt } from "./platform-defaults.ts";
import { findFilesBeside } from "./references.ts";
import { effective, latest } from "./versions.ts";
import { readVersions } from "./versions-file.ts";

export interface ConfigPlace {
  readonly config?: string;
  readonly data?: string;
}

/**
 * What a gateway would start with: the file, and what `tardi config set` changed. `data` takes the place of
 * the configuration's folder, as with every command that has --data. Throws CONFIG_INVALID, AUTH_REQUIRED or
 * FILE_UNREADABLE.
 */
export function configOf(
  path: string | undefined,
  data?: string,
): { readonly config: Config } & Pick<ConfigFile, "source" | "warning"> {
  const file = openConfig({ ...(path === undefined ? {} : { config: path }), ...(data && { data }) });
  return {
    config: currentConfig(file),
    source: file.source,
    warning: file.warning,
  };
}

export function currentConfig(file: ConfigFile): Config {
  return file.load(effective(latest(readVersions(file.data)))).config;
}

export interface ConfigFile {
  readonly source: string;
  readonly warning: string | undefined;
  /** Folder in which the settings are. */
  readonly data: string;
  /** Its edits are merged with the gateway's. A missing or emptied file must not remove anything. */
  readonly isTracked: boolean;
  /** Returns what the file alone says, which may be valid only together with the overrides. */
  given(): unknown;
  /** With these over it. Throws CONFIG_INVALID, AUTH_REQUIRED. */
  load(overrides: Overrides): Loaded;
}

/** Read once. Throws CONFIG_INVALID, FILE_UNREADABLE. */
export function openConfig(place: ConfigPlace, environment: Environment = process.env): ConfigFile {
  const { text, source } = readConfigText(place.config);
  let data = place.data;
  const folderOf = (configured: string): string => (data ??= findDataFolder(configured, source));
  const load = (overrides: Overrides): Loaded => {
    const loaded = loadLayers(text, source, {
      environment,
      knownIn: (configured) => knownIn(folderOf(configured)),
      choicesAt: (configured) => choicesAt(folderOf(configured)),
      overrides,
    });
    findFilesBeside(loaded.config, source);
    return { ...loaded, config: { ...loaded.config, data: folderOf(loaded.config.data) } };
  };
  // An editor or a mount may have emptied the file.
  const isEmpty = source !== "defaults" && /^(?:[\s-]|#.*\n)*$/.test(`${text}\n`);
  let given: unknown;
  return {
    source,
    isTracked: source !== "defaults" && !isEmpty,
    given: () => (given ??= givenIn(text, source)),
    warning: isEmpty ? `${source} is empty, so the defaults apply` : undefined,
    load,
    data: data ?? folderOf(dataIn(text, source, load)),
  };
}

/** All that is wrong with the file is told at once, not the folder alone. */
function dataIn(text: string, source: string, load: (overrides: Overrides) => Loaded): string {
  try {
    return loadPlace(text, source).data;
  } catch {
    return load({}).config.data;
  }
}

/**
 * Site and data folder, whatever else the file says: commands that let the first user in, or save the data,
 * must work where a gateway would not start, and without the variables of its service.
 */
export function placeOf(options: ConfigPlace): { readonly site: string; readonly data: string } {
  const { text, source } = readConfigText(options.config);
  const place = loadPlace(text, source);
  const data = options.data ?? findDataFolder(place.data, source);
  const { site } = effective(latest(readVersions(data)));
  return { site: typeof site === "string" ? site : place.site, data };
}

/** The data folder; a named one needs no configuration. */
export function dataOf(options: ConfigPlace): string {
  if (options.data !== undefined) return options.data;
  const { text, source } = readConfigText(options.config);
  return findDataFolder(loadPlace(text, source).data, source);
}

/** Returns the site's time zone, whatever else the file says. Undefined is the machine's. */
export function timeZoneOf(options: ConfigPlace): string | undefined {
  const { document } = parseTree(readConfigText(options.config).text, new LineCounter());
  const { timeZone = document.get("timeZone") } = effective(latest(readVersions(dataOf(options))));
  if (timeZone === undefined || timeZone === null) return undefined;
  if (isTimeZone(String(timeZone))) return String(timeZone);
  throw new TardigradeError("CONFIG_INVALID", "timeZone must be a name such as Europe/Berlin.");
}

export function readConfigText(path: string | undefined): { readonly text: string; readonly source: string } {
  const here = configFilesHere();
  if (path === undefined && here.length > 1) {
    const message = `This folder has both ${here.join(" and ")}: remove one, or choose one with --config.`;
    throw new TardigradeError("CONFIG_INVALID", message);
  }
  const source = path ?? here[0];
  if (source === undefined) return { text: "", source: "defaults" };
  try {
    return { text: savedText(readFileSync(source), { name: source }), source };
  } catch (cause) {
    if (cause instanceof TardigradeError) throw cause;
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `The configuration ${source} cannot be read: ${(cause as Error).message}`,
      { cause },
    );
  }
}
