/** What a release can be made for: our own boards, and the processors of programs that host an app. */

import { deflateRawSync, inflateRawSync } from "node:zlib";
import { TardigradeError } from "../../../protocols/error.ts";
import { versionWithRevision } from "../../../protocols/revision.ts";
import { boardNamed, isPico, type NativeDefinition, PICO_BOARDS } from "../../definitions/definition.ts";
import { boardReportedAs, inLayout, type LayoutName, reportedName } from "../../definitions/layouts.ts";
import { updatesFirmware, WIFI_BOARD_NAMES, type WifiBoard, wifiBoard } from "../../definitions/targets.ts";
import { IMAGE_BYTES_MAX, IMAGE_SECTION } from "../../simulators/virtual/image.ts";
import { PROCESSOR_NAMES, type Processor } from "../back-end/processors.ts";
import type { BuiltApp } from "../build.ts";
import { relocatableImage } from "../component/app-image.ts";
import { firmwareLabel } from "../component/update-sources.ts";
import { type TrapPlaces, virtualTrapPlaces } from "../debug/trap-text.ts";
import { baseImage, type Compilable, compileApp } from "../image/image.ts";
import { baseKindOf } from "../slot/module.ts";
import { countEntries, placeOf, updateRegions } from "../slot/slot.ts";
import { customSection } from "../wasm/edit.ts";

export interface UpdateTarget {
  /** A device reports this as its board. */
  readonly name: string;
  readonly bytesMax: { readonly base: number; readonly app: number };
  /** Returns what the release must contain because a gateway cannot compile it. */
  carried(app: BuiltApp, firmware?: Uint8Array): Promise<Uint8Array>;
  compile(app: Compilable, carried: Uint8Array): Promise<{ base: Uint8Array; app: Uint8Array } & TrapPlaces>;
}

export const UPDATABLE_BOARDS: readonly string[] = ["virtual", "pico", "pico2", ...PROCESSOR_NAMES];
const LARGE_BOARDS = PICO_BOARDS.map((name) => targetName(name, "large"));
const NOTHING = new Uint8Array(0);
/** Only the device knows the size of its slots, and it refuses an image that is too large for them. */
const HOSTED_BYTES_MAX = 512 * 1024;
const FIRMWARE_BYTES_MAX = 4 * 1024 * 1024;
/** An image must have an app. A firmware runs the one that is linked into it, and ignores this. */
const PLACEHOLDER_APP = Buffer.from("LINK");

/** Returns the name under which a release serves a board, given the layout of its app. */
export function targetName(name: string, layout: LayoutName | undefined): string {
  return isPico(name) ? reportedName(inLayout(boardNamed(name) as NativeDefinition, layout)) : name;
}

export function updatableBoard(name: string): UpdateTarget {
  const board = wifiBoard(name);
  if (board && updatesFirmware(board)) return firmwareTarget(board);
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

export const isProcessor = (name: string): name is Processor => PROCESSOR_NAMES.some((one) => one === name);

const VIRTUAL: UpdateTarget = {
  name: "virtual",
  bytesMax: { base: 0, app: IMAGE_BYTES_MAX },
  carried: async ({ watched }) => watched,
  compile: async (app, carried) => {
    const { manifest, capabilities, arenaBytes } = app;
    const facts = JSON.stringify({
      name: manifest.name,
      version: versionWithRevision(manifest),
      capabilities,
      arenaBytes,
    });
    return {
      base: NOTHING,
      app: Buffer.concat([carried, customSection(IMAGE_SECTION, Buffer.from(facts))]),
      framesOf: (detail, callers) => virtualTrapPlaces(app).framesOf(detail, callers),
    };
  },
};

function nativeTarget(board: NativeDefinition): UpdateTarget {
  const kindOf = ({ wasm }: Compilable) => baseKindOf(wasm, { takesUpdates: true });
  return {
    name: reportedName(board),
    bytesMax: { base: updateRegions(board).base.bytes, app: placeOf(board).slot.bytes },
    carried: async (app) => (await baseImage(board, kindOf(app))).bytes,
    compile: async (app, carried) => {
      // The header names the release's own base, so that the signed bytes come out in later versions too.
      const { bytes, framesOf } = await compileApp(board, app, kindOf(app), countEntries(board, carried));
      return { base: carried, app: bytes, framesOf };
    },
  };
}

function hostedTarget(processor: Processor): UpdateTarget {
  return {
    name: processor,
    bytesMax: { base: 0, app: HOSTED_BYTES_MAX },
    carried: async () => NOTHING,
    compile: async (app) => {
      const { bytes, framesOf } = await relocatableImage(processor, app);
      return { base: NOTHING, app: bytes, framesOf };
    },
  };
}

/** The image is the whole firmware if the release carries one, and otherwise only the app. */
function firmwareTarget({ name, processor }: WifiBoard): UpdateTarget {
  return {
    name,
    bytesMax: { base: FIRMWARE_BYTES_MAX, app: HOSTED_BYTES_MAX },
    carried: async (app, firmware) => {
      if (firmware === undefined) return NOTHING;
      if (Buffer.from(firmware).includes(firmwareLabel(name, app)))
        return deflateRawSync(firmware, { level: 9 });
      throw new TardigradeError(
        "UPDATE_BOARD",
        `That firmware does not contain this app, or takes no updates itself. Export the app with --board ${name} and --trust, and build the firmware again.`,
      );
    },
    compile: async (app, carried) => {
      if (carried.length > 0) return { base: inflated(carried), app: PLACEHOLDER_APP, framesOf: () => [] };
      if (processor) return hostedTarget(processor).compile(app, carried);
      throw new TardigradeError(
        "UPDATE_BOARD",
        `The board ${name} has no app slots, so its app is updated with its firmware. Add --firmware.`,
      );
    },
  };
}

function inflated(firmware: Uint8Array): Uint8Array {
  try {
    return inflateRawSync(firmware, { maxOutputLength: FIRMWARE_BYTES_MAX });
  } catch (cause) {
    throw new TardigradeError(
      "RELEASE_INVALID",
      `The release's firmware is damaged, or larger than ${FIRMWARE_BYTES_MAX} bytes. Make the release again.`,
      { cause },
    );
  }
}
