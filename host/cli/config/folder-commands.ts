/** `tardi config diff`, `apply` and `pull`, which keep tardigrade.yaml and its gateway the same. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { ConfigFile } from "../../config/config-file.ts";
import { isMember } from "../../config/membership-file.ts";
import { isSection } from "../../config/overrides.ts";
import { isSame } from "../../core/three-way.ts";
import { differencesIn, recordAgreements, shownDifference } from "../../server/settings/file-edits.ts";
import {
  applyFile,
  checkedWith,
  type FolderDifference,
  overwriteRecord,
  recordDifferences,
  withGateway,
} from "../../server/settings/folder.ts";
import { isOnlySecret, pulledValue, pullInto } from "../../server/settings/pull.ts";
import { note, print, printJson } from "../../terminal/output.ts";
import { withPassword } from "../arguments.ts";
import { author, type ConfigOptions, open, tell, tellSite, warnOfRules } from "./config-commands.ts";
import { withConfirmation } from "./confirmation.ts";

interface FolderOptions extends ConfigOptions {
  readonly username?: string;
  readonly force?: boolean;
  readonly reset?: boolean;
  readonly exitCode?: boolean;
}

const HEADINGS = {
  file: "Changed in the file. `tardi config apply` puts these into force:",
  gateway: "Changed on the gateway. `tardi config pull` writes these into the file:",
  both: "Changed on both sides, and the gateway's side is in force. Choose with `tardi config apply --force` or `tardi config pull --force`:",
} as const;

export async function configDiff(options: FolderOptions): Promise<number> {
  const file = openChecked(options);
  const all = [...differencesIn(file), ...(await recordsOf(file, options))];
  const differences = all.filter((one) => !isOnlySecret(one));
  if (options.json) printJson(differences.map(shownDifference));
  else if (differences.length === 0) print(`The gateway has what ${file.source} says.`);
  else printDifferences(differences);
  for (const { key } of all.filter(isOnlySecret)) note(`The secret of ${key} is kept on the gateway.`);
  return options.exitCode && differences.length > 0 ? 1 : 0;
}

/** Returns 1 if an edit of the file is not in force afterwards. */
export async function configApply(options: FolderOptions): Promise<number> {
  const file = openChecked(options);
  const isTaken = (one: FolderDifference): boolean =>
    one.changed === "gateway"
      ? options.reset === true && !isOnlySecret(one)
      : one.changed === "file" || options.force === true || options.reset === true;
  const settings = await applySettings(file, isTaken, options);
  const records = await recordsOf(file, options);
  const overwritten = records.filter(isTaken);
  if (overwritten.length > 0)
    await withGateway(file, loginOf(options), async (bridge) => {
      for (const one of overwritten) await overwriteRecord(one, bridge);
      // The gateway then records the agreement, and ends its alert.
      await bridge.request("differences");
    });
  await warnOfRules(
    file,
    settings.map(({ path }) => path.join(".")),
  );
  const left = [...differencesIn(file), ...records].filter((one) => !isTaken(one) && !isOnlySecret(one));
  return report("applied", [...settings, ...overwritten], left, options);
}

/** Returns 1 if a conflict is left. */
export async function configPull(options: FolderOptions): Promise<number> {
  const file = openChecked(options);
  const all = [...differencesIn(file), ...(await recordsOf(file, options))];
  const isPulled = ({ changed }: FolderDifference): boolean =>
    changed === "gateway" || (changed === "both" && options.force === true);
  const pulled = all.filter(isPulled);
  const left = all.filter((one) => !isPulled(one));
  if (pulled.length > 0) await pullInto(file, pulled);
  for (const { key } of pulled.filter((one) => !isSame(pulledValue(one), one.gateway)))
    note(`${key} was not written in full, because it may hold a secret. It stays in force on the gateway.`);
  const written = pulled.filter((one) => !isSame(pulledValue(one), one.file));
  // The gateway reads the new file at once, unless that would apply edits that nobody has asked to apply.
  if (written.length > 0 && left.length === 0)
    await applySettings(open(options), ({ changed }) => changed === "file", options, false);
  return report("pulled", written, left, options);
}

/** `isAsked` is false after a pull, which changes the site's settings only if it must. */
async function applySettings(
  file: ConfigFile,
  isTaken: (one: FolderDifference) => boolean,
  options: FolderOptions,
  isAsked = true,
): Promise<readonly FolderDifference[]> {
  const taken = differencesIn(file).filter(isTaken);
  const after = checkedWith(file, taken);
  const { cluster } = after;
  if (isAsked)
    await withConfirmation(file, { ...options, login: loginOf(options) }, (review) => review(after));
  const told = { isSilent: options.json === true || !isAsked, isPart: true };
  await recordAgreements(file, () => false);
  if ((cluster !== undefined || isMember(file.data)) && (isAsked || taken.length > 0))
    await tellSite(file, "config apply", { taken }, told);
  await tell(file, "config apply", await applyFile(file, isTaken, author()), told);
  return taken;
}

function openChecked(options: FolderOptions): ConfigFile {
  const file = open(options);
  if (!file.isTracked)
    throw new TardigradeError(
      "CONFIG_INVALID",
      file.warning === undefined
        ? "This folder has no tardigrade.yaml. Run the command in the gateway's folder, or name the file with --config."
        : `${file.source} is empty. Restore it, or write at least the site's name into it, such as "site: home".`,
    );
  checkedWith(
    file,
    differencesIn(file).filter(({ changed }) => changed === "file"),
  );
  return file;
}

function loginOf({ username }: FolderOptions) {
  return username === undefined ? {} : withPassword({ username });
}

function recordsOf(file: ConfigFile, options: FolderOptions): Promise<readonly FolderDifference[]> {
  return withGateway(file, loginOf(options), (bridge) => recordDifferences(file, bridge)).catch(
    (error: Error) => {
      note(`Warning: The gateway's devices and dashboards were not compared. ${error.message}`);
      return [];
    },
  );
}

function report(
  verb: "applied" | "pulled",
  done: readonly FolderDifference[],
  left: readonly FolderDifference[],
  { json }: FolderOptions,
): number {
  if (json) printJson({ [verb]: done.map(shownDifference), left: left.map(shownDifference) });
  else {
    print(done.length === 0 ? `No edits were ${verb}.` : `These edits were ${verb}:`);
    for (const { key, file, gateway } of done)
      print(`  ${key}${(verb === "applied" ? file : gateway) === undefined ? " (removed)" : ""}`);
    printDifferences(left);
  }
  return left.some(({ changed }) => changed === "both") ? 1 : 0;
}

function printDifferences(differences: readonly FolderDifference[]): void {
  for (const [side, all] of Map.groupBy(differences.map(shownDifference), ({ changed }) => changed)) {
    print(HEADINGS[side]);
    for (const { key, file, gateway } of all)
      print(`  ${key}\n    file:    ${wordsOf(file, gateway)}\n    gateway: ${wordsOf(gateway, file)}`);
  }
}

/** Of an entry that both sides have, only the fields that differ are shown. */
function wordsOf(value: unknown, other: unknown): string {
  if (!isSection(value) || !isSection(other) || isSame(value, other))
    return JSON.stringify(value) ?? "(none)";
  const fields = Object.entries(value).filter(([key, one]) => !isSame(one, other[key]));
  return JSON.stringify(Object.fromEntries(fields));
}
