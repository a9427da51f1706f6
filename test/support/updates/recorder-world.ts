/** A real gateway in simulated time, with one board and its parts that run an app with a flight recorder. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { PicoName } from "../../../boards/definitions/definition.ts";
import { inLayout } from "../../../boards/definitions/layouts.ts";
import { Button } from "../../../boards/parts/button.ts";
import { Circuit, type Part } from "../../../boards/parts/circuit.ts";
import { ModbusDevice } from "../../../boards/parts/modbus-device.ts";
import { PicoBoard } from "../../../boards/simulators/pico/board.ts";
import { VirtualBoard, type VirtualBoardOptions } from "../../../boards/simulators/virtual/board.ts";
import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { replayRecording } from "../../../host/develop/replay/outcome.ts";
import type { Restart } from "../../../host/model/service/crashes.ts";
import { virtualModules } from "../../../host/simulation/tools/firmware/virtual-target.ts";
import { PICOS } from "../boards/pico-target.ts";
import { DEVICE } from "../gateway/serial-world.ts";
import { ROOT } from "../processes.ts";
import { KEY } from "./releases.ts";
import { UpdateWorld } from "./update-world.ts";

export const RECORDED_APP = join(ROOT, "test/fixtures/apps/recorded/app.ts");
export const LOGGER_APP = join(ROOT, "test/fixtures/apps/recorded-logger/app.ts");

/** Returns the place of the app's line that ends in this comment. */
export function placeOf(comment: string, app = RECORDED_APP): string {
  const lines = readFileSync(app, "utf8").split("\n");
  return `app.ts:${lines.findIndex((line) => line.endsWith(`// ${comment}`)) + 1}`;
}

export class RecorderWorld extends UpdateWorld {
  readonly flowMeter = new ModbusDevice({ tx: 8, rx: 9, enable: 10, baud: 9600 });
  readonly stop = new Button({ pin: 14 });
  /** The analog input. Above 0.9 the apps misbehave, and the level then falls by itself unless `repeats` is set. */
  level = 0.4;
  repeats = false;
  readonly #app: BuiltApp;
  readonly #circuit: Circuit;

  constructor(app: BuiltApp, parts: readonly Part[]) {
    super();
    this.#app = app;
    this.#circuit = new Circuit([this.flowMeter, this.stop, ...parts]);
    this.flowMeter.setFloat(0, 2.5);
  }

  static async onPico(
    app: BuiltApp,
    { parts = [], board = "pico" }: { readonly parts?: readonly Part[]; readonly board?: PicoName } = {},
  ): Promise<RecorderWorld> {
    const world = new RecorderWorld(app, parts);
    const definition = inLayout(PICOS[board], app.manifest.layout);
    const flash = flashOf(definition, await buildNative(definition, app, { key: KEY.publicKey }));
    await world.attach(board, ({ onUart }) => {
      world.pico = new PicoBoard({
        board,
        flash,
        onUart,
        circuit: world.#circuit,
        analog: (channel) => world.#read(channel),
      });
      return world.pico;
    });
    return world;
  }

  static async onVirtual(
    app: BuiltApp,
    { parts = [], ...options }: Partial<VirtualBoardOptions> & { readonly parts?: readonly Part[] } = {},
  ): Promise<RecorderWorld> {
    const world = new RecorderWorld(app, parts);
    const { line, clock } = world;
    world.board = new VirtualBoard({
      ...{ id: DEVICE, clock, random: () => world.random.u32(), turnsMax: 200_000, circuit: world.#circuit },
      ...(await virtualModules(app)),
      link: { kind: "stream", send: (bytes) => line.send(bytes) },
      analog: (channel) => world.#read(channel),
      ...options,
    });
    line.onData((bytes) => world.board.receive(bytes));
    await world.open(world.serialOptions());
    world.board.setLink(true);
    world.board.powerOn();
    await world.until(() => world.gateway.device(DEVICE) !== undefined);
    return world;
  }

  get recordings() {
    return this.gateway.recordings(DEVICE);
  }

  /** The outcome is of no interest, because most commands here crash the app. */
  async plan(ml: number, portions: number): Promise<void> {
    await this.settle(
      this.gateway.command(DEVICE, { name: "plan", args: { ml, portions } }).catch(() => undefined),
    );
  }

  /** Runs `cause`, waits for the recording of the crash, and returns the crash's record with its replay. */
  async crashOf(cause: () => unknown) {
    const known = this.recordings[0]?.id;
    await cause();
    const recordOf = (): Restart | undefined =>
      this.gateway.restarts({ device: DEVICE }).find(({ recording }) => recording === this.recordings[0]?.id);
    await this.until(() => this.recordings[0]?.id !== known && recordOf() !== undefined);
    const record = recordOf() as Restart;
    return { record, ...(await this.replay(record.recording as string)) };
  }

  /** Asks the running board for its recording, and replays that. */
  async take() {
    return this.replay((await this.settle(this.gateway.takeRecording(DEVICE))).id);
  }

  async replay(id: string) {
    const file = await this.settle(this.gateway.recordingFile(DEVICE, id));
    return { file, outcome: await replayRecording(file, this.#app) };
  }

  #read(channel: number): number {
    const { level } = this;
    if (channel === 0 && level > 0.9 && !this.repeats) this.level = 0.4;
    return level;
  }
}
