/** What may follow a timed decision where nobody can check it: on a board alone, or at a node that catches up. */
import { expect, test } from "vitest";
import { DeviceReconciler } from "../../../../../host/gateway/control/outputs/device-reconciler.ts";
import { timerOf } from "../../../../../host/gateway/control/outputs/device-timer.ts";
import type { ReconcilerParts } from "../../../../../host/gateway/control/outputs/reconciler-parts.ts";
import { presentValue, winnerOf } from "../../../../../host/model/arbiter/arbiter.ts";
import type { Decision, Output } from "../../../../../host/model/arbiter/decisions.ts";
import { FakeClock } from "../../../../support/small-fakes.ts";
import { standIn } from "../../../../support/stand-in.ts";

function decision(id: string, value: boolean, atMs: number, more: Partial<Decision> = {}): Decision {
  return {
    id,
    by: id,
    source: "person",
    rank: "ordinary",
    value,
    atMs,
    order: atMs,
    revision: atMs,
    ...more,
  };
}

/** Until the time 100, an override holds the output away from the lasting decision `after`. */
function overridden(after: boolean): Output {
  const override = decision("override", !after, 10, { rank: "override", forMs: 90, untilMs: 100 });
  return { decisions: [override, decision("lasting", after, 5)] };
}

/** An automation's step ends at the time 100, and leaves `after`. */
function stepped(after: boolean): Output {
  return {
    decisions: [decision("step", !after, 10, { source: "automation", forMs: 90, untilMs: 100, after })],
  };
}

test("after an override, a board's timer may switch off, but never on", () => {
  expect(timerOf(overridden(false), 20)).toMatchObject({ value: false, atMs: 100, yields: true });
  expect(timerOf(overridden(true), 20)).toBeUndefined();
});

test.each([false, true])("a board's timer ends a step with %s, even after a change at the board", (value) => {
  expect(timerOf(stepped(value), 20)).toMatchObject({ value, atMs: 100, yields: false });
});

// A node that catches up sends only the decisions that it has witnessed.
test.each([
  { isCatchingUp: true, sawOverride: true, after: false, isTrusted: true },
  { isCatchingUp: true, sawOverride: true, after: true, isTrusted: false },
  { isCatchingUp: false, sawOverride: false, after: false, isTrusted: false },
])("a starting node trusts only an off that follows an override which it has seen: %j", (one) => {
  const before = overridden(one.after);
  const device = new DeviceReconciler(
    "pump",
    standIn<ReconcilerParts>({
      host: {
        clock: new FakeClock(),
        copies: { isCatchingUp: one.isCatchingUp },
        time: { follow: () => () => ({ stepMs: 0, gainedMs: 0 }) },
      },
      time: { nowMs: () => 200, ageOf: (atMs: number) => 200 - atMs },
      book: {
        change: (_id: string, _state: string, edit: (output: Output, nowMs: number) => Output) =>
          edit(before, 200),
      },
      runsResumedMs: Number.POSITIVE_INFINITY,
    }),
  );
  if (one.sawOverride) device.witness("power", winnerOf(before));
  const winner = winnerOf(device.change("power", (output) => output));
  expect(presentValue(winner)).toBe(one.after);
  const isNew = device.witness("power", winner);
  expect(isNew).toBe(!one.isTrusted);
});
