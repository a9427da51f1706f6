/**
 * A site of three nodes as an operator makes it, with its devices and its uplink, on one switch.
 *
 * ```
 *   10.78.0.1       this process, with the uplink's broker
 *   10.78.0.11-13   the nodes, each with its own broker
 *   10.78.0.50      roaming devices, which reach every node
 *   10.78.0.51      confined devices, whose firewall lets them reach only the last node
 * ```
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { openPlainBroker } from "../../host/broker/plain-broker.ts";
import { systemClock } from "../../host/io/clock.ts";
import { untilAllVote } from "../../host/simulation/workloads/demo/joined-nodes.ts";
import { becomeSwitch, lanAddress, plugIn, within } from "../support/namespaces.ts";
import type { DeviceGroup, DeviceOrder } from "./devices.ts";
import type { DeviceLedger, Evidence } from "./ledger.ts";
import { SiteNode } from "./site-node.ts";

export const LOGIN = { username: "fleet", password: "password-of-the-test" };
const SITE = "farm";
const UPLINK = `mqtt://${lanAddress(1)}:1883`;
/** One device in five is confined. */
const CONFINED_SHARE = 0.2;

const SHARED_SETTINGS = `site: ${SITE}
mqtt: { host: 0.0.0.0, username: ${LOGIN.username}, password: ${LOGIN.password} }
plain: { rules: [{ family: meter, topic: "meter/{device}", fields: [{ path: "*", metric: "{1}" }] }] }
forward: { url: "${UPLINK}" }
`;
/** With small segments, a full disk is noticed soon. */
const OWN_SETTINGS = "store: { segmentMb: 1 }\n";

export interface SiteOptions {
  readonly root: string;
  readonly cli: string;
  /** The program is the last release, and the site has yet to take the upgrade steps. */
  readonly isReleased: boolean;
  readonly boards: number;
  readonly meters: number;
  readonly seed: number;
}

/** Drops every packet that comes to a host from these addresses. Returns the function that ends this. */
export async function dropPackets(
  host: ChildProcess,
  from: readonly string[],
): Promise<() => Promise<unknown>> {
  const chain = `type filter hook input priority 0; ip saddr { ${from.join(", ")} } drop;`;
  await within(host, ["nft", `table ip fault { chain input { ${chain} }; }`]);
  return () => within(host, ["nft", "delete table ip fault"]);
}

export class Site {
  readonly root: string;
  readonly nodes: readonly [SiteNode, SiteNode, SiteNode];
  /** The only node that the confined devices reach. */
  readonly confinedNode: SiteNode;
  readonly #groups: ChildProcess[] = [];
  readonly #forwarded: string[] = [];
  readonly #isReleased: boolean;
  #wasConfinedNodeUnable = false;

  private constructor({ root, isReleased }: SiteOptions, nodes: Site["nodes"]) {
    this.#isReleased = isReleased;
    this.root = root;
    this.nodes = nodes;
    this.confinedNode = nodes[2];
  }

  /** Needs a network and a mount namespace of its own. The devices are connected, but do not measure yet. */
  static async open(options: SiteOptions): Promise<Site> {
    const { root, cli } = options;
    becomeSwitch();
    const node = (id: number) => SiteNode.plugIn(id, root, cli);
    const site = new Site(options, [await node(1), await node(2), await node(3)]);
    const [first, ...others] = site.nodes;
    await site.#openUplink();
    site.configureFirst();
    await first.start();
    for (const other of others) await site.join(other, first);
    await Promise.all([site.untilAllVote(), site.#openGroup(options, false), site.#openGroup(options, true)]);
    return site;
  }

  othersThan(node: SiteNode): readonly [SiteNode, SiteNode] {
    return this.nodes.filter((other) => other !== node) as [SiteNode, SiteNode];
  }

  configureFirst(): void {
    this.nodes[0].configure(SHARED_SETTINGS + OWN_SETTINGS);
    if (!this.#isReleased) this.nodes[0].allowUnencrypted();
  }

  async join(node: SiteNode, inviter: SiteNode): Promise<void> {
    const place = ({ name, address }: SiteNode) => ["--name", name, "--host", address];
    const { invitation } = JSON.parse(await inviter.tardi("cluster", "invite", "--json", ...place(inviter)));
    await node.tardi("cluster", "join", invitation, "--no-run", ...place(node));
    node.configure(OWN_SETTINGS);
    await node.start();
  }

  untilAllVote(): Promise<void> {
    return untilAllVote(this.nodes[0].data, systemClock());
  }

  /** Notes that a node cannot store for a while. Boards that reach only this node may then drop readings. */
  noteUnable(node: SiteNode): void {
    this.#wasConfinedNodeUnable ||= node === this.confinedNode;
  }

  async order(order: DeviceOrder): Promise<readonly DeviceLedger[]> {
    const answers = this.#groups.map(async (group) => {
      group.send(order);
      const [ledgers] = await once(group, "message");
      return ledgers as readonly DeviceLedger[];
    });
    return (await Promise.all(answers)).flat();
  }

  /** Returns whether every reading is acknowledged and has reached the uplink. */
  async isDrained(): Promise<boolean> {
    const forwarded = new Set(this.#forwarded);
    return (await this.order("report")).every(
      ({ id, waiting, acknowledged }) =>
        waiting === 0 && acknowledged.every((n) => forwarded.has(`${id} ${n}`)),
    );
  }

  /** Reads the ledgers first: whatever they call acknowledged must be in what is read after them. */
  async evidence(): Promise<Evidence> {
    const devices = await this.order("report");
    const exports: Record<string, readonly string[]> = {};
    for (const node of this.nodes) exports[node.name] = await node.export();
    return {
      devices,
      exports,
      forwarded: this.#forwarded,
      wasConfinedNodeUnable: this.#wasConfinedNodeUnable,
    };
  }

  async #openUplink(): Promise<void> {
    await openPlainBroker(1883, lanAddress(1));
    const subscriber = await connectAsync(UPLINK, { clientId: "ledger", keepalive: 0 });
    subscriber.on("message", (_topic, payload) => {
      const { device, readings } = JSON.parse(payload.toString());
      // A board's report of dropped readings has their number here.
      if (!Array.isArray(readings)) return;
      for (const { value } of readings) this.#forwarded.push(`${device} ${value}`);
    });
    await subscriber.subscribeAsync(`tardi/${SITE}/+/telemetry`, { qos: 2 });
  }

  async #openGroup({ boards, meters, seed }: SiteOptions, isConfined: boolean): Promise<void> {
    const host = await plugIn(isConfined ? 51 : 50);
    const addresses = (nodes: readonly SiteNode[]) => nodes.map(({ address }) => address);
    if (isConfined) await dropPackets(host, addresses(this.othersThan(this.confinedNode)));
    const share = (count: number): number => {
      const confined = Math.ceil(count * CONFINED_SHARE);
      return isConfined ? confined : count - confined;
    };
    const group: DeviceGroup = {
      site: SITE,
      login: LOGIN,
      isConfined,
      boards: share(boards),
      meters: share(meters),
      hosts: addresses(isConfined ? [this.confinedNode] : this.nodes),
      seed,
    };
    const command = [process.execPath, join(import.meta.dirname, "devices.ts"), JSON.stringify(group)];
    const child = spawn("nsenter", ["--target", String(host.pid), "--net", ...command], {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
    });
    child.once("exit", (code) => {
      throw new Error(`The process of the devices ended with ${code}.`);
    });
    await once(child, "message");
    this.#groups.push(child);
  }
}
