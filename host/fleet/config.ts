/** Reads fleet.yaml, the configuration of a fleet server. */
import { existsSync, readFileSync } from "node:fs";
import { type Static, Type } from "typebox";
import { TardigradeError } from "../../protocols/error.ts";
import { savedText } from "../../protocols/saved-text.ts";
import { type Environment, loadDocument } from "../config/load.ts";
import { TOKEN_CHARS_MIN } from "../config/schema.ts";
import { checkLogin, LOGIN_KEYS } from "../io/mqtt/login-config.ts";
import { dotted, type Path } from "../io/yaml/path.ts";
import { closed, ENVIRONMENT_NAME, MQTT_URL, oneOf, text, whole } from "../io/yaml/schema-parts.ts";

const NAME = { pattern: "^[a-z0-9][a-z0-9-]{0,30}$" };
const { token, tokenEnv } = LOGIN_KEYS;
const port = Type.Optional(whole("TCP port", { minimum: 0, maximum: 65_535 }));
const days = Type.Optional(whole("Days for which the rows are kept", { minimum: 1, maximum: 36_500 }));

const User = Type.Object(
  {
    name: text("Name of the user", NAME),
    role: oneOf(["viewer", "operator"], { description: "What the user may do" }),
    sites: Type.Optional(Type.Array(text("Name of a site", NAME), { minItems: 1, maxItems: 10_000 })),
    token,
    tokenEnv,
  },
  closed,
);

const FleetFile = Type.Partial(
  Type.Object({
    data: text("Folder of the embedded database"),
    database: text("URL such as postgres://user@host/fleet", { pattern: "^postgres(ql)?://" }),
    databaseEnv: text("Environment variable with that URL", { pattern: ENVIRONMENT_NAME }),
    mqtt: Type.Object(
      { url: Type.Optional(text("URL of the broker", { pattern: MQTT_URL })), port, ...LOGIN_KEYS },
      closed,
    ),
    http: Type.Object({ host: Type.Optional(text("Address to listen on")), port }, closed),
    users: Type.Array(User, { maxItems: 1000 }),
    retention: Type.Object({ rawDays: days, hourDays: days }, closed),
    readings: Type.Object(
      {
        url: text("URL that takes InfluxDB's line protocol", { pattern: "^https?://\\S+$" }),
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
export function readFleetConfig(path: string | undefined): FleetConfig {
  const name = path ?? "fleet.yaml";
  if (existsSync(name)) return loadFleetConfig(savedText(readFileSync(name), { name }), name, process.env);
  if (path === undefined) return {};
  throw new TardigradeError("FILE_UNREADABLE", `The configuration ${name} does not exist.`);
}

export function loadFleetConfig(yaml: string, name: string, environment: Environment): FleetConfig {
  return loadDocument(FleetFile, yaml, name, (config, add) => {
    const takeVariables = (section: object, path: Path): void => {
      for (const [key, value] of Object.entries(section)) {
        const at = [...path, Array.isArray(section) ? Number(key) : key];
        if (typeof value === "object") takeVariables(value, at);
        else if (!key.endsWith("Env")) continue;
        else if (environment[value])
          Object.assign(section, { [key.slice(0, -"Env".length)]: environment[value] });
        else add(at, `${dotted(at)}: the environment variable that it names is not set`);
      }
    };
    takeVariables(config, []);
    const { mqtt = {}, users = [] } = config;
    checkLogin("mqtt", mqtt, add);
    if (Object.keys(mqtt).some((key) => (key === "port") === (mqtt.url !== undefined)))
      add(["mqtt"], "mqtt needs either url and a log-in, or only port for the embedded broker");
    for (const [index, user] of users.entries())
      if (
        (user.token ?? "").length < TOKEN_CHARS_MIN ||
        users.findIndex((one) => one.token === user.token) < index
      )
        add(
          ["users", index],
          `users[${index}] needs a token of its own, with at least ${TOKEN_CHARS_MIN} characters`,
        );
  });
}
