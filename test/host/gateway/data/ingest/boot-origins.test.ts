/** When a board's boot began, by hellos that may be late, and which time a third-party device's report gets. */
import { expect, test, vi } from "vitest";
import { hasOwnTime, timeOfReport } from "../../../../../host/gateway/data/ingest/adapter-notes.ts";
import { BootOrigins, type HelloCase } from "../../../../../host/gateway/data/ingest/boot-origins.ts";
import { DeviceRequests } from "../../../../../host/gateway/data/ingest/device-requests.ts";
import { LateHellos } from "../../../../../host/gateway/data/ingest/late-hellos.ts";
import { newSession } from "../../../../../host/gateway/data/ingest/session.ts";
import { SAME_READING_MS } from "../../../../../host/store/history/difference.ts";
import { ERRORS } from "../../../../../protocols/table.ts";
import { FakeClock, fake, range } from "../../../../support/small-fakes.ts";

const ORIGIN = Date.UTC(2027, 0, 1);

test.each([
  [399, 0, 1, false],
  [400, 0, 1, true],
  [400, 0, 2, false],
  [40_000, 0, 1, true],
  [40_001, 0, 1, false],
  [1000, 350, 1, true],
  [1000, -351, 1, false],
])(
  "a second hello after %i ms that is off by %i ms, of boot %i, confirms the first: %s",
  (apartMs, offMs, boot, isConfirmed) => {
    const clock = new FakeClock();
    const late = new LateHellos(clock);
    clock.nowMs = 7000;
    expect(late.isConfirmed("pot", fake({ boot: 1, uptimeUs: 5e6 }))).toBe(false);
    clock.nowMs += apartMs;
    expect([
      late.isConfirmed("pot", fake({ boot, uptimeUs: (5000 + apartMs + offMs) * 1000 })),
      late.isDoubted("pot"),
    ]).toEqual([isConfirmed, !isConfirmed]);
  },
);

function open() {
  const [clock, ask] = [new FakeClock(ORIGIN + 1e6), vi.fn()];
  const origins = new BootOrigins(clock, ask);
  const known = { ...newSession("pot"), known: true, helloBoot: 1, originMs: ORIGIN };
  /** The hello says that the boot began so much later than is known. Returns the same of the decision. */
  const decide = (laterMs: number, given: Partial<HelloCase> = {}, boot = 1) => {
    const decided = origins.decide(fake({ boot, uptimeUs: (clock.wallMs() - ORIGIN - laterMs) * 1000 }), {
      known,
      isReplaced: false,
      isTakeover: false,
      ...given,
    });
    return decided && decided - ORIGIN;
  };
  return { clock, ask, origins, decide, known };
}

test.each([
  [2000, 0, 0],
  [-2000, 0, 0],
  [-2001, -2001, 0],
  [2001, 0, 1],
  [300_000, 0, 1],
  [300_001, undefined, 0],
])(
  "a hello whose boot began %i ms later gives %s, and a second one is asked for %i times",
  async (laterMs, first, asked) => {
    const { decide, clock, ask } = open();
    expect([decide(laterMs), decide(laterMs)]).toEqual([first, first]);
    await clock.pass(799);
    expect(ask).not.toHaveBeenCalled();
    await clock.pass(1);
    expect([ask.mock.calls.length, decide(laterMs)]).toEqual([asked, Math.abs(laterMs) > 2000 ? laterMs : 0]);
  },
);

test("a new boot is believed at once, an erased board after two hellos, and a plain hello ends a doubt", async () => {
  const { decide, clock, ask, known } = open();
  expect([
    decide(5000, {}, 2),
    decide(5000, { known: { ...known, known: false } }),
    decide(5000, { known: { ...known, originMs: 0 } }),
  ]).toEqual([5000, 5000, 5000]);
  expect([decide(5000), decide(0), decide(9000, { isReplaced: true })]).toEqual([0, 0, undefined]);
  await clock.pass(400);
  expect(decide(9000, { isReplaced: true })).toBe(9000);
  await clock.pass(400);
  expect(ask).not.toHaveBeenCalled();
});

test("after a takeover, a small error is corrected only when the board has sent something new", () => {
  const { decide, origins, ask } = open();
  const accept = (boot: number, uptimeUs: number) => origins.accepted("pot", fake({ boot, uptimeUs }));
  expect([decide(-SAME_READING_MS - 1, { isTakeover: true }), decide(0, { isTakeover: true })]).toEqual([
    -SAME_READING_MS - 1,
    0,
  ]);
  accept(1, 2e9);
  decide(0, { isTakeover: true });
  expect(decide(-SAME_READING_MS)).toBe(0);
  accept(2, 2e9);
  accept(1, 1e9);
  expect(ask).not.toHaveBeenCalled();
  accept(1, 1e9 + 1);
  expect([ask.mock.calls, decide(-SAME_READING_MS)]).toEqual([[["pot"]], -SAME_READING_MS]);
});

test.each([
  [undefined, 0, 1500],
  [3000, 0, 3000],
  [6000, 0, 6000],
  [6001, 0, 5000],
  [3000, 3000, 3000],
  [3000, 4000, 4001],
  [3000, 5000, 5000],
  [3000, 6000, 6000],
  [3000, 6001, 3000],
])("at 5000, a report that states %s after one of %i gets the time %i", (statedMs, reportedMs, timeMs) => {
  expect(
    timeOfReport({ ...newSession("pot"), originMs: 1000, reportedMs }, { uptimeUs: 500_000, statedMs }, 5000),
  ).toBe(timeMs);
});

test("a report's time is the device's own if it is stated, kept, and over two minutes old", () => {
  const isOwn = ([statedMs, nowMs = 0]: (number | undefined)[]) =>
    hasOwnTime({ uptimeUs: 0, statedMs }, 10, nowMs);
  expect(
    [
      [9, 120_011],
      [9, 120_010],
      [8, 120_011],
      [undefined, 120_011],
    ].map(isOwn),
  ).toEqual([true, false, false, false]);
});

test("only boards that know the request are asked to hold, and at most every five seconds", () => {
  const [clock, send] = [new FakeClock(), vi.fn()];
  const requests = new DeviceRequests({ clock, send });
  const sessions = [7, 8].map((minor) => ({ ...newSession(`v${minor}`), minor }));
  for (clock.nowMs of [0, 4999, 5000]) for (const session of sessions) requests.hold(session);
  for (const minor of [17, 18]) requests.holdHello(`v${minor}`, fake({ minor }));
  expect(send.mock.calls).toEqual(["v8", "v8", "v18"].map((id) => [id, { kind: "hold", ms: 5000 }]));
});

test("a stranger is asked for a hello once, unless 4,096 others have come since", () => {
  const send = vi.fn();
  const requests = new DeviceRequests({ clock: new FakeClock(), send });
  for (const at of [...range(4096), 0, 4096, 0, 0]) requests.helloOfStranger(`d${at}`);
  requests.met("d0");
  requests.helloOfStranger("d0");
  expect([send.mock.calls.length, send.mock.lastCall]).toEqual([
    4099,
    ["d0", { kind: "helloRequest", code: ERRORS.SESSION_UNKNOWN.number }],
  ]);
});
