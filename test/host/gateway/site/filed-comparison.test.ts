// @module-tag slow
import { expect, test } from "vitest";
import { ROUND_PAUSE_MS } from "../../../../host/gateway/data/copies/comparison.ts";
import { HistoryFiles } from "../../../../host/store/files/history-files.ts";
import { DAY_MS } from "../../../../host/store/history/streams.ts";
import { readingsOf, storeReadings } from "../../../support/filed-history.ts";
import { NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";

test("nodes that have agreed read a closed day again only when its file has changed", async () => {
  const site = new TalkingSite({ logBytesMax: 1e9, everyMs: 10_000 });
  const firstDay = Math.floor(site.world.clock.wallMs() / DAY_MS) - 20;
  const days = (count: number, day: number, lateMs = 0) =>
    readingsOf("one", count, 3_600_000, (firstDay + day) * DAY_MS + lateMs).map((one) => ({
      ...one,
      metric: "temperature",
      value: one.value + lateMs,
    }));
  const read = new Set<number>();
  for (const node of site.boxes) {
    const historyFiles = new HistoryFiles(node.state, node.disk.mount());
    node.state = historyFiles.store;
    const range = node.state.range.bind(node.state);
    node.state.range = (options) => {
      const [, span] = /^readings\/t\/(\w+)\/one\//.exec(options.from) ?? [];
      if (span !== undefined) read.add(Number.parseInt(span, 36) - firstDay);
      return range(options);
    };
    await storeReadings(node.state, days(20, 0));
    site.more = () => ({ historyFiles, retentionMs: { raw: 30 * DAY_MS } });
    await site.open(node.name);
  }
  await site.add("one", "attic");
  const oldestDayRead = async (rounds: number) => {
    read.clear();
    await site.pass(rounds * ROUND_PAUSE_MS);
    return Math.min(...read);
  };
  expect(await oldestDayRead(2)).toBe(0);
  expect([16, 17]).toContain(await oldestDayRead(3));
  await storeReadings(site.node("attic").state, days(2, 10, 60_000));
  expect(await oldestDayRead(5)).toBe(9);
  await site.quiet();
  const expected = 22 * 24 + (site.said.get("one") ?? 0);
  expect(NODES.map((name) => site.values(name, "one").length)).toEqual([expected, expected, expected]);
  await site.close();
});
