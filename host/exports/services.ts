/**
 * `tardigrade/services`: finds and calls the HTTP services that the proxies of a site's nodes announce. The
 * guide is docs/library/services.md.
 */

import { TardigradeError } from "../../protocols/error.ts";
import { configOf } from "../config/config-file.ts";
import { loadConfig } from "../config/load.ts";
import { readMembership } from "../config/membership-file.ts";
import { openCore } from "../core/core.ts";
import { readCoreBytes } from "../core/core-bytes.ts";
import { checkOptions } from "../core/policy/options.ts";
import { systemClock } from "../io/clock.ts";
import { systemRandom } from "../io/random.ts";
import { fetchFrom } from "../library/proxy/client.ts";
import { Service } from "../library/proxy/service.ts";
import type { ServiceSettings } from "../library/proxy/settings.ts";
import { silentLogger } from "../observe/logger.ts";
import { silentMeter } from "../observe/silent-meter.ts";
import { openSite } from "../server/proxy/proxy-site.ts";
import { invitedMembers, storedMembers } from "../server/proxy/site-members.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";

export interface ServiceOptions {
  /** The gateway's data folder on this node. */
  readonly data: string;
  /** The path of the node's tardigrade.yaml. It is needed if that file names etcd under `cluster`. */
  readonly config?: string;
  /** The name under which the service is announced. */
  readonly name: string;
  /**
   * Policies such as `timeoutMs`, `attempts` and `concurrency`. They have the same keys and defaults as
   * `proxy.services` in tardigrade.yaml.
   */
  readonly policies?: Partial<Omit<ServiceSettings, "name" | "urls" | "announce">>;
}

export interface ServiceClient extends AsyncDisposable {
  /** The addresses of the nodes that currently announce the service. */
  readonly instances: readonly string[];
  /**
   * Sends a request to the service. Rejects with BREAKER_OPEN if no node serves it, or with BULKHEAD_FULL,
   * CONNECTION_FAILED, RATE_LIMITED or TIMED_OUT.
   */
  fetch(path: string, init?: RequestInit): Promise<Response>;
  /** Closes the client. Requests in progress are allowed to finish. */
  close(): Promise<void>;
}

/**
 * Opens a client for a service, and waits up to three seconds for the replicated store's first response.
 * Rejects with ARGUMENT or CONFIG_INVALID.
 */
export async function openService(options: ServiceOptions): Promise<ServiceClient> {
  checkOptions("services", options, {
    data: "string",
    config: "string",
    name: "string",
    policies: "object",
  });
  const { data, config, name, policies } = options;
  const said = JSON.stringify({ proxy: { services: [{ ...policies, name }] } });
  const settings = loadConfig(said, "openService").proxy?.services[0] as ServiceSettings;
  const membership = readMembership(data);
  const base = { core: openCore(readCoreBytes()), clock: systemClock(), logger: silentLogger };
  const members = membership
    ? await invitedMembers(data, membership, base)
    : config === undefined
      ? undefined
      : await storedMembers(configOf(config, data).config);
  if (members === undefined)
    throw new TardigradeError(
      "ARGUMENT",
      `${data} is not the data folder of a node of a site. Pass the data folder of a gateway that has run \`tardi cluster invite\` or \`tardi cluster join\`, or a config that names etcd.`,
    );
  const site = openSite(members, base);
  const parts = { ...base, random: systemRandom(), meter: silentMeter, node: site.node };
  const service = new Service(parts, settings);
  await site.follow((announced) => service.found(announced.get(name) ?? []));
  let closed: Promise<void> | undefined;
  const close = (): Promise<void> => {
    closed ??= site.close().finally(() => service.release());
    return closed;
  };
  return {
    get instances(): readonly string[] {
      return service.instances.map(({ url }) => url);
    },
    fetch: (path, init) =>
      closed === undefined
        ? fetchFrom(parts, service, path, init)
        : Promise.reject(new TardigradeError("POLICY_CLOSED", `The client of ${name} is closed.`)),
    close,
    [Symbol.asyncDispose]: close,
  };
}
