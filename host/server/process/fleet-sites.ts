/** The commands of `tardi fleet` for sites. They work on the database, whether or not an instance runs. */

import { stringify } from "yaml";
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import { readNames } from "../../fleet/identity/names.ts";
import { addSite, findActiveSite, refuseServerName, retireSite } from "../../fleet/identity/sites.ts";
import { listSites } from "../../fleet/queries/queries.ts";
import { renameSite } from "../../fleet/renaming/rename.ts";
import { DEFAULTS, type FleetConfig, readFleetConfig } from "../../fleet/settings/config.ts";
import { openDatabase } from "../../fleet/settings/open-database.ts";
import { appendAudit } from "../../fleet/storage/audit-table.ts";
import type { Query } from "../../fleet/storage/database.ts";
import { SCHEMA_LOCK } from "../../fleet/storage/migrations.ts";
import { readText } from "../../io/access-store.ts";
import { systemClock } from "../../io/clock.ts";
import { systemSecrets } from "../../io/secrets.ts";
import { silentLogger } from "../../observe/logger.ts";
import { note, print, printJson, table } from "../../terminal/output.ts";
import { whoIsHere } from "../access/local-actor.ts";
import { writeForMosquitto } from "../access/mosquitto-file.ts";

export interface SiteOptions {
  readonly config?: string;
  /** Mosquitto's password file. */
  readonly passwords?: string;
  readonly json?: boolean;
}

const ONLY_DATABASE = { onlyDatabase: true };
const RELOAD = "Reload mosquitto, for example with `systemctl reload mosquitto`.";

export async function addCommand(site: string, options: SiteOptions): Promise<void> {
  const config = readFleetConfig(options.config, ONLY_DATABASE);
  const { url: given, port = DEFAULTS.mqtt.port } = config.mqtt ?? {};
  const password = systemSecrets().secret();
  await change(config, options, { action: "site/add", names: [site] }, async (query, logins) => {
    await addSite(query, site);
    logins.set(site, systemSecrets().mosquittoHash(password));
  });
  const url = given?.replace(/^(\w+:\/\/).*@/, "$1") ?? `mqtt://127.0.0.1:${port}`;
  const settings = {
    site,
    forward: { preset: "fleet", url, ...(given && { username: site, password }), requests: "operator" },
  };
  if (options.json) return printJson(settings);
  print(`The fleet expects ${site}. Put this into its tardigrade.yaml:\n\n${stringify(settings)}`);
  if (given !== undefined)
    print(
      `The password is not shown again. ${options.passwords ? RELOAD : "Create this log-in at your broker."}`,
    );
}

export async function passwordCommand(given: string, options: SiteOptions): Promise<void> {
  const config = readFleetConfig(options.config, ONLY_DATABASE);
  if (config.mqtt?.url === undefined)
    throw requestError("The embedded broker has no passwords. Set mqtt.url to use another broker.");
  const password = systemSecrets().secret();
  const site = await change(
    config,
    options,
    { action: "site/password", names: [given] },
    async (query, logins) => {
      const { name } = await findActiveSite(query, given);
      await removeLogins(query, logins, name);
      logins.set(name, systemSecrets().mosquittoHash(password));
      return name;
    },
  );
  const settings = { site, forward: { username: site, password } };
  if (options.json) return printJson(settings);
  print(`Change these keys in the site's tardigrade.yaml:\n\n${stringify(settings)}`);
  print(`The password is not shown again. ${options.passwords ? RELOAD : "Set it at your broker."}`);
}

