/** The start of each boot that a message is timed by, also where no hello has told it. */
import { expect, test } from "vitest";
import { DeviceBoots } from "../../../../../host/gateway/data/ingest/device-boots.ts";
import type { StoredDevice } from "../../../../../host/gateway/data/ingest/ingest-options.ts";
import { checksumOfNames, OTHER_CLOCK } from "../../../../../host/gateway/data/ingest/record-context.ts";
import { type Numbered, newSession } from "../../../../../host/gateway/data/ingest/session.ts";
import { UnheardBoots } from "../../../../../host/gateway/data/ingest/unheard-boots.ts";
import { ERRORS } from "../../../../../protocols/table.ts";
import { FakeClock, fake, range } from "../../../../support/small-fakes.ts";

const T = Date.UTC(2027, 0, 1);
const NAMES = [{ name: "t", unit: "" }];
const message = (boot: number, upMs = 0) =>
  fake<Numbered>({
    kind: "telemetry",
    boot,
    uptimeUs: upMs * 500,
    readings: [{ offsetUs: 0 }, { offsetUs: upMs * 500 }],
  });

function open(stored: Record<number, number> = {}, wallMs = T) {
  const [clock, session] = [new FakeClock(wallMs), newSession("pot")];
  const known = fake<StoredDevice>({
    boot: (boot) => (boot in stored ? { originMs: stored[boot] ?? 0, metrics: NAMES } : undefined),
    newest: { boot: 1, uptimeUs: 7000 },
  });
  const boots = new DeviceBoots({ clock, stored: () => known, lastStepMs: () => 60_000 });
  const greet = (boot: number, originMs: number, hello = {}, isTakeover = false) =>
    boots.greeted(
      Object.assign(session, { open: true, helloBoot: boot, originMs }),
      fake({ boot, uptimeUs: 5000, ...hello }),
      NAMES,
      isTakeover,
    );
  /** An estimated start ends with "~", and one that this gateway's clock cannot move with "!". */
  const shown = ({ originUs = 0, clock: id, isEstimated }: ReturnType<DeviceBoots["contextOf"]>) =>
    `${originUs / 1000 - T}${isEstimated ? "~" : ""}${id === OTHER_CLOCK ? "!" : ""}`;
  const startOf = (boot: number, upMs = 0) => shown(boots.contextOf(session, message(boot, upMs), 9));
  const fromFlash = (boot: number, originMs: number, upMs = 0) =>
    shown(boots.backlogContextOf(session, message(boot, upMs), 9, { originMs, metrics: undefined }));
  return { clock, session, boots, greet, shown, startOf, fromFlash };
}

test("only a message of the present boot refers to its hello for the names", () => {
  const { boots, session, greet, shown } = open();
  greet(1, T);
  greet(2, T + 100);
  const other = [{ name: "u", unit: "" }];
  expect(boots.contextOf(session, message(2), 9)).toEqual({
    life: 0,
    clock: 9,
    originUs: (T + 100) * 1000,
    names: checksumOfNames(NAMES),
    isEstimated: false,
    isBacklog: false,
  });
  expect([
    boots.contextOf(session, message(1), 9).names,
    boots.contextOf(session, fake({ kind: "log", boot: 2 }), 9).names,
  ]).toEqual([NAMES, undefined]);
  expect(boots.backlogContextOf(session, message(2), 9, { originMs: 0, metrics: other })).toMatchObject({
    names: other,
    isBacklog: true,
  });
  expect(shown(boots.contextOf(session, message(2, 20), 9, { statedMs: T + 50 }))).toBe("40!");
});

test("eight earlier boots of the same life are remembered", () => {
  const { boots, session, greet } = open();
  for (const boot of range(10, 1)) greet(boot, T);
  greet(10, T);
  expect([1, 2].map((boot) => boots.knows(session, boot))).toEqual([false, true]);
  boots.estimate(session, 0, []);
  expect([2, 3].map((boot) => boots.knows(session, boot))).toEqual([false, true]);
  session.life = 5;
  greet(11, T);
  expect(boots.knows(session, 10)).toBe(false);
});

