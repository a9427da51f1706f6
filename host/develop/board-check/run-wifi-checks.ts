/** Checks an ESP32 or a Pico W through its gateway, and explains why one does not answer. */
import manifest from "../../../firmware/apps/check-wifi/app.json" with { type: "json" };
import { isTardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import type { Finding } from "./check.ts";
import { type BoardReport, type RunOptions, runInTurn } from "./check-sequence.ts";
import { GatewaySession, refusalOf, type WifiTarget } from "./gateway-session.ts";
import { CONNECT_MS, WEAK_SUPPLY, wifiChecks } from "./wifi-checks.ts";

export async function runWifiChecks(target: WifiTarget, options: RunOptions): Promise<BoardReport> {
  const session = new GatewaySession(target);
  const report = await runInTurn(
    {
      session,
      checks: wifiChecks(target.wiring),
      greet: () => greet(session, target.board),
      countBoots: () => session.refresh().then(() => session.boots.size),
      explainError: (error, boots) => explainError(session, error, boots),
      explainRestart: () => ({
        saw: "the board restarted unexpectedly during this check",
        expected: "no restart",
        causes: [WEAK_SUPPLY, "The firmware crashes. Please add what its console shows to your report."],
      }),
    },
    options,
  );
  return { ...report, wifiBoard: target.board };
}

async function greet(session: GatewaySession, board: string): Promise<Finding | undefined> {
  if (!(await session.until(CONNECT_MS, () => session.isOnline)))
    return {
      saw: session.hello ? "the board is offline" : "the gateway has never heard of the board",
      expected: `a connection within ${CONNECT_MS / 1000} s`,
      causes: [
        `The board does not reach its gateway. Add what \`tardi wifi status --board ${board}\` says to your report.`,
        "The board has another id: `tardi devices` lists them.",
      ],
    };
  const { app, version } = session.hello ?? {};
  if (app === manifest.name && version === manifest.version) {
    // An earlier check that was interrupted may have left a pin as an output.
    await session.ask("restart-app");
    return undefined;
  }
  return {
    saw: `the app ${app} ${version}`,
    expected: `${manifest.name} ${manifest.version}`,
    causes: [`The board has another app: run \`tardi flash check-wifi --board ${board}\`.`],
  };
}

/** The gateway's messages name the device, so only their codes go into the report. */
async function explainError(session: GatewaySession, error: unknown, boots: number) {
  const refusal = refusalOf(error);
  if (refusal !== undefined)
    return { figures: [], finding: { saw: refusal, expected: "no error", causes: [ERRORS[refusal].help] } };
  if (!isTardigradeError(error) || !error.code.startsWith("COMMAND_")) throw error;
  await session.until(CONNECT_MS, () => session.boots.size > boots);
  const finding: Finding = {
    saw: `no answer (${error.code})`,
    expected: "an answer within a second",
    causes: ["The board has lost its network. Move it closer to the access point.", WEAK_SUPPLY],
  };
  return { figures: [], finding, isOver: true };
}
