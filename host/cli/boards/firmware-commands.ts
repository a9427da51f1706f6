/** `tardi build`, `flash` and `run` for a board whose firmware its vendor's toolchain builds. */
import type { WifiBoard } from "../../../boards/definitions/targets.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { namesBase } from "../../develop/app-path.ts";
import { openLink, thisComputer } from "../../develop/usb-boards.ts";
import {
  buildFirmware,
  type Firmware,
  type FirmwareFlashOptions,
  type FirmwareOptions,
  flashFirmware,
  originOf,
  saveBase,
  saveFirmware,
} from "../../develop/vendor/firmware.ts";
import { Ending } from "../../terminal/ending.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { note, print, printJson, progress } from "../../terminal/output.ts";
import { noteWarnings, reportFlash } from "./flash-command.ts";

const LINE_CHARS_MAX = 1000;

export async function buildFirmwareCommand(
  path: string,
  board: WifiBoard,
  options: FirmwareOptions & { readonly out?: string; readonly json?: boolean },
): Promise<void> {
  if (namesBase(path)) {
    const {
      path: saved,
      id,
      sdk,
    } = await saveBase(options.out ?? ".", board, options.json ? undefined : progress);
    if (options.json) return printJson({ board: board.name, file: saved, base: id, sdk });
    return print(
      `The base is built with ${sdk}, and is in ${saved}. With \`tardi flash app.ts --board ${board.name} --base ${saved}\`, nobody needs ESP-IDF.`,
    );
  }
  const firmware = await buildFirmware(path, board, options, options.json ? undefined : progress);
  const file = options.out === undefined ? undefined : await saveFirmware(options.out, firmware);
  if (options.json) return printJson({ ...described(firmware), file });
  report(firmware, `has ${firmware.bytes.length} bytes of firmware, from ${originOf(firmware)}.`);
  if (file !== undefined) print(`written to ${file}`);
}

export async function flashFirmwareCommand(
  path: string,
  board: WifiBoard,
  options: FirmwareFlashOptions & { readonly json?: boolean },
  computer = thisComputer(),
): Promise<void> {
  const firmware = await flashFirmware(path, board, options, computer, options.json ? undefined : progress);
  if (!options.json) print(`The firmware comes from ${originOf(firmware)}.`);
  await reportFlash(computer, board.name, firmware, options.json ? described(firmware) : undefined);
  const where = { board: board.name, port: options.port };
  const connect = nextStep`tardi wifi set DEVICE ${where} --network NAME --gateway HOST --ca FILE`;
  if (!options.json) print(`A new board needs \`${connect}\` next.`);
}

/** Shows the board's console. Its readings and commands go through its gateway, and not through the cable. */
export async function runFirmwareCommand(
  path: string,
  board: WifiBoard,
  options: FirmwareFlashOptions & { readonly for?: number; readonly emulated?: boolean },
  computer = thisComputer(),
): Promise<void> {
  if (options.emulated)
    throw new TardigradeError(
      "ARGUMENT",
      `There is no emulator of ${board.title}. With "board": "${board.name}" in app.json, plain \`tardi run\` gives the virtual board its pins and features.`,
    );
  const firmware = await flashFirmware(path, board, options, computer, progress);
  report(firmware, `is flashed, from ${originOf(firmware)}.`);
  const stream = await openLink(computer, await firmware.port());
  note(`Running on ${board.title}. Its log follows. Press Ctrl-C to stop watching.`);
  const decoder = new TextDecoder();
  let unfinished = "";
  stream.onData((bytes) => {
    const lines = (unfinished + decoder.decode(bytes, { stream: true })).split("\n");
    unfinished = (lines.pop() ?? "").slice(-LINE_CHARS_MAX);
    for (const line of lines) print(line.replace(/\p{Cc}(\[[\d;]*m)?/gu, ""));
  });
  const ending = new Ending();
  const forget = stream.onClose(() => {
    note("The board's port has gone. That also happens when a board sleeps.");
    ending.end();
  });
  ending.after(options.for);
  await ending.over;
  forget();
  stream.close();
}

function report({ app }: Firmware, outcome: string): void {
  noteWarnings(app);
  print(`${app.manifest.name} ${app.manifest.version} ${outcome}`);
}

function described({ board, app, origin, sdk, bytes }: Firmware): object {
  const { name, version } = app.manifest;
  const from = typeof origin === "string" ? { project: origin } : { base: origin.id };
  return {
    board: board.name,
    name,
    version,
    ...from,
    sdk,
    firmwareBytes: bytes.length,
    warnings: app.warnings,
  };
}
