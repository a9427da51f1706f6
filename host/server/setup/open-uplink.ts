/** Sets the uplink up. It is loaded only if the configuration has the section `forward`. */
import { bridgeTopic } from "../../../protocols/topic.ts";
import type { Audit } from "../../access/audit.ts";
import { OPERATIONS } from "../../gateway/assembly/operation-table.ts";
import type { ForwardConfig } from "../../gateway/services/forwarding/config.ts";
import type { ForwardingOptions } from "../../gateway/services/forwarding/forwarding.ts";
import { UplinkLive } from "../../gateway/services/forwarding/live/live-side.ts";
import { DEFAULT_CLIENT_ID } from "../../io/mqtt/forward-connection.ts";
import { payloadDigest } from "../../io/mqtt/payload-digest.ts";
import { clientTlsOptions } from "../../io/tls/client-options.ts";
import { withoutSecrets } from "../../io/yaml/secrets.ts";
import { type BrokerParts, reconnects, suffixOf } from "../setup/broker.ts";
import { planUplink } from "../uplink/plan.ts";

/** The batches in the journal. Those that are held after their acknowledgement count too. */
const OPEN_BATCHES_MAX = 24;

export async function uplinkOptions(
  forward: ForwardConfig,
  site: string,
  { logger, core, machine, shared, audit }: BrokerParts & { readonly audit: Audit },
): Promise<ForwardingOptions> {
  const { link, format, batch } = planUplink(forward, site);
  const { kinds, requests } = forward;
  const [target, role] = [withoutSecrets(forward.url), requests === "off" ? undefined : requests];
  try {
    clientTlsOptions(link.tls);
  } catch (error) {
    // The gateway starts anyway, because storing readings matters more than forwarding them.
    logger.error("this node cannot use the files in forward.tls", { problem: (error as Error).message });
  }
  const confirm =
    forward.preset === "fleet" ? { topic: bridgeTopic(site, "confirm"), digestOf: payloadDigest } : undefined;
  // One after the other forwards for the site, and goes on with the flows of the last.
  const suffix = shared?.copies === undefined ? suffixOf(shared) : "";
  return {
    target,
    format,
    batch,
    takesCorrections: forward.preset === "fleet",
    withoutStates: forward.kinds?.includes("states") === false,
    ...(batch && { inFlightMax: OPEN_BATCHES_MAX }),
    link: await machine.connections.uplink({
      ...link,
      // A service knows a client by its exact id.
      ...(link.clientId !== undefined &&
        forward.preset === undefined && { clientId: `${link.clientId}${suffix}` }),
      formerClientId: `${DEFAULT_CLIENT_ID}${suffix}`,
      backoff: reconnects({ core, machine }),
      logger,
    }),
    openLive: (host) =>
      new UplinkLive(host, { table: OPERATIONS, target, format, batch, kinds, role, audit, confirm }),
  };
}
