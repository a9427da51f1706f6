/** Where a board skips or drops changes of a state, an alert says so, and the history has a gap. */
import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { BOARD, type Call, FlashWorld } from "../../support/boards/flash-world.ts";
import { seedsByTier } from "../../support/tier.ts";

const MINUTE_MS = 60_000;
const TYPE_NUMBER = 2;
/** The board knows the time of a change that has waited to about a second. */
const SLACK_MS = 1100;

/** Its board has a reading each second. Each state counts up whenever its function says so. */
class Counters extends FlashWorld {
  /** The times of each state's changes. */
  readonly times: Record<string, number[]> = {};

  begin(states: Record<string, (second: number) => boolean>, backlogBytes?: number): Promise<this> {
    let second = 0;
    const setup = (call: Call): void => {
      call("metric", "level", "m");
      call("every", 1_000_000n);
      for (const name of Object.keys(states)) {
        call("shadow_declare", name, TYPE_NUMBER, 0);
        this.times[name] = [];
      }
    };
    const timer = (call: Call): void => {
      second += 1;
      call("reading", 0, Math.sqrt(second));
      call("send_batch");
      for (const [slot, [name, isChanging]] of Object.entries(states).entries())
        if (isChanging(second))
          call("shadow_report", slot, Number(this.times[name]?.push(this.clock.wallMs())));
    };
    return this.start({ setup, timer }, backlogBytes);
  }

  async outage(ms: number): Promise<{ fromMs: number; toMs: number }> {
    const fromMs = this.clock.wallMs();
    await this.offline(ms);
    const toMs = this.clock.wallMs();
    await this.online();
    await this.clock.advance(70_000);
    return { fromMs, toMs };
  }

  alerts(): string[] {
    const raised = this.gateway.errorMonitor.raised();
    return raised.flatMap(({ code, message }) => (code === "READINGS_DISCARDED" ? [message] : []));
  }

  /** Fails if the timeline has a value that did not hold. Returns for how long the state is unknown. */
  judge(state: string): number {
    const endMs = this.clock.wallMs();
    const query = { device: BOARD, state, fromMs: 0, toMs: endMs, limit: 10_000 };
    const { changes } = this.gateway.stateHistory(query);
    const times = this.times[state] ?? [];
    let unknownMs = 0;
    for (const [at, { timeMs, value }] of changes.entries()) {
      const untilMs = changes[at + 1]?.timeMs ?? endMs;
      if (value === null) unknownMs += untilMs - timeMs;
      else {
        const [fromMs = 0, toMs = endMs] = [times[Number(value) - 1], times[Number(value)]];
        const text = `${state} is shown as ${value} from ${timeMs} to ${untilMs}, and was from ${fromMs} to ${toMs}`;
        assert.ok(timeMs >= fromMs - SLACK_MS && untilMs <= toMs + SLACK_MS, text);
      }
    }
    return unknownMs;
  }
}

const every =
  (seconds: number) =>
  (second: number): boolean =>
    second % seconds === 0;

test("a fast state has an alert and a gap for an outage, and neither while the link is up", async () => {
  const world = await new Counters().begin({ fast: every(1), slow: every(90) });
  await world.clock.advance(3 * MINUTE_MS);
  expect([world.alerts(), world.judge("fast")]).toEqual([[], 0]);
  const { fromMs, toMs } = await world.outage(10 * MINUTE_MS);
  const [, count, from = "", to = ""] =
    /^logger has dropped at least (\d+) changes of the state "fast" from (.{16}) to (.{16}) \(/.exec(
      world.alerts().join(),
    ) ?? [];
  // The board keeps about ten of the 600 changes.
  expect(Number(count)).toBeCloseTo(590, -1);
  // The gateway has the machine's time zone, as Date does.
  for (const marginMs of [fromMs - new Date(from).getTime(), new Date(to).getTime() - toMs])
    expect(marginMs >= 0 && marginMs <= 2 * MINUTE_MS).toBe(true);
  expect(world.judge("fast")).toBeLessThan(12 * MINUTE_MS);
  expect(world.judge("slow")).toBe(0);
});

test("a short outage raises nothing if the reports have all changes that the board has skipped", {
  tags: "slow",
}, async () => {
  const world = await new Counters().begin({ dial: (second) => second < 40 || second % 20 === 0 });
  await world.clock.advance(125_000);
  for (let outage = 0; outage < 3; outage += 1) {
    await world.outage(3000);
    await world.clock.advance(6500);
  }
  world.judge("dial");
  expect(world.alerts()).toEqual([]);
});

test("changes that wait when the app traps are not lost without a word", async () => {
  const isChanging = (second: number): boolean => {
    if (second === 50) throw new WebAssembly.RuntimeError("unreachable");
    return second < 50;
  };
  const world = await new Counters().begin({ fast: isChanging });
  await world.outage(MINUTE_MS);
  expect(world.alerts().join()).toMatch(/at least 1\d changes of the state "fast"/);
});

test("a state is unknown where a full backlog has dropped its changes", async () => {
  const world = await new Counters().begin({ door: every(200) }, 3 * 4096);
  await world.clock.advance(MINUTE_MS);
  await world.outage(40 * MINUTE_MS);
  const droppedMs = Number(world.gateway.device(BOARD)?.counts.dropped) * 1000;
  expect(droppedMs).toBeGreaterThan(10 * MINUTE_MS);
  const unknownMs = world.judge("door");
  expect(unknownMs >= droppedMs && unknownMs <= droppedMs + 200_000).toBe(true);
});

test.each(seedsByTier({ short: 1, hunt: 40 }))(
  "random outages invent no value, with seed %i",
  { tags: "slow" },
  async (seed) => {
    const random = seededRandom(seed);
    const states = Object.fromEntries(
      [2, 25, 60].map((seconds) => [
        `about-${seconds}`,
        (second: number) => second < 35 || random.chance(1 / seconds),
      ]),
    );
    const world = await new Counters(seed).begin(states, 3 * 4096);
    for (const longestMs of [20_000, 5 * MINUTE_MS, 40 * MINUTE_MS]) {
      await world.clock.advance(random.below(2 * MINUTE_MS));
      await world.outage(random.below(longestMs));
    }
    for (const state of Object.keys(states)) world.judge(state);
  },
);
