/** The section `authority`. */
import { Type } from "typebox";
import { closed, text } from "../../io/yaml/schema-parts.ts";

export const HOST_NAME = "^[A-Za-z0-9][A-Za-z0-9.-]{0,252}$";
/** With the section, these values of `mqtt.tls` and `http.tls` stand for the certificate that it issues. */
export const AUTO_TLS = { cert: "auto", key: "auto" } as const;

export const Authority = Type.Object(
  {
    names: Type.Array(text("DNS name or IPv4 address", { pattern: HOST_NAME }), {
      maxItems: 16,
      default: [],
      description: "Names for the certificate, besides this machine's own names and addresses",
    }),
  },
  {
    ...closed,
    description:
      "Keep a certificate authority in the data folder; it issues and renews the certificate where tls.cert and tls.key are auto",
  },
);

/** Returns whether a server's key `tls` asks for the authority's certificate. */
export function isAutoTls(tls: { readonly cert?: string } | false | undefined): boolean {
  return Boolean(tls && tls.cert === AUTO_TLS.cert);
}
