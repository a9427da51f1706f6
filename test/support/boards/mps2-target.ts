/** The prebuilt base for the Cortex-M3 under QEMU, in the wall's time. */
import { boardNamed, type NativeDefinition } from "../../../boards/definitions/definition.ts";
import { buildNative, type NativeBuild } from "../../../boards/toolchain/image/image.ts";
import { builtApp } from "./board-rig.ts";
import { MPS2_COMMAND, qemuBoard } from "./qemu-board.ts";
import type { TargetBoard, TargetOptions } from "./target.ts";

const MPS2 = boardNamed("mps2") as NativeDefinition;
const builds = new Map<string, Promise<NativeBuild>>();

export async function mps2Target({ app }: TargetOptions): Promise<TargetBoard> {
  const build = builds.get(app) ?? builtApp(app).then((built) => buildNative(MPS2, built));
  builds.set(app, build);
  const images = await build;
  const { journal } = MPS2.flash;
  return qemuBoard({
    name: "mps2",
    command: MPS2_COMMAND,
    parts: [images.base, images.app],
    pinsAt: journal.offset + journal.bytes,
  });
}
