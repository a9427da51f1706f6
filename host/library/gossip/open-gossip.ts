/** Joins or asks a gossip group over UDP, with the system's clock and random numbers. */
import { TardigradeError } from "../../../protocols/error.ts";
import { parseAddress } from "../../cluster/address.ts";
import { openGossipModule } from "../../core/gossip.ts";
import { readGossipBytes } from "../../core/gossip-bytes.ts";
import { checkOptions, type Kinds } from "../../core/policy/options.ts";
import { argument } from "../../core/policy/policy.ts";
import { systemClock } from "../../io/clock.ts";
import { openDatagrams } from "../../io/datagrams.ts";
import { systemRandom } from "../../io/random.ts";
import { groupKey } from "../../io/tls/group-token.ts";
import { Gossip, type GossipSeams, type MemberOptions } from "./gossip.ts";
import { type GroupView, look } from "./look.ts";

export interface SocketOptions {
  /** A shared secret of at least 32 random characters. It must be the same on all members. */
  readonly token: string;
  /** The address to listen on. The default is 127.0.0.1. */
  readonly host?: string;
  /** The UDP port. The default is 0, which picks a free port. */
  readonly port?: number;
  /**
   * The HOST:PORT at which others reach this member. It is required with host 0.0.0.0 or a forwarded port.
   */
  readonly advertise?: string;
}

const SOCKET: Kinds<SocketOptions> = { token: "string", host: "string", port: "number", advertise: "string" };
const MEMBER: Kinds<MemberOptions> = {
  name: "string",
  seeds: "object",
  spread: ["push", "pull", "push-pull"],
  periodMs: "number",
  forgetMs: "number",
  recordsMax: "number",
  lifeguard: "boolean",
  onError: "function",
};

/**
 * Starts a member, which joins the group as soon as a seed responds. Rejects with ARGUMENT or PORT_IN_USE.
 */
export async function openGossip(options: MemberOptions & SocketOptions): Promise<Gossip> {
  checkOptions("gossip", options, { ...MEMBER, ...SOCKET });
  const { seeds = [], onError } = options;
  if (!Array.isArray(seeds)) throw argument("gossip", 'seeds must be a list such as ["10.0.0.7:7400"].');
  for (const seed of seeds) parseAddress(String(seed));
  let isTold = false;
  const seams = await openSeams(options, (from) => {
    if (isTold) return;
    isTold = true;
    const message = `Packets from ${from} were not sent with this gossip group's token; give all members the same token.`;
    onError?.(new TardigradeError("UNAUTHORIZED", message));
  });
  try {
    return new Gossip(seams, options);
  } catch (error) {
    await seams.datagrams.close();
    throw error;
  }
}

/**
 * Returns the group as the member at HOST:PORT sees it, without joining. Rejects with ARGUMENT or
 * CONNECTION_FAILED.
 */
export async function askGossip(member: string, options: SocketOptions): Promise<GroupView> {
  checkOptions("gossip", options, SOCKET);
  parseAddress(member);
  const seams = await openSeams(options, () => undefined);
  try {
    return await look(seams, member);
  } finally {
    await seams.datagrams.close();
  }
}

let compiled: WebAssembly.Module | undefined;

async function openSeams(options: SocketOptions, onForeign: (from: string) => void): Promise<GossipSeams> {
  const { token, host = "127.0.0.1", port = 0, advertise } = options;
  const key = groupKey(token, "gossip 1");
  if (!Number.isInteger(port) || port < 0 || port > 65_535)
    throw argument("gossip", `port must be a whole number from 0 to 65535, not ${port}.`);
  if (advertise !== undefined) parseAddress(advertise);
  else if (["", "0.0.0.0", "::"].includes(host))
    throw argument(
      "gossip",
      `Others cannot send to "${host}": set the option host to this machine's address, or set the option advertise.`,
    );
  compiled ??= new WebAssembly.Module(readGossipBytes());
  const wasm = openGossipModule(compiled);
  const datagrams = await openDatagrams({ key, host, port, advertise, onForeign });
  return { wasm, clock: systemClock(), random: systemRandom(), datagrams };
}
