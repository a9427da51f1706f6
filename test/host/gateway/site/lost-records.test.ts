/** A node was catching up when the nodes with the latest decisions went away. */
import { expect, onTestFinished, test } from "vitest";
import { entriesOf } from "../../../../host/gateway/data/state/device-row.ts";
import type { Patch } from "../../../../host/model/outside-values.ts";
import { NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";

test("a node that lacks records sends only what is safe or new, says so, and knows that after a restart", async () => {
  const site = new TalkingSite({ logBytesMax: 1e9, everyMs: 5_000 });
  onTestFinished(() => site.close());
  site.copies = { catchUpBytesPerSecond: 300 };
  site.segmentBytes = 4 * 1024;
  for (const name of NODES) await site.open(name);
  const board = await site.add("one", "attic");
  let settings = {};
  board.onDesired = ({ entries }) => {
    settings = { ...settings, ...entriesOf(entries) };
    board.report();
  };
  const set = async (node: string, patch: Patch): Promise<void> => {
    await site.world.settle(site.gateway(node).setDesired("one", patch));
    await site.pass(200);
  };
  const startCellar = async (): Promise<void> => {
    await site.open("cellar");
    await site.give(["one"], "cellar");
    await site.pass(6_000);
  };
  const restartBoard = async (seconds: number): Promise<void> => {
    settings = {};
    board.desired = undefined;
    board.warmReset();
    await site.pass(10_000);
    board.report();
    await site.pass(seconds * 1000);
  };
  await site.pass(1_000);
  await set("attic", { pump: true, fan: false, limit: 1 });
  await site.stop("cellar");
  for (let count = 0; count < 200; count += 1) {
    board.telemetry([count, 0, 0], { areMetrics: true });
    await site.pass(20);
  }
  await set("attic", { pump: false });
  await startCellar();
  for (const name of ["attic", "barn"]) await site.stop(name);
  await restartBoard(130);
  expect(settings).toEqual({ fan: false });
  const alerts = site.gateway("cellar").alerts();
  expect(alerts.find(({ code }) => code === "OUTPUT_DIFFERS")?.cause).toMatch(/lacks records/);

  await set("cellar", { limit: 1 });
  expect(settings).toEqual({ fan: false, limit: 1 });
  await site.stop("cellar");
  await startCellar();
  await restartBoard(20);
  expect(settings).toEqual({ fan: false, limit: 1 });

  site.copies = {};
  await site.open("attic");
  await site.pass(20_000);
  expect(settings).toEqual({ fan: false, limit: 1, pump: false });
});
