/** `tardi boards check`: a board's self-test over its serial port, and the report of it. */

import { checkPort } from "../../develop/board-check/check-port.ts";
import { json, markdown, type Versions } from "../../develop/board-check/check-report.ts";
import type { CheckResult } from "../../develop/board-check/run-checks.ts";
import { WIRING } from "../../develop/board-check/wiring.ts";
import { listPluggedIn } from "../../develop/plugged-in.ts";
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
  });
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
