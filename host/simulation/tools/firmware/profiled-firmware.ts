/** An app under test on an emulated Pico that counts the cycles of each function. */
import type { Profiler } from "node:inspector";
import {
  boardNamed,
  type NativeDefinition,
  type PicoName,
} from "../../../../boards/definitions/definition.ts";
import { inLayout } from "../../../../boards/definitions/layouts.ts";
import { CallTree, type CodeRange } from "../../../../boards/simulators/pico/call-tree.ts";
import type { PlacedFunction } from "../../../../boards/toolchain/back-end/units.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import { buildNative } from "../../../../boards/toolchain/image/image.ts";
import { baseAddresses, ENTRY_BYTES } from "../../../../boards/toolchain/slot/slot.ts";
import type { Declared } from "../../../../boards/toolchain/wasm/source-map.ts";
import { cpuProfileOf, type ProfiledFunction } from "./cpu-profile.ts";
import { type Firmware, firmwareOn } from "./firmware.ts";
import { emulatedPico } from "./pico-target.ts";
import { buildUnderTest } from "./test-builds.ts";
import type { Parts } from "./wiring.ts";

export interface ProfiledFirmware extends Firmware<Parts> {
  /** Returns the profile of the board that was started last. */
  profile(): Profiler.Profile;
}

export async function buildProfiledFirmware(path: string, board: PicoName): Promise<ProfiledFirmware> {
  const built = await buildUnderTest({ path, board, keepsFunctions: true });
  for (const warning of built.warnings) console.warn(warning);
  const pico = boardNamed(board) as NativeDefinition;
  const build = await buildNative(pico, built);
  const jumpTable = baseAddresses(inLayout(pico, built.manifest.layout));
  const ranges: readonly (CodeRange & ProfiledFunction)[] = [
    ...build.app.functions.map((one) => ({ ...one, declared: declarationOf(built, one) })),
    ...[...jumpTable].map(([name, address]) => ({ name, address, end: address + ENTRY_BYTES, isGate: true })),
  ];
  let tree = new CallTree(ranges);
  const open = emulatedPico(built, build, (pc, sp, cycles) => tree.count(pc, sp, cycles));
  const firmware = firmwareOn<Parts>(built, path, (options) => {
    tree = new CallTree(ranges);
    return open(options);
  });
  return { ...firmware, profile: () => cpuProfileOf(tree.root) };
}

/** Arrow functions can share a name, so the line of the code decides between them. */
function declarationOf({ lines }: BuiltApp, { name, site }: PlacedFunction): Declared | undefined {
  const named = lines?.functions.filter((one) => one.name === name) ?? [];
  const line = site[0]?.place?.line ?? 0;
  return named.findLast(({ first, last }) => first <= line && line <= last) ?? named[0];
}
