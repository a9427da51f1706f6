/** The rule for every server: other machines reach it through TLS, unless its settings say `tls: false`. */
import { isLoopback } from "../cluster/transport/loopback.ts";
import { shown } from "../io/yaml/path.ts";

/** What gives a gateway's own servers a certificate. */
export const AUTO_TLS_LINES = "`tls: { cert: auto, key: auto }`, and the section `authority: {}`";

/** Returns why the server of this section must not listen, or undefined if it may. */
export function unencryptedProblem(
  section: string,
  { host = "127.0.0.1", tls }: { readonly host?: string; readonly tls?: unknown },
  tlsLines = "`tls: { cert: FILE, key: FILE }`",
): string | undefined {
  if (tls !== undefined || isLoopback(host.toLowerCase().replace(/^\[|\]$/g, ""))) return undefined;
  return (
    `${section}.host ${shown(host)} is reachable from other machines, so it needs TLS. Under ${section}, add ` +
    `${tlsLines}. To send passwords and data unencrypted, add \`tls: false\` there instead`
  );
}
