// @module-tag slow
/** Each data folder of a site gets a slot of its own, and knows it without the store. */
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { SLOTS } from "../../../host/gateway/data/ingest/adapter-boots.ts";
import { mendText } from "../../../host/io/access-store.ts";
import { claimSlot, type SlotParts } from "../../../host/server/site/node-slot.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";

function site() {
  const root = mkdtempSync(join(tmpdir(), "tardi-slots-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [clock, random, entries] = [new SimulatedClock(), seededRandom(1), new Map<string, Uint8Array>()];
  const state = { isReachable: true, names: ["attic"] };
  const coordination: SlotParts["coordination"] = {
    list: async () => {
      if (!state.isReachable) throw new Error("There is no majority.");
      return [...entries].map(([key, value]) => ({ key, value, revision: 1 }));
    },
    compareAndSet: async (key, expected, value) =>
      String(entries.get(key)) === String(expected) && entries.set(key, value).has(key),
  };
  const claim = (gateway: string, data = mkdtempSync(join(root, "data-"))) => ({
    data,
    ...claimSlot({ coordination, clock, random, gateway, data, names: async () => state.names }),
  });
  return { clock, state, claim };
}

/** The file is written in real time. Once it exists, getting its lock shows that the writer has finished. */
async function untilSaved({ data }: { data: string }): Promise<void> {
  await vi.waitFor(() => statSync(join(data, "slot")), { timeout: 30_000, interval: 2 });
  await mendText(join(data, "slot"));
}

test("nodes that claim at the same time get different slots, and keep them without a majority", async () => {
  const { clock, state, claim } = site();
  const nodes = Array.from({ length: 40 }, (_, at) => claim(`node-${at}`));
  await clock.advance(60_000);
  expect(new Set(nodes.map(({ get }) => get())).size).toBe(40);
  for (const node of nodes) await untilSaved(node);
  state.isReachable = false;
  expect(nodes.map(({ data }, at) => claim(`node-${at}`, data).get())).toEqual(nodes.map(({ get }) => get()));
});

test("a new disk gets a new slot, and old slots are used again only when all are taken", async () => {
  const { clock, claim } = site();
  const slots: number[] = [];
  for (let disk = 0; disk < SLOTS + 20; disk += 1) {
    const node = claim(disk === 0 ? "attic" : "barn");
    await clock.advance(1);
    slots.push(node.get());
    await untilSaved(node);
  }
  expect(new Set(slots.slice(0, SLOTS - 1)).size).toBe(SLOTS - 1);
  expect(slots.slice(1)).not.toContain(slots[0]);
  expect(slots).not.toContain(0);
});
