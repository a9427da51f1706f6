/**
 * `tardi config …`: changes what a gateway runs with, in its data folder, where a running one finds it within
 * half a second; then waits and tells how that went.
 */

import { requestError, TardigradeError } from "../../../protocols/error.ts";
import { type ConfigFile, type ConfigPlace, openConfig } from "../../config/config-file.ts";
import { ANY_ENVIRONMENT, isText } from "../../config/load.ts";
import { pathOfKey } from "../../config/overrides.ts";
import { parseValue } from "../../config/typed-forms.ts";
import {
  type Author,
  type Change,
  inForce,
  shownChange,
  shownVersion,
  type Version,
} from "../../config/versions.ts";
import { readVersions } from "../../config/versions-file.ts";
import { systemClock } from "../../io/clock.ts";
import { auditCommand, whoIsHere } from "../../server/access/local-actor.ts";
import { writePrivately } from "../../server/data/private-files.ts";
import { readStoredDevices } from "../../server/export/stored-devices.ts";
import { awaitTrial } from "../../server/settings/await-trial.ts";
import {
  checkSecrets,
  type Edit,
  type Edited,
  editSettings,
  rollBack,
  settingsOf,
} from "../../server/settings/edit.ts";
import type { Review } from "../../server/settings/review/review.ts";
import type { SiteChange } from "../../server/site/settings/change.ts";
import { siteInForce } from "../../server/site/settings/versions.ts";
import { note, print, printJson, progress, table } from "../../terminal/output.ts";
import { firstLine } from "../access/first-line.ts";

const SHOWN_CHARS_MAX = 60;

export interface ConfigOptions extends ConfigPlace {
  readonly json?: boolean;
  /** Settings of all nodes. */
  readonly site?: boolean;
  /** The change is made without a question. */
  readonly yes?: boolean;
}

interface Telling {
  readonly json?: boolean;
  /** The change is one of several, so nothing is said if it was not needed. */
  readonly isPart?: boolean;
  readonly isSilent?: boolean;
}

/** The variables of the gateway's service are not those of whoever asks. */
export function open(options: ConfigOptions): ConfigFile {
  writePrivately();
  return openConfig(options, ANY_ENVIRONMENT);
}

export const author = (): Author => ({ who: whoIsHere(), via: "cli", timeMs: systemClock().wallMs() });

export function configGet(key: string | undefined, options: ConfigOptions & { readonly at?: number }): void {
  const file = open(options);
  const settings = settingsOf(file, key, options.at);
  if (options.json) return printJson(settings);
  if (settings.length === 0) return note(`${key} has no value, and no default.`);
  const from = {
    default: "default",
    environment: "environment",
    file: file.source,
    site: "site",
    set: "set",
  };
  print(
    table(
      ["key", "value", "from"],
      settings.map((one) => [one.key, words(one.value), from[one.from]]),
    ),
  );
}

export async function configSet(pairs: readonly string[], options: ConfigOptions): Promise<void> {
  if (pairs.length % 2 !== 0) throw requestError(`${pairs.at(-1)} has no value: write KEY VALUE KEY VALUE.`);
  const given: Record<string, unknown> = {};
  for (let at = 0; at < pairs.length; at += 2) {
    const [key = "", text = ""] = pairs.slice(at, at + 2);
    given[key] = typed(key, text === "-" ? await firstLine() : text);
  }
  const file = open(options);
  const set = checkSecrets(file, given);
  await change(file, "config set", { set }, options);
  await warnOfRules(file, Object.keys(set));
}

export async function warnOfRules(file: ConfigFile, keys: readonly string[]): Promise<void> {
  const { ruleWarnings } = await import("../../server/settings/rule-warnings.ts");
  for (const warning of await ruleWarnings(file, keys, () => readStoredDevices(file.data)))
    note(`Warning: ${warning}`);
}

export async function configUnset(keys: readonly string[], options: ConfigOptions): Promise<void> {
  await change(open(options), "config unset", { unset: keys }, options);
}

export async function configRollback(number: number | undefined, options: ConfigOptions): Promise<void> {
  await change(open(options), "config rollback", { backTo: number }, options);
}

async function change(
  file: ConfigFile,
  action: string,
  edit: Edit | { readonly backTo: number | undefined },
  options: ConfigOptions,
): Promise<void> {
  const { withConfirmation } = await import("./confirmation.ts");
  await withConfirmation(file, { ...options, isRollback: "backTo" in edit }, async (review) => {
    if (options.site) return tellSite(file, action, edit, options, review);
    const edited =
      "backTo" in edit
        ? await rollBack(file, edit.backTo, author(), review)
        : await editSettings(file, edit, author(), review);
    return tell(file, action, edited, options);
  });
}

export async function configHistory(options: ConfigOptions): Promise<void> {
  if (options.site) return siteHistoryTable(options);
  const versions = readVersions(open(options).data);
  const current = inForce(versions).number;
  const newest = versions.versions.toReversed();
  if (options.json) return printJson(newest.map(shownVersion));
  if (newest.length === 0)
    return note("No setting has been changed yet, so the configuration file and the defaults apply.");
  const rows = newest.map((one) => [one.number, timeOf(one), one.who, stateOf(one, current), told(one)]);
  print(table(["version", "when", "who", "state", "what changed"], rows));
}

