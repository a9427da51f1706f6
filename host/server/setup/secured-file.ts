/** Adds the settings of `tardi gateway init` to a tardigrade.yaml that leaves its ports at the defaults. */
import { dirname, resolve } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { findDataFolder } from "../../config/data-folder.ts";
import { givenIn, loadPlace } from "../../config/load.ts";
import { overridden, valueAt } from "../../config/overrides.ts";
import { effective, latest } from "../../config/versions.ts";
import { readVersions } from "../../config/versions-file.ts";
import { rewriteYaml } from "../../io/yaml/rewrite.ts";

/** With one of these, clients may rely on the present ports, and TLS would lock them out. */
const CONNECTION_KEYS = [
  "authority",
  "cluster",
  ...["host", "port", "tls", "url", "username"].map((key) => `mqtt.${key}`),
  ...["host", "port", "tls", "token", "tokenEnv"].map((key) => `http.${key}`),
];

interface Place {
  readonly site?: string;
  readonly data?: string;
}

export interface ConfigTexts {
  readonly text: string;
  /** The servers' settings on loopback, where they can be checked before anybody can log in. */
  readonly onLoopback: string;
}

/** `template` is the file that a new gateway would get. Throws ARGUMENT and CONFIG_INVALID. */
export function secureFile(path: string, before: string, template: string, place: Place): ConfigTexts {
  const read = (text: string) => Object(givenIn(text, path));
  const given = read(before);
  for (const [name, section] of Object.entries({
    "the file": givenIn(before, path),
    mqtt: given.mqtt,
    http: given.http,
  }))
    if (typeof (section ?? {}) !== "object" || Array.isArray(section))
      throw refusal(path, `${name} must have keys with values. \`tardi doctor\` names the line`);
  const versions = readVersions(place.data ?? findDataFolder(loadPlace(before, path).data, path));
  mustBeUnset(path, overridden(given, effective(latest(versions))), place);
  const secure = read(template);
  const own: unknown[] = [given.mqtt?.listeners ?? []].flat();
  const added: { port: number }[] = secure.mqtt.listeners ?? [];
  const listeners = [...own, ...added.filter(({ port }) => !own.some((one) => Object(one).port === port))];
  const wanted = {
    ...given,
    ...(place.site !== undefined && { site: place.site }),
    ...(place.data !== undefined && { data: place.data }),
    authority: secure.authority,
    mqtt: { ...secure.mqtt, ...given.mqtt, ...(listeners.length > 0 && { listeners }) },
    http: { ...secure.http, ...given.http },
  };
  const text = rewriteYaml(before, wanted, read);
  if (text === undefined)
    throw refusal(path, "its layout cannot be kept. Write out its anchors and merge keys");
  // The other sections may name environment variables that only the gateway's service has.
  const { site, data, authority, mqtt, http } = wanted;
  const host = "127.0.0.1";
  const servers = { site, data, authority, mqtt: { ...mqtt, host }, http: { ...http, host } };
  return { text, onLoopback: JSON.stringify(servers) };
}

function mustBeUnset(path: string, settings: unknown, place: Place): void {
  const set = CONNECTION_KEYS.find((key) => valueAt(settings, key.split(".")) !== undefined);
  if (set !== undefined)
    throw refusal(
      path,
      `the setting ${set} already says how clients connect. \`tardi doctor\` lists what would make it more secure`,
    );
  for (const key of ["site", "data"] as const) {
    const value = valueAt(settings, [key]);
    if (
      value !== undefined &&
      place[key] !== undefined &&
      ![value, key === "data" && resolve(dirname(path), String(value))].includes(place[key])
    )
      throw refusal(
        path,
        `its setting ${key} is "${value}". Leave out --${key}, or change that setting first`,
      );
  }
}

function refusal(path: string, reason: string): TardigradeError {
  return new TardigradeError("ARGUMENT", `${path} was not changed, because ${reason}.`);
}
