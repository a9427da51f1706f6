/** The forwarder's alerts about what it is about to lose and has lost, and how long they stay. */
import { expect, test } from "vitest";
import { ForwarderAlerts } from "../../../../../host/gateway/services/forwarding/forwarder-alerts.ts";
import { RecordingMeter } from "../../../../support/quiet.ts";
import { FakeClock, fake } from "../../../../support/small-fakes.ts";

const HOUR = 3_600_000;

function open(takesCorrections = false) {
  const [clock, meter, raised] = [new FakeClock(), new RecordingMeter(), new Map<string, string>()];
  const alerts = new ForwarderAlerts(
    fake({
      clock,
      meter,
      takesCorrections,
      target: "cloud",
      logBytesMax: 1000,
      log: { startOfNewest: (bytes) => 2000 - bytes, read: async () => ({ records: [] }) },
      monitor: {
        raise: (id, { message }) => void raised.set(id, message ?? ""),
        clear: (id) => void raised.delete(id),
        isRaised: (id) => raised.has(id),
      },
    }),
  );
  return { alerts, clock, meter, raised };
}

test("an open alert's text changes at most once a minute", () => {
  const { alerts, clock, raised } = open();
  const texts = [5, 60_004, 60_005].map((nowMs) => {
    clock.nowMs = nowMs;
    alerts.set("forward", `${nowMs}`);
    return raised.get("forward");
  });
  alerts.uncompared("it is down");
  expect([texts, raised.get("forward uncompared")]).toEqual([
    ["5", "5", "60005"],
    expect.stringContaining("it is down"),
  ]);
  alerts.uncompared(undefined);
  expect(raised.size).toBe(1);
});

test("a backlog of over three quarters of the log raises a warning", () => {
  const { alerts, raised } = open();
  expect([1249, 1250].map((cursor) => alerts.look(cursor) ?? raised.get("forward retention"))).toEqual([
    expect.stringContaining("75 % of the log"),
    undefined,
  ]);
});

test.each([
  [false, "still in the history"],
  [true, "The fleet server gets"],
])("losses add up while their alert is open (fleet server: %s)", (isFleet, words) => {
  const { alerts, raised, meter } = open(isFleet);
  alerts.missed(5, 5);
  for (const [from, to] of [
    [10, 11],
    [20, 25],
  ] as const)
    alerts.missed(from, to);
  expect([raised.get("forward missed"), ...meter.counts.values()]).toEqual([
    expect.stringMatching(`^Up to 6 bytes of the log were .*${words}`),
    6,
  ]);
  raised.clear();
  alerts.missed(30, 32);
  alerts.damaged(1);
  alerts.uncopied("b");
  alerts.notResent();
  expect([raised.get("forward missed"), raised.size, alerts.losses]).toEqual([
    expect.stringContaining("Up to 2 bytes"),
    4,
    5,
  ]);
});

test("gaps that cannot be repaired name their hours and three devices", () => {
  const { alerts, raised } = open();
  const report = (device: string, hour: number) =>
    alerts.unrepaired(device, [[hour * HOUR, 2]]) ?? raised.get("forward unrepaired");
  alerts.unrepaired("none", []);
  expect([raised.size, report("a", 1)]).toEqual([
    0,
    expect.stringContaining("2 readings of a in 1 hour (1970-01-01 01:00 to 1970-01-01 02:00 UTC)"),
  ]);
  expect([report("b", 1), report("c", 4), report("d", 4)].slice(1)).toEqual(
    [
      "6 readings of a, b, c in 2 hours (1970-01-01 01:00 to 1970-01-01 05:00",
      "of a, b, c and others in",
    ].map((words) => expect.stringContaining(words)),
  );
  raised.clear();
  expect(report("e", 0)).toContain("2 readings of e in");
});

test("a notice stays for an hour, also after the forwarder, and for as long as that is blocked", async () => {
  const { alerts, clock, raised } = open();
  const leftAt = (nowMs: number) => {
    clock.nowMs = nowMs;
    alerts.look(2000);
    return raised.size;
  };
  clock.nowMs = 5;
  alerts.damaged(1);
  expect([leftAt(HOUR + 4), leftAt(HOUR + 5)]).toEqual([1, 0]);
  alerts.damaged(1);
  alerts.set("forward", "Blocked.");
  expect(leftAt(9 * HOUR)).toBe(2);
  alerts.close();
  expect([raised.size, clock.waiting]).toEqual([1, [HOUR]]);
  await clock.pass(HOUR);
  expect(raised.size).toBe(0);
});
