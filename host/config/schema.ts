/**
 * The schema of tardigrade.yaml, with its defaults: what the file may say, what each key means and in which
 * bounds. Editors use the same as JSON Schema. A key without a default is optional.
 */

import { type Static, Type } from "typebox";
import { WEIGHT_MAX } from "../cluster/ownership/membership.ts";
import { LINKS_MAX } from "../gateway/devices/links/device-links.ts";
import { CLIENT_TLS_KEYS, LOGIN_KEYS } from "../io/mqtt/login-config.ts";
import {
  closed,
  ENVIRONMENT_NAME,
  MQTT_URL,
  oneOf,
  secret,
  section,
  serverTls,
  Tls,
  text,
  whole,
} from "../io/yaml/schema-parts.ts";
import { LOGGER_LEVELS, type LoggerLevel } from "../observe/logger.ts";
import { FEATURE_SCHEMAS } from "./feature-sections.ts";
import { Authority } from "./sections/authority.ts";
import { Discovery, VirtualAddress } from "./sections/discovery.ts";
import { allowedLogins, Listeners } from "./sections/listeners.ts";
import { Backup, Prometheus } from "./sections/outputs.ts";
import { ProxySection } from "./sections/proxy.ts";
import { WIFI_PORT } from "./sections/wifi-port.ts";

/** Shorter ones can be guessed. */
export const TOKEN_CHARS_MIN = 16;

const port = (value: number) =>
  whole("TCP port; 0 picks a free port", { minimum: 0, maximum: 65535, default: value });

const MqttTls = Type.Object({
  ...Tls.properties,
  ...CLIENT_TLS_KEYS,
  cert: Type.Optional(
    text(
      "PEM file with the embedded broker's certificate and its chain, or the client certificate for an external broker",
    ),
  ),
  ca: Type.Optional(
    text(
      "PEM file with the authority that signs the certificates of users and devices, or that of an external broker",
    ),
  ),
});

const Mqtt = section(
  {
    mode: oneOf(["embedded", "external"], {
      default: "embedded",
      description: "Whether to use the gateway's embedded broker or an external one",
    }),
    host: text(
      "Address the embedded broker listens on; beyond loopback it needs mqtt.tls, which may be false",
      { default: "127.0.0.1" },
    ),
    port: port(1883),
    url: Type.Optional(text("URL of the external broker, such as mqtt://broker:1883", { pattern: MQTT_URL })),
    username: Type.Optional(
      text(
        "User name that devices can share at the embedded broker, which commands nothing, or the gateway's own user name on an external broker",
      ),
    ),
    password: Type.Optional(secret("Password for mqtt.username; prefer passwordEnv")),
    passwordEnv: Type.Optional(
      text("Name of an environment variable that holds the password", { pattern: ENVIRONMENT_NAME }),
    ),
    adminRequests: Type.Optional(
      Type.Boolean({
        description:
          "An external broker may carry the requests that need the role admin, such as deleting history. Set it when the broker's access list denies them to everybody else (default: the gateway refuses them there)",
      }),
    ),
    token: LOGIN_KEYS.token,
    tokenEnv: LOGIN_KEYS.tokenEnv,
    tls: serverTls(MqttTls),
    allow: allowedLogins("Log-ins that mqtt.port allows (default: all)"),
    listeners: Type.Optional(Listeners),
    proxy: LOGIN_KEYS.proxy,
    proxyEnv: LOGIN_KEYS.proxyEnv,
  },
  "The MQTT broker that devices connect to",
);

