import { expect, test } from "vitest";
import { Cursor } from "../../../../host/gateway/services/sparkplug/cursor.ts";
import { EdgeNode } from "../../../../host/gateway/services/sparkplug/edge-node.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";

test("after a restart or a takeover all is sent again that may not have arrived, and little more", async () => {
  const clock = new SimulatedClock();
  let told: string | undefined;
  const site = {
    get: async () => told,
    range: async () => [],
    swap: async (_key: string, _was: unknown, value: string | undefined) => {
      told = value;
      return true;
    },
  };
  const host = () => ({ clock, state: memoryState(), log: { syncedEnd: 0 } });
  const [first, second] = [host(), host()];
  const [sender, standby] = [new Cursor(first, site), new Cursor(second, site)];
  for (let seconds = 10; seconds <= 1000; seconds += 10) {
    await clock.advance(10_000);
    [first.log.syncedEnd, second.log.syncedEnd] = [seconds, 1000 * seconds];
    // The host is away from second 500 on.
    await sender.tick(seconds <= 500 ? seconds : undefined);
    await standby.tick(undefined);
  }
  expect(await new Cursor(first, site).beginSession()).toEqual({ offset: 410, bdSeq: 0 });
  expect((await standby.beginSession()).offset).toBe(350_000);
});

test("a metric that the birth did not name makes a new birth, once", () => {
  const node = new EdgeNode();
  const device = { id: "a", board: "pico", app: "pump", version: "1", metrics: [{ name: "x", unit: "" }] };
  const said = (metric: string) =>
    Array.from(node.data(device, [{ metric, timeMs: 1, value: 1 }], 2), ({ type }) => type).join();
  expect(["x", "y", "x", "y"].map(said)).toEqual(["DBIRTH,DDATA", "DDEATH,DBIRTH,DDATA", "DDATA", "DDATA"]);
});
