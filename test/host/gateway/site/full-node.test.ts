// @module-tag slow
/**
 * A node whose disk is full leaves its devices and the forwarding to the others, and returns when it has
 * room.
 */
import { expect, test } from "vitest";
import { NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";

test("it gives up its lease and the forwarder's role, and nothing is lost or forwarded twice", async () => {
  const site = new TalkingSite({ logBytesMax: 1e9, everyMs: 100 });
  site.segmentBytes = 32 * 1024;
  for (const name of NODES) await site.open(name);
  await site.add("one", "attic");
  await site.pass(10_000);
  const [attic, { disk }] = [site.gateway("attic"), site.node("attic")];
  expect(attic.info().forwarder).toBeDefined();
  disk.capacityBytes = disk.usedBytes;
  await site.world.clock.runUntil(() => attic.isShedding(), { limitMs: 120_000 });
  await site.pass(3_000);
  expect([site.table.isMember("attic"), site.table.ownerOf("one")]).toEqual([false, undefined]);
  await site.give(["one"], "barn");
  await site.pass(15_000);
  await site.quiet();
  expect(attic.info().forwarder).toBeUndefined();
  expect(site.misforwarded()).toEqual([]);
  disk.capacityBytes = Number.POSITIVE_INFINITY;
  await site.pass(30_000);
  expect([attic.isShedding(), site.table.isMember("attic")]).toEqual([false, true]);
  expect(site.differences("attic", "barn")).toEqual([]);
  await site.close();
});
