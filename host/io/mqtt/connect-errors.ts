/** Why a broker did not let somebody in, in words that say what to change. */
import { withoutSecrets } from "../yaml/secrets.ts";
import { type BrokerLogin, usesTls } from "./login.ts";

export interface LoginProblem {
  readonly detail: string;
  readonly advice: string;
  /** There is a broker, and it refuses this name or password. */
  readonly isRefused: boolean;
}

/** CONNACK codes of MQTT 3.1.1 and 5: bad name or password, not authorized. */
const REFUSED = [4, 5, 134, 135];

const NO_TLS_ADVICE = "If the broker does not use TLS, the URL must begin with mqtt://.";
const CERTIFICATE_ADVICE =
  "Check that the broker knows the client certificate, and allows it with this client id and user name.";
const HANGS_UP = "it closes the connection";
const REASONS: readonly (readonly [RegExp, detail: string, advice: string])[] = [
  [/ECONNREFUSED/, "nothing listens there", "Start the broker, or correct host and port."],
  [/ENOTFOUND|EAI_AGAIN/, "there is no such host", "Correct the name, or use the address."],
  [
    /EHOSTUNREACH|ENETUNREACH|ETIMEDOUT|timeout/i,
    "no answer",
    "Check the network, the firewall and the port.",
  ],
  [/CERT_HAS_EXPIRED/, "its certificate has expired", "Renew it at the broker."],
  [/CERT_NOT_YET_VALID/, "its certificate is not valid yet", "Correct this machine's clock."],
  [/certificate.required/i, "it requires a client certificate", "Set tls.cert and tls.key."],
  [/alert.certificate.expired/i, "it says that the client certificate has expired", "Renew tls.cert."],
  [
    /alert.(unknown.ca|bad.certificate|certificate|unsupported.certificate|access.denied|decrypt)/i,
    "it does not accept the client certificate",
    "Set tls.cert to a certificate from an authority that the broker trusts, with its chain.",
  ],
  [/no.application.protocol/i, "it does not accept the ALPN protocol name", "Correct or remove tls.alpn."],
  [
    /alert.(handshake.failure|protocol.version)/i,
    "it refuses the TLS handshake",
    "It may require a client certificate (tls.cert and tls.key), or lack TLS 1.2.",
  ],
  [/identifier/i, "it refuses the client id", "Set clientId to an id that the broker allows."],
  [
    /ALTNAME/,
    "its certificate is for another name",
    "Use the name that the certificate has, or set tls.serverName.",
  ],
  [
    /SELF_SIGNED|VERIFY|ISSUER/,
    "its certificate is signed by an authority that this machine does not trust",
    "Name the authority's certificate file in tls.ca, or in TARDIGRADE_MQTT_CA for the command line.",
  ],
  [
    /EPROTO|wrong version|SSL/i,
    "it does not use TLS on that port",
    "Use mqtt:// for this port, or the broker's TLS port (8883).",
  ],
  [/closed|ECONNRESET|EPIPE/i, HANGS_UP, "Check that this is an MQTT port. A TLS port needs mqtts://."],
];

export function loginProblem(error: unknown, login: BrokerLogin): LoginProblem {
  const url = withoutSecrets(login.url);
  const {
    code,
    message = "",
    advice: known,
  } = Object(error) as Partial<Error> & { readonly code?: unknown; readonly advice?: string };
  // The errors of certificate files and of a proxy explain themselves.
  if (known !== undefined) return { detail: `${url}: ${message}`, advice: known, isRefused: false };
  if (REFUSED.includes(Number(code))) {
    const [detail, advice] = refusalOf(login);
    return { detail: `${url} ${detail}`, advice, isRefused: true };
  }
  const row = REASONS.find(([pattern]) => pattern.test(`${code} ${message}`));
  const [, detail = message || String(code), usualAdvice = "Check the broker's log."] = row ?? [];
  const advice = detail === HANGS_UP && usesTls(url) ? adviceAfterHangUp(message, login) : usualAdvice;
  return { detail: `${url}: ${detail}`, advice, isRefused: false };
}

function refusalOf({ username, password, token, tls }: BrokerLogin): readonly [string, string] {
  const advice = "Correct the user name and password.";
  if (token !== undefined) return ["refuses the token", "Correct the token."];
  if (username !== undefined && password !== undefined)
    return [`refuses "${username}" with this password`, advice];
  if (tls?.cert !== undefined) return ["does not authorize this client certificate", CERTIFICATE_ADVICE];
  // A user name without a password may be a token, so the message leaves it out.
  return [
    username === undefined
      ? "requires a user name and a password"
      : "refuses this user name without a password",
    advice,
  ];
}

/** Many brokers refuse a client certificate by closing the connection, without a TLS alert. */
function adviceAfterHangUp(message: string, { tls }: BrokerLogin): string {
  if (/before secure TLS/.test(message)) return NO_TLS_ADVICE;
  if (tls?.cert !== undefined) return CERTIFICATE_ADVICE;
  return `If the broker requires a client certificate, set tls.cert and tls.key. ${NO_TLS_ADVICE}`;
}
