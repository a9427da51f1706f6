/** A real gateway in simulated time, and boards that trust KEY: virtual ones, or an emulated Pico. */

import { RECORD } from "../../../boards/definitions/boot-record.ts";
import type { PicoName } from "../../../boards/definitions/definition.ts";
import { PicoBoard, type PicoBoardOptions } from "../../../boards/simulators/pico/board.ts";
import { VirtualBoard, type VirtualBoardOptions } from "../../../boards/simulators/virtual/board.ts";
import { VirtualSlots } from "../../../boards/simulators/virtual/slots.ts";
import { buildNative, type NativeBuild } from "../../../boards/toolchain/image/image.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import type { UpdateProgress, UpdateService } from "../../../host/model/service/updates.ts";
import { FrameReader } from "../../../protocols/frame.ts";
import type { PreparedUpdate } from "../../../protocols/manifest.ts";
import { decodeMessage } from "../../../protocols/message.ts";
import { builtApp, systemModule } from "../boards/board-rig.ts";
import { PICOS } from "../boards/pico-target.ts";
import { SITE } from "../gateway/gateway-world.ts";
import { DEVICE, SerialWorld } from "../gateway/serial-world.ts";
import { APP, KEY, packedIfPossible } from "./releases.ts";

const MOODS = [
  "well",
  "pumping",
  "low battery",
  "unhealthy",
  "traps",
  "hangs",
  "other metric",
  "sleepy",
  "traps in setup",
] as const;
export type Mood = (typeof MOODS)[number];
/** What the Pico sends reaches the line up to so much later, as through a USB adapter. */
const STEP_MS = 4;

interface Wires {
  readonly analog: () => number;
  readonly onUart: (uart: 0 | 1, bytes: Uint8Array) => void;
}
interface Emulated extends Pick<PicoBoard, "state" | "powerOn" | "advance" | "flashImage"> {
  receiveUart(uart: 0, bytes: Uint8Array): unknown;
}

const builds: { [Board in PicoName]?: Promise<NativeBuild> } = {};
export function firstBuild(board: PicoName = "pico"): Promise<NativeBuild> {
  builds[board] ??= builtApp(APP).then((app) => buildNative(PICOS[board], app, { key: KEY.publicKey }));
  return builds[board];
}

export class UpdateWorld extends SerialWorld {
  mood: Mood = "well";
  /** Of an image on trial. */
  newMood: Mood = "well";
  progress: UpdateProgress[] = [];
  /** These two tell of the last update that was begun. Only a virtual board's chunks are counted. */
  chunkBytes = 0;
  isOver = false;
  readonly #begun: PreparedUpdate[] = [];
  pico!: PicoBoard;
  slots!: VirtualSlots;
  /** By virtual boards, in boots that a reset has ended. */
  producedBefore = 0;

