/** The ordinary events of an installation's life. None of them may lose, repeat, rename or move a reading. */

import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import type { App, Installation } from "./installation.ts";

export type LifeEvent = (site: Installation) => Promise<void>;

export function pick<T>({ world }: Installation, choices: readonly T[]): T {
  return choices[world.random.below(choices.length)] as T;
}

function otherApp(site: Installation): App {
  const metrics = ["count", "volts", "level"].filter((name) => name !== site.app.metric);
  return { metric: pick(site, metrics), keepsOffline: site.world.random.chance(0.6) };
}

async function restartAll(site: Installation, offMs: number): Promise<void> {
  site.board.setLink(false);
  for (const node of site.nodes) site.kill(node, site.world.random.chance(0.3));
  await site.pass(8000);
  await Promise.all(site.nodes.map((node) => site.start(node, offMs)));
  await site.serveAt(pick(site, site.nodes));
  await site.drain();
  await site.publish();
}

const installing =
  (how: Parameters<Installation["install"]>[1]): LifeEvent =>
  async (site) => {
    await site.drain();
    site.install(otherApp(site), how);
  };

const startingWrong =
  (offMsOf: (site: Installation) => number): LifeEvent =>
  async (site) => {
    const offMs = offMsOf(site);
    await restartAll(site, offMs);
    // The board may miss the correction, and date its next backlog by the wrong time.
    site.board.setLink(site.world.random.chance(0.5));
    await site.pass(4000);
    await setClocks(site, -offMs);
  };

/** An idle gateway notices a step within ten seconds. */
async function setClocks(site: Installation, stepMs: number): Promise<void> {
  site.stepClocks(stepMs);
  await site.pass(11_000);
}

export const EVENTS = {
  "the board is replaced": installing("new board"),
  "the board is erased": installing("erase"),
  "the board gets another app": installing("keep flash"),
  "the board is replaced during a partition": async (site) => {
    const index = site.world.random.below(site.nodes.length);
    await site.serveAt(site.node(index));
    await site.drain();
    site.cutOff(site.node(index));
    await site.pass(12_000);
    await installing("new board")(site);
    await site.serveAt(site.node(index + 1));
    await site.drain();
    site.heal();
    await site.pass(5000);
  },
  "the board boots ten times": async (site) => {
    for (let boots = 0; boots < 10; boots += 1) {
      site.board.reset("watchdog");
      await site.pass(1200);
      await site.drain();
    }
  },
  "the board is reset twice while it is offline": async (site) => {
    await site.drain();
    if (site.app.keepsOffline) site.install({ ...site.app, keepsOffline: false }, "keep flash");
    await site.drain();
    site.board.setLink(false);
    // The longer boot has more messages than the board sends without an acknowledgement.
    for (const ms of [pick(site, [9100, 45_100]), 5000]) {
      site.board.reset("watchdog");
      await site.pass(ms);
    }
  },
  "acknowledgements are lost, and the board moves": async (site) => {
    site.isBoardDeaf = true;
    await site.pass(3000);
    site.board.setLink(false);
    await site.pass(5000);
    site.isBoardDeaf = false;
    await site.serveAt(pick(site, site.nodes));
  },
  "the power fails": (site) => restartAll(site, 0),
  "the gateways start in 1970": startingWrong(({ world }) => -world.nowMs),
  "the gateways start with a wrong time": startingWrong((site) => pick(site, [-90_000, 86_400_000])),
  "the clocks jump ahead, and are put right": async (site) => {
    await setClocks(site, 86_400_000);
    await site.publish();
    await setClocks(site, -86_400_000);
  },
  "the clocks drift, and are put right": async (site) => {
    // A real crystal needs hours for this. The direction alternates, so that the errors do not add up.
    site.drift = -site.drift;
    for (const { process } of site.nodes) process.clock.setRate(1 + site.drift);
    for (let seconds = 0; seconds < 16; seconds += 1) {
      site.stepClocks(1000 * site.drift);
      await site.pass(1000);
    }
    for (const { process } of site.nodes) process.clock.setRate(1);
    await setClocks(site, -16_000 * site.drift);
  },
  "the power fails in the middle of a write": async (site) => {
    const node = pick(site, site.nodes);
    await site.serveAt(node);
    node.storage.disk.onCrash = () => site.kill(node);
    node.storage.disk.crashAfter(1 + site.world.random.below(8), "power");
    while (node.isRunning) await site.pass(250);
    await site.start(node);
    await site.serveAt(node);
  },
} satisfies Readonly<Record<string, LifeEvent>>;

export async function happen(site: Installation, name: keyof typeof EVENTS): Promise<void> {
  await EVENTS[name](site);
  await site.drain();
  await site.publish();
}

/** Flips a bit in the first record after an offset of the node's first segment that has the text. */
export function flipBit({ storage: { disk } }: SimulatedNode, text: string, offset: number): void {
  const path = "log/0000000000000000.segment";
  disk.corrupt(path, Buffer.from(disk.peek(path)).indexOf(text, offset), 0x10);
}
