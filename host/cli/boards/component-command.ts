/** `tardi build --sdk`: writes C sources for another program's build. */
import {
  SDK_TARGETS,
  updatesFirmware,
  WIFI_BOARDS,
  type WifiBoard,
} from "../../../boards/definitions/targets.ts";
import { exportAppComponent, RETAINED_BYTES } from "../../../boards/toolchain/component/app-component.ts";
import { buildCoreComponent } from "../../../boards/toolchain/component/core-component.ts";
import { withBill, writeComponent } from "../../../boards/toolchain/component/files.ts";
import { type Sdk, sdkNamed } from "../../../boards/toolchain/component/sdks.ts";
import type { SizeRow } from "../../../boards/toolchain/component/sizes.ts";
import { outboxRoomOf } from "../../../boards/toolchain/rehearsal/outbox-room.ts";
import { readPublicKey } from "../../../boards/toolchain/release/keys.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { note, print, printJson, table, yellow } from "../../terminal/output.ts";
import { outboxText } from "./outbox-text.ts";

export interface ComponentOptions {
  readonly sdk: string;
  readonly board?: string;
  readonly enrol?: string | true;
  readonly out?: string;
  readonly mqtt?: boolean;
  readonly trust?: string;
  readonly json?: boolean;
}

export async function componentCommand(path: string | undefined, options: ComponentOptions): Promise<void> {
  const { sdk, out, json } = checked(options);
  const key = options.trust === undefined ? undefined : readPublicKey(options.trust);
  const board = boardOf(options);
  const usesMqtt = options.mqtt === true || board !== undefined;
  const { app, files, sizes } = await exportAppComponent(path, sdk, out, {
    usesMqtt,
    key,
    enrol: options.enrol,
    board,
  });
  const { manifest, warnings } = app;
  if (json)
    return printJson({
      sdk,
      name: manifest.name,
      version: manifest.version,
      warnings,
      sizes,
      out,
      files: [...files.keys()],
    });
  for (const warning of warnings) note(`${yellow("warning")} ${warning}`);
  print(
    path === undefined
      ? `a component without an app for ${sdk}`
      : `${manifest.name} ${manifest.version} for ${sdk}`,
  );
  print(sizesText(sizes, sdk));
  const room = board ? undefined : outboxRoomOf(app.sampling, { retainedBytes: RETAINED_BYTES });
  const need = SDK_TARGETS[sdk].needs?.backlog;
  if (room) print(`backlog: it needs ${need}. Without that, ${outboxText(room)}.`);
  print(`written to ${out}; include/tardigrade.h says how to start it`);
  if (files.has("sample/main.c")) print("sample/main.c runs it on this computer");
  if (key !== undefined && updatesFirmware(board))
    print("It takes signed updates, which need the partitions of partitions-4mb.csv.");
  else if (key !== undefined && path !== undefined)
    print("It takes signed app updates on a Cortex-M3 or later and on RISC-V, but not on Xtensa chips.");
}

export async function coreCommand(options: ComponentOptions): Promise<void> {
  const { sdk, out, json } = checked(options);
  if (options.mqtt) throw new TardigradeError("ARGUMENT", "--mqtt is for an app. The core has no link.");
  if (options.trust) throw new TardigradeError("ARGUMENT", "--trust is for an app. The core has no updates.");
  if (options.enrol || boardOf(options))
    throw new TardigradeError("ARGUMENT", "--board and --enrol are for an app. Leave them out for the core.");
  const files = withBill(await buildCoreComponent(sdk));
  await writeComponent(out, files);
  if (json) return printJson({ sdk, out, files: [...files.keys()] });
  print(`the core for ${sdk}`);
  print(`written to ${out}; include/tardigrade-core.h says how to use it`);
}

function sizesText(sizes: readonly SizeRow[], sdk: Sdk): string {
  const hasKconfig = sdk === "zephyr" || sdk === "esp-idf";
  const kilobytes = (bytes: number): string => (bytes === 0 ? "" : `${(bytes / 1000).toFixed(1)} KB`);
  const sum = (key: "ramBytes" | "flashBytes"): number => sizes.reduce((bytes, row) => bytes + row[key], 0);
  const all = [
    ...sizes,
    { part: "in all", ramBytes: sum("ramBytes"), flashBytes: sum("flashBytes"), setting: "" },
  ];
  const rows = all.map(({ part, ramBytes, flashBytes, setting }) => [
    part,
    kilobytes(ramBytes),
    kilobytes(flashBytes),
    hasKconfig ? setting.replace("TARDI_", "CONFIG_TARDIGRADE_") : setting,
  ]);
  const stack = hasKconfig ? "CONFIG_TARDIGRADE_STACK_BYTES" : "stack_bytes";
  return `${table(["part", "RAM", "flash", "setting"], rows)}\nThe flash is an estimate for a Cortex-M3 with -Os. Add your port, and the stack, whose size is ${stack}.`;
}

/** "virtual" is the option's default, and so stands for no board. */
function boardOf({ sdk, board = "virtual" }: ComponentOptions): WifiBoard | undefined {
  const known = WIFI_BOARDS.filter((one) => one.sdk === sdk);
  const found = known.find(({ name }) => name === board);
  if (found || board === "virtual") return found;
  const choice = known.length === 0 ? "" : `, or name one of ${known.map(({ name }) => name).join(", ")}`;
  throw new TardigradeError(
    "ARGUMENT",
    `--sdk ${sdk} cannot be used with --board ${board}. Leave --board out${choice}.`,
  );
}

function checked({ sdk, out, json }: ComponentOptions) {
  if (out === undefined)
    throw new TardigradeError("ARGUMENT", "--sdk needs a folder for the component, such as --out tardigrade");
  return { sdk: sdkNamed(sdk), out, json };
}
