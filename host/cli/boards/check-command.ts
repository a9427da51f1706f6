/** `tardi boards check`: a board's self-test over its serial port or its gateway, and the report of it. */

import { BridgeClient, type BridgeOptions } from "../../client/bridge-client.ts";
import { checkPort } from "../../develop/board-check/check-port.ts";
import { json, markdown, type Versions } from "../../develop/board-check/check-report.ts";
import type { BoardReport, CheckResult, RunOptions } from "../../develop/board-check/check-sequence.ts";
import { runWifiChecks } from "../../develop/board-check/run-wifi-checks.ts";
import { bridgesText, WIFI_WIRINGS, WIRING, type Wiring } from "../../develop/board-check/wiring.ts";
import { listPluggedIn } from "../../develop/plugged-in.ts";
import { systemClock } from "../../io/clock.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { bold, dim, green, note, print, printJson, red, rewriteLine, yellow } from "../../terminal/output.ts";
import { serialText } from "./ports-command.ts";

export interface CheckOptions {
  readonly quick?: boolean;
  readonly powerCycle?: boolean;
  readonly json?: boolean;
  /** Version of the package. */
  readonly version: string;
}

/** 1 when a check failed. */
export async function checkCommand(port: string | undefined, options: CheckOptions): Promise<number> {
  if (!options.json) note(`${WIRING}\n`);
  if (port === undefined) {
    const { serial: ports } = await listPluggedIn();
    if (options.json) printJson({ ports });
    else {
      print(serialText(ports));
      const flash = nextStep`tardi flash check --board pico`;
      note(`\n1. Hold the board's BOOTSEL button, plug it in, and run  ${bold(flash)}`);
      note(`2. Bridge the pins as shown, and run  ${bold(nextStep`tardi boards check PORT`)}`);
    }
    return 0;
  }
  const report = await checkPort(port, {
    onOpen: () => {
      if (!options.json)
        note(`Checking ${port}: ${options.quick ? "about 15 seconds" : "about three minutes"}.\n`);
    },
    ...runOptionsOf(options),
  });
  return printReport(report, options);
}

/** Checks an ESP32 or a Pico W. Without a device, it shows how to prepare one. */
export async function checkWifiCommand(
  options: CheckOptions & BridgeOptions & { readonly board: string; readonly device?: string },
): Promise<number> {
  const { board, device } = options;
  const wiring = WIFI_WIRINGS[board] as Wiring;
  if (!options.json) note(`${bridgesText(wiring)}\n`);
  if (device === undefined) {
    const where = `--board ${board}${wiring.places ? "" : " --port PORT"}`;
    if (options.json) printJson({ pins: wiring.pins });
    else
      note(
        `Flash the app check-wifi with ${where}, and connect the board to a gateway. Then repeat this command with --device and the board's id. docs/guides/board-check.md has the steps.`,
      );
    return 0;
  }
  const gateway = await BridgeClient.open(options, true);
  try {
    if (!options.json) note(`Checking ${device}: about ${options.quick ? "15 seconds" : "four minutes"}.\n`);
    const target = { gateway, device, board, wiring, clock: systemClock() };
    return printReport(await runWifiChecks(target, runOptionsOf(options)), options);
  } finally {
    await gateway.close();
  }
}

function runOptionsOf(options: CheckOptions): RunOptions {
  return {
    isQuick: options.quick === true,
    withPowerCycle: options.powerCycle === true,
    ask: (text) => note(`${yellow("please")} ${text}`),
    onStart: (title) => {
      if (process.stderr.isTTY) rewriteLine(dim(`… ${title}`));
    },
    onResult: (result) => {
      if (process.stderr.isTTY) rewriteLine("");
      note(resultText(result));
    },
  };
}

function printReport(report: BoardReport, options: CheckOptions): number {
  const versions: Versions = {
    tardigrade: options.version,
    node: process.versions.node,
    system: `${process.platform} ${process.arch}`,
  };
  if (options.json) printJson(json(report, versions));
  else {
    note(`\n${bold("To report the result, paste this into an issue:")}\n`);
    print(markdown(report, versions));
  }
  return report.isPassed ? 0 : 1;
}

function resultText({ title, state, finding }: CheckResult): string {
  if (state === "not run") return `${dim("–")} ${title} ${dim("not run")}`;
  if (finding === undefined) return `${green("✓")} ${title}`;
  const causes = finding.causes.map((cause, index) => `    ${index + 1}. ${cause}`);
  return [
    `${red("✗")} ${title}`,
    `  saw ${finding.saw}`,
    `  expected ${finding.expected}`,
    "  likely causes, most likely first:",
    ...causes,
  ].join("\n");
}