const Http = section(
  {
    host: text("Address the API listens on; beyond loopback it needs http.tls, which may be false", {
      default: "127.0.0.1",
    }),
    port: port(8080),
    token: Type.Optional(
      secret("Bearer token for the API; prefer tokenFile or tokenEnv", {
        pattern: "^[^\\s]+$",
        minLength: TOKEN_CHARS_MIN,
      }),
    ),
    tokenFile: Type.Optional(text("File whose first line is the token")),
    tokenEnv: Type.Optional(
      text("Name of an environment variable that holds the token", { pattern: ENVIRONMENT_NAME }),
    ),
    tls: serverTls(Tls),
    publicUrl: Type.Optional(
      text("Public URL of the dashboard behind a reverse proxy, such as https://iot.example.com/tardi/", {
        pattern: "^https?://[^\\s/?#@]+(/[^\\s?#]*)?$",
      }),
    ),
    trustedProxies: Type.Optional(
      Type.Array(
        text("Address or network, such as 10.0.0.0/8", { pattern: "^[0-9A-Fa-f.:]+(/[0-9]{1,3})?$" }),
        {
          maxItems: 64,
          description:
            "Reverse proxies whose X-Forwarded-For header is trusted. If publicUrl is set, the default is this machine",
        },
      ),
    ),
    corsOrigins: Type.Optional(
      Type.Array(text("An origin, such as https://dash.example.com", { pattern: "^https?://[^\\s/]+$" }), {
        maxItems: 64,
        description: "Origins of web pages that may call the API with a token (CORS)",
      }),
    ),
    requestsPerSecond: whole("Rate limit for each client; bursts of twice this number are allowed", {
      minimum: 1,
      maximum: 100_000,
      default: 100,
    }),
  },
  "The HTTP API and the dashboard",
);

const days = (description: string, value: number) =>
  Type.Number({ minimum: 0.01, maximum: 36_500, default: value, description });

/** The defaults of `store.history`. */
export const HISTORY_DAYS = { rawDays: 365, minuteDays: 365, hourDays: 1825 } as const;

const Store = section(
  {
    segmentMb: whole(
      "Size of one log segment file, in megabytes; with thousands of devices, segments grow up to an eighth of retentionMb",
      {
        minimum: 1,
        maximum: 1024,
        default: 16,
      },
    ),
    retentionMb: whole("Megabytes of log to keep for readers that fall behind, such as the forwarder", {
      minimum: 16,
      maximum: 1_048_576,
      default: 1024,
    }),
    state: oneOf(["lmdb", "memory"], {
      default: "lmdb",
      description: "Where the state is stored; with memory, it is rebuilt from the log at each start",
    }),
    syncPauseMs: whole(
      "Milliseconds to wait after each sync of the log to disk, so that the next sync covers more messages",
      {
        minimum: 0,
        maximum: 500,
        default: 0,
      },
    ),
    syncDelayMs: whole(
      "Milliseconds that a steady stream of readings may wait for a shared sync to disk; senders that wait for each acknowledgement are not delayed",
      {
        minimum: 0,
        maximum: 1000,
        default: 750,
      },
    ),
    stateSeconds: whole(
      "Longest time between two checkpoints of the state, in seconds; after a crash, the rest is rebuilt from the log",
      {
        minimum: 1,
        maximum: 300,
        default: 300,
      },
    ),
    scanSeconds: whole("Time between two scans of the data folder for damage, in seconds; 0 turns them off", {
      minimum: 0,
      maximum: 14 * 86_400,
      default: 86_400,
    }),
    history: section(
      {
        rawDays: days(
          "Days to keep single readings and the states that devices reported",
          HISTORY_DAYS.rawDays,
        ),
        minuteDays: days("Days to keep per-minute aggregates", HISTORY_DAYS.minuteDays),
        hourDays: days("Days to keep hourly aggregates", HISTORY_DAYS.hourDays),
        maxMb: Type.Optional(
          whole(
            "Megabytes that the history's files and the state database may use; beyond that, the oldest days keep only their hourly aggregates (default: what the disk has room for)",
            { minimum: 1, maximum: 16_777_216 },
          ),
        ),
      },
      "How long history is kept",
    ),
  },
  "Storage and retention",
);

