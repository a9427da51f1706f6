/** Sets up a new gateway: a configuration with TLS, a certificate authority and a first admin. */
import { existsSync, mkdirSync, unlinkSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { loginName } from "../../access/password.ts";
import { readConfigText } from "../../config/config-file.ts";
import { findDataFolder } from "../../config/data-folder.ts";
import { CONFIG_FILES } from "../../config/file-names.ts";
import { loadConfig } from "../../config/load.ts";
import { isTimeZone, nameOfZone } from "../../core/time-zone.ts";
import { systemClock } from "../../io/clock.ts";
import { restrictOnWindows } from "../../io/machine/windows-acl.ts";
import { note } from "../../terminal/output.ts";
import { Credentials } from "../access/credentials.ts";
import { hostsOf, prepareAuthority } from "../authority/authority.ts";
import { authorityPath } from "../authority/files.ts";
import { hideFromGit } from "../data/git-ignore.ts";
import { writePrivately } from "../data/private-files.ts";
import { replaceFile } from "../settings/replace-file.ts";
import { secureFile } from "./secured-file.ts";

export interface GatewayInitOptions {
  readonly site?: string;
  readonly admin: string;
  readonly data?: string;
  readonly name?: readonly string[];
  readonly plainPort?: number;
  readonly config?: string;
}

export interface InitializedGateway {
  /** The paths of the configuration and of the authority's certificate. */
  readonly config: string;
  readonly authority: string;
  /** The configuration existed, and has kept its other settings. */
  readonly isExtended: boolean;
  /** The time zone that a new configuration has got. */
  readonly timeZone?: string;
  readonly names: readonly string[];
  readonly admin: string;
  readonly password: string | undefined;
}

function configText(
  { site = "home", data = "data", name = [], plainPort }: GatewayInitOptions,
  host: string,
): string {
  return `site: ${JSON.stringify(site)}
data: ${JSON.stringify(data)}
# Boards' schedules, rules, alerts and reports follow this time zone.
timeZone: ${zoneOfMachine()}
# The gateway issues and renews its own certificate, for this machine's names and addresses and for these.
authority:
  names: ${JSON.stringify(name)}
mqtt:
  host: ${host}
  port: 8883
  tls: { cert: auto, key: auto }
  # Third-party devices without TLS can use a further port, each with its own password and topics.
  ${plainPort === undefined ? "# " : ""}listeners: [{ port: ${plainPort ?? 1883}, tls: false, allow: [devices] }]
  # For readings by HTTP, add { port: 8086, protocol: http, tls: false } to that list.
http:
  host: ${host}
  port: 8443
  tls: { cert: auto, key: auto }
`;
}

/** A machine whose zone has no name, such as one with `TZ=CET-1`, gets UTC. */
function zoneOfMachine(): string {
  const zone = nameOfZone(undefined);
  return isTimeZone(zone) ? zone : "UTC";
}

export async function initGateway(given: GatewayInitOptions): Promise<InitializedGateway> {
  const { config: path = CONFIG_FILES.find(existsSync) ?? "tardigrade.yaml" } = given;
  // The path of --data starts at the current folder, whereas a path in the file starts at the file's.
  const isElsewhere = resolve(dirname(path)) !== process.cwd();
  const options = isElsewhere && given.data !== undefined ? { ...given, data: resolve(given.data) } : given;
  const before = existsSync(path) ? readConfigText(options.config).text : undefined;
  const isExtended = before !== undefined;
  const template = configText(options, "0.0.0.0");
  const { text, onLoopback } = isExtended
    ? secureFile(path, before, template, options)
    : { text: template, onLoopback: configText(options, "127.0.0.1") };
  const loaded = loadConfig(onLoopback, path);
  const beside = isElsewhere ? resolve(dirname(path), loaded.data) : loaded.data;
  const data = isExtended ? findDataFolder(loaded.data, path) : beside;
  const config = { ...loaded, data };
  writePrivately();
  const admin = loginName(options.admin) ?? "";
  const credentials = new Credentials(data, (error) =>
    note(`The audit log cannot be written: ${error.message}`),
  );
  mkdirSync(data, { recursive: true });
  restrictOnWindows(data);
  await prepareAuthority(config, systemClock().wallMs());
  // The file holds no secret, and a service's account may have to read it.
  process.umask(0o022);
  hideFromGit(path, data);
  if (isExtended) await replaceFile(path, text);
  else writeFileSync(path, text, { flag: "wx" });
  writePrivately();
  const password = await credentials.accounts
    .addUser(admin, "admin", undefined)
    .catch(async (error: unknown) => {
      if (isExtended) await replaceFile(path, before);
      else unlinkSync(path);
      throw error;
    });
  await credentials.renewLocalToken();
  return {
    config: path,
    authority: authorityPath(data),
    isExtended,
    ...(!isExtended && { timeZone: zoneOfMachine() }),
    names: hostsOf(config),
    admin,
    password,
  };
}
