/** `tardi build`: an app's source to the image of a board. */

import { boardNamed } from "../../../boards/definitions/definition.ts";
import { targetNamed, wifiBoard } from "../../../boards/definitions/targets.ts";
import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import type { NativeBuild } from "../../../boards/toolchain/image/image.ts";
import type { RecorderCost } from "../../../boards/toolchain/recorder/recorder.ts";
import { outboxRoomOf } from "../../../boards/toolchain/rehearsal/outbox-room.ts";
import type { NativeImage } from "../../../boards/toolchain/slot/slot.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { namesBase } from "../../develop/app-path.ts";
import { buildImage, checkOutputFolder, saveImage, trustedKey } from "../../develop/build-image.ts";
import { duration } from "../../model/wording/amounts.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { note, print, printJson, progress, yellow } from "../../terminal/output.ts";
import { outboxText } from "./outbox-text.ts";

export interface BuildOptions {
  readonly board: string;
  readonly json?: boolean;
  readonly out?: string;
  readonly stats?: boolean;
  readonly sdk?: string;
  readonly mqtt?: boolean;
  readonly trust?: string;
  readonly enrol?: string | true;
  readonly base?: string;
}

/** Rows of --stats for people; --json has all of them. */
const STATS_ROWS = 30;

export async function buildCommand(path: string | undefined, options: BuildOptions): Promise<void> {
  checkOutputFolder(options.out);
  const { sdk } = options;
  if (sdk !== undefined) {
    const { componentCommand, coreCommand } = await import("./component-command.ts");
    return path === "core" ? coreCommand({ ...options, sdk }) : componentCommand(path, { ...options, sdk });
  }
  if (path === undefined)
    throw new TardigradeError(
      "ARGUMENT",
      "Name the app, as in `tardi build app.ts`. Only C sources need none: tardi build --sdk cmake --out tardigrade",
    );
  const board = wifiBoard(options.board);
  if (board && options.stats)
    throw new TardigradeError("ARGUMENT", `--stats does not work with --board ${board.name}. Leave it out.`);
  if (board) return (await import("./firmware-commands.ts")).buildFirmwareCommand(path, board, options);
  const definition = boardNamed(options.board);
  if (options.enrol)
    throw new TardigradeError(
      "ARGUMENT",
      "--enrol needs --sdk or a board with Wi-Fi. For a Pico, use `tardi flash --enrol`.",
    );
  if (options.base !== undefined || namesBase(path))
    throw new TardigradeError("ARGUMENT", "A base needs --board esp32-c3 or --board esp32-c6.");
  if (options.mqtt)
    throw new TardigradeError("ARGUMENT", "--mqtt needs --sdk, because the prebuilt boards have no network.");
  if (path === "core")
    throw new TardigradeError(
      "ARGUMENT",
      "The library for C needs an SDK: tardi build core --sdk cmake --out tardigrade_core",
    );
  const key = await trustedKey(options);
  const line = options.json ? undefined : progress(`Building ${path} for ${definition.title}`);
  const image = await buildImage(path, definition, key);
  const { app, native } = image;
  line?.done(`${app.wasm.length} bytes of wasm`);
  const program = options.out === undefined ? undefined : await saveImage(options.out, image);
  if (options.json) return printJson(describe(app, native, options));
  for (const warning of app.warnings) note(`${yellow("warning")} ${warning}`);
  print(`${app.manifest.name} ${app.manifest.version}  ${app.wasm.length} bytes of wasm`);
  print(`capabilities: ${app.manifest.capabilities.join(", ") || "none"}`);
  if (app.heapBytes !== undefined)
    print(`heap: ${app.heapBytes} bytes, because the app allocates after setup()`);
  if (app.recorder) print(recorderText(app.recorder));
  const room =
    targetNamed(definition.name)?.lacks.includes("backlog") && outboxRoomOf(app.sampling, definition);
  if (room) print(`backlog: none, so ${outboxText(room)}`);
  if (native) {
    print(`flash: base ${native.base.flashBytes}, app ${native.app.flashBytes} bytes`);
    print(`RAM:   base ${native.base.ramBytes}, app ${native.app.ramBytes} bytes`);
    if (options.stats) for (const part of ["base", "app"] as const) printStats(part, native[part]);
  }
  if (options.out === undefined) return;
  print(`written to ${options.out}`);
  if (program === undefined) return;
  // A shell looks for a name without a folder on the PATH.
  print(`start it: ${nextStep`${program.includes("/") ? program : `./${program}`} --state FOLDER`}`);
}

function recorderText({ ramBytes, wasmBytes, seconds: [least, most] }: RecorderCost): string {
  const held = least === most ? `${duration(most * 1000)} or more` : `about ${least} to ${most} s`;
  return `recorder: ${ramBytes} bytes of RAM and ${wasmBytes} of wasm; it holds ${held} before a crash, and less if buses are busy`;
}

function printStats(part: string, image: NativeImage): void {
  print(`\nlargest of ${part}:`);
  for (const { bytes, place, name } of image.sizes.slice(0, STATS_ROWS))
    print(`${`${bytes}`.padStart(7)} ${place.padEnd(5)} ${name}`);
}

function describe(app: BuiltApp, native: NativeBuild | undefined, { out, stats }: BuildOptions): unknown {
  return {
    board: app.board,
    name: app.manifest.name,
    version: app.manifest.version,
    wasmBytes: app.wasm.length,
    arenaBytes: app.arenaBytes,
    ...(native === undefined
      ? {}
      : {
          flash: { base: native.base.flashBytes, app: native.app.flashBytes },
          ram: { base: native.base.ramBytes, app: native.app.ramBytes },
        }),
    capabilities: app.manifest.capabilities,
    used: app.used,
    warnings: app.warnings,
    ...(stats && native ? { stats: { base: native.base.sizes, app: native.app.sizes } } : {}),
    ...(out === undefined ? {} : { out }),
  };
}
