/** Nodes are found by their keys, wherever hints lead. */
import { beforeEach, expect, test } from "vitest";
import { Locator } from "../../../host/cluster/members/locator.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { quietLogger } from "../../support/quiet.ts";

/** Addresses by key, as the store has them; keys by address, as they are. */
let recorded: Record<string, string>;
let network: Record<string, string>;
let searches: number;
let clock: SimulatedClock;
let locator: Locator;
beforeEach(() => {
  [recorded, searches, clock] = [{ a: "old-a", b: "old-b" }, 0, new SimulatedClock()];
  locator = new Locator({
    ...{ clock, random: seededRandom(1), logger: quietLogger, self: { fingerprint: "a", address: "self" } },
    members: () =>
      Object.entries(recorded).map(([key, address], node) => ({
        gateway: key,
        node,
        address,
        fingerprint: key,
      })),
    onMoved: () => undefined,
    hints: async () => {
      searches += 1;
      return Object.keys(network);
    },
    probe: async (address) => network[address] ?? Promise.reject(new Error("nobody")),
  });
});

async function reach(address: string): Promise<string> {
  const dial = async (at: string, key?: string): Promise<string> =>
    key !== undefined && network[at] === key ? at : Promise.reject(new Error("refused"));
  const reached = await locator.connect(address, dial).catch(() => "nobody");
  await clock.settle();
  return reached;
}

test("a recorded address leads to where the key is, also after a newer one is recorded", async () => {
  network = { "old-b": "stranger", decoy: "stranger", "new-b": "b", self: "a" };
  expect([await reach("old-b"), await reach("old-b"), await reach("old-a")]).toEqual([
    "nobody",
    "new-b",
    "self",
  ]);
  [recorded.b, network] = ["newest-b", { "newest-b": "b" }];
  expect([await reach("old-b"), await reach("newest-b"), searches]).toEqual(["newest-b", "newest-b", 1]);
});

test("a node that stays away is looked for ever more rarely", async () => {
  network = {};
  for (let second = 0; second < 120; second += 1) {
    await reach("old-b");
    await clock.advance(1000);
  }
  expect(searches).toBe(7);
});