  static async withVirtual(options: Partial<VirtualBoardOptions> = {}): Promise<UpdateWorld> {
    const world = new UpdateWorld();
    const { line } = world;
    world.board = await world.#virtual({
      id: DEVICE,
      link: { kind: "stream", send: (bytes) => line.send(bytes) },
      ...options,
    });
    const frames = new FrameReader();
    line.onData((bytes) => {
      frames.push(bytes, (result) => result.ok && world.#count(result.frame.payload));
      world.board.receive(bytes);
    });
    await world.open(world.serialOptions());
    world.board.powerOn();
    await world.until(() => world.firmware !== undefined);
    return world;
  }

  static async withPico(
    options: Partial<PicoBoardOptions> = {},
    more?: (world: UpdateWorld) => Promise<Parameters<SerialWorld["open"]>[0]>,
  ): Promise<UpdateWorld> {
    const world = new UpdateWorld();
    const { board = "pico" } = options;
    const flash = options.flash ?? flashOf(PICOS[board], await firstBuild(board));
    const make = (wires: Wires): PicoBoard => {
      world.pico = new PicoBoard({ ...options, ...wires, flash });
      return world.pico;
    };
    await world.attach(board, make, more);
    return world;
  }

  /** Starts the gateway, with a board of any emulator at its serial port. */
  async attach(
    board: PicoName,
    make: (wires: Wires) => Emulated,
    more?: Parameters<typeof UpdateWorld.withPico>[1],
  ): Promise<void> {
    const trialAt = (PICOS[board].flash.metadata[0]?.offset as number) + RECORD.trial;
    const pico: Emulated = make({
      analog: () => this.#dial(pico.flashImage(trialAt, trialAt + 1)[0]),
      onUart: (uart, bytes) => uart === 0 && this.line.send(bytes),
    });
    this.line.onData((bytes) => pico.receiveUart(0, bytes));
    // The emulated UART takes the time of 115,200 baud, so the line must not take it once more.
    const { serial } = this.serialOptions() as Required<ReturnType<SerialWorld["serialOptions"]>>;
    await this.open({
      ...(await more?.(this)),
      serial: { ...serial, links: serial.links.map((link) => ({ ...link, baudRate: 4_000_000 })) },
    });
    const step = (): void => {
      pico.advance(STEP_MS * 1000);
      this.clock.alarm(STEP_MS, step);
    };
    pico.powerOn();
    step();
    await this.until(() => this.firmware !== undefined || pico.state === "usb-boot");
  }

  async atBroker(id: string): Promise<VirtualBoard> {
    const client = this.broker.connect({ clientId: id });
    const send = (bytes: Uint8Array): boolean => {
      client.publish(`tardi/${SITE}/${id}/up`, bytes, { qos: 1 });
      return true;
    };
    const board = await this.#virtual({ id, link: { kind: "message", send } });
    await client.subscribe(`tardi/${SITE}/${id}/down`, ({ payload }) => board.receive(payload));
    board.powerOn();
    return board;
  }

  get firmware() {
    return this.gateway.device(DEVICE)?.firmware;
  }
  get version() {
    return this.gateway.device(DEVICE)?.version;
  }
  get latest(): UpdateProgress {
    return this.progress.at(-1) as UpdateProgress;
  }

  begin(update: PreparedUpdate, options: Parameters<UpdateService["updateDevice"]>[2] = {}) {
    const progress: UpdateProgress[] = [];
    this.progress = progress;
    this.chunkBytes = 0;
    this.isOver = false;
    const packed = packedIfPossible(update, this.firmware?.image, this.#begun);
    if (packed !== update) this.#begun.push(update);
    const outcome = this.gateway.updateDevice(DEVICE, packed, {
      onProgress: (one) => progress.push(one),
      ...options,
    });
    void Promise.allSettled([outcome]).then(() => {
      this.isOver = this.progress === progress;
    });
    return outcome;
  }
  update(...given: Parameters<UpdateWorld["begin"]>): Promise<string> {
    return this.outcome(this.begin(...given));
  }
  revert(sequence: number): Promise<string> {
    return this.outcome(this.gateway.revertDevice(DEVICE, sequence));
  }

  /** Such as "refused UPDATE_REPLAY"; the gateway's state has caught up by then. */
  async outcome(promise: ReturnType<UpdateWorld["begin"]>): Promise<string> {
    let isOver = false;
    void Promise.allSettled([promise]).then(() => {
      isOver = true;
    });
    await this.until(() => isOver);
    await this.clock.advance(100);
    const end = await promise;
    return "code" in end ? `${end.outcome} ${end.code}` : end.outcome;
  }

  until(condition: () => boolean): Promise<void> {
    return this.clock.runUntil(condition, { limitMs: 200_000 });
  }

  #count(frame: Uint8Array): void {
    const decoded = decodeMessage(frame);
    if (decoded.ok && decoded.message.kind === "update" && decoded.message.offset !== undefined)
      this.chunkBytes += decoded.message.bytes?.length ?? 0;
  }

  #dial(trial: number | undefined): number {
    return MOODS.indexOf(trial === 0 ? this.mood : this.newMood) / 10;
  }

  async #virtual(options: Pick<VirtualBoardOptions, "id" | "link">): Promise<VirtualBoard> {
    const { manifest, capabilities, wasm } = await builtApp(APP);
    const slots = new VirtualSlots({ key: KEY.publicKey });
    this.slots = slots;
    const board = new VirtualBoard({
      ...{ slots, clock: this.clock, random: () => this.random.u32(), turnsMax: 10_000 },
      system: await systemModule(),
      image: { ...manifest, capabilities, app: new WebAssembly.Module(wasm) },
      analog: () => this.#dial(slots.record[RECORD.trial]),
      onReset: ({ readingsProduced }) => {
        this.producedBefore += readingsProduced;
      },
      ...options,
    });
    board.setLink(true);
    return board;
  }
}
