/**
 * A site in virtual time whose nodes are opened by openNode(). Their brokers, the replicated store, joining,
 * settings, backup and restore are the product's own code.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beginSite, inviteTo } from "../../../host/server/site/inviting.ts";
import { takeUp } from "../../../host/server/site/joining.ts";
import { type Membership, readMembership } from "../../../host/server/site/membership-file.ts";
import { type SeededRandom, seededRandom } from "../../../host/world/random.ts";
import { Lan } from "./network.ts";
import { SimulatedNode, type Surroundings } from "./node.ts";
import { SiteTime } from "./time.ts";

export const SITE = "farm";
export const LOGIN = { username: "devices", password: "a-password-for-simulated-devices" };

export class SimulatedSite implements Surroundings, Disposable {
  readonly clock = new SiteTime();
  readonly lan = new Lan(this.clock);
  readonly folder = mkdtempSync(join(tmpdir(), "tardigrade-simulation-"));
  readonly timeline: string[] = [];
  readonly nodes: SimulatedNode[] = [];
  readonly random: SeededRandom;
  readonly #settings: object;

  /** `settings` has sections of tardigrade.yaml. */
  constructor(settings: object, seed = 1) {
    this.random = seededRandom(seed);
    const mqtt = { host: "0.0.0.0", ...LOGIN };
    this.#settings = { site: SITE, timeZone: "UTC", mqtt, discovery: { mdns: false }, ...settings };
  }

  /** The first node runs alone. Each further one joins with an invitation from the first. */
  async addNode(): Promise<SimulatedNode> {
    const [first] = this.nodes;
    const node = new SimulatedNode(this, this.nodes.length + 1, this.#settings);
    this.nodes.push(node);
    if (first !== undefined) {
      const membership = readMembership(first.place.data) ?? (await this.begin(first));
      const invitation = await this.clock.finish(inviteTo(first.place.data, membership, first.machine));
      const { place, name, host, machine } = node;
      await this.clock.finish(takeUp(invitation, { ...place, name, host }, false, machine));
    }
    await node.start();
    return node;
  }

  /** Makes a gateway that runs alone the first node of a site. */
  begin({ place, name, host }: SimulatedNode): Promise<Membership> {
    return beginSite(place.data, SITE, { name, host });
  }

  /** Partitions a node from the other nodes, while devices reach them all. Returns what heals the network. */
  partition(node: SimulatedNode): () => void {
    const isNode = (host: string): boolean => this.nodes.some((one) => one.host === host);
    this.lan.isCut = (...hosts) => hosts.includes(node.host) && hosts.every(isNode);
    return () => {
      this.lan.isCut = () => false;
    };
  }

  pass(seconds: number): Promise<void> {
    return this.clock.advance(seconds * 1000);
  }

  until(condition: () => boolean, seconds = 60): Promise<void> {
    return this.clock.runUntil(condition, { limitMs: seconds * 1000 }).catch((cause: Error) => {
      throw new Error([cause.message, ...this.timeline.slice(-20)].join("\n"), { cause });
    });
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
