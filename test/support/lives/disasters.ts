/**
 * Events that take data from the log or the database. The comparison with the fleet server must bring it
 * back.
 */
import { joinThrough, removeThrough } from "../../../host/simulation/tools/site/membership.ts";
import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import { EVENTS, type LifeEvent, pick } from "./events.ts";
import type { Installation } from "./installation.ts";

const SECTOR_BYTES = 512;

/** Deletes all that the nodes' logs have now, as retention does once enough has been written behind it. */
export async function outliveLogs(site: Installation, nodes = site.nodes): Promise<void> {
  const hosts = nodes.flatMap(({ host }) => host ?? []);
  for (const { appender } of hosts.slice(0, 1))
    for (let count = 0; count < 9; count += 1)
      appender.append({ type: "unknown", number: 250, bytes: new Uint8Array(8000) }, { device: "" });
  await site.pass(2000);
  for (const { projection, log } of hosts) {
    const { applied } = projection;
    await site.world.clock.finish(projection.saveThrough(applied).then(() => log.removeBefore(applied)));
  }
  site.needsStates = true;
}

/** Zeroes the sector of the node's log that has this offset. */
async function zeroSector({ storage: { disk } }: SimulatedNode, offset: number): Promise<void> {
  const names = (await disk.list("log")).filter((name) => /^[\da-f]+\.segment$/.test(name)).sort();
  const name = names.findLast((one) => Number.parseInt(one, 10) <= offset) ?? "";
  const from = Math.max(1, Math.floor((offset - Number.parseInt(name, 10)) / SECTOR_BYTES)) * SECTOR_BYTES;
  const sector = disk.peek(`log/${name}`).slice(from, from + SECTOR_BYTES);
  for (const [at, byte] of sector.entries()) disk.corrupt(`log/${name}`, from + at, byte);
}

async function measure(site: Installation): Promise<void> {
  await site.publish();
  await site.pass(4000);
  await site.drain();
}

export const DISASTERS = {
  "an outage outlasts the log": async (site) => {
    site.uplink.setUp(false);
    await measure(site);
    await outliveLogs(site);
  },
  "a sector of each log is damaged during an outage": async (site) => {
    site.uplink.setUp(false);
    await measure(site);
    const places = site.nodes.map((node) => [node, node.host?.log.end ?? 0] as const);
    // The history has saved these readings when the sector fails.
    await site.pass(15_000);
    for (const [node, offset] of places) await zeroSector(node, offset);
    site.needsStates = true;
  },
  "the database is restored": async (site) => {
    const backup = site.world.random.chance(0.8) ? await site.fleet?.backUp() : undefined;
    site.uplink.setUp(true);
    await measure(site);
    await site.fleet?.restore(backup);
  },
  "a gateway is restored": async (site) => {
    const node = pick(site, site.nodes);
    await site.drain();
    // A single gateway rightly loses what it has acknowledged since its backup, so it acknowledges nothing.
    site.isBoardDeaf = site.nodes.length === 1;
    const archive = await node.backUp();
    await site.pass(5000);
    // A backup has no membership, so a node of a site is removed, and joins again.
    const member = site.nodes.find((other) => other !== node);
    const release = node.down.begin();
    // Two nodes may have no majority without this one.
    if (site.nodes.length !== 2) site.kill(node);
    member?.host?.ownership.resume();
    if (member) await removeThrough(site.simulated, node, member);
    await node.restore(archive);
    if (member) await joinThrough(site.simulated, node, member);
    site.isBoardDeaf = false;
    release();
    await node.started();
    await site.serveAt(node);
  },
} satisfies Readonly<Record<string, LifeEvent>>;

/**
 * Lets random events and disasters happen, while the uplink comes and goes. It adds their names to `story`.
 */
export async function live(site: Installation, events: number, story: string[]): Promise<void> {
  const { random } = site.world;
  while (story.length < events) {
    const [name, event] = pick(site, Object.entries<LifeEvent>(random.chance(0.35) ? DISASTERS : EVENTS));
    const isUp = random.chance(0.5);
    story.push(`${name} after reading ${site.ledger.entries.length}${isUp ? "" : ", offline"}`);
    site.world.note(`Next, ${story.at(-1)}.`);
    site.uplink.setUp(isUp);
    await event(site);
    await site.drain();
    await site.publish();
  }
  await site.finish();
}
