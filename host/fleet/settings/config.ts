/** Reads fleet.yaml, the configuration of a fleet server. */

import { existsSync, readFileSync } from "node:fs";
import { isIP } from "node:net";
import { type Static, type TProperties, Type } from "typebox";
import { Value } from "typebox/value";
import { TardigradeError } from "../../../protocols/error.ts";
import { savedText } from "../../../protocols/saved-text.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { secretIn } from "../../../protocols/variable-secret.ts";
import { ROLES } from "../../access/access-file.ts";
import { findDataFolder } from "../../config/data-folder.ts";
import { type Environment, loadDocument } from "../../config/load.ts";
import { ConfigSchema, TOKEN_CHARS_MIN } from "../../config/schema.ts";
import { unencryptedProblem } from "../../config/unencrypted.ts";
import { Alerts, checkAlerts, checkHeartbeat, Heartbeat, Ignored } from "../../gateway/alerts/config.ts";
import { checkLogin, LOGIN_KEYS } from "../../io/mqtt/login-config.ts";
import { dotted, type Path } from "../../io/yaml/path.ts";
import {
  closed,
  ENVIRONMENT_NAME,
  MQTT_URL,
  oneOf,
  secret,
  text,
  whole,
} from "../../io/yaml/schema-parts.ts";
import { KINDS } from "../../model/alerts/kinds.ts";
import { HOURLY_LAYOUTS } from "../storage/hourly-layout.ts";
import { FLEET_CODES } from "../types.ts";
import { salvageKey } from "./faulty-config.ts";

/** These are not in the schema, because it matters whether a key is given. */
export const DEFAULTS = {
  data: "fleet-data",
  mqtt: { port: 1884 },
  http: { host: "127.0.0.1", port: 8090, requestsPerSecond: 1000, trustedProxies: ["127.0.0.1", "::1"] },
  retention: { rawDays: 30, hourDays: 1825, auditDays: 400 },
};

const NAME = { pattern: "^[a-z0-9][a-z0-9-]{0,30}$" };
const tokenKeys = (description: string) => ({
  token: described(LOGIN_KEYS.token, description),
  tokenEnv: described(LOGIN_KEYS.tokenEnv, "Environment variable with that token"),
});
const port = (description: string) => Type.Optional(whole(description, { minimum: 0, maximum: 65_535 }));
const { tls, publicUrl, trustedProxies, corsOrigins } = ConfigSchema.properties.http.properties;
const requestsPerSecond = Type.Optional(
  whole("Rate limit for each user at each address", { minimum: 1, maximum: 100_000 }),
);
const days = (what: string) =>
  Type.Optional(whole(`Days for which ${what} are kept`, { minimum: 1, maximum: 36_500 }));

const User = Type.Object(
  {
    name: text("Name of the user", NAME),
    role: oneOf(ROLES, { description: "What the user may do" }),
    sites: Type.Optional(
      Type.Array(text("Name of a site", NAME), {
        minItems: 1,
        maxItems: 10_000,
        description: "Limits it to these sites (default: all)",
      }),
    ),
    ...tokenKeys(`Token with which the user logs in, of at least ${TOKEN_CHARS_MIN} characters`),
  },
  closed,
);

const site = text("Name of a site", NAME);
const code = Type.Optional(
  oneOf([...Object.keys({ ...ERRORS, ...KINDS }), ...FLEET_CODES], { description: "Code of an alert" }),
);
const { receivers, maintenance, waitSeconds, acknowledgeMinutes } = Alerts.properties;
const listOf = <P extends TProperties>(description: string, properties: P) =>
  Type.Optional(Type.Array(Type.Object(properties, closed), { maxItems: 256, description }));
const FleetAlerts = Type.Object(
  {
    receivers: listOf("Where the notifications go", {
      ...receivers.items.properties,
      sites: User.properties.sites,
    }),
    ignore: listOf("Alerts of which nobody is notified", {
      ...Ignored.properties,
      site: Type.Optional(site),
      code,
    }),
    maintenance: listOf("Recurring windows in which nobody is notified", {
      ...maintenance.items.properties,
      site: Type.Optional(site),
      code,
    }),
    waitSeconds: Type.Optional(waitSeconds),
    acknowledgeMinutes: Type.Optional(acknowledgeMinutes),
  },
  closed,
);

