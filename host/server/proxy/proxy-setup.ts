/** Wires a proxy: the site's access, its ports, and the settings that it follows. */

import type { Server, ServerOptions } from "node:https";
import { isDeepStrictEqual } from "node:util";
import { TardigradeError } from "../../../protocols/error.ts";
import { secretIn } from "../../../protocols/variable-secret.ts";
import { limiter } from "../../access/keyed-limiter.ts";
import { isLoopback } from "../../api/access.ts";
import { Identity } from "../../api/identity.ts";
import { ServerCertificate } from "../../api/server-certificate.ts";
import { type ConfigPlace, configOf } from "../../config/config-file.ts";
import { readMembership } from "../../config/membership-file.ts";
import type { ProxyConfig } from "../../config/sections/proxy.ts";
import { stampOf } from "../../config/versions-file.ts";
import { openCore } from "../../core/core.ts";
import { readCoreBytes } from "../../core/core-bytes.ts";
import { LOOK_MS } from "../../io/access-store.ts";
import { systemClock } from "../../io/clock.ts";
import { systemRandom } from "../../io/random.ts";
import type { Clock, Logger } from "../../io/seams.ts";
import { PemError } from "../../io/tls/pem.ts";
import { takeRenewals, tlsOptions } from "../../io/tls/server-options.ts";
import { listen } from "../../library/proxy/listener.ts";
import { PROXY_METRICS } from "../../library/proxy/metrics.ts";
import { Passwords } from "../../library/proxy/passwords.ts";
import { problemFinder } from "../../library/proxy/problems.ts";
import { handlerOf, serveCaller, serveNode } from "../../library/proxy/requests.ts";
import { Table } from "../../library/proxy/table.ts";
import type { ProxyProblem } from "../../model/alerts/settings.ts";
import { createLogger } from "../../observe/logger.ts";
import { createMetrics } from "../../observe/metrics.ts";
import { openHttpToken } from "../access/http-token.ts";
import { openAccessControl } from "../access/open-access.ts";
import { addressAt } from "../site/own-address.ts";
import { publishProblems } from "./problems-file.ts";
import { openProxyAudit } from "./proxy-audit.ts";
import { openSite, type ProxySite } from "./proxy-site.ts";
import { invitedMembers, storedMembers } from "./site-members.ts";
import { openVerdicts } from "./verdicts-file.ts";

export interface RunningProxy {
  readonly url: string;
  /** Reads the settings again; wrong ones change nothing. */
  reload(): void;
  /** Once the requests under way have their answers. */
  close(): Promise<void>;
}

