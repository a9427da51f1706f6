// @module-tag slow
/** Notes through the life of a gateway and of a site. */

import { expect, test, vi } from "vitest";
import { FolderStore } from "../../../../host/cluster/records/folder-store.ts";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import { RecordBook } from "../../../../host/gateway/feature-api/record-book.ts";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { evenly, openLoggers } from "../../../support/automations/loggers.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

const device = "s-a";

test("a period's report has exactly its readings and notes, and keeps its alerts through a power cut", async () => {
  const { site, send, nowMs } = await openLoggers({
    "alerts.rules": [{ name: "high", metric: "v", above: 500, forSeconds: 0 }],
  });
  const save = (note: object) => site.request("notes/save", { device, ...note });
  const startMs = nowMs - 200 * 60_000;
  await send("a", evenly(startMs, 60_000, 200));
  await save({ note: "past", text: "B1", fromMs: startMs + 30.5 * 60_000, toMs: startMs + 130.5 * 60_000 });
  await save({ note: "open", text: "B2", isPeriod: true });
  await save({ metric: "v", value: 9999, fromMs: startMs + 3_600_000 });
  for (const value of [600, 1]) await send("a", [[site.world.nowMs, value]], 400);
  site.cutPower(1);
  await site.pass(30);
  using _forgotten = vi.spyOn((site.node.host as GatewayHost).queries, "alerts").mockReturnValue([]);
  expect(await site.request("notes/report", { device, note: "past" })).toMatchObject({
    series: [{ rows: [{ count: 100, min: 31, max: 130, timeWeightedMean: 80, coverage: 100 }] }],
    notes: [{ value: 9999, unit: "W", by: "operator" }],
    alerts: [],
  });
  expect(await site.request("notes/report", { device, note: "open" })).toMatchObject({
    notes: [],
    alerts: [{ text: expect.stringContaining("500"), toMs: expect.any(Number) }],
  });
  for (const [note, message] of [
    [{ text: " " }, "needs a text"],
    [{ value: 1 }, "a metric and a value"],
    [{ text: "a", toMs: 5 }, "end after"],
    [{ text: "a", device: "nobody" }, "No device"],
  ] as const)
    await expect(save(note)).rejects.toThrow(message);
  await expect(site.request("report", { from: "2099" })).rejects.toThrow("in the future");
});

test("every node gets a note unasked, and the second of two edits is refused", async () => {
  const { site, send, nowMs } = await openLoggers({}, 3);
  const [first, second, third] = site.nodes;
  await send("a", [[nowMs, 1]]);
  const note = { device, note: "a", text: "Pump changed" };
  await site.request("notes/save", note, first);
  await site.request("notes/save", { ...note, version: 1, text: "Seal changed" }, second);
  await expect(site.request("notes/save", { ...note, version: 1 }, first)).rejects.toThrow("Somebody else");
  await site.pass(70);
  for (const node of [first, second]) site.cutPower(600, node);
  expect(await site.request("notes", { device }, third)).toMatchObject({ notes: [{ text: "Seal changed" }] });
});

test("restored folders fill a new store, and an older one brings no removed note back", async () => {
  const open = ({ disk, clock, random }: GatewayWorld) =>
    FolderStore.open({ disk, clock, random, folder: "store" });
  const world = new GatewayWorld();
  const partsOf = () => ({ ...world, disk: new SimulatedDisk(world) });
  const [older, newer] = [partsOf(), partsOf()];
  await world.settle(
    (async () => {
      for (const parts of [older, newer]) {
        const book = new RecordBook("notes", parts, undefined);
        for (const key of ["kept", "removed"]) await book.write(`a/${key}`, { version: 1, content: key });
        if (parts === newer) await book.write("a/removed", { version: 2 });
        await book.close();
      }
      const store = await open(world);
      for (const parts of [newer, older, partsOf()]) {
        const book = new RecordBook("notes", parts, store);
        await book.followStore();
        expect([...(await book.read("a")).values()]).toEqual([
          { version: 1, content: "kept" },
          { version: 2 },
        ]);
      }
    })(),
  );
});