test("a step of the clock moves the starts that this gateway gave, and after a takeover the site's starts count", () => {
  const { boots, greet, startOf } = open({ 1: T - 500, 2: T + 3, 9: 1000 });
  greet(2, T);
  greet(3, T + 100);
  startOf(1);
  boots.clockSet(7);
  expect([1, 2, 3].map((boot) => startOf(boot))).toEqual(["-500!", "7", "107"]);
  greet(10, T + 200, {}, true);
  expect([startOf(2), startOf(3), startOf(9)]).toEqual(["3!", "107", "200~"]);
});

test.each([
  [{}, 40, 0, "6~"],
  [{}, 40, 30, "31~"],
  [{}, 980, 30, "20~"],
  [{ lostBoot: 1 }, 40, 30, "960~"],
])(
  "with the hello %j, a boot of at least %i ms after one of %i ms began at %s",
  (hello, upMs, beforeMs, wanted) => {
    const { greet, startOf } = open();
    greet(1, T);
    startOf(1, beforeMs);
    greet(3, T + 1000, hello);
    expect(startOf(2, upMs)).toBe(wanted);
  },
);

test("unheard boots are counted back from the next known one, or on from the state's last", () => {
  const { boots, session, greet, startOf } = open({ 1: T });
  greet(4, T + 1000, {}, true);
  expect(startOf(2, 10)).toBe("8~!");
  expect(
    boots.estimate(session, 2, [
      message(1, 900),
      message(2, 10),
      message(2, 30),
      message(3, 200),
      message(4, 500),
    ]).originMs,
  ).toBe(T + 770);
});

test.each([
  [0, "0"],
  [T + 2000, "0"],
  [T + 2001, "2001!"],
  [T - 60_000, "0"],
  [T - 9000, "0"],
  [5000, "0"],
])("a board's own start %i of a known boot gives %s", (statedMs, wanted) => {
  const { boots, greet, fromFlash } = open();
  greet(1, T - 9000);
  boots.clockSet(9000);
  expect(fromFlash(1, statedMs)).toBe(wanted);
});

test("a start from an unset clock follows the gateway's step, and a board's guesses are marked", () => {
  const { boots, session, greet, fromFlash } = open();
  greet(9, T);
  expect([fromFlash(1, T - 70), fromFlash(3, 0, 30), fromFlash(5, 5000, 20)]).toEqual([
    "-70!",
    "-30~",
    "-20~",
  ]);
  boots.contextOf(session, fake({ kind: "error", boot: 9, code: ERRORS.TIME_ESTIMATED.number }), 9);
  greet(9, T);
  expect(fromFlash(1, T - 70)).toBe("-70~!");
  greet(10, T);
  boots.clockSet(T - 9000);
  expect([fromFlash(1, T - 70), fromFlash(7, 5000)]).toEqual(["-70!", "-4000~"]);
});

function holding() {
  const { boots, session, clock, greet } = open();
  greet(4, T);
  session.boot = 2;
  const received: number[] = [];
  const unheard = new UnheardBoots({
    clock,
    boots,
    isCurrent: () => session.open,
    receive: (_, [byte = 0]) => received.push(byte),
  });
  return {
    clock,
    session,
    boots,
    unheard,
    received,
    holds: (boot: number) => unheard.holds(session, message(boot), Uint8Array.of(boot)),
  };
}

test("the messages of an unheard boot wait for a pause of 100 ms, or for one of the present boot", async () => {
  const { holds, clock, received, session } = holding();
  expect([holds(3), holds(2), holds(1)]).toEqual([false, true, false]);
  await clock.pass(99);
  holds(3);
  await clock.pass(99);
  expect(received).toEqual([]);
  await clock.pass(1);
  expect([received, holds(2)]).toEqual([[2, 3], false]);
  session.boot = 3;
  expect([holds(3), holds(4), received, clock.waiting]).toEqual([true, true, [2, 3, 3, 4], []]);
});

test.each(["session", "gateway"])("held messages are dropped when the %s closes", async (what) => {
  const { holds, clock, received, session, unheard } = holding();
  holds(2);
  if (what === "session") session.open = false;
  else unheard.close();
  await clock.pass(100);
  expect([received, holds(2)]).toEqual([[], what === "gateway"]);
});
