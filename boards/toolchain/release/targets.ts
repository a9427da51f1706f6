/** What a release can be made for: our own boards, and the processors of programs that host an app. */

import { TardigradeError } from "../../../protocols/error.ts";
import { boardNamed, isPico, type NativeDefinition, PICO_BOARDS } from "../../definitions/definition.ts";
import { boardReportedAs, inLayout, type LayoutName, reportedName } from "../../definitions/layouts.ts";
import { updatesFirmware, WIFI_BOARD_NAMES, wifiBoard } from "../../definitions/targets.ts";
import { IMAGE_BYTES_MAX } from "../../simulators/virtual/image.ts";
import { PROCESSOR_NAMES, type Processor } from "../back-end/processor-names.ts";
import { placeOf, updateRegions } from "../slot/slot.ts";

export type UpdateTarget = {
  /** A device reports this as its board. */
  readonly name: string;
  readonly bytesMax: { readonly base: number; readonly app: number };
} & (
  | { readonly kind: "virtual" }
  | { readonly kind: "native"; readonly definition: NativeDefinition }
  | { readonly kind: "hosted"; readonly processor: Processor }
  /** The image is a whole firmware, or only the app if the board has a processor with slots. */
  | { readonly kind: "firmware"; readonly processor: Processor | undefined }
);

export const UPDATABLE_BOARDS: readonly string[] = ["virtual", "pico", "pico2", ...PROCESSOR_NAMES];
const LARGE_BOARDS = PICO_BOARDS.map((name) => targetName(name, "large"));
/** Only the device knows the size of its slots, and it refuses an image that is too large for them. */
const HOSTED_BYTES_MAX = 512 * 1024;
const FIRMWARE_BYTES_MAX = 4 * 1024 * 1024;
/** A C program whose firmware can be updated reports its product and its processor, such as "cold-room@m3". */
export const PRODUCT_BOARD = /^[a-z0-9][a-z0-9-]{0,17}@(m0|m3|m4f|rv32|rv32a)$/;
const SHORT_NAMES: Readonly<Record<string, Processor>> = {
  m0: "cortex-m0",
  m3: "cortex-m3",
  m4f: "cortex-m4f",
  rv32: "rv32imc",
  rv32a: "rv32imc-aligned",
};
const VIRTUAL: UpdateTarget = {
  kind: "virtual",
  name: "virtual",
  bytesMax: { base: 0, app: IMAGE_BYTES_MAX },
};

/** Returns the name under which a release serves a board, given the layout of its app. */
export function targetName(name: string, layout: LayoutName | undefined): string {
  return isPico(name) ? reportedName(inLayout(boardNamed(name) as NativeDefinition, layout)) : name;
}

export function updatableBoard(name: string): UpdateTarget {
  const board = wifiBoard(name);
  if (takesFirmware(name))
    return {
      kind: "firmware",
      name: board?.name ?? name,
      processor: board ? board.processor : SHORT_NAMES[name.split("@")[1] as string],
      bytesMax: { base: FIRMWARE_BYTES_MAX, app: HOSTED_BYTES_MAX },
    };
  if (board?.processor) return hostedTarget(board.processor);
  if (LARGE_BOARDS.includes(name)) return nativeTarget(boardReportedAs(name) as NativeDefinition);
  if (!UPDATABLE_BOARDS.includes(name))
    throw new TardigradeError(
      "UPDATE_BOARD",
      `"${name}" is not a board that supports updates. Use one of ${[...UPDATABLE_BOARDS, ...WIFI_BOARD_NAMES].join(", ")}.`,
    );
  if (isProcessor(name)) return hostedTarget(name);
  return name === VIRTUAL.name ? VIRTUAL : nativeTarget(boardNamed(name) as NativeDefinition);
}

export function takesFirmware(name: string): boolean {
  return PRODUCT_BOARD.test(name) || updatesFirmware(wifiBoard(name));
}

/** Returns whether the board is a C program of the user's, whose pins and flash only that program knows. */
export function isOwnProgram(name: string): boolean {
  return isProcessor(name) || PRODUCT_BOARD.test(name);
}

export const isProcessor = (name: string): name is Processor => PROCESSOR_NAMES.some((one) => one === name);

function nativeTarget(definition: NativeDefinition): UpdateTarget {
  const bytesMax = { base: updateRegions(definition).base.bytes, app: placeOf(definition).slot.bytes };
  return { kind: "native", name: reportedName(definition), definition, bytesMax };
}

function hostedTarget(processor: Processor): UpdateTarget {
  return { kind: "hosted", name: processor, processor, bytesMax: { base: 0, app: HOSTED_BYTES_MAX } };
}
