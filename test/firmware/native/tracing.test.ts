// @module-tag slow
/** Boards sample the traces that the gateway samples, and time their callbacks. */
import { expect, test } from "vitest";
import { openCore } from "../../../host/core/core.ts";
import { readCoreBytes } from "../../../host/core/core-bytes.ts";
import { createRatioSampler } from "../../../host/core/samplers.ts";
import { PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { TRACE_SHARES, traceIdOf, traceSeed } from "../../../protocols/trace.ts";
import { picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import type { TargetBoard, TargetOptions } from "../../support/boards/target.ts";
import { virtualTarget } from "../../support/boards/virtual-target.ts";

const APP = "test/fixtures/apps/traced/app.ts";
const PUMP = { site: "lab", device: "pump" };
const sampler = createRatioSampler(openCore(readCoreBytes()), { ratio: 0.25 });

async function batches(
  open: (options: TargetOptions) => Promise<TargetBoard>,
  sampling: StreamRig["sampling"],
) {
  const board = await open({ app: APP });
  const rig = Object.assign(new StreamRig(board), { minor: PROTOCOL_MINOR, sampling });
  await board.powerOn();
  await rig.open();
  await rig.until(30_000, () => false);
  await board.close();
  return rig.of("telemetry");
}

test.each([
  ["virtual board", virtualTarget, 0],
  ["Pico", picoTarget, 1],
])("a %s times those batches whose ids the host's sampler keeps", async (_, open, leastUs) => {
  const all = await batches(open, { traceSeed: traceSeed(PUMP), traceShare: TRACE_SHARES / 4 });
  const timed = all.filter(({ batchUs }) => batchUs !== undefined);
  expect(timed.length).toBeGreaterThan(2);
  expect(timed).toEqual(all.filter((batch) => sampler.sampleTrace(traceIdOf({ ...PUMP, ...batch }))));
  for (const { callbackUs = -1, batchUs = 0 } of timed) {
    expect(callbackUs).toSatisfy((us: number) => us >= leastUs && us < 2000);
    expect(batchUs).toSatisfy((us: number) => us >= 900_000 && us < 903_000);
  }
});

test("a board that is told nothing samples nothing", async () => {
  const all = await batches(virtualTarget, {});
  expect(all.length).toBeGreaterThan(20);
  expect(all.filter((batch) => "batchUs" in batch || "callbackUs" in batch)).toEqual([]);
});

test("ids differ by site, device, boot and number, and are sampled as dice would", () => {
  const ids = new Set<string>();
  const kept = Array.from({ length: 200 }, (_, index) => {
    const whose = { site: `site-${index & 1}`, device: `pump-${index >> 2}`, boot: 1 + (index & 2) };
    const own = Array.from({ length: 100 }, (_, seq) => traceIdOf({ ...whose, seq: seq + 1 }));
    for (const id of own) ids.add(id);
    return own.filter((id) => sampler.sampleTrace(id)).length;
  });
  expect(ids.size).toBe(20_000);
  // Binomial: a mean of 25 and a variance of 18.75; the bounds are three standard errors.
  expect(Math.abs(kept.reduce((sum, count) => sum + count, 0) / 200 - 25)).toBeLessThan(0.92);
  expect(Math.abs(kept.reduce((sum, count) => sum + (count - 25) ** 2, 0) / 200 - 18.75)).toBeLessThan(5.6);
});
