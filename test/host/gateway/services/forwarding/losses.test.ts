/** Damage and retention never stop the uplink, and never take a message without an alert. */
import { expect, test } from "vitest";
import type { SimulatedNode } from "../../../../../host/simulation/tools/site/node.ts";
import { BOARD } from "../../../../support/boards/flash-world.ts";
import { flipBit } from "../../../../support/lives/events.ts";
import { Installation } from "../../../../support/lives/installation.ts";

async function damagedDuringOutage(
  count: number,
  damagedOf: (site: Installation) => readonly SimulatedNode[],
) {
  const site = await new Installation(1, count).open();
  await site.pass(5000);
  site.uplink.setUp(false);
  await site.pass(3000);
  const places = damagedOf(site).map((node) => [node, node.host?.log.end ?? 0] as const);
  await site.pass(10_000);
  for (const [node, offset] of places) flipBit(node, BOARD, offset);
  await site.finish();
  return { alerts: site.alerts(), problems: site.ledger.problemsOf(site.forwardedReadings) };
}

test("a forwarder whose log is damaged leaves the role to a node with an intact copy", {
  tags: "slow",
}, async () => {
  const { alerts, problems } = await damagedDuringOutage(2, ({ forwarder }) => [forwarder as SimulatedNode]);
  expect(problems).toEqual([]);
  expect(alerts).toMatch(/LOG_DAMAGED/);
  expect(alerts).not.toMatch(/cannot be forwarded/);
});

test.each([1, 2])(
  "if the logs of all %i nodes are damaged, one batch is skipped and reported",
  async (count) => {
    const { alerts, problems } = await damagedDuringOutage(count, ({ nodes }) => nodes);
    expect(problems).toEqual([expect.stringMatching(/is lost/)]);
    expect(alerts).toMatch(/bytes of the log are damaged, so their messages cannot be forwarded/);
  },
);

async function withSmallLogs(count: number): Promise<Installation> {
  return Object.assign(new Installation(1, count), { options: { limits: { logBytesMax: 30_000 } } }).open();
}

async function untilTrimmed(site: Installation, node: SimulatedNode): Promise<string> {
  let before = "";
  for (let turn = 0; turn < 200 && node.host?.log.start === 0; turn += 1) {
    before = site.alerts();
    await site.pass(10_000);
  }
  return before;
}

test("during an outage, an alert warns of the retention, and another reports what it has deleted", async () => {
  const site = await withSmallLogs(1);
  site.uplink.setUp(false);
  const before = await untilTrimmed(site, site.node(0));
  expect(before).toMatch(/fill more than 75 % of the log/);
  expect(before).toMatch(/; \d{5} bytes of the log are waiting/);
  expect(before).not.toMatch(/were deleted/);
  await site.pass(10_000);
  const [, reported] =
    /Up to (\d+) readings of 0\.\d hours \(2026-01-01 00:00 to .{16} UTC\) were deleted/.exec(
      site.alerts(),
    ) ?? [];
  await site.finish();
  expect(site.ledger.problemsOf(site.forwardedReadings), site.alerts()).toHaveLength(Number(reported));
});

test("an alert reports what a node's retention has deleted while it was cut off from the forwarder", {
  tags: "slow",
}, async () => {
  const site = await withSmallLogs(2);
  const other = site.nodes.find((node) => node !== site.forwarder) as SimulatedNode;
  await site.serveAt(other);
  site.cutOff(other);
  await untilTrimmed(site, other);
  // Its memory still has the newest records.
  site.kill(other);
  await site.start(other);
  site.heal();
  await site.serveAt(other);
  await site.finish();
  expect(site.alerts()).toContain(`Messages of node ${other.name} were deleted by retention`);
});

test("damage in a node's log does not keep its later records from the other nodes", {
  tags: "slow",
}, async () => {
  const site = await new Installation(1, 2).open();
  const node = site.node(0);
  site.cutOff(node);
  await site.pass(12_000);
  const offset = node.host?.log.end ?? 0;
  await site.pass(15_000);
  // After the restart, its memory no longer has those records.
  site.kill(node);
  await site.start(node);
  flipBit(node, BOARD, offset);
  site.heal();
  await site.serveAt(node);
  await site.finish();
  expect(site.ledger.problemsOf(site.historyAt(site.node(1)))).toEqual([]);
});
