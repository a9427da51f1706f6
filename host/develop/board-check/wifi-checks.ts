/** The checks of a board with a radio: its link, its time limits, its sleep, and how it comes back. */
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { WEAK_SIGNAL_DBM } from "../../gateway/data/state/device-resources.ts";
import { type Check, type Finding, type Outcome, twoFigures } from "./check.ts";
import { crystalCheck, memory, trap } from "./chip-checks.ts";
import type { GatewaySession } from "./gateway-session.ts";
import { pinChecks } from "./pin-checks.ts";
import type { Wiring } from "./wiring.ts";

type WifiCheck = Check<GatewaySession>;

export const CONNECT_MS = 60_000;
export const WEAK_SUPPLY = "The supply voltage drops while the radio sends. Try a short cable, and no hub.";
const QUESTIONS = { quick: 15, long: 100 };
const ROUND_TRIP_MS_MAX = 1000;
/** The app sets this limit, and docs/guides/wifi-boards.md promises that margin. */
const LIMIT_MS = 20;
const LATE_MS_MAX = 2;
/** An output has its whole limit again only after it has rested. */
const REST_MS = 250;
const SLEEP_MS = 10_000;
const CYCLE_MS = 180_000;

export function wifiChecks(wiring: Wiring): readonly WifiCheck[] {
  // Over a radio, either direction can take nearly the whole round trip.
  const crystal = crystalCheck((firstMs, lastMs) => (firstMs + lastMs) / 2);
  return [
    link,
    ...pinChecks(wiring),
    limit,
    memory,
    flash,
    trap,
    crystal,
    signal,
    sleep,
    powerDown,
    watchdog,
    powerCycle,
  ];
}

const link: WifiCheck = {
  id: "link",
  title: "commands over Wi-Fi and MQTT",
  run: async ({ session, isQuick }) => {
    const trips: number[] = [];
    while (trips.length < (isQuick ? QUESTIONS.quick : QUESTIONS.long)) {
      const sentMs = session.clock.monotonicMs();
      await session.ask("clock");
      trips.push(session.clock.monotonicMs() - sentMs);
    }
    const median = trips.sort((a, b) => a - b)[trips.length >> 1] ?? 0;
    const finding: Finding = {
      saw: `half of the answers took ${Math.round(median)} ms or more`,
      expected: `at most ${ROUND_TRIP_MS_MAX} ms`,
      causes: ["The signal is weak, or the channel is busy.", "The gateway's machine is overloaded."],
    };
    const figures = [
      { name: "round trip", value: median, unit: "ms" },
      { name: "slowest", value: Math.max(...trips), unit: "ms" },
    ];
    return { figures, ...(median > ROUND_TRIP_MS_MAX && { finding }) };
  },
};

const signal: WifiCheck = {
  id: "signal",
  title: "strength of the signal",
  isLong: true,
  run: async ({ session }) => {
    await session.until(CONNECT_MS, () => session.hello?.resources?.signalDbm !== undefined);
    const dbm = session.hello?.resources?.signalDbm;
    const finding: Finding = {
      saw: dbm === undefined ? "no report of the signal" : `${dbm} dBm`,
      expected: `more than ${WEAK_SIGNAL_DBM} dBm`,
      causes: ["The access point is too far away.", "The antenna is missing, or metal is close to it."],
    };
    if (dbm === undefined) return { figures: [], finding };
    return {
      figures: [{ name: "signal", value: dbm, unit: "dBm" }],
      ...(dbm <= WEAK_SIGNAL_DBM && { finding }),
    };
  },
};

const limit: WifiCheck = {
  id: "limit",
  title: "an output's time limit holds while the app is busy",
  needs: "wire-first",
  run: async ({ session }) => {
    // The radio's task can delay the app's look at the pin, so the shortest of three counts.
    let ms = Number.POSITIVE_INFINITY;
    for (let round = 0; round < 3; round += 1) {
      await session.until(REST_MS, () => false);
      ms = Math.min(ms, (await session.ask("limit")) / 1000);
    }
    const finding: Finding = {
      saw: `the output was on for ${ms.toFixed(1)} ms`,
      expected: `${LIMIT_MS} ms, within ${LATE_MS_MAX} ms`,
      causes: ["The timer's interrupt does not switch the pin off on this board. Please report it."],
    };
    const isWrong = Math.abs(ms - LIMIT_MS) > LATE_MS_MAX;
    return { figures: [{ name: "on for", value: ms, unit: "ms" }], ...(isWrong && { finding }) };
  },
};

