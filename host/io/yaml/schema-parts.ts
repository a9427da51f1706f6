/** What the sections of the configuration's schema are made of. */
import { type Static, type TObject, type TProperties, type TSchema, type TUnsafe, Type } from "typebox";

export const oneOf = <const T extends string>(
  values: readonly T[],
  more: { default?: T; description: string },
) => Type.Unsafe<T>({ type: "string", enum: [...values], ...more });
export const text = (
  description: string,
  more: { default?: string; pattern?: string; minLength?: number; secret?: Secrecy } = {},
) => Type.String({ minLength: 1, maxLength: 1024, ...more, description });
/** Of a `path`, only the scheme and the host of its URL may be shown (config/secrets.ts). */
export type Secrecy = "value" | "path";
export const secret: typeof text = (description, more) => text(description, { ...more, secret: "value" });
export const whole = (description: string, bounds: { minimum: number; maximum: number; default?: number }) =>
  Type.Integer({ ...bounds, description });

export const FAR = { minimum: -1e12, maximum: 1e12 } as const;
export const closed = { additionalProperties: false } as const;
/** A section whose keys all have defaults may be left out. */
export const section = <T extends Parameters<typeof Type.Object>[0]>(properties: T, description: string) =>
  Type.Object(properties, { ...closed, default: {}, description });

export const ENVIRONMENT_NAME = "^[A-Za-z_][A-Za-z0-9_]*$";
export const MQTT_URL = "^(mqtt|mqtts|ws|wss|tcp|tls)://[^\\s]+$";
export const LABEL = "^(?! )[^\\u0000-\\u001f\\u007f-\\u009f]{1,64}(?<! )$";
export const TIME_OF_DAY = "^(([01]?[0-9]|2[0-3]):[0-5][0-9]|24:00)$";

/** What the common patterns demand, for messages. */
export const PATTERN_WORDS: Readonly<Record<string, string>> = {
  "^[a-z0-9][a-z0-9-]{0,30}$": "1 to 31 characters from a-z, 0-9 and -, beginning with a letter or digit",
  "^[^\\s@<>,;]+@[^\\s@<>,;]+$": "one e-mail address, without a name",
  "^(?!bridge$)[a-z0-9][a-z0-9-]{0,30}$":
    "a name other than bridge, of 1 to 31 characters from a-z, 0-9 and -",
  "^[a-z][a-zA-Z0-9_-]{0,23}$":
    "a name such as voltage-l1, of 1 to 24 letters, digits, - and _, beginning with a lower-case letter",
  [ENVIRONMENT_NAME]: "the name of an environment variable, without $",
  [MQTT_URL]: "a URL that begins with mqtt://, mqtts://, ws:// or wss://",
  [LABEL]: "one line of at most 64 characters, without spaces around it",
  [TIME_OF_DAY]: "a time from 00:00 to 24:00",
};

export const Tls = Type.Object({
  cert: text("PEM file with the server certificate and its chain, in any order"),
  key: text("PEM file with the certificate's private key"),
  passphrase: Type.Optional(secret("Passphrase of the private key; prefer passphraseFile or passphraseEnv")),
  passphraseFile: Type.Optional(text("File whose first line is the key's passphrase")),
  passphraseEnv: Type.Optional(
    text("Name of an environment variable that holds the key's passphrase", { pattern: ENVIRONMENT_NAME }),
  ),
  ca: Type.Optional(
    text("PEM file with the certificate authority that signs the client certificates of users and devices"),
  ),
  clientCertificates: oneOf(["optional", "required"], {
    default: "optional",
    description: "Whether clients must present a certificate; needs ca",
  }),
});

/**
 * Returns the key `tls` of a server, which is this section or false. It is no union, because then the code
 * that masks, merges and explains settings would not find the section's keys.
 */
export const serverTls = <T extends TProperties>({ properties }: TObject<T>) =>
  Type.Optional(
    Type.Object(properties, {
      ...closed,
      type: ["object", "boolean"],
      not: { const: true },
      description:
        "Encrypt connections with TLS 1.2 or later. An address that other machines can reach needs this section, or false for no encryption",
    }) as TSchema as TUnsafe<Static<TObject<T>> | false>,
  );
