/** The keys of tardigrade.yaml that `forward`, `sparkplug` and an external broker share for logging in. */
import { type Static, type TObject, Type } from "typebox";
import type { Path } from "../yaml/path.ts";
import { closed, ENVIRONMENT_NAME, secret, Tls, text } from "../yaml/schema-parts.ts";
import { usesTls } from "./login.ts";

const variable = (what: string) =>
  Type.Optional(
    text(`Name of an environment variable that holds the ${what}`, { pattern: ENVIRONMENT_NAME }),
  );
const { passphrase, passphraseFile, passphraseEnv } = Tls.properties;

export const CLIENT_TLS_KEYS = {
  ca: Type.Optional(
    text(
      "PEM file with the authority that signed the server's certificate (default: the public authorities)",
    ),
  ),
  cert: Type.Optional(text("PEM file with the gateway's client certificate and its chain")),
  key: Type.Optional(text("PEM file with the certificate's private key")),
  passphrase,
  passphraseFile,
  passphraseEnv,
  alpn: Type.Optional(
    text("ALPN protocol name that the other broker expects, such as x-amzn-mqtt-ca", {
      pattern: "^[!-~]{1,255}$",
    }),
  ),
  serverName: Type.Optional(
    text("Host name in the other server's certificate, if it differs from the URL's"),
  ),
};

export const LOGIN_KEYS = {
  username: Type.Optional(text("User name for logging in to the broker")),
  password: Type.Optional(secret("Password for the broker; prefer passwordEnv")),
  passwordEnv: variable("password"),
  token: Type.Optional(secret("Access token that the other broker takes as the user name; prefer tokenEnv")),
  tokenEnv: variable("token"),
  tls: Type.Optional(
    Type.Object(CLIENT_TLS_KEYS, { ...closed, description: "Certificates for a mqtts:// or wss:// URL" }),
  ),
  proxy: Type.Optional(
    text("URL of an HTTP proxy that leads to the other broker, such as http://proxy:3128"),
  ),
  proxyEnv: variable("proxy's URL, such as HTTPS_PROXY"),
};

/** Reports the keys of a section that contradict each other. */
export function checkLogin(
  section: string,
  login: Static<TObject<typeof LOGIN_KEYS>> & { readonly url?: string },
  add: (path: Path, message: string) => void,
): void {
  const { url, username, tls, proxy } = login;
  const token = login.token ?? login.tokenEnv;
  const problem = (key: string, message: string): void => add([section, key], `${section}.${key} ${message}`);
  if ((login.password ?? login.passwordEnv) !== undefined && (username ?? token) === undefined)
    add([section], `${section} has a password, so it needs a username`);
  if (username !== undefined && token !== undefined)
    problem("username", "cannot be combined with a token, which is sent as the user name; keep one");
  if (proxy !== undefined && !/^https?:$/.test(URL.parse(proxy)?.protocol ?? ""))
    problem(login.proxyEnv ? "proxyEnv" : "proxy", "must give a URL such as http://proxy:3128");
  if (url !== undefined && (tls ?? proxy) !== undefined && !URL.canParse(url))
    problem("url", "must be a URL such as mqtts://broker:8883");
  if (tls === undefined) return;
  if (url !== undefined && !usesTls(url)) problem("tls", "needs a url that begins with mqtts:// or wss://");
  if ((tls.cert === undefined) !== (tls.key === undefined)) problem("tls", "needs cert and key, or neither");
  if (tls.passphraseFile !== undefined && (tls.passphrase ?? tls.passphraseEnv) !== undefined)
    problem("tls", "has more than one passphrase; keep one");
}
