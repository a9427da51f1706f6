/** Checks a Pico over its serial link, and explains why one does not answer. */
import manifest from "../../../firmware/apps/check/app.json" with { type: "json" };
import { TardigradeError } from "../../../protocols/error.ts";
import type { Hello } from "../../../protocols/messages.generated.ts";
import { RESET_REASONS, type ResetReason } from "../../../protocols/table.ts";
import type { ByteStream, Clock } from "../../io/seams.ts";
import type { Check, Finding } from "./check.ts";
import { type BoardReport, type RunOptions, runInTurn } from "./check-sequence.ts";
import { CHIP_CHECKS } from "./chip-checks.ts";
import { linkDown, linkUp } from "./link-checks.ts";
import { pinChecks } from "./pin-checks.ts";
import { BoardSession, BoardSilent } from "./session.ts";
import { PICO_WIRING } from "./wiring.ts";

const CHECKS: readonly Check[] = [linkUp, linkDown, ...pinChecks(PICO_WIRING), ...CHIP_CHECKS];
/** A board without a session says hello at least so often. */
const HELLO_MS = 15_000;
/** After a board fell silent, its watchdog may bring it back. */
const BACK_MS = 12_000;
const FLASH_COMMAND = "tardi flash check --board pico";

export async function runChecks(
  options: RunOptions & { readonly stream: ByteStream; readonly clock: Clock; readonly firstId: number },
): Promise<BoardReport> {
  const session = new BoardSession(options);
  return runInTurn(
    {
      session,
      checks: CHECKS,
      greet: () => greet(session),
      countBoots: () => session.boots.length,
      explainError: (error, boots) => silence(session, error, boots),
      explainRestart: (boots) => restarts(session, boots),
    },
    options,
  ).finally(() => session.close());
}

async function greet(session: BoardSession): Promise<Finding | undefined> {
  if (!(await session.open(HELLO_MS))) return nothingHeard(session);
  const { app, version } = session.hello as Hello;
  if (app === manifest.name && version === manifest.version) return undefined;
  return {
    saw: `the app ${app} ${version}`,
    expected: `${manifest.name} ${manifest.version}`,
    causes: [`The board has another app: hold BOOTSEL, plug it in, and run \`${FLASH_COMMAND}\`.`],
  };
}

function nothingHeard(session: BoardSession): Finding {
  const { bytes, frames } = session.counts;
  const expected = `a hello within ${HELLO_MS / 1000} s`;
  if (bytes === 0)
    return {
      saw: "no data at all",
      expected,
      causes: [
        "RX and TX are swapped: the adapter's RX goes to GP0 (1), its TX to GP1 (2).",
        "The adapter's GND is not connected to the board's GND (3).",
        `The check app is not on the board: run \`${FLASH_COMMAND}\`.`,
        "The board has no power, or this is the wrong port: `tardi ports` lists the ports.",
      ],
    };
  return {
    saw: `${bytes} bytes, ${frames} whole frames, no hello`,
    expected,
    causes:
      frames === 0
        ? [
            `Another program runs on the board: run \`${FLASH_COMMAND}\`.`,
            "The board's clock is far off, or the adapter is not at 115200 baud.",
          ]
        : ["The wire from the adapter's TX to GP1 (2) is missing or loose."],
  };
}

/** What a check that got no answer means. Rethrows what is no matter of the board. */
async function silence(session: BoardSession, error: unknown, boots: number) {
  if (error instanceof TardigradeError && error.code === "SERIAL_LOST")
    return {
      figures: [],
      isOver: true,
      finding: {
        saw: "the port disappeared",
        expected: "the port stays available",
        causes: ["The adapter's cable is loose, or its hub switched it off."],
      },
    };
  if (!(error instanceof BoardSilent)) throw error;
  await session.until(BACK_MS, () => session.boots.length > boots);
  const finding: Finding = {
    saw: `${error.message}, and no restart by the watchdog`,
    expected: "a response within a few milliseconds",
    causes: [
      "The board has hung: unplug it, plug it in again, and repeat the check.",
      "The supply voltage drops under load. Try another USB socket or cable.",
      "The wire from the adapter's TX to GP1 (2) came loose.",
    ],
  };
  return { figures: [], isOver: true, finding };
}

const CRASHES = "The firmware crashes. Flash it again, and report it if this continues.";
const RESTART_CAUSES: Readonly<Record<ResetReason, readonly string[]>> = {
  "power-on": [
    "The power supply fails. Check for a thin or long USB cable, an unpowered hub, or a short circuit at 3V3 (36).",
    "Something touches RUN (30) or 3V3_EN (37): leave both free.",
  ],
  software: ["The firmware restarts itself. Please report it."],
  watchdog: [
    "The firmware hangs and is restarted by its watchdog. Flash it again, and report it if this continues.",
    "The supply voltage drops. Try another USB socket or cable.",
  ],
  trap: [CRASHES],
  program: [CRASHES],
  "callback-fault": [CRASHES],
};

function restarts(session: BoardSession, boots: number): Finding {
  const reason = RESET_REASONS[session.hello?.reason ?? 0] ?? "power-on";
  return {
    saw: `the board restarted unexpectedly ${session.boots.length - Math.max(1, boots)} times during this check (reason: ${reason})`,
    expected: "no restart",
    causes: RESTART_CAUSES[reason],
  };
}
