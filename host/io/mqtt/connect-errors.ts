/** Why a broker did not let somebody in, in words that say what to change. */
import { withoutSecrets } from "../yaml/secrets.ts";

export interface BrokerLogin {
  readonly url: string;
  readonly username?: string;
  readonly password?: string;
}

export interface LoginProblem {
  readonly detail: string;
  readonly advice: string;
  /** There is a broker, and it refuses this name or password. */
  readonly isRefused: boolean;
}

/** CONNACK codes of MQTT 3.1.1 and 5: bad name or password, not authorized. */
const REFUSED = [4, 5, 134, 135];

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
  [/ALTNAME/, "its certificate is for another name", "Use the name that the certificate has."],
  [
    /SELF_SIGNED|VERIFY|ISSUER/,
    "its certificate is signed by an authority that this machine does not trust",
    "Set NODE_EXTRA_CA_CERTS to the authority's certificate file.",
  ],
  [
    /EPROTO|wrong version|SSL/i,
    "it does not use TLS on that port",
    "Use mqtt:// for this port, or the broker's TLS port (8883).",
  ],
  [/closed|ECONNRESET|EPIPE/i, HANGS_UP, "Check that this is an MQTT port. A TLS port needs mqtts://."],
];

export function loginProblem(error: unknown, { url: given, username }: BrokerLogin): LoginProblem {
  const url = withoutSecrets(given);
  const { code, message = "" } = Object(error) as { readonly code?: unknown; readonly message?: string };
  if (REFUSED.includes(Number(code))) {
    const detail =
      username === undefined
        ? `${url} requires a user name and a password`
        : `${url} refuses "${username}" with this password`;
    return { detail, advice: "Correct the user name and password.", isRefused: true };
  }
  const row = REASONS.find(([pattern]) => pattern.test(`${code} ${message}`));
  const [, detail = message || String(code), usualAdvice = "Check the broker's log."] = row ?? [];
  const advice =
    detail === HANGS_UP && /^(mqtts|wss):/.test(url)
      ? "If the broker does not use TLS, the URL must begin with mqtt://."
      : usualAdvice;
  return { detail: `${url}: ${detail}`, advice, isRefused: false };
}