async function siteHistoryTable(options: ConfigOptions): Promise<void> {
  const { siteHistory } = await import("../../server/site/settings/change.ts");
  const site = await siteHistory(open(options));
  const newest = site.versions.toReversed();
  if (options.json)
    return printJson(
      newest.map(({ overrides: _, ...shown }) => ({ ...shown, changes: shown.changes.map(shownChange) })),
    );
  if (newest.length === 0) return note("No site-wide setting has been changed yet.");
  const current = siteInForce(site);
  const rows = newest.map((one) => {
    const nodes = Object.entries(one.boxes).map(([node, { state }]) => `${node} ${stateWords(state)}`);
    const state = one === current ? nodes.join(", ") || "waiting" : one.refused ? "rolled back" : "replaced";
    const { refused } = one;
    const reason = refused && { reason: { message: `${refused.box}: ${refused.message}` } };
    return [one.number, timeOf(one), one.who, state, told({ ...one, ...reason })];
  });
  print(table(["version", "when", "who", "state", "what changed"], rows));
}

const timeOf = ({ timeMs }: Author): string => new Date(timeMs).toISOString().replace(/\.\d+Z/, "Z");

/** The nodes take it up one after the other. Throws what it was taken back for. */
export async function tellSite(
  file: ConfigFile,
  action: string,
  change: SiteChange,
  options: Telling,
  review?: Review,
): Promise<void> {
  const { changeSite } = await import("../../server/site/settings/change.ts");
  const { version, missing } = await changeSite(
    file,
    change,
    author(),
    options.json || options.isSilent ? undefined : progress,
    review,
  );
  if (version === undefined) {
    if (options.isPart) return;
    if (options.json) return printJson({ applied: "already" });
    return print("Nothing to change: the site already has these settings.");
  }
  const { number, refused, boxes: nodes, changes } = version;
  await auditCommand(file.data, `${action} --site`, told(version), refused && "CONFIG_TAKEN_BACK");
  if (refused !== undefined)
    throw new TardigradeError(
      "CONFIG_TAKEN_BACK",
      `Version ${number} of the site's settings was rolled back on all nodes, because ${refused.box} did ` +
        `not run properly with it: ${refused.message}`,
      { context: { version: number, box: refused.box } },
    );
  if (options.isSilent) return;
  if (options.json) return printJson({ version: number, boxes: nodes, missing, changes });
  const rest = missing.length === 0 ? "" : `; ${missing.join(", ")} will apply it after reconnecting`;
  print(`Version ${number} of the site's settings is active${rest}.`);
}

function stateOf({ number, state }: Version, current: number): string {
  return number === current ? "active" : stateWords(state);
}

/** The JSON output and the stored versions keep the value "taken back". */
function stateWords(state: string): string {
  return state === "taken back" ? "rolled back" : state;
}

function told({ backTo, changes, reason }: Pick<Version, "backTo" | "changes" | "reason">): string {
  const back = backTo === undefined ? [] : [`back to version ${backTo}`];
  const why = reason === undefined ? [] : [`rolled back: ${reason.message.split("\n", 1)[0]}`];
  return [...back, ...changes.map(shownChange).map(changeWords), ...why].join("; ");
}

function changeWords({ key, before, after }: Change): string {
  return `${key} ${before === undefined ? "–" : words(before)} → ${after === undefined ? "–" : words(after)}`;
}

function words(value: unknown): string {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return text.length <= SHOWN_CHARS_MAX ? text : `${text.slice(0, SHOWN_CHARS_MAX)}…`;
}

/** As tardigrade.yaml has it; what must be a text may look like a number. */
function typed(key: string, text: string): unknown {
  if (text === "null") return null;
  if (isText(pathOfKey(key))) return text;
  try {
    return parseValue(text);
  } catch (cause) {
    const [problem] = (cause as Error).message.split("\n", 1);
    throw new TardigradeError("REQUEST_INVALID", `The value of ${key} cannot be read: ${problem}`, { cause });
  }
}

/** How it went, with a gateway that runs. Throws what it was taken back for. */
export async function tell(
  file: ConfigFile,
  action: string,
  { version, isLive }: Edited,
  options: Telling,
): Promise<void> {
  if (version === undefined) {
    if (options.isPart) return;
    if (options.json)
      return printJson({ version: inForce(readVersions(file.data)).number, applied: "already" });
    return print("Nothing to change: the settings already have these values.");
  }
  const { number } = version;
  await auditCommand(file.data, action, told(version)).catch((error: unknown) =>
    note(`The change was made, but could not be written to the audit log: ${(error as Error).message}`),
  );
  const { state, reason } = await awaitTrial(
    file.data,
    version,
    options.json || options.isSilent ? undefined : progress,
  );
  if (state === "taken back")
    throw new TardigradeError("CONFIG_TAKEN_BACK", `Version ${number} was rolled back: ${reason?.message}`, {
      context: { version: number, inForce: inForce(readVersions(file.data)).number },
    });
  if (options.isSilent) return;
  const applied = state !== "confirmed" ? "at the next start" : isLive ? "live" : "restart";
  if (options.json) return printJson({ version: number, state, applied, changes: version.changes });
  const how = {
    live: "active; the gateway applied it without a restart",
    restart: "active; the gateway restarted to apply it",
    "at the next start": "saved; no running gateway has applied it, so it takes effect at the next start",
  };
  print(`Version ${number} is ${how[applied]}.`);
}
