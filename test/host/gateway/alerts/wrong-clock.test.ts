/** A node without a clock battery starts in the past, and jumps when it reaches a time server. */
import { expect, test } from "vitest";
import { alertRig, HOUR, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";

test("what broke as the node went down wakes nobody after a start in the past", async () => {
  const { world, pass, phone, powerCut, jumpWall } = await alertRig();
  world.broker.setUp(false);
  await pass(25_000);
  await powerCut(-HOUR);
  await pass(15_000);
  jumpWall(HOUR);
  await pass(2 * MINUTE);
  expect(phone.lines()).toEqual([]);
});

test.each([HOUR, -HOUR])("a jump of %i ms does not escalate, and the time that passes does", async (ms) => {
  const boss = pager("boss", { afterMinutes: 5 });
  const { world, pass, jumpWall } = await alertRig({ receivers: [boss] });
  world.gateway.errorMonitor.raise("disk-full", { code: "DISK_FULL", message: "No room." });
  await pass(MINUTE);
  jumpWall(ms);
  await pass(3 * MINUTE);
  expect(boss.lines()).toEqual([]);
  await pass(2 * MINUTE);
  expect(boss.lines()).toEqual(["firing No room"]);
});
