// @module-tag slow
/** A preview of a rule that reads a whole group for each of its devices. */

import { expect, test, vi } from "vitest";
import { previewRule } from "../../../../../host/gateway/alerts/rules/preview.ts";
import { Sources } from "../../../../../host/gateway/control/expressions/sources.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { History } from "../../../../../host/store/history/history.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";

const MINUTE = 60_000;

test("a preview finds each spike across its pieces, and reads a group once for all devices", async () => {
  const world = new GatewayWorld();
  const gateway = await world.open();
  const nowMs = world.clock.wallMs();
  for (const [at, device] of ["a", "b", "c", "d"].entries()) {
    const board = await world.device(device, { metrics: [{ name: "load", unit: "W" }] });
    board.connect();
    await world.clock.advance(100);
    await world.settle(gateway.note(device, { tags: ["meter"] }));
    const readings = Array.from({ length: 2000 }, (_, back) => ({
      device,
      metric: "load",
      timeMs: nowMs - back * MINUTE - at,
      value: back % 100 === 10 + 20 * at ? 900 : 100,
    }));
    await world.state.transaction((changes) => new History().appendAll(changes, readings));
  }
  using reads = vi.spyOn(History.prototype, "newest");
  const rule = { when: 'load > 2 * mean(tag("meter").load)', forSeconds: 0 };
  expect(await gateway.previewRule({ ...rule, device: "a" })).toMatchObject({ count: 20 });
  const forOne = reads.mock.calls.length;
  expect(await gateway.previewRule({ ...rule, tag: "meter" })).toMatchObject({ checked: 4, count: 80 });
  expect(reads).toHaveBeenCalledTimes(2 * forOne);
});

test.each(['movingMean(load, "30d") > 50', "since(load) > 60"])(
  "a preview of %s pauses between its reads",
  async (when) => {
    const world = new GatewayWorld();
    let host!: GatewayHost;
    await world.open({
      features: [
        (given) => {
          host = given;
          return { name: "probe" };
        },
      ],
    });
    (await world.device("a", { metrics: [{ name: "load", unit: "W" }] })).connect();
    await world.clock.advance(100);
    const readings = Array.from({ length: 38 * 144 }, (_, back) => ({
      device: "a",
      metric: "load",
      timeMs: world.clock.wallMs() - back * 10 * MINUTE,
      value: 100,
    }));
    await world.state.transaction((changes) => new History().appendAll(changes, readings));
    using reads = vi.spyOn(History.prototype, "newest");
    const steps = previewRule({ when, device: "a", forSeconds: 0 }, new Sources(host));
    let step = steps.next();
    for (; !step.done; step = steps.next()) {
      const long = reads.mock.calls.filter(([, { fromMs, toMs }]) => toMs - fromMs > 12 * 60 * MINUTE);
      expect(long.length).toBeLessThanOrEqual(1);
      reads.mockClear();
    }
    expect(step.value.count).toBe(1);
  },
);