/** Rejects with CONFIG_INVALID, AUTH_REQUIRED, FILE_UNREADABLE, and what a port refuses with. */
export async function openProxy(
  place: ConfigPlace,
  given?: Logger,
  clock: Clock = systemClock(),
): Promise<RunningProxy> {
  const { config, source } = configOf(place.config, place.data);
  const { data, proxy } = config;
  if (proxy === undefined) throw noProxy(source);
  const logger = given ?? createLogger({ level: config.log.level, clock });
  const base = { core: openCore(readCoreBytes()), clock, logger };
  const ends: (() => unknown)[] = [];
  const close = async (): Promise<void> => {
    for (const end of ends.splice(0).reverse()) await end();
  };
  try {
    const access = openAccessControl({ ...base, data });
    const token = openHttpToken(config, logger);
    // A site that is open to its own machine is not to whoever comes from elsewhere.
    const isBeyond = !isLoopback(proxy.host) || proxy.trustedProxies.length > 0;
    // Only the gateway's own hook draws on it: routes have their own limits.
    const requests = limiter(base, { limit: 1, burst: 1 });
    const identity = new Identity({ ...access, requests, ...token.options, clock, isBeyond });
    const membership = readMembership(data);
    const members = await (membership ? invitedMembers(data, membership, base) : storedMembers(config));
    const site = members && openSite(members, base);
    ends.push(() => site?.close());
    if (site === undefined && proxy.meshPort !== undefined) throw noSite();
    const metrics = createMetrics({ rows: PROXY_METRICS, isRowsOnly: true });
    const parts = { ...base, random: systemRandom(), meter: metrics.meter, ...(site && { node: site.node }) };
    const verdicts = openVerdicts(data, logger);
    const table = new Table(parts, verdicts);
    table.apply(proxy);
    ends.push(verdicts.written, () => table.close());
    // Before the first caller: a proxy that takes over from another must know what that one knew.
    await site?.follow((announced) => table.found(announced));
    site?.shareVerdicts({ table, verdicts, logger });
    const who = { ...config, node: members?.gateway };
    const otlp =
      config.otlp && (await import("./proxy-otlp.ts")).openProxyOtlp(config.otlp, who, { ...parts, metrics });
    ends.push(() => otlp?.close());
    const passwords = proxy.passwords ? new Passwords(access.access) : undefined;
    const callers = { identity, access: access.access, passwords };
    const served = { ...parts, table, metrics, callers, tracer: otlp?.tracer };
    const certificate = certificateOf(proxy, base);
    ends.push(() => certificate?.close());
    const https = certificate && { https: tlsOptions(certificate.tls) };
    const audit = proxy.audit ? openProxyAudit(data, base) : undefined;
    ends.push(() => audit?.close());
    const onRequest = handlerOf({ ...served, audit }, serveCaller);
    const door = await listen({ ...proxy, ...https, clock, onRequest });
    const listeners = [door];
    ends.push(() => Promise.all(listeners.map((listener) => listener.close())));
    if (certificate) takeRenewals(door.server as Server, certificate.tls);
    if (site !== undefined && proxy.meshPort !== undefined) {
      const at = { host: site.host, port: proxy.meshPort, reusePort: proxy.reusePort, trustedProxies: [] };
      const mesh = await listen({
        ...at,
        https: mutualTls(site),
        clock,
        onRequest: handlerOf(served, serveNode),
      });
      listeners.push(mesh);
      site.announce(mesh.port, () => table.offered());
    }
    // First at the end, so that other nodes stop sending here before the ports close.
    ends.push(() => site?.close());
    const settings = followSettings(place, { data, began: proxy, table, logger });
    ends.push(settings.stop, publishProblems(data, problemsOf(table, certificate), base));
    const reload = (): void => {
      token.reload();
      certificate?.look();
      settings.reload();
    };
    return { url: `${certificate ? "https" : "http"}://${addressAt(proxy.host, door.port)}`, reload, close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** No authority vouches for a node, so each request is checked by its certificate's fingerprint. */
function mutualTls({
  node: {
    identity: { cert, key },
  },
}: ProxySite): ServerOptions {
  return { cert, key, requestCert: true, rejectUnauthorized: false, minVersion: "TLSv1.3" };
}

function problemsOf(
  table: Table,
  certificate: ServerCertificate | undefined,
): (nowMs: number) => ProxyProblem[] {
  const find = problemFinder(table);
  const raised = new Map<string, ProxyProblem>();
  certificate?.notify({
    raise: (id, { code, message }) => void raised.set(id, { id, code, summary: message.replace(/\.$/, "") }),
    clear: (id) => void raised.delete(id),
  });
  return (nowMs) => [...find(nowMs), ...raised.values()];
}

function followSettings(
  place: ConfigPlace,
  { data, began, table, logger }: { data: string; began: ProxyConfig; table: Table; logger: Logger },
): { reload(): void; stop(): void } {
  const fixed = ({ services: _services, routes: _routes, ...rest }: ProxyConfig) => rest;
  let current = began;
  const reload = (): void => {
    try {
      const { config, source } = configOf(place.config, place.data);
      if (config.proxy === undefined) throw noProxy(source);
      if (isDeepStrictEqual(config.proxy, current)) return;
      table.apply(config.proxy);
      current = config.proxy;
      logger.info("the proxy has applied the new settings");
      if (!isDeepStrictEqual(fixed(current), fixed(began)))
        logger.warn("changes to proxy settings other than services and routes take effect at the next start");
    } catch (error) {
      logger.error("the new settings could not be applied, so the previous ones stay in use", { error });
    }
  };
  // The first look sees what was set while the proxy began.
  let seen = "";
  const timer = setInterval(() => {
    const stamp = stampOf(data);
    if (stamp !== seen) reload();
    seen = stamp;
  }, LOOK_MS).unref();
  return { reload, stop: () => clearInterval(timer) };
}

function certificateOf(
  { tls }: ProxyConfig,
  parts: { clock: Clock; logger: Logger },
): ServerCertificate | undefined {
  if (!tls) return undefined;
  try {
    const clientCertificateRequired = tls.clientCertificates === "required";
    const passphrase = tls.passphraseEnv && secretIn(process.env, tls.passphraseEnv);
    const files = { ...tls, ...(passphrase && { passphrase }) };
    return new ServerCertificate({ server: "proxy", files, clientCertificateRequired, ...parts });
  } catch (error) {
    if (!(error instanceof PemError)) throw error;
    throw new TardigradeError(error.code, `proxy.tls: ${error.message}. ${error.advice}`);
  }
}

function noProxy(source: string): TardigradeError {
  return new TardigradeError(
    "CONFIG_INVALID",
    `${source === "defaults" ? "There is no tardigrade.yaml here" : `${source} has no key proxy`}: name services and routes under proxy, as docs/guides/proxy.md shows.`,
  );
}

function noSite(): TardigradeError {
  return new TardigradeError(
    "CONFIG_INVALID",
    "proxy.meshPort needs a site with several nodes, but this is a single gateway: create a site with " +
      "`tardi cluster invite`, name etcd under `cluster`, or remove the key.",
  );
}
