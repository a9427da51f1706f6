/**
 * A gateway as one node of its site: its node of the replicated store runs in the same process, and all that
 * nodes say to each other goes through one port, by mutual TLS. Any node takes in new ones.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { openClient } from "../../cluster/client/open-client.ts";
import { follow, untilDone } from "../../cluster/coordination/followed.ts";
import { KvCoordination } from "../../cluster/coordination/kv-coordination.ts";
import { answer } from "../../cluster/members/greeting.ts";
import { addMember, MEMBERS, type Member, memberOf } from "../../cluster/members/member.ts";
import type { NodeStatus } from "../../cluster/members/site-nodes.ts";
import {
  type Membership,
  memberFolder,
  openIdentity,
  readRemoval,
  removedError,
  writeMembership,
} from "../../config/membership-file.ts";
import type { Core } from "../../core/core.ts";
import { heartbeatClock } from "../../io/heartbeat-clock.ts";
import type { Dispose, Logger } from "../../io/seams.ts";
import { JOIN_PROTOCOL, MemberPort } from "../../io/tls/member-port.ts";
import type { Machine } from "../machine/machine.ts";
import { openClusterNode } from "../store-node/store-node.ts";
import { tellMoves } from "./address-change.ts";
import type { HintSources } from "./address-hints.ts";
import { admit } from "./admission.ts";
import { askNode, askNodes } from "./ask-nodes.ts";
import { openDiscovery } from "./discovery.ts";
import { addressAt, loopbackHostOf } from "./own-address.ts";
import { Removal } from "./removal.ts";
import { shareSettings } from "./settings/follow.ts";
import { shareAuthority } from "./shared-authority.ts";
import { shareUsers } from "./shared-users.ts";
import type { NodeGateway, SiteAccess } from "./site-access.ts";
import { keepVoters } from "./voter-keeper.ts";

/** A quick election must be over well within a quick lease (site-member.ts). */
const NODE = { electionMs: 1_000, quickElectionMs: 350, heartbeatMs: 100, entries: 8_192 } as const;

export interface SiteNodeParts {
  readonly core: Core;
  readonly machine: Machine;
  readonly logger: Logger;
  /** What a new node needs to know of the site; a witness does not know it, and takes nobody in. */
  readonly settings?: (own: Member) => Readonly<Record<string, unknown>>;
  readonly discovery?: HintSources | undefined;
  /** Where clients reach its embedded broker. */
  readonly brokerUrl?: (own: Member) => string | undefined;
  /** The node's log or state cannot be trusted any more, or the site has removed it. */
  readonly onFatal: (error: Error) => void;
}

export interface SiteNode
  extends Required<
    Pick<SiteAccess, "openKv" | "copies" | "brokers" | "attach" | "removed" | "boxes" | "rollCall">
  > {
  close(): Promise<void>;
}

