/** Who gets a message from an external broker, and how long one waits for its subscription. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { SubscriptionTable } from "../../../../host/io/mqtt/subscription-table.ts";
import type { Delivery } from "../../../../host/io/seams.ts";
import { standIn } from "../../../support/stand-in.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout"] }));
afterEach(() => void vi.useRealTimers());

function gateway() {
  const heard: string[] = [];
  const table = new SubscriptionTable(() => heard.push("dropped"));
  const add = (filter: string) => {
    const subscription = {
      filter,
      isTemporary: false,
      handler: ({ isRedelivered }: Delivery) => heard.push(`${filter}${isRedelivered ? " late" : ""}`),
    };
    table.add(subscription);
    return subscription;
  };
  const deliver = (more: object = {}) =>
    table.deliver(standIn({ topic: "a/b", payload: new Uint8Array(1), ...more }));
  return { table, heard, add, deliver };
}

test("a message reaches each matching subscription, until that is deleted", () => {
  const { table, heard, add, deliver } = gateway();
  const [first] = ["a/b", "a/b", "a/+", "c/#"].map(add);
  expect([
    table.sharing("a/b").length,
    table.sharing("a/+").length,
    first && table.delete(first),
    first && table.delete(first),
  ]).toEqual([2, 1, true, false]);
  deliver();
  table.clear();
  deliver();
  expect(heard).toEqual(["a/+", "a/b"]);
});

test.each([
  [{}, false, 59_999, true],
  [{}, false, 60_000, false],
  [{ retain: true }, false, 0, false],
  [{ topic: "tardi/x" }, false, 0, false],
  [{}, true, 0, false],
  [{ isLate: true }, true, 0, true],
])(
  "a message with %j (heard by a wildcard: %s) waits %d ms for its subscription: %s",
  (message, isHeard, ms, waits) => {
    const { heard, add, deliver } = gateway();
    if (isHeard) add("#");
    deliver(message);
    vi.advanceTimersByTime(ms);
    for (const filter of ["a/b", "a/b", "tardi/x"]) add(filter);
    const after = (step: number) => vi.advanceTimersByTime(step) && heard.filter((one) => one !== "#");
    expect([after(999), after(1)]).toEqual([[], waits ? ["a/b late"] : []]);
  },
);

test("32 MB may wait, and the room is free again after a minute", () => {
  const { heard, deliver } = gateway();
  const payload = new Uint8Array(32 * 2 ** 20 - 401);
  for (const _ of [1, 2]) {
    for (const message of [{ payload }, {}, { payload: new Uint8Array(0) }]) deliver(message);
    vi.advanceTimersByTime(60_000);
  }
  expect(heard).toEqual(["dropped", "dropped"]);
});
