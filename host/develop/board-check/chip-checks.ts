/** Checks of what is on the board itself: memory, flash, crystal, and how it gets up again. */
import { ERRORS, RESET_REASONS } from "../../../protocols/table.ts";
import {
  type Check,
  type CheckContext,
  type CheckSession,
  type Finding,
  type Outcome,
  readClock,
  twoFigures,
} from "./check.ts";

export const memory: Check<CheckSession> = {
  id: "memory",
  title: "16 KB of the app's memory, three patterns",
  run: async ({ session }) => {
    const [wrong, us] = twoFigures(await session.ask("memory"));
    const finding: Finding = {
      saw: `${wrong} words were read back with a different value`,
      expected: "none",
      causes: [
        "The supply voltage drops. Try another USB socket and a short cable, and remove any load from 3V3.",
        "The chip is damaged.",
      ],
    };
    return {
      figures: [{ name: "time", value: us / 1000, unit: "ms" }],
      ...(wrong > 0 ? { finding } : {}),
    };
  },
};

/** The longest that a W25Q16's data sheet gives to a page is 3 ms. */
const FLASH_MS_MAX = 4;

const flash: Check = {
  id: "flash",
  title: "writing a page of flash",
  run: async ({ session }) => {
    const ms = (await session.ask("flash")) / 1000;
    const finding: Finding = {
      saw: `${ms.toFixed(1)} ms`,
      expected: `about 0.4 ms, at most ${FLASH_MS_MAX}`,
      causes: [
        "The flash chip is slow or worn out. Boards from other makers use different chips, so name the chip in your report.",
        "The supply voltage drops while flash is written. Try another USB socket or cable.",
      ],
    };
    return {
      figures: [{ name: "time", value: ms, unit: "ms" }],
      ...(ms > FLASH_MS_MAX ? { finding } : {}),
    };
  },
};

export const trap: Check<CheckSession> = {
  id: "trap",
  title: "an app that fails is restarted",
  run: async ({ session }) => {
    const beganMs = session.clock.monotonicMs();
    const { code } = await session.command("fail");
    await session.ask("clock");
    const finding: Finding = {
      saw: `code ${code}`,
      expected: `${ERRORS.APP_TRAP.number}, APP_TRAP`,
      causes: ["The firmware does not stop a failing app on this board. Please report it."],
    };
    return {
      figures: [{ name: "time", value: session.clock.monotonicMs() - beganMs, unit: "ms" }],
      ...(code === ERRORS.APP_TRAP.number ? {} : { finding }),
    };
  },
};

const SPAN_MS = { quick: 10_000, long: 120_000 };
/** A crystal strays by 50 at most, this machine's clock 100. */
const PPM_MAX = 500;
/** How far a USB adapter's answers scatter. */
const JITTER_MS = 1;

/** `doubtMs` returns how wrong the time between two readings can be, given their round trips. */
export const crystalCheck = (doubtMs: (firstMs: number, lastMs: number) => number): Check<CheckSession> => ({
  id: "crystal",
  title: "the board's clock against this machine's",
  run: async ({ session, isQuick, began }) => {
    const endMs = began.hostMs + (isQuick ? SPAN_MS.quick : SPAN_MS.long);
    await session.until(endMs - session.clock.monotonicMs(), () => false);
    const now = await readClock(session);
    const hostUs = (now.hostMs - began.hostMs) * 1000;
    const ppm = ((now.boardUs - began.boardUs) / hostUs - 1) * 1e6;
    const unsure = (doubtMs(began.roundTripMs, now.roundTripMs) * 1e9) / hostUs;
    const finding: Finding = {
      saw: `${Math.abs(ppm / 10_000).toFixed(3)} % too ${ppm > 0 ? "fast" : "slow"}, within ${(unsure / 10_000).toFixed(3)} %`,
      expected: `within ${PPM_MAX / 10_000} %`,
      causes: [
        "The crystal next to the chip is the wrong type or badly soldered.",
        "This machine's clock is inaccurate, which is common in virtual machines. Try another machine.",
      ],
    };
    return {
      figures: [
        { name: "off", value: ppm, unit: "ppm" },
        { name: "known within", value: unsure, unit: "ppm" },
      ],
      ...(Math.abs(ppm) > PPM_MAX + unsure ? { finding } : {}),
    };
  },
});
const crystal = crystalCheck((firstMs, lastMs) => Math.abs(lastMs - firstMs) + JITTER_MS);

const WATCHDOG_MS = 20_000;
const CYCLE_MS = 120_000;

/** Waits for the next boot, and for its count, which is in flash, to be one higher. */
async function nextBoot(
  { session }: CheckContext,
  expected: { readonly reason: number; readonly withinMs: number; readonly causes: readonly string[] },
): Promise<Outcome> {
  const before = session.hello?.boot ?? 0;
  const beganMs = session.clock.monotonicMs();
  const came = await session.until(expected.withinMs, () => session.hello?.boot !== before);
  const ms = session.clock.monotonicMs() - beganMs;
  const { boot = 0, reason = 0 } = session.hello ?? {};
  const isFine = came && boot === before + 1 && reason === expected.reason;
  const finding: Finding = {
    saw: came ? `boot ${boot} after ${before}, by ${RESET_REASONS[reason] ?? reason}` : "no restart",
    expected: `boot ${before + 1}, by ${RESET_REASONS[expected.reason]}`,
    causes: expected.causes,
  };
  return { figures: [{ name: "time", value: ms / 1000, unit: "s" }], ...(isFine ? {} : { finding }) };
}

const watchdog: Check = {
  id: "watchdog",
  title: "the watchdog restarts a hung board, and the boot counter in flash survives",
  isLong: true,
  restarts: true,
  run: (context) => {
    context.session.tell("fail", { hang: 1 });
    return nextBoot(context, {
      reason: RESET_REASONS.indexOf("watchdog"),
      withinMs: WATCHDOG_MS,
      causes: [
        "The watchdog does not run on this board. Please report it.",
        'The flash does not retain data. See the result of "writing a page of flash".',
      ],
    });
  },
};

const powerCycle: Check = {
  id: "power-cycle",
  title: "the boot counter in flash survives a power cut",
  isAskedFor: true,
  restarts: true,
  run: async (context) => {
    context.ask(
      "Unplug the board's USB cable, wait two seconds, and plug it in again. Leave the serial adapter connected.",
    );
    const outcome = await nextBoot(context, {
      reason: RESET_REASONS.indexOf("power-on"),
      withinMs: CYCLE_MS,
      causes: [
        "The serial adapter powers the board, so it never lost power. Disconnect the adapter's supply pin.",
        'The flash does not retain data. See the result of "writing a page of flash".',
      ],
    });
    // The time is the person's.
    return { ...outcome, figures: [] };
  },
};

export const CHIP_CHECKS: readonly Check[] = [memory, flash, trap, crystal, watchdog, powerCycle];
