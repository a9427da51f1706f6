/** The emulated Pico: native code in a flash image, in virtual time. */
import { boardNamed, type NativeDefinition, type PicoName } from "../../../boards/definitions/definition.ts";
import { PicoBoard } from "../../../boards/simulators/pico/board.ts";
import type { FlashCut, FlashOperation } from "../../../boards/simulators/pico/flash.ts";
import { buildNative, type NativeBuild } from "../../../boards/toolchain/image/image.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { builtApp } from "./board-rig.ts";
import { buildAppWithGcc } from "./gcc-apps.ts";
import type { TargetBoard, TargetOptions } from "./target.ts";

const STEP_US = 1000;
export const PICO = boardNamed("pico") as NativeDefinition;
export const PICOS = { pico: PICO, pico2: boardNamed("pico2") as NativeDefinition };

export interface PicoTarget extends TargetBoard {
  readonly pico: PicoBoard;
  /** What the firmware wrote on its console. */
  readonly console: string[];
}

const builds = new Map<string, Promise<NativeBuild>>();

/** Built once a run, however many boards want it. */
export function nativeBuild(app: string, board: PicoName = "pico"): Promise<NativeBuild> {
  const key = `${board} ${app}`;
  const known = builds.get(key) ?? builtApp(app).then((built) => buildNative(PICOS[board], built));
  builds.set(key, known);
  return known;
}

/** Returns an ADC whose channels give the next word of their series at each read. */
export function seriesReader(series: TargetOptions["series"]): (channel: number) => number {
  const reads: number[] = [];
  return (channel) => {
    const words = series?.[channel];
    if (words === undefined) return Number.NaN;
    const read = reads[channel] ?? 0;
    reads[channel] = read + 1;
    return (words[read % words.length] as number) / 65_535;
  };
}

export async function picoTarget(
  options: TargetOptions & {
    /** Flash of an earlier board; else the app freshly flashed. */
    readonly flash?: Uint8Array;
    readonly board?: PicoName;
    readonly harsh?: boolean;
    readonly onFlashOperation?: (operation: FlashOperation) => FlashCut | undefined;
  },
): Promise<PicoTarget> {
  const { board = "pico" } = options;
  const build = await nativeBuild(options.app, board);
  const console: string[] = [];
  const pico = new PicoBoard({
    board,
    flash: options.flash ?? flashOf(PICOS[board], build),
    ...(options.circuit && { circuit: options.circuit }),
    harsh: options.harsh ?? false,
    analog: seriesReader(options.series),
    onUart: (uart, bytes) => {
      if (uart === 0) target.onBytes(bytes);
      else console.push(Buffer.from(bytes).toString("latin1"));
    },
    ...(options.onFlashOperation ? { onFlashOperation: options.onFlashOperation } : {}),
  });
  const target: PicoTarget = {
    name: board,
    pico,
    console,
    onBytes: () => {},
    write: (bytes) => pico.receiveUart(0, bytes),
    powerOn: async () => pico.powerOn(),
    powerCut: async () => pico.powerCut(),
    reset: async () => pico.reset("forced"),
    nowMs: () => pico.nowUs / 1000,
    run: async (ms, until) => {
      for (let at = 0; at < ms && !until?.(); at += STEP_US / 1000) pico.advance(STEP_US);
    },
    pinLevel: (pin) => pico.pins.level(pin),
    drivePin: (pin, level) => pico.pins.drive(pin, level),
    close: async () => pico.powerCut(),
  };
  return target;
}

/** The same board, its app compiled by way of C. */
export async function gccPicoTarget(options: TargetOptions): Promise<PicoTarget> {
  const { base } = await nativeBuild(options.app);
  const app = await buildAppWithGcc(PICO, await builtApp(options.app));
  return picoTarget({ ...options, flash: flashOf(PICO, { base, app }) });
}
