/** Links a node's embedded broker with those of the other nodes, over the members' port. */
import { bridgeTopic, brokersTopic } from "../../../protocols/topic.ts";
import type { LinkableBroker } from "../../broker/embedded-broker.ts";
import { Mesh } from "../../broker/mesh/mesh.ts";
import { parseAddress } from "../../cluster/address.ts";
import type { Config } from "../../config/load.ts";
import type { Clock, Logger, Meter, Random } from "../../io/seams.ts";
import { embeddedUrl } from "./broker-url.ts";
import type { BrokersAccess } from "./site-access.ts";

/** The links begin and end with the broker. */
export async function linkBroker(
  broker: LinkableBroker & { readonly port: number },
  { site, mqtt }: Config,
  { network, own, others }: BrokersAccess,
  parts: { readonly clock: Clock; readonly random: Random; readonly meter: Meter; readonly logger: Logger },
): Promise<void> {
  const requests = bridgeTopic(site, "request/");
  const mesh = new Mesh(broker, {
    ...parts,
    node: own().gateway,
    urlsTopic: brokersTopic(site),
    others: () => others().flatMap(({ gateway, isWitness }) => (isWitness === true ? [] : [gateway])),
    connect: async (node) =>
      network.connect(parseAddress(others().find(({ gateway }) => gateway === node)?.address ?? "")),
    url: () => embeddedUrl({ ...mqtt, port: broker.port || mqtt.port }, own()),
    // A command must not act after its caller was told that nobody answers.
    isUrgent: (topic) => topic.startsWith(requests),
  });
  await network.listen(parseAddress(own().address), (stream) => mesh.accept(stream));
}
