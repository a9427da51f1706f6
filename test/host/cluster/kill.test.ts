// @module-tag slow
/**
 * Three real processes under load, whose leader is killed again and again: nothing that was acknowledged is
 * lost, nothing is done twice.
 */
import { expect, onTestFinished, test } from "vitest";
import { streamChannels } from "../../../host/cluster/client/stream-channel.ts";
import { nodeNetwork } from "../../../host/io/network.ts";
import { leaderAmong, NodeProcesses } from "../../support/cluster/node-processes.ts";
import { StoreLoad } from "../../support/cluster/store-load.ts";
import { byTier, IS_HUNT } from "../../support/tier.ts";

const LIMIT_MS = 20_000;
const RUNS = [
  { consensus: "raft", kills: byTier({ short: 1, hunt: 10 }) },
  ...(IS_HUNT ? ["fast-paxos", "paxos"].map((consensus) => ({ consensus, kills: 10 })) : []),
];

test.each(RUNS)(
  "the leader of $consensus is killed $kills times under load",
  { timeout: 240_000 },
  async ({ consensus, kills }) => {
    const nodes = await NodeProcesses.open(consensus === "raft" ? [] : ["--consensus", consensus]);
    const load = new StoreLoad({
      endpoints: nodes.endpoints,
      open: streamChannels(nodeNetwork()),
      ...{ clients: 16, thinkMs: 2, seed: 7 },
    });
    onTestFinished(async () => {
      load.close();
      await nodes.close();
    });
    const leader = async (): Promise<number> => {
      for (let tries = 0; tries < 200; tries += 1) {
        const found = await leaderAmong(nodes.ids, (id) => load.newClient(500, [nodes.endpointOf(id)]));
        if (found !== undefined) return found.id;
        await load.pause(20);
      }
      throw new Error("nobody leads");
    };
    load.start();
    await load.moreAcknowledged(100, LIMIT_MS);
    const killed = new Set<number>();
    for (let kill = 0; kill < kills; kill += 1) {
      const id = await leader();
      await nodes.kill(id);
      killed.add(id);
      await load.moreAcknowledged(50, LIMIT_MS);
      await nodes.start(id);
      await load.moreAcknowledged(50, LIMIT_MS);
    }
    expect(await load.judge()).toBeUndefined();
    expect(load.acknowledged).toBeGreaterThan(kills * 100);
    if (kills > 2) expect(killed.size).toBeGreaterThan(1);
    if (consensus === "raft") return;
    await nodes.kill(1);
    nodes.flags = [];
    await expect(nodes.start(1)).rejects.toThrow("ended with 1");
  },
);
