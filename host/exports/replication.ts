/**
 * `tardigrade/replication`: keys and values on the disks of several members, with one leader, several leaders
 * or none. The guide is docs/library/replication.md.
 */
import { mkdir } from "node:fs/promises";
import { resolve } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { parseAddress } from "../cluster/address.ts";
import { FolderStore } from "../cluster/records/folder-store.ts";
import { isLoopback } from "../cluster/transport/loopback.ts";
import { openTcpTransport, REDIAL } from "../cluster/transport/tcp-transport.ts";
import { openCore } from "../core/core.ts";
import { readCoreBytes } from "../core/core-bytes.ts";
import { createBackoff } from "../core/policy/backoff.ts";
import { checkOptions, type Kinds } from "../core/policy/options.ts";
import { argument } from "../core/policy/policy.ts";
import type { Replica } from "../core/replica/replicas.ts";
import { systemClock } from "../io/clock.ts";
import { nodeDisk } from "../io/disk.ts";
import { nodeNetwork } from "../io/network.ts";
import { systemRandom } from "../io/random.ts";
import { groupKey } from "../io/tls/group-token.ts";
import { keyedNetwork } from "../io/tls/keyed-network.ts";
import { type CrdtKind, crdtsIn, mergeOf, type ReplicatedCrdts } from "../library/replication/crdts.ts";
import {
  type LeaderFollowers,
  type LeaderOptions,
  leaderFollowers,
} from "../library/replication/leader-followers.ts";
import { leaderless, type Quorums } from "../library/replication/leaderless.ts";
import { hashOf } from "../library/replication/merkle-tree.ts";
import { multiLeader } from "../library/replication/multi-leader.ts";
import { MEMBERS_MAX, type Parts } from "../library/replication/replicated.ts";
import type { MergeOptions, WithSiblings } from "../library/replication/versioned-copy.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type { CrdtKind, ReplicatedCrdts } from "../library/replication/crdts.ts";
export type { LeaderFollowers, LeaderOptions } from "../library/replication/leader-followers.ts";
export type { Quorums } from "../library/replication/leaderless.ts";
export type { Replicated } from "../library/replication/replicated.ts";
export type { MergeOptions, WithSiblings } from "../library/replication/versioned-copy.ts";
export type { Merge } from "../library/replication/versions.ts";

export interface ReplicationOptions {
  /** This member's id in `members`. It listens on the address that is listed there. */
  readonly id: number;
  /** The HOST:PORT of each member by its id, starting at 1. All members must use the same ids. */
  readonly members: Readonly<Record<number, string>>;
  /** This member's own data folder. It is created if it does not exist. */
  readonly folder: string;
  /**
   * A shared secret of at least 32 random characters, which is the key for TLS between the members. It is
   * required unless they all use loopback addresses.
   */
  readonly token?: string;
  /** How many milliseconds each step of a read or write waits for other members. The default is 2,000. */
  readonly timeoutMs?: number;
  /** The milliseconds between comparisons of the data with each other member. The default is 1,000. */
  readonly repairMs?: number;
  /**
   * Receives background errors, such as a disk failure or a member with a different token or mode. By default
   * they are printed as warnings.
   */
  readonly onError?: (error: unknown) => void;
}

const COMMON: Kinds<ReplicationOptions> = {
  id: "number",
  members: "object",
  folder: "string",
  token: "string",
  timeoutMs: "number",
  repairMs: "number",
  onError: "function",
};

/**
 * Opens a member of a group with one leader. Any member accepts reads and writes, and passes them to the
 * leader.
 */
export async function openLeaderFollowers<Value>(
  options: ReplicationOptions & Pick<LeaderOptions, "leader"> & Partial<LeaderOptions>,
): Promise<LeaderFollowers<Value> & AsyncDisposable> {
  const ids = idsOf(options, { leader: "number", sync: ["async", "semi-sync", "sync"] });
  const { leader, sync = "semi-sync" } = options;
  if (!ids.includes(leader))
    throw wrong(`leader must be one of the members ${ids.join(", ")}, not ${leader}.`);
  if (sync === "semi-sync" && ids.length < 2)
    throw wrong('A group with only one member has no follower to wait for, so set sync: "async".');
  return open(options, `leader ${leader}, ${sync}`, (parts) =>
    leaderFollowers<Value>(parts, { leader, sync }),
  );
}

/**
 * Opens a member of a group with several leaders. Each member reads and writes without waiting for the
 * others.
 */
export async function openMultiLeader<Value>(
  options: ReplicationOptions & MergeOptions<Value>,
): Promise<WithSiblings<Value> & AsyncDisposable> {
  idsOf(options, { merge: "function" });
  return open(options, "several leaders", (parts) => multiLeader(parts, options));
}

/**
 * Opens a multi-leader member whose values are CRDTs of one kind, such as `replicatedCounter` of
 * tardigrade/replica.
 */
export async function openCrdts<Crdt extends Replica>(
  options: ReplicationOptions & { readonly kind: CrdtKind<Crdt> },
): Promise<ReplicatedCrdts<Crdt> & AsyncDisposable> {
  idsOf(options, { kind: "function" });
  const { kind } = options;
  if (kind === undefined)
    throw wrong(
      "The option kind is missing. Pass replicatedCounter, or another type from tardigrade/replica.",
    );
  return open(options, `CRDTs of kind ${kind({ node: "any" }).bytes()[0]}`, async (parts) =>
    crdtsIn(await multiLeader(parts, { merge: mergeOf(kind) }), kind),
  );
}

