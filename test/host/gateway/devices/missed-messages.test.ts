/** A returning node stores those late readings that the history lacks, and no others. */
import { expect, test } from "vitest";
import type { Applied } from "../../../../host/gateway/data/state/apply-message.ts";
import { MissedTime } from "../../../../host/gateway/data/storing/missed-time.ts";
import type { Decoded } from "../../../../host/gateway/devices/plain/decoder.ts";
import { MissedMessages } from "../../../../host/gateway/devices/plain/missed-messages.ts";
import type { PlainDevice } from "../../../../host/gateway/devices/plain/plain-device.ts";
import type { Delivery } from "../../../../host/io/seams.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { fake } from "../../../support/small-fakes.ts";

const DEVICE = fake<PlainDevice>({
  id: "room",
  values: {
    place: ({ value }: { value: number }) => ({ metric: { name: "t" }, value }),
    event: (one: object) => one,
  },
});

/** The node has stored the value 5 just before it left, and the others have stored `stored` since. */
function returnTo(stored: readonly number[]) {
  const clock = new SimulatedClock();
  const storing = { missed: new MissedTime(memoryState()) };
  const sinceMs = clock.wallMs() - 10_000;
  storing.missed.started(sinceMs);
  const points = [5, ...stored].map((value, at) => ({ timeMs: sinceMs + at, value }));
  const missed = new MissedMessages({
    clock,
    storing,
    history: ({ fromMs, toMs, limit }) =>
      points.filter(({ timeMs }) => timeMs >= fromMs && timeMs < toMs).slice(0, limit),
  });
  const take = (value: number, delivery: Partial<Delivery> = { isLate: true }): Decoded => {
    const message = fake<Decoded>({ readings: [{ value }], events: [{ name: "press" }] });
    const news = missed.withoutStored(DEVICE, message, delivery);
    for (const reading of news.readings) points.push({ timeMs: clock.wallMs(), value: reading.value });
    return news;
  };
  const newOf = (values: readonly number[], delivery?: Partial<Delivery>): number[] =>
    values.filter((value) => take(value, delivery).readings.length > 0);
  return { clock, storing, points, take, newOf };
}

test.each([
  [[1, 2], [1, 2, 3], [3]],
  [
    [5, 5],
    [5, 5, 5, 5],
    [5, 5],
  ],
  [[], [5, 5], [5, 5]],
  [[1, 3], [1, 2, 3], [2]],
])("after the others have stored %j, the late readings %j add %j", (stored, late, added) => {
  expect(returnTo(stored).newOf(late)).toEqual(added);
});

test("a long absence is matched page by page", () => {
  const stored = Array.from({ length: 2500 }, (_, at) => at % 7);
  expect(returnTo(stored).newOf([...stored, 0, 1])).toEqual([0, 1]);
});

test("each event that another node has stored meanwhile stands for one late event", () => {
  const { take, storing, clock } = returnTo([]);
  const copy = (id: string, name: string, agoMs: number) =>
    fake<Applied>({ type: "event", row: { id, model: {} }, name, timeMs: clock.wallMs() - agoMs });
  const [before, others] = [
    copy("room", "press", 20_000),
    [copy("hall", "press", 0), copy("room", "hold", 0)],
  ];
  storing.missed.copied([before, ...others, copy("room", "press", 5000), copy("room", "press", 0)]);
  expect([1, 2, 3].map((value) => take(value).events?.length)).toEqual([0, 0, 1]);
});

test.each([{}, { isLate: true, storeAt: "here" }] as const)(
  "the message %j is stored as it is",
  (delivery) => {
    expect(returnTo([1]).newOf([1], delivery)).toEqual([1]);
  },
);

test("the next absence is matched with its own points", async () => {
  const { clock, storing, points, newOf } = returnTo([1, 2]);
  expect(newOf([1, 3])).toEqual([3]);
  storing.missed.brokerLost(clock.wallMs() + 1000);
  points.push({ timeMs: clock.wallMs() + 2000, value: 4 });
  await clock.advance(5000);
  expect(newOf([4, 2, 3])).toEqual([2, 3]);
});