const Cluster = Type.Object(
  {
    endpoints: Type.Array(
      text("HOST:PORT of a store node, or the URL of an etcd member", {
        pattern: "^(https?://[^\\s/]+/?|[^\\s:/]+:[0-9]{1,5})$",
      }),
      {
        minItems: 1,
        maxItems: 16,
        description:
          "Client addresses of all nodes of the replicated store (tardi cluster run), or URLs of all members of etcd 3.4 or later",
      },
    ),
    key: Type.Optional(text("The file client.key from `tardi cluster keys`, if the store uses PBFT")),
    tls: Type.Optional(
      Type.Object(
        {
          ca: Type.Optional(text("PEM file with the certificate authority that signed etcd's certificates")),
          cert: Type.Optional(text("PEM file with this gateway's client certificate, if etcd requires one")),
          key: Type.Optional(text("PEM file with the client certificate's private key")),
        },
        { ...closed, description: "TLS settings for https:// endpoints" },
      ),
    ),
    username: Type.Optional(text("User name for etcd, if it has authentication turned on")),
    password: Type.Optional(secret("Password for etcd; prefer passwordEnv")),
    passwordEnv: LOGIN_KEYS.passwordEnv,
    gateway: text("Name of this gateway, which must be unique in the site", {
      pattern: "^[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}$",
    }),
    weight: Type.Number({
      minimum: 0.001,
      maximum: WEIGHT_MAX,
      default: 1,
      description: "This gateway's share of the devices, relative to the other gateways' weights",
    }),
    leaseSeconds: whole("Other gateways take over the devices of a failed gateway within this many seconds", {
      minimum: 1,
      maximum: 600,
      default: 10,
    }),
    copies: Type.Optional(
      Type.Object(
        {
          enabled: Type.Boolean({
            default: true,
            description: "Set to false for the last start of a gateway that leaves the site",
          }),
          host: Type.Optional(
            text(
              "Address at which the site's other gateways reach this one (default: 127.0.0.1 if the store and the broker are on this machine, and otherwise the machine's address)",
            ),
          ),
          port: whole("TCP port for log replication; 0 picks a free port", {
            minimum: 0,
            maximum: 65_535,
            default: 0,
          }),
        },
        { ...closed, description: "How this gateway replicates its log with the others" },
      ),
    ),
  },
  { ...closed, description: "Share one site's devices among several gateways; needs an external broker" },
);

const SerialLink = Type.Object(
  {
    port: text(
      "Serial port: a path such as /dev/ttyACM0, a stable name (/dev/serial/by-id/… or " +
        "usb:SERIAL-NUMBER), or tcp://host:port of a serial device server",
      {
        pattern: "^[^\\u0000-\\u001f]+$",
      },
    ),
    baud: whole("Baud rate, in bits per second", { minimum: 300, maximum: 4_000_000, default: 115_200 }),
    device: text("Id of the device that is connected to the port", {
      pattern: "^(?!bridge$)[a-z0-9][a-z0-9-]{0,30}$",
    }),
  },
  closed,
);

const Wifi = Type.Object(
  {
    host: text("Address to listen on for boards; 0.0.0.0 means all addresses of this machine"),
    port: port(WIFI_PORT),
    tls: Type.Boolean({
      default: true,
      description: "Set to false for unencrypted TCP, which exposes passwords and data to the network",
    }),
    devices: Type.Array(SerialLink.properties.device, {
      maxItems: LINKS_MAX,
      description: "Ids of the boards; each needs a password from `tardi device add`",
    }),
  },
  { ...closed, description: "Boards that connect to this gateway through a Wi-Fi module" },
);

const HomeAssistant = Type.Object(
  {
    prefix: text("Prefix of Home Assistant's discovery topics", {
      default: "homeassistant",
      pattern: "^[a-zA-Z0-9_/-]{1,64}$",
    }),
    exclude: Type.Array(
      text("Device id, in which * matches any characters", { pattern: "^[a-z0-9*-]{1,31}$" }),
      {
        maxItems: 1000,
        default: [],
        description: "Devices to hide from Home Assistant; any that were already announced are removed",
      },
    ),
  },
  { ...closed, description: "Announce the fleet to Home Assistant" },
);