export async function renameCommand(
  site: string,
  name: string,
  options: SiteOptions & { readonly merge?: boolean },
): Promise<void> {
  const config = readFleetConfig(options.config, ONLY_DATABASE);
  const { id, topic } = await change(
    config,
    options,
    { action: "site/rename", names: [site, name] },
    async (query, logins) => {
      const renamed = await renameSite(query, { site, name, merge: options.merge }, config);
      const hash = logins.get(renamed.topic);
      if (hash !== undefined) logins.set(name, hash);
      else if (options.passwords)
        throw new TardigradeError(
          "NOT_FOUND",
          `${options.passwords} has no log-in for ${renamed.topic}. Give the broker's file, or leave --passwords out.`,
        );
      return renamed;
    },
  );
  if (options.json) return printJson({ site: id, name, sendsAs: topic });
  print(`The site is now called ${name}. Its id in the tables and in the API is still ${id}.`);
  if (topic === name) return;
  const hasLogin = config.mqtt?.url !== undefined;
  if (hasLogin)
    print(
      options.passwords
        ? `Its password also works for the new name. ${RELOAD}`
        : `Create the log-in ${name} at your broker.`,
    );
  const settings = { site: name, ...(hasLogin && { forward: { username: name } }) };
  print(`It can send as ${topic} until you change its tardigrade.yaml:\n\n${stringify(settings)}`);
}

export async function retireCommand(site: string, options: SiteOptions): Promise<void> {
  const config = readFleetConfig(options.config, ONLY_DATABASE);
  await change(config, options, { action: "site/retire", names: [site] }, async (query, logins) => {
    await retireSite(query, site);
    await removeLogins(query, logins, site);
  });
  if (options.json) return printJson({ site });
  print(
    `${site} is retired. Its readings stay in reports until they expire. ${options.passwords ? RELOAD : "Remove its log-in at your broker."}`,
  );
}

export async function sitesCommand(options: SiteOptions): Promise<void> {
  const sites = await within(readFleetConfig(options.config, ONLY_DATABASE), (query) =>
    listSites(query, null),
  );
  if (options.json) return printJson({ sites });
  const rows = sites.map((one) => [
    one.name === one.site ? one.name : `${one.name} (id ${one.site})`,
    one.state,
    `${one.online} of ${one.devices}`,
    one.severity ? `${one.severity}: ${one.worstAlert}` : "",
  ]);
  print(table(["site", "gateway", "online", "worst alert"], rows));
  for (const { name, sendsAs, twinOf } of sites) {
    if (sendsAs !== name) print(`${name} still sends as ${sendsAs}.`);
    if (twinOf)
      print(
        `${name} reports the data folder of ${twinOf}. If you know that it is the same site, run \`tardi fleet rename ${twinOf} ${name} --merge\`.`,
      );
  }
}

/** The lines of mosquitto's password file, as the hash for each name. A comment has no hash. */
type Logins = Map<string, string | undefined>;

/** Removes the log-ins for all names that the site has had. */
async function removeLogins(query: Query, logins: Logins, site: string): Promise<void> {
  const { idOf } = await readNames(query, [site]);
  for (const name of logins.keys()) if (idOf(name) === idOf(site)) logins.delete(name);
}

function change<T>(
  config: FleetConfig,
  { passwords }: SiteOptions,
  { action, names }: { readonly action: string; readonly names: readonly string[] },
  edit: (query: Query, logins: Logins) => Promise<T>,
): Promise<T> {
  for (const name of names) refuseServerName(name, config);
  return within(config, async (query) => {
    // Two commands must not write the password file at once.
    await query(`select pg_advisory_xact_lock(${SCHEMA_LOCK}, -1)`);
    const text = passwords === undefined ? "" : readText(passwords);
    if (text === undefined)
      throw new TardigradeError(
        "FILE_UNREADABLE",
        `${passwords} does not exist; give mosquitto's password_file.`,
      );
    const lines = text
      .split("\n")
      .filter(Boolean)
      .map((line) => line.split(":"));
    const logins: Logins = new Map(lines.map(([name = "", ...rest]) => [name, rest.join(":") || undefined]));
    const result = await edit(query, logins);
    await appendAudit(query, [
      {
        timeMs: systemClock().wallMs(),
        who: whoIsHere(),
        via: "cli",
        action,
        target: names.join(" "),
        outcome: "ok",
      },
    ]);
    if (passwords !== undefined)
      writeForMosquitto(
        passwords,
        [...logins].map((parts) => `${parts.filter(Boolean).join(":")}\n`).join(""),
      );
    return result;
  });
}

async function within<T>(config: FleetConfig, work: (query: Query) => Promise<T>): Promise<T> {
  const database = await openDatabase(config, silentLogger, { onEffect: note });
  return database.transaction(work).finally(() => database.close());
}
