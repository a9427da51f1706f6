/** What the flight recorder costs a lift station on the emulated Pico, and how much it holds. Times are emulated. */
import { join } from "node:path";
import { picoIn } from "../../boards/definitions/layouts.ts";
import { Circuit } from "../../boards/parts/circuit.ts";
import { ModbusDevice } from "../../boards/parts/modbus-device.ts";
import { type BuiltApp, buildApp } from "../../boards/toolchain/build.ts";
import { buildNative } from "../../boards/toolchain/image/image.ts";
import { placeOf } from "../../boards/toolchain/slot/slot.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { RECORDER_AT } from "../../protocols/recording.ts";
import { ROOT } from "../support/child.ts";
import { type BenchRow, goalRow } from "../support/rows.ts";
import { EmulatedPico } from "./emulated-pico.ts";

const SECONDS = 900;
const CYCLES_A_MS = 125_000;
/** The well fills and empties in this time. */
const TIDE_US = 200e6;
/** The app's globals and the recorder's status lie in so much of its RAM. */
const STATUS_BYTES = 2048;
const PICO = picoIn("large");

interface Run {
  readonly app: BuiltApp;
  readonly flashBytes: number;
  readonly ramBytes: number;
  readonly boardCycles: number;
  readonly appCycles: number;
  /** The longest time for which the processor has not slept. */
  readonly pauseMs: number;
  /** When the recorder has dropped its older generation. */
  readonly dropSeconds: readonly number[];
}

export async function recorderSuite(): Promise<BenchRow[]> {
  const [plain, recorded] = [await run("plain"), await run("recorded")];
  if (plain.app.names.some((name) => name.includes("firmware/recorder/")))
    throw new Error("An app without a recorder contains code of the recorder.");
  const { dropSeconds } = recorded;
  // Just after a drop, the recorder has only what came since the drop before.
  const held = dropSeconds.slice(1).map((second, at) => second - (dropSeconds[at] as number));
  const more = (key: "boardCycles" | "appCycles"): number => 100 * (recorded[key] / plain[key] - 1);
  return [
    goalRow("least history before a crash", "s", Math.min(...held), 30, {
      better: "more",
      note: `the build had estimated ${recorded.app.recorder?.seconds[0]} s, for a board without parts`,
    }),
    goalRow("RAM that the recorder adds", "bytes", recorded.ramBytes - plain.ramBytes, 24 * 1024, {
      note: `it adds ${recorded.flashBytes - plain.flashBytes} bytes of flash; an app without it contains none of its code`,
    }),
    goalRow("more cycles of the board", "%", more("boardCycles"), 10, {
      note: `the app's own code takes ${more("appCycles").toFixed(0)} % more than its ${Math.round(plain.appCycles / SECONDS)} cycles a second, of the chip's 125 million`,
    }),
    goalRow("longest pause", "ms", recorded.pauseMs, 20, {
      note: `it is ${plain.pauseMs.toFixed(1)} ms without the recorder`,
    }),
  ];
}

async function run(form: string): Promise<Run> {
  const app = await buildApp({ path: join(ROOT, "bench/apps/lift-station", form, "app.ts"), board: "pico" });
  const images = await buildNative(PICO, app);
  const { SLOT_ADDRESS, SLOT_BYTES, RAM_ADDRESS } = placeOf(PICO).symbols;
  const meter = new ModbusDevice({ tx: 8, rx: 9, enable: 10, baud: 9600 });
  const random = seededRandom(1);
  let appCycles = 0;
  const pico = new EmulatedPico(PICO, images.base, images.app, {
    circuit: new Circuit([meter]),
    analog: (_, us) => 0.25 + 0.2 * Math.sin((2 * Math.PI * us) / TIDE_US) + 0.004 * random.unit(),
    onInstruction: (pc, _, cycles) => {
      if (pc >= SLOT_ADDRESS && pc < SLOT_ADDRESS + SLOT_BYTES) appCycles += cycles;
    },
  });
  const cursor = (): number => {
    const from = RAM_ADDRESS - PICO.ram.address;
    const ram = Buffer.from(pico.board.ramImage(from, from + STATUS_BYTES));
    const status = ram.indexOf("TREC");
    return status < 0 ? 0 : ram.readUInt32LE(status + (RECORDER_AT.cursor % 128));
  };
  const firstCycles = pico.board.cycles;
  appCycles = 0;
  const dropSeconds: number[] = [];
  let [pauseMs, awakeCycles] = [0, 0];
  for (let second = 0; second < SECONDS; second += 1) {
    const before = cursor();
    meter.setFloat(0, 20 * random.unit());
    for (let ms = 0; ms < 1000; ms += 1) {
      const { cycles } = pico.board;
      pico.run(1);
      awakeCycles += pico.board.cycles - cycles;
      pauseMs = Math.max(pauseMs, awakeCycles / CYCLES_A_MS);
      if (pico.board.nextEventUs() > pico.board.nowUs) awakeCycles = 0;
    }
    if (cursor() < before) dropSeconds.push(second);
  }
  const { flashBytes, ramBytes } = images.app;
  return {
    app,
    flashBytes,
    ramBytes,
    boardCycles: pico.board.cycles - firstCycles,
    appCycles,
    pauseMs,
    dropSeconds,
  };
}