export async function openSiteNode(
  data: string,
  membership: Membership,
  { core, machine: given, logger, settings, discovery, brokerUrl, onFatal }: SiteNodeParts,
): Promise<SiteNode> {
  const { site, gateway, node: id } = membership;
  const machine = { ...given, clock: heartbeatClock(given.clock) };
  const { clock, random, tls } = machine;
  const noted = readRemoval(data);
  if (noted?.uncopiedBytes === 0) throw removedError(membership, noted);
  const identity = await openIdentity(data, gateway);
  let { members } = membership;
  const own = (): Member => ownOf(members, gateway);
  const isKnown = (fingerprint: string): boolean =>
    members.some((member) => member.fingerprint === fingerprint);
  const host = loopbackHostOf(membership);
  const port = await MemberPort.open({
    identity,
    isMember: isKnown,
    host,
    port: membership.port,
    logger,
    tls,
  });
  const localAddress = addressAt(host ?? "127.0.0.1", port.port);
  const closers: (() => unknown)[] = [() => port.close()];
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).reverse()) await closer();
  };
  try {
    closers.push(
      await openDiscovery(port, {
        site,
        identity,
        localAddress,
        own,
        machine,
        logger,
        sources: discovery,
        members: () => members,
        brokerUrl: () => brokerUrl?.(own()),
      }),
    );
    const stores = port.network("tardigrade-store");
    const running = await openClusterNode(
      {
        ...{ ...NODE, id, logger, data: memberFolder(data), cluster: `boxes of ${site}` },
        ...{ network: port.network("tardigrade-nodes"), clientNetwork: stores, join: !membership.isFirst },
        nodes: new Map(members.map(({ node, address }) => [node, { peer: address, client: address }])),
      },
      machine,
    );
    closers.push(() => running.close());
    running.failed.then(onFatal);
    const others = () => members.filter((member) => member.gateway !== gateway);
    const leader = (): string | undefined => running.node.clientAddress(running.node.driver.leader);
    const openKv = () =>
      openClient([localAddress, ...others().map(({ address }) => address)], undefined, stores, {
        leader,
        onLeader: (listener) => running.node.driver.onLeader(listener),
        clock,
        random,
      });
    const kv = openKv();
    closers.push(() => kv.close());
    const coordination = new KvCoordination({ core, clock, random }, { kv, site });
    closers.push(() => coordination.close());
    const stops: Dispose[] = [];
    closers.push(() => {
      for (const stop of stops) stop();
    });
    const parts = { clock, logger, node: running.node, network: stores, kv, coordination, own, others };
    const removal = new Removal(data, port, parts);
    closers.push(() => removal.close());
    const started = Promise.withResolvers<NodeGateway>();
    removal.learnt
      .then(async () => {
        const left = settings === undefined ? { uncopiedBytes: 0 } : await (await started.promise).retire();
        await removal.record(left.uncopiedBytes);
        return removedError(membership, left);
      })
      .then(onFatal, onFatal);
    if (membership.isFirst) stops.push(untilDone(clock, () => addMember(coordination, own())));
    stops.push(
      follow({ coordination, clock }, MEMBERS, (entries) => {
        const found = entries.map(memberOf);
        // Before the first node has written itself down.
        if (!found.some((member) => member.node === id)) return;
        members = found;
        port.review();
        removal.membersChanged();
        writeMembership(data, { ...membership, members }).catch((error: unknown) =>
          logger.error("the list of the site's nodes could not be saved", { error }),
        );
      }),
    );

    const users = settings === undefined ? undefined : shareUsers(data, parts);
    if (settings !== undefined && users !== undefined) {
      const admission = { ...parts, site, data, settings, started: started.promise };
      port.onGuest(
        JOIN_PROTOCOL,
        (stream, guest) => void answer(stream, (request) => admit(admission, request, guest), clock),
      );
      stops.push(users.close, shareSettings(data, { ...parts, node: gateway, isFirst: membership.isFirst }));
      stops.push(await shareAuthority(data, port, parts));
    }
    stops.push(keepVoters(parts, random));
    if ((membership.host ?? host) === undefined) stops.push(tellMoves(parts, port));

    const listen = { host: "127.0.0.1", port: port.port };
    let attached: NodeGateway | undefined;
    const status = (): NodeStatus => {
      const { role, leader } = running.node.status;
      return { node: { id, role, leader }, ...attached?.status() };
    };
    const statuses = { network: port.network("tardigrade-status"), clock: given.clock };
    await statuses.network.listen(listen, (stream) => {
      stream.write(
        new TextEncoder().encode(`${JSON.stringify({ ...status(), credentials: users?.digest() })}\n`),
      );
      stream.close();
    });
    return {
      openKv,
      removed: removal.learnt,
      attach: (given) => {
        attached = given;
        started.resolve(given);
      },
      boxes: () =>
        askNodes({ site, members }, async (member) =>
          // Without a network it still knows itself.
          member.gateway === gateway ? status() : withoutDigest(await askNode(member, statuses)),
        ),
      // Asking costs both sides a TLS handshake, so it is only for a node that the store does not hear.
      rollCall: () =>
        Promise.all(
          members.map(async (member) => ({
            name: member.gateway,
            answers:
              member.gateway === gateway ||
              running.isAnswering(member.node) ||
              (await askNode(member, statuses)) !== undefined,
          })),
        ),
      brokers: { network: port.network("tardigrade-brokers"), own, others },
      copies: {
        network: port.network("tardigrade-copies"),
        listen,
        address: own().address,
        handover: removal.handover,
      },
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** The digest of the credentials is for the nodes alone, not for the HTTP API. */
function withoutDigest(status: NodeStatus | undefined): NodeStatus | undefined {
  if (status === undefined) return undefined;
  const { credentials: _digest, ...shown } = status;
  return shown;
}

function ownOf(members: readonly Member[], gateway: string): Member {
  const own = members.find((member) => member.gateway === gateway);
  if (own !== undefined) return own;
  throw new TardigradeError(
    "MEMBER_INVALID",
    `This node, ${gateway}, is missing from the site's list of nodes.`,
  );
}