const flash: WifiCheck = {
  id: "flash",
  title: "writing a number to flash",
  run: async ({ session }) => {
    const { us } = await storeMark(session);
    return { figures: [{ name: "time", value: us / 1000, unit: "ms" }] };
  },
};

const sleep: WifiCheck = {
  id: "sleep",
  title: `the board sleeps for ${SLEEP_MS / 1000} s, and connects again`,
  isLong: true,
  run: async ({ session }) => {
    const beganMs = session.clock.monotonicMs();
    await session.ask("sleep", { ms: SLEEP_MS });
    const hasLeft = await session.until(SLEEP_MS, () => !session.isOnline);
    const isBack = await session.until(SLEEP_MS + CONNECT_MS, () => session.isOnline);
    const finding: Finding = {
      saw: hasLeft ? "the board did not come back" : "the board stayed online",
      expected: "offline, and then online again",
      causes: hasLeft
        ? ["The chip or its radio does not wake up. Please report it.", WEAK_SUPPLY]
        : ["The board was set up without its usual last will, so the gateway cannot see it leave."],
    };
    if (!hasLeft || !isBack) return { figures: [], finding };
    await session.ask("clock");
    return { figures: [backAfter(session, beganMs)] };
  },
};

const powerDown: WifiCheck = {
  id: "power-down",
  title: `the board powers down for ${SLEEP_MS / 1000} s, and keeps a stored number`,
  isLong: true,
  restarts: true,
  run: ({ session }) =>
    expectRestart(
      session,
      SLEEP_MS,
      "The chip does not wake up from its deepest sleep. Please report it.",
      () => session.ask("sleep", { ms: SLEEP_MS, deep: 1 }),
    ),
};

const watchdog: WifiCheck = {
  id: "watchdog",
  title: "the watchdog restarts a hung board, which keeps a stored number",
  isLong: true,
  restarts: true,
  run: ({ session }) =>
    expectRestart(session, 0, "The watchdog does not run on this board. Please report it.", () =>
      // A board that hangs cannot answer.
      session
        .ask("fail", { hang: 1 })
        .catch(ignoring(OUTAGES, "COMMAND_TIMEOUT", "SERIAL_LOST", "SERIAL_SILENT")),
    ),
};

const powerCycle: WifiCheck = {
  id: "power-cycle",
  title: "the settings and a stored number survive a power cut",
  isAskedFor: true,
  restarts: true,
  run: async ({ session, ask }) => {
    const outcome = await expectRestart(
      session,
      CYCLE_MS,
      "The board has a second supply, or has lost its settings.",
      () => ask("Unplug the board, wait two seconds, and plug it in again."),
    );
    return { ...outcome, figures: [] };
  },
};

/** Stores a number that the flash did not hold before. The app fails the command if it cannot. */
async function storeMark(session: GatewaySession): Promise<{ mark: number; us: number }> {
  const [before] = twoFigures(await session.ask("store"));
  const [mark, us] = twoFigures(await session.ask("store", { value: before + 1 }));
  return { mark, us };
}

async function expectRestart(
  session: GatewaySession,
  awayMs: number,
  cause: string,
  begin: () => unknown,
): Promise<Outcome> {
  const { mark } = await storeMark(session);
  const before = session.hello?.boot ?? 0;
  const beganMs = session.clock.monotonicMs();
  await begin();
  const expected = `boot ${before + 1}, with the number ${mark}`;
  if (!(await session.until(awayMs + CONNECT_MS, () => session.isOnline && session.hello?.boot !== before)))
    return {
      figures: [],
      finding: { saw: "no connection after a restart", expected, causes: [cause, WEAK_SUPPLY] },
    };
  const figures = [backAfter(session, beganMs)];
  const saw = `boot ${session.hello?.boot}, with the number ${twoFigures(await session.ask("store"))[0]}`;
  const causes = [WEAK_SUPPLY, "The flash does not retain data."];
  return { figures, ...(saw !== expected && { finding: { saw, expected, causes } }) };
}

function backAfter({ clock }: GatewaySession, beganMs: number) {
  return { name: "back after", value: (clock.monotonicMs() - beganMs) / 1000, unit: "s" };
}
