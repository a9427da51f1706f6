/**
 * Any order of wrong clocks, sleep, stops, kills and power cuts: each reading is there once, at its true
 * time, as long as a run ends with the right one.
 */
import { expect, test } from "vitest";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";
import { seedsByTier } from "../../../../support/tier.ts";

const HOUR_MS = 3_600_000;
const SEEDS = seedsByTier({ short: 6, hunt: 60 });
const OPTIONS = { retentionMs: { raw: 1000 * HOUR_MS } };
/** Two looks at the clock, and what the first is refused for. */
const NOTED_MS = 30_000;

async function play(seed: number): Promise<void> {
  const random = seededRandom(seed);
  const pick = <T>(...from: readonly T[]): T => from[random.u32() % from.length] as T;
  const world = new GatewayWorld(seed);
  const { clock } = world;
  const passedMs = () => clock.monotonicMs() + clock.sleptMs();
  const startMs = clock.wallMs() - passedMs();
  const set = (offMs: number) => clock.setWallMs(startMs + passedMs() + offMs);
  const in1970 = () => 50_000 - startMs - passedMs();
  await world.open(OPTIONS);
  const device = await world.device("pot", { nowMs: passedMs });
  const truth: number[] = [];
  const talk = async (count: number) => {
    for (let turn = 0; turn < count; turn += 1) {
      device.telemetry([truth.length]);
      truth.push(startMs + passedMs());
      await clock.advance(700);
    }
  };
  const restart = async () => {
    set(0);
    await clock.advance(NOTED_MS);
    const how = pick("close", "kill", "power");
    if (how === "close") await world.settle(world.gateway.close());
    set(pick(0, 0, -3 * HOUR_MS, in1970()));
    await (how === "close" ? world.open(OPTIONS) : world.crash(how, OPTIONS));
    device.connect();
    await clock.advance(1500);
  };
  device.connect();
  await clock.advance(500);
  for (let turn = 0; turn < 25; turn += 1)
    await pick(
      () => talk(pick(1, 5, 12)),
      () => talk(3),
      () => set(pick(0, -3 * HOUR_MS, 26 * HOUR_MS, in1970())),
      () => clock.sleep(pick(1, 8) * HOUR_MS),
      restart,
    )();
  set(0);
  await clock.advance(NOTED_MS);
  await talk(1);
  const query = { device: "pot", metric: "temperature", fromMs: 0, toMs: Number.MAX_SAFE_INTEGER };
  const points = world.gateway.history({ ...query, resolution: "raw", limit: 10_000 });
  const wrong = points.filter(({ timeMs, value }) => Math.abs(timeMs - (truth[value] as number)) > 2500);
  const values = points.map(({ value }) => value).sort((a, b) => a - b);
  expect({ seed, wrong, values }).toEqual({ seed, wrong: [], values: [...truth.keys()] });
  await world.settle(world.gateway.close());
}

test(`${SEEDS.length} seeds`, async () => {
  for (const seed of SEEDS) await play(seed);
});
