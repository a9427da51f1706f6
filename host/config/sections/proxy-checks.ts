/** What the schema cannot say of the key `proxy`. */
import { isIP } from "node:net";
import { dotted, type Path } from "../../io/yaml/path.ts";
import { type Places, type Problem, problem } from "../../io/yaml/tree.ts";
import type { ProxyConfig } from "./proxy.ts";

export function trafficProblems(proxy: ProxyConfig | undefined, places: Places): Problem[] {
  if (proxy === undefined) return [];
  const problems: Problem[] = [];
  const add = (path: Path, message: string): void =>
    void problems.push(problem(places.value(["proxy", ...path]), `${dotted(["proxy", ...path])} ${message}`));
  if (proxy.http2 && proxy.tls === undefined)
    add(["http2"], "needs proxy.tls, because callers choose it in the TLS handshake");
  const names = proxy.services.map(({ name }) => name);
  for (const [at, { name, urls, announce }] of proxy.services.entries()) {
    if (names.indexOf(name) < at) add(["services", at, "name"], `repeats the name ${name}; keep one`);
    if (!urls.every((url) => URL.canParse(url)))
      add(["services", at, "urls"], "must be URLs such as http://10.0.0.9:8080");
    if (announce && (urls.length === 0 || proxy.meshPort === undefined))
      add(["services", at, "announce"], "needs urls, and proxy.meshPort");
  }
  const matches = proxy.routes.map(({ host, path, header }) =>
    JSON.stringify([`${host} ${path.replace(/\/$/, "")} ${header?.name}`.toLowerCase(), header?.value]),
  );
  for (const [at, { service, mirror, canary, split }] of proxy.routes.entries()) {
    const need = (name: string | undefined, ...path: Path): void => {
      if (name !== undefined && !names.includes(name))
        add(
          ["routes", at, ...path],
          `is ${name}, which is not in proxy.services (${names.join(", ") || "empty"})`,
        );
    };
    need(service, "service");
    need(mirror, "mirror");
    need(canary?.service, "canary", "service");
    for (const [index, share] of split.entries()) need(share.service, "split", index, "service");
    if (split.reduce((sum, { percent }) => sum + percent, 0) > 100)
      add(["routes", at, "split"], "adds up to more than 100 percent");
    if (mirror === service || canary?.service === service)
      add(["routes", at], `has ${service} as its own mirror or canary; name another service`);
    if (matches.indexOf(matches[at] ?? "") < at)
      add(["routes", at], "has the host, path and header of an earlier route; keep one");
  }
  for (const [at, network] of proxy.trustedProxies.entries()) {
    const [, address = "", bits = "1"] = /^([^/]+)(?:\/([0-9]+))?$/.exec(network) ?? [];
    const bitsMax = { 4: 32, 6: 128 }[isIP(address)] ?? 0;
    if (Number(bits) < 1 || Number(bits) > bitsMax)
      add(["trustedProxies", at], "must be an address, or a network such as 10.0.0.0/8");
  }
  if (proxy.tls && proxy.tls.clientCertificates === "required" && proxy.tls.ca === undefined)
    add(["tls", "clientCertificates"], "required needs proxy.tls.ca, the authority that signs them");
  return problems;
}
