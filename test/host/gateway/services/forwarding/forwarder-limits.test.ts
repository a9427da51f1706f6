// @module-tag slow
// @module-tag release
/** The forwarder at its limits, which take thousands of messages to reach. */
import { expect, test } from "vitest";
import { ASIDE_MAX } from "../../../../../host/gateway/services/forwarding/forwarder.ts";
import { NOTICE_MS } from "../../../../../host/gateway/services/forwarding/forwarder-alerts.ts";
import type { Instead } from "../../../../../host/io/seams.ts";
import { IS_HUNT } from "../../../../support/tier.ts";
import { started } from "./fake-link.ts";

test.runIf(IS_HUNT)(
  "what is refused is set aside, told, and makes room; if all is refused, all waits",
  async () => {
    const { world, device, link } = await started(4);
    link().automatic = false;
    link().setUp(true);
    const refuseAll = async (): Promise<Instead[]> => {
      const before = link().sent.length;
      device.event("opened", "y".repeat(40));
      await world.clock.advance(50);
      return link()
        .sent.slice(before)
        .map(({ id }) => link().refuse(id, { why: "not authorized" }));
    };
    expect(await refuseAll()).toEqual(["aside"]);
    expect(world.gateway.alerts()).toMatchObject([
      {
        code: "FORWARD_BLOCKED",
        message: expect.stringMatching(/tardi\/lab\/pot\/telemetry: not authorized/),
      },
    ]);
    let last: Instead[] = [];
    for (let at = 0; at < ASIDE_MAX.count && last[0] !== "wait"; at += 1) last = await refuseAll();
    expect(last).toEqual(["wait"]);
    // One is taken, so the others may be given up for newer ones.
    link().complete(link().sent.at(-1)?.id ?? 0);
    await world.clock.advance(20);
    expect(await refuseAll()).toEqual(["aside"]);
    expect(world.meter.counts.get("tardigrade_forward_given_up_total")).toBe(1);
    expect(world.gateway.info().forwarder?.forwarded).toBe(1);
  },
);

test("a broker that is away for longer than the log is kept bounds the disk, misses that and says so", async () => {
  const { world, device, link } = await started(64, "", { limits: { logBytesMax: 20_000 } });
  for (let at = 0; at < 3000; at += 1) {
    device.telemetry([at]);
    if (at % 20 === 0) await world.clock.advance(20);
  }
  await world.clock.advance(30_000);
  const { startOffset, syncedOffset } = world.gateway.info().log;
  expect(syncedOffset - startOffset).toBeLessThan(160_000);
  link().setUp(true);
  await world.clock.advance(5000);
  const sent = link().sent.map(({ body }) => body.seq as number);
  expect(sent.at(-1)).toBe(3000);
  expect(sent).toEqual(Array.from({ length: sent.length }, (_, at) => 3001 - sent.length + at));
  expect(world.gateway.alerts().find(({ id }) => id === "forward missed")).toMatchObject({
    message: expect.stringContaining("Raise store.retentionMb"),
  });
  await world.clock.advance(NOTICE_MS / 2);
  expect(world.gateway.errorMonitor.isRaised("forward missed")).toBe(true);
  await world.clock.advance(NOTICE_MS);
  expect(world.gateway.errorMonitor.isRaised("forward missed")).toBe(false);
});