export const FleetFile = Type.Partial(
  Type.Object({
    data: text("Folder of the embedded database; a relative path starts beside this configuration"),
    database: secret("URL such as postgres://user@host/fleet (default: the embedded database)", {
      pattern: "^postgres(ql)?://",
    }),
    databaseEnv: text("Environment variable with that URL", { pattern: ENVIRONMENT_NAME }),
    hourly: oneOf(HOURLY_LAYOUTS, {
      description:
        "Whether fleet.hourly is a view, which makes the ingest quicker, or a table, which can be published and indexed (default: it stays as it is, and is a view in a new database)",
    }),
    mqtt: Type.Object(
      {
        url: Type.Optional(
          text("URL of an MQTT 5 broker with shared subscriptions (default: the embedded broker)", {
            pattern: MQTT_URL,
          }),
        ),
        port: port("Port of the embedded broker, which excludes the other keys"),
        ...LOGIN_KEYS,
      },
      closed,
    ),
    http: Type.Object(
      {
        host: Type.Optional(
          text("Address to listen on; beyond loopback it needs http.tls, which may be false"),
        ),
        port: port("Port of the dashboard and the API"),
        tls,
        publicUrl,
        trustedProxies: described(
          trustedProxies,
          "Addresses or networks of the reverse proxies whose X-Forwarded headers are believed",
        ),
        corsOrigins,
        requestsPerSecond,
      },
      closed,
    ),
    alerts: FleetAlerts,
    heartbeat: Heartbeat,
    users: Type.Array(User, { maxItems: 1000, description: "Users besides those in the database" }),
    retention: Type.Object(
      {
        rawDays: days("raw readings and events"),
        hourDays: days("roll-ups and ended alerts"),
        auditDays: days("the entries of the audit log"),
      },
      closed,
    ),
    readings: Type.Object(
      {
        url: text("URL of another store for the raw readings, which takes InfluxDB's line protocol", {
          pattern: "^https?://\\S+$",
          secret: "path",
        }),
        ...tokenKeys("Token for that store"),
      },
      closed,
    ),
  }),
  closed,
);

export type FleetConfig = Static<typeof FleetFile>;
export type FleetUser = Static<typeof User>;

/** Without a path, it reads ./fleet.yaml if that exists. Throws CONFIG_INVALID or FILE_UNREADABLE. */
export function readFleetConfig(path: string | undefined, { onlyDatabase = false } = {}): FleetConfig {
  const name = path ?? "fleet.yaml";
  if (path === undefined && !existsSync(name)) return {};
  const config = readFile(name, onlyDatabase);
  const data = dataFolderOf(config, name);
  return data === undefined || data === DEFAULTS.data ? config : { ...config, data };
}

function readFile(name: string, onlyDatabase: boolean): FleetConfig {
  if (!existsSync(name))
    throw new TardigradeError("FILE_UNREADABLE", `The configuration ${name} does not exist.`);
  return loadFleetConfig(savedText(readFileSync(name), { name }), name, process.env, onlyDatabase);
}

function dataFolderOf({ database, data = DEFAULTS.data }: FleetConfig, name: string): string | undefined {
  return database === undefined ? findDataFolder(data, name) : undefined;
}

/** Reads a file that names its database even if it has a mistake elsewhere, and reports that mistake. */
export function readDespiteMistakes(
  path: string | undefined,
  onMistake: (message: string) => void,
): FleetConfig {
  const name = path ?? "fleet.yaml";
  try {
    return readFleetConfig(path, { onlyDatabase: true });
  } catch (error) {
    if (Object(error).code !== "CONFIG_INVALID") throw error;
    const yaml = savedText(readFileSync(name), { name });
    const found = { database: salvageKey(yaml, "database"), databaseEnv: salvageKey(yaml, "databaseEnv") };
    if (!found.database && !found.databaseEnv) throw error;
    onMistake(Object(error).message);
    return loadFleetConfig(JSON.stringify(found), name, process.env, true);
  }
}