/** Opens a member of a group without a leader. It uses quorums, hinted handoff and read repair. */
export async function openLeaderless<Value>(
  options: ReplicationOptions & Partial<Quorums> & MergeOptions<Value>,
): Promise<WithSiblings<Value> & AsyncDisposable> {
  const ids = idsOf(options, { n: "number", r: "number", w: "number", sloppy: "boolean", merge: "function" });
  const { n = Math.min(3, ids.length), sloppy = false, merge } = options;
  const { r = Math.floor(n / 2) + 1, w = Math.floor(n / 2) + 1 } = options;
  checkWhole("n", n, ids.length);
  checkWhole("r", r, n);
  checkWhole("w", w, n);
  const mode = `leaderless, n ${n}, r ${r}, w ${w}${sloppy ? ", sloppy" : ""}`;
  return open(options, mode, (parts) => leaderless(parts, { n, r, w, sloppy, merge }));
}

function idsOf(options: ReplicationOptions, more: object): number[] {
  checkOptions("replication", options, { ...COMMON, ...more });
  const { id, members = {}, folder, timeoutMs = 1, repairMs = 1 } = options;
  const ids = Object.keys(members).map(Number);
  if (ids.length === 0 || ids.length > MEMBERS_MAX || ids.some((one) => one === 0 || one !== one >>> 0))
    throw wrong(`members must have 1 to ${MEMBERS_MAX} addresses by id, such as { 1: "127.0.0.1:7501" }.`);
  if (!ids.includes(id)) throw wrong(`id must be one of the members ${ids.join(", ")}, not ${id}.`);
  if (!folder)
    throw wrong("The option folder is missing. It names the folder in which this member keeps its data.");
  checkWhole("timeoutMs", timeoutMs, 3_600_000);
  checkWhole("repairMs", repairMs, 86_400_000);
  return ids;
}

async function open<Member extends { close(): Promise<void> }>(
  options: ReplicationOptions,
  mode: string,
  make: (parts: Parts) => Promise<Member>,
): Promise<Member & AsyncDisposable> {
  const { id, folder, token, timeoutMs = 2000, repairMs = 1000 } = options;
  const { onError = (error) => process.emitWarning(error as Error) } = options;
  const peers = new Map(
    Object.entries(options.members).map(([one, at]) => [Number(one), parseAddress(String(at))]),
  );
  const [members, listen] = [[...peers.keys()], parseAddress(String(options.members[id]))];
  const told = new Set<string>();
  const tellOnce = (code: "UNAUTHORIZED" | "CLUSTER_FOREIGN", message: string): void => {
    if (!told.has(code)) onError(new TardigradeError(code, message));
    told.add(code);
  };
  const network =
    token === undefined
      ? nodeNetwork()
      : keyedNetwork(groupKey(token, "replication 1"), () =>
          tellOnce(
            "UNAUTHORIZED",
            "A peer connected with a different token; give all members the same token.",
          ),
        );
  if (token === undefined && ![...peers.values()].every(({ host }) => isLoopback(host)))
    throw wrong("Members on other machines need a shared token. Generate one with: openssl rand -hex 16");
  const group = `${mode}, of members ${members.join(" ")}`;
  const [clock, random] = [systemClock(), systemRandom()];
  await mkdir(folder, { recursive: true });
  const store = await FolderStore.open({ clock, random, disk: nodeDisk(resolve(folder)), folder: "log" });
  try {
    const [role, before] = [`member ${id} (${group})`, await store.get("role")];
    if (before !== undefined && before !== role)
      throw wrong(
        `${folder} was created for ${before}, not for ${role}; give the same options, or another folder.`,
      );
    const transport = await openTcpTransport({
      ...{ network, clock, id, listen, clusterId: BigInt(hashOf(group)) },
      backoff: createBackoff({ core: openCore(readCoreBytes()), random }, REDIAL),
      meter: {
        count: (_, labels) => {
          if (labels?.code === "CLUSTER_FOREIGN")
            tellOnce("CLUSTER_FOREIGN", `Another member has different options from this one: ${group}.`);
        },
        gauge: () => undefined,
        duration: () => undefined,
      },
    });
    const member = await store
      .swap("role", undefined, role)
      .then(() => make({ id, members, clock, random, transport, store, timeoutMs, repairMs, onError }))
      .catch((error: unknown) => transport.close().then(() => Promise.reject(error)));
    transport.setPeers(peers);
    let closed: Promise<void> | undefined;
    const close = (): Promise<void> => (closed ??= member.close().then(() => store.close()));
    return { ...member, close, [Symbol.asyncDispose]: close };
  } catch (error) {
    await store.close();
    throw error;
  }
}

function checkWhole(name: string, value: number, most: number): void {
  if (!Number.isInteger(value) || value < 1 || value > most)
    throw wrong(`${name} must be a whole number from 1 to ${most}, not ${value}.`);
}

function wrong(message: string): Error {
  return argument("replication", message);
}
