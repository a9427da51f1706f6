/** A board on its real boot ROM, as the conformance suites see it. */
import type { PicoName } from "../../../boards/definitions/definition.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { nativeBuild, PICOS, seriesReader } from "../boards/pico-target.ts";
import type { TargetBoard, TargetOptions } from "../boards/target.ts";
import { RealRomBoard } from "./board.ts";

export async function realRomTarget(
  board: PicoName,
  { app, series }: TargetOptions,
): Promise<TargetBoard & { readonly pico: RealRomBoard }> {
  const pico: RealRomBoard = new RealRomBoard({
    board,
    flash: flashOf(PICOS[board], await nativeBuild(app, board)),
    analog: seriesReader(series),
    onUart: (_uart, bytes) => target.onBytes(bytes),
  });
  const target: TargetBoard = {
    name: board,
    onBytes: () => {},
    write: (bytes) => pico.receiveUart(0, bytes),
    powerOn: async () => pico.powerOn(),
    powerCut: async () => pico.powerCut(),
    reset: async () => pico.reset(),
    nowMs: () => pico.nowUs / 1000,
    run: async (ms, until) => {
      for (let at = 0; at < ms && !until?.(); at += 1) pico.advance(1000);
    },
    pinLevel: (pin) => pico.pinLevel(pin),
    drivePin: (pin, level) => pico.drivePin(pin, level),
    close: async () => pico.powerCut(),
  };
  return Object.assign(target, { pico });
}