export function loadFleetConfig(
  yaml: string,
  name: string,
  environment: Environment,
  onlyDatabase = false,
): FleetConfig {
  const complete = (config: FleetConfig, add: AddProblem): void => {
    // A command for sites must work without the variables of the service's other secrets.
    const addNeeded: AddProblem = (path, message) =>
      void ((!onlyDatabase || path[0] === "databaseEnv") && add(path, message));
    takeVariables(config, [], { environment, add: addNeeded });
    if (!onlyDatabase) checkConfig(config, add);
  };
  return loadDocument(FleetFile, yaml, name, complete, { hasDefaults: true });
}

/** Returns the schema with another description. TypeBox keeps its marks in hidden fields. */
function described<T extends object>(schema: T, description: string): T {
  return Object.assign(Object.defineProperties({}, Object.getOwnPropertyDescriptors(schema)) as T, {
    description,
  });
}

type AddProblem = (path: Path, message: string) => void;

function takeVariables(
  section: object,
  path: Path,
  from: { readonly environment: Environment; readonly add: AddProblem },
): void {
  for (const [key, value] of Object.entries(section)) {
    const at = [...path, Array.isArray(section) ? Number(key) : key];
    if (key === "template" || key === "headers") continue;
    if (typeof value === "object") takeVariables(value, at, from);
    else if (!key.endsWith("Env")) continue;
    else if (secretIn(from.environment, value))
      Object.assign(section, { [key.slice(0, -"Env".length)]: secretIn(from.environment, value) });
    else from.add(at, `${dotted(at)}: the environment variable that it names is not set`);
  }
}

function checkConfig(
  { mqtt = {}, http = {}, users = [], readings, alerts, heartbeat }: FleetConfig,
  add: AddProblem,
): void {
  const demand = (isRight: boolean, path: Path, what: string): void => {
    if (!isRight) add(path, `${dotted(path)} ${what}`);
  };
  const demandUrl = (url: string | undefined, path: Path): void =>
    demand(url === undefined || URL.canParse(url), path, "is not a valid URL");
  checkAlerts(Value.Default(Alerts, { ...alerts }) as Static<typeof Alerts>, add);
  checkHeartbeat(heartbeat, add);
  checkLogin("mqtt", mqtt, add);
  const isOneKind = Object.keys(mqtt).every((key) => (key === "port") === (mqtt.url === undefined));
  demand(isOneKind, ["mqtt"], "needs either url and a log-in, or only port for the embedded broker");
  const { clientCertificates, ca } = http.tls || {};
  const unencrypted = unencryptedProblem("http", http);
  if (unencrypted !== undefined) add(["http", "host"], unencrypted);
  demandUrl(http.publicUrl, ["http", "publicUrl"]);
  demandUrl(readings?.url, ["readings", "url"]);
  demand(
    clientCertificates !== "required" || ca !== undefined,
    ["http", "tls"],
    "needs ca to require client certificates",
  );
  for (const [index, network] of (http.trustedProxies ?? []).entries()) {
    const [address = "", bits = 1] = network.split("/");
    const bitsMax = { 4: 32, 6: 128 }[isIP(address)] ?? 0;
    demand(
      +bits > 0 && +bits <= bitsMax,
      ["http", "trustedProxies", index],
      "must be an address, or a network such as 10.0.0.0/8",
    );
  }
  for (const [index, { token = "", role, sites }] of users.entries()) {
    const isOwn = token.length >= TOKEN_CHARS_MIN && users.findIndex((one) => one.token === token) === index;
    demand(isOwn, ["users", index], `needs a token of its own, with at least ${TOKEN_CHARS_MIN} characters`);
    demand(
      role !== "admin" || sites === undefined,
      ["users", index],
      "is an admin, who always has all sites",
    );
  }
}