const Limits = section(
  {
    devices: whole("Maximum number of devices", { minimum: 1, maximum: 100_000, default: 5000 }),
    mqttClients: whole("Maximum number of MQTT connections", { minimum: 1, maximum: 100_000, default: 5000 }),
    mqttPacketBytes: whole("Maximum size of an MQTT packet, in bytes", {
      minimum: 2048,
      maximum: 4_194_304,
      default: 4_194_304,
    }),
    pendingMb: whole("Maximum megabytes of messages that are received but not yet on disk", {
      minimum: 1,
      maximum: 1024,
      default: 16,
    }),
    catchUpKbPerSecond: Type.Optional(
      Type.Integer({
        minimum: 64,
        maximum: 1_000_000,
        description:
          "Maximum rate at which this node sends data to each node that is catching up (default: 4000). Keep " +
          "it above the rate at which the site stores data",
      }),
    ),
  },
  "Resource limits; beyond them the gateway refuses work with an error code",
);

const AuditKept = section(
  {
    keepDays: whole("Days to keep audit log entries", { minimum: 1, maximum: 36_500, default: 400 }),
    maxMb: whole(
      "Size limit in megabytes; above it the oldest entries are deleted, but only if they have been exported",
      {
        minimum: 16,
        maximum: 1_048_576,
        default: 512,
      },
    ),
  },
  "Retention of the audit log",
);

const Log = section(
  {
    level: oneOf(LOGGER_LEVELS as readonly LoggerLevel[], {
      default: "info",
      description: "Lowest level that is logged",
    }),
  },
  "The gateway's text log, which is written to standard error",
);

export const ConfigSchema = Type.Object(
  {
    site: text("Name of the site, which is part of its MQTT topics", {
      default: "home",
      pattern: "^[a-z0-9][a-z0-9-]{0,30}$",
    }),
    data: text(
      "Data folder, which holds the log and the state; a relative path starts beside this configuration",
      { default: "./data" },
    ),
    timeZone: Type.Optional(
      text("Time zone of the site, as an IANA name such as Europe/Berlin (default: this machine's)"),
    ),
    location: Type.Optional(
      Type.Object(
        {
          latitude: Type.Number({
            minimum: -90,
            maximum: 90,
            description: "Degrees north; south is negative",
          }),
          longitude: Type.Number({
            minimum: -180,
            maximum: 180,
            description: "Degrees east; west is negative",
          }),
        },
        { ...closed, description: "Where the site is, for sunrise and sunset" },
      ),
    ),
    mqtt: Mqtt,
    http: Http,
    store: Store,
    serial: Type.Array(SerialLink, {
      maxItems: LINKS_MAX,
      default: [],
      description: "Boards that are connected to this machine's serial ports",
    }),
    wifi: Type.Optional(Wifi),
    homeAssistant: Type.Optional(HomeAssistant),
    ...FEATURE_SCHEMAS,
    proxy: Type.Optional(ProxySection),
    prometheus: Prometheus,
    backup: Type.Optional(Backup),
    authority: Type.Optional(Authority),
    cluster: Type.Optional(Cluster),
    discovery: Type.Optional(Discovery),
    virtualAddress: Type.Optional(VirtualAddress),
    limits: Limits,
    audit: AuditKept,
    log: Log,
  },
  closed,
);

export type Config = Static<typeof ConfigSchema>;

/** JSON Schema of the file, for editors: every key with a default may be left out there. */
export function configSchemaJson(): Record<string, unknown> {
  const schema = JSON.parse(JSON.stringify(ConfigSchema), (_key, value: unknown) => {
    if (typeof value !== "object" || value === null || !("required" in value) || !("properties" in value)) {
      return value;
    }
    const { required, ...rest } = value;
    const properties = rest.properties as Record<string, { default?: unknown }>;
    const needed = (required as string[]).filter((name) => properties[name]?.default === undefined);
    return needed.length === 0 ? rest : { ...rest, required: needed };
  }) as Record<string, unknown>;
  return { $schema: "https://json-schema.org/draft/2020-12/schema", title: "tardigrade.yaml", ...schema };
}
