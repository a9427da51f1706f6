// @module-tag slow
// @module-tag release
/** On a bad wire, the duty still moves when it must, and stays when it cannot move. */
import { expect, test } from "vitest";
import { PumpJudge, shake } from "../../support/group/pump-judge.ts";
import { buildGroup, running, type Strap, settled } from "../../support/group/rig.ts";
import { TAKEOVER_MS_MAX } from "../../support/group/storm.ts";
import { byTier } from "../../support/tier.ts";

const start = await buildGroup();

test.each(byTier<Strap[][]>({ short: [[]], hunt: [[], ["five"]] }).map((straps) => ({ straps })))(
  "with 2 % noise, $straps takes a change, and the next board takes over and keeps the duty",
  async ({ straps }) => {
    const group = await settled(await start(straps));
    group.line.setNoise(0.02);
    await group.clock.advance("1s");
    await group.member(3).gateway.setDesired({ level: 4 });
    await group.clock.until(() => group.member(2).gateway.shadow().reported.level === 4, "30s");
    group.member(1).powerOff();
    await group.clock.until(() => running(group).length > 0, 2 * TAKEOVER_MS_MAX);
    const judge = new PumpJudge(group);
    await group.clock.advance(byTier({ short: "5s", hunt: "5m" }));
    expect([judge.availability, judge.starts]).toEqual([1, 0]);
  },
);

test("a board keeps the duty on a loose wire if the others cannot go on without it", async () => {
  const group = await settled(await start());
  group.member(3).powerOff();
  await group.clock.advance("24s");
  const judge = new PumpJudge(group);
  await shake(group, { number: 1, openMs: 2600, closedMs: 2400 }, 5000);
  expect([running(group), judge.takeovers]).toEqual([[1], 0]);
  expect(group.member(1).gateway.events()).toContain("group-lease-lost");
});
