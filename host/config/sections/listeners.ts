/** The embedded broker's ports, and the log-ins that each of them allows. */
import { type Static, Type } from "typebox";
import { LOGIN_KINDS, type LoginKind } from "../../access/principal.ts";
import { closed, oneOf, text, whole } from "../../io/yaml/schema-parts.ts";

const LISTENERS_MAX = 8;
const PROTOCOLS = ["mqtt", "http"] as const;

export const allowedLogins = (description: string) =>
  Type.Optional(
    Type.Array(
      oneOf(LOGIN_KINDS, {
        description:
          "users are people and tokens, boards are Tardigrade boards, devices are third-party devices with their own password and topics, and shared is mqtt.username",
      }),
      { minItems: 1, maxItems: LOGIN_KINDS.length, description },
    ),
  );

export const Listeners = Type.Array(
  Type.Object(
    {
      host: Type.Optional(text("Address to listen on (default: mqtt.host)")),
      port: whole("TCP port", { minimum: 1, maximum: 65535 }),
      protocol: Type.Optional(
        oneOf(PROTOCOLS, {
          description: "With http, the port takes JSON, forms and InfluxDB's line protocol (default: mqtt)",
        }),
      ),
      tls: Type.Boolean({
        description: "Whether this port uses the settings in mqtt.tls, or is unencrypted",
      }),
      allow: allowedLogins(
        "Log-ins that this port allows (default: all for MQTT with TLS, and otherwise only devices)",
      ),
    },
    closed,
  ),
  {
    maxItems: LISTENERS_MAX,
    description: "Further ports of the embedded broker, which always require a log-in",
  },
);

export interface Listener {
  readonly host: string;
  readonly port: number;
  readonly protocol: (typeof PROTOCOLS)[number];
  readonly hasTls: boolean;
  readonly allow: LoginKind[];
}

interface ListenerKeys {
  readonly host: string;
  readonly listeners?: Static<typeof Listeners>;
}

/** Returns `mqtt.listeners` with their defaults. */
export function furtherListeners({ host, listeners = [] }: ListenerKeys): Listener[] {
  return listeners.map((one) => ({
    host: one.host ?? host,
    port: one.port,
    protocol: one.protocol ?? "mqtt",
    hasTls: one.tls,
    allow: one.allow ?? (one.tls && one.protocol !== "http" ? [...LOGIN_KINDS] : ["devices"]),
  }));
}

/** Returns the section `mqtt` as the log-in at an external broker, where the URL decides on encryption. */
export function externalLogin<T extends { readonly tls?: object | false }>({ tls, ...login }: T) {
  return { ...login, ...(tls && { tls: tls as Exclude<T["tls"], false | undefined> }) };
}
