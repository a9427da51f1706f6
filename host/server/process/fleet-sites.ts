/** `tardi fleet add`, `retire` and `sites`. They work on the database, whether or not an instance runs. */
import { stringify } from "yaml";
import { TardigradeError } from "../../../protocols/error.ts";
import { appendAudit } from "../../fleet/audit-table.ts";
import { type FleetConfig, readFleetConfig } from "../../fleet/config.ts";
import type { Query } from "../../fleet/database.ts";
import { openDatabase } from "../../fleet/open-database.ts";
import { listSites } from "../../fleet/queries.ts";
import { addSite, retireSite } from "../../fleet/sites.ts";
import { readText } from "../../io/access-store.ts";
import { systemClock } from "../../io/clock.ts";
import { systemSecrets } from "../../io/secrets.ts";
import { silentLogger } from "../../observe/logger.ts";
import { note, print, printJson, table } from "../../terminal/output.ts";
import { whoIsHere } from "../access/local-actor.ts";
import { writeForMosquitto } from "../data/mosquitto-file.ts";

export interface SiteOptions {
  readonly config?: string;
  /** Mosquitto's password file. */
  readonly passwords?: string;
  readonly json?: boolean;
}

const ONLY_DATABASE = { onlyDatabase: true };
const RELOAD = "Reload mosquitto, for example with `systemctl reload mosquitto`.";

export async function addCommand(site: string, options: SiteOptions): Promise<void> {
  const [config, secrets] = [readFleetConfig(options.config, ONLY_DATABASE), systemSecrets()];
  const { url: given, port = 1884 } = config.mqtt ?? {};
  const password = secrets.secret();
  await change(config, options, {
    action: "site/add",
    site,
    edit: addSite,
    hash: secrets.mosquittoHash(password),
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

export async function retireCommand(site: string, options: SiteOptions): Promise<void> {
  await change(readFleetConfig(options.config, ONLY_DATABASE), options, {
    action: "site/retire",
    site,
    edit: retireSite,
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
    one.site,
    one.state,
    `${one.online} of ${one.devices}`,
    one.severity ? `${one.severity}: ${one.worstAlert}` : "",
  ]);
  print(table(["site", "gateway", "online", "worst alert"], rows));
}

/** The audit log's lock also keeps two commands from writing the password file at once. */
function change(
  config: FleetConfig,
  { passwords }: SiteOptions,
  {
    action,
    site,
    edit,
    hash,
  }: {
    readonly action: string;
    readonly site: string;
    readonly edit: typeof addSite;
    readonly hash?: string;
  },
): Promise<void> {
  if (site === config.mqtt?.username)
    throw new TardigradeError(
      "REQUEST_INVALID",
      `${site} is the fleet server's own user at the broker; choose another name.`,
    );
  return within(config, async (query) => {
    await edit(query, site);
    await appendAudit(query, [
      { timeMs: systemClock().wallMs(), who: whoIsHere(), via: "cli", action, target: site, outcome: "ok" },
    ]);
    if (passwords === undefined) return;
    const text = readText(passwords);
    if (text === undefined)
      throw new TardigradeError(
        "FILE_UNREADABLE",
        `${passwords} does not exist; give mosquitto's password_file.`,
      );
    const others = text.split("\n").filter((line) => line !== "" && !line.startsWith(`${site}:`));
    writeForMosquitto(passwords, [...others, ...(hash ? [`${site}:${hash}`] : []), ""].join("\n"));
  });
}

async function within<T>(config: FleetConfig, work: (query: Query) => Promise<T>): Promise<T> {
  const database = await openDatabase(config, silentLogger, { onEffect: note });
  return database.transaction(work).finally(() => database.close());
}
