/** Reads fleet.yaml, the configuration of a fleet server. */

import { existsSync, readFileSync } from "node:fs";
import { isIP } from "node:net";
import { type Static, type TProperties, Type } from "typebox";
import { Value } from "typebox/value";
import { TardigradeError } from "../../protocols/error.ts";
import { savedText } from "../../protocols/saved-text.ts";
import { ERRORS } from "../../protocols/table.ts";
import { type Environment, loadDocument } from "../config/load.ts";
import { ConfigSchema, TOKEN_CHARS_MIN } from "../config/schema.ts";
import { ROLES } from "../gateway/access/access-file.ts";
import { Alerts, checkAlerts } from "../gateway/features/alerts/config.ts";
import { KINDS } from "../gateway/features/alerts/kinds.ts";
import { checkLogin, LOGIN_KEYS } from "../io/mqtt/login-config.ts";
import { dotted, type Path } from "../io/yaml/path.ts";
import { closed, ENVIRONMENT_NAME, MQTT_URL, oneOf, secret, text, whole } from "../io/yaml/schema-parts.ts";
import { HOURLY_LAYOUTS } from "./schema/hourly-layout.ts";
import { FLEET_CODES } from "./types.ts";

const NAME = { pattern: "^[a-z0-9][a-z0-9-]{0,30}$" };
const { token, tokenEnv } = LOGIN_KEYS;
const port = Type.Optional(whole("TCP port", { minimum: 0, maximum: 65_535 }));
const { tls, publicUrl, trustedProxies, corsOrigins } = ConfigSchema.properties.http.properties;
const requestsPerSecond = Type.Optional(
  whole("Rate limit for each client", { minimum: 1, maximum: 100_000 }),
);
const days = Type.Optional(whole("Days for which the rows are kept", { minimum: 1, maximum: 36_500 }));

const User = Type.Object(
  {
    name: text("Name of the user", NAME),
    role: oneOf(ROLES, { description: "What the user may do" }),
    sites: Type.Optional(Type.Array(text("Name of a site", NAME), { minItems: 1, maxItems: 10_000 })),
    token,
    tokenEnv,
  },
  closed,
);

const site = text("Name of a site", NAME);
const code = Type.Optional(
  oneOf([...Object.keys({ ...ERRORS, ...KINDS }), ...FLEET_CODES], { description: "Code of an alert" }),
);
const { receivers, ignore, maintenance, waitSeconds } = Alerts.properties;
const listOf = <P extends TProperties>(properties: P) =>
  Type.Optional(Type.Array(Type.Object(properties, closed), { maxItems: 256 }));
const FleetAlerts = Type.Object(
  {
    receivers: listOf({ ...receivers.items.properties, sites: User.properties.sites }),
    ignore: listOf({ ...ignore.items.properties, site: Type.Optional(site), code }),
    maintenance: listOf({ ...maintenance.items.properties, site: Type.Optional(site), code }),
    waitSeconds: Type.Optional(waitSeconds),
  },
  closed,
);
const Heartbeat = Type.Object(
  {
    url: Type.Optional(text("URL that a watchdog expects requests on", { secret: "path" })),
    urlEnv: receivers.items.properties.urlEnv,
    everySeconds: Type.Optional(whole("Seconds between two requests", { minimum: 1, maximum: 86_400 })),
  },
  closed,
);

export const FleetFile = Type.Partial(
  Type.Object({
    data: text("Folder of the embedded database"),
    database: secret("URL such as postgres://user@host/fleet", { pattern: "^postgres(ql)?://" }),
    databaseEnv: text("Environment variable with that URL", { pattern: ENVIRONMENT_NAME }),
    hourly: oneOf(HOURLY_LAYOUTS, {
      description:
        "Whether fleet.hourly is a view, which makes the ingest quicker, or a table, which can be published and indexed (default: it stays as it is, and is a view in a new database)",
    }),
    mqtt: Type.Object(
      { url: Type.Optional(text("URL of the broker", { pattern: MQTT_URL })), port, ...LOGIN_KEYS },
      closed,
    ),
    http: Type.Object(
      {
        host: Type.Optional(text("Address to listen on")),
        port,
        tls,
        publicUrl,
        trustedProxies,
        corsOrigins,
        requestsPerSecond,
      },
      closed,
    ),
    alerts: FleetAlerts,
    heartbeat: Heartbeat,
    users: Type.Array(User, { maxItems: 1000 }),
    retention: Type.Object({ rawDays: days, hourDays: days, auditDays: days }, closed),
    readings: Type.Object(
      {
        url: text("URL that takes InfluxDB's line protocol", { pattern: "^https?://\\S+$", secret: "path" }),
        token,
        tokenEnv,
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
  if (existsSync(name))
    return loadFleetConfig(savedText(readFileSync(name), { name }), name, process.env, onlyDatabase);
  if (path === undefined) return {};
  throw new TardigradeError("FILE_UNREADABLE", `The configuration ${name} does not exist.`);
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
    else if (from.environment[value])
      Object.assign(section, { [key.slice(0, -"Env".length)]: from.environment[value] });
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
  demand(
    !heartbeat || /^https?:$/.test(URL.parse(heartbeat.url ?? "")?.protocol ?? ""),
    ["heartbeat"],
    "needs a url that begins with http:// or https://",
  );
  checkLogin("mqtt", mqtt, add);
  const isOneKind = Object.keys(mqtt).every((key) => (key === "port") === (mqtt.url === undefined));
  demand(isOneKind, ["mqtt"], "needs either url and a log-in, or only port for the embedded broker");
  demandUrl(http.publicUrl, ["http", "publicUrl"]);
  demandUrl(readings?.url, ["readings", "url"]);
  demand(
    http.tls?.clientCertificates !== "required" || http.tls.ca !== undefined,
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
