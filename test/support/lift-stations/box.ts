/**
 * The hardware of one lift station: a modelled ESP32-C3 on a circuit board, and its pit. `tardi provision` reaches its
 * boot ROM and its console at a TCP port. No emulator runs an ESP32's firmware, so the installed package's virtual board
 * runs the build whose version is in the flash.
 */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { buildBaseComponent } from "../../../boards/toolchain/component/app-component.ts";
import type * as Testing from "../../../host/exports/testing.ts";
import type * as Virtual from "../../../host/exports/virtual.ts";
import { madeUpBase } from "../boards/made-up-base.ts";
import { type KnownBuild, RadioBoard } from "../boards/radio-bench.ts";
import type { Project } from "./project.ts";

const SLIP_END = 0xc0;
/** The circuit boards are described here once more, so that a build for the wrong pins moves no pump. */
const PINS = {
  a: { first: 4, second: 5, float: 3, tx: 6, rx: 7 },
  b: { first: 10, second: 3, float: 4, tx: 7, rx: 6 },
};

export interface BoxDesign {
  readonly revision: keyof typeof PINS;
  /** The shares of the ADC's range that its probe gives at 0 and at 200 cm. */
  readonly probe: { readonly first: number; readonly second: number };
}

export interface Factory {
  readonly virtual: typeof Virtual;
  readonly testing: typeof Testing;
  readonly system: WebAssembly.Module;
  readonly builds: readonly KnownBuild[];
  readonly key: string;
}

export async function writeBase(path: string): Promise<void> {
  const board = wifiBoard("esp32-c3") as WifiBoard;
  const { id } = await buildBaseComponent(board.sdk, { usesMqtt: true, board });
  writeFileSync(path, madeUpBase(board, id));
}

/** Prepares the boards for the project's present version. */
export async function openFactory(project: Project): Promise<Factory> {
  const compile = (path: string) => new WebAssembly.Module(readFileSync(project.path(path)));
  const builds: KnownBuild[] = [];
  let key = "";
  for (const revision of Object.keys(PINS)) {
    await project.tardi(`build app.ts --revision ${revision} --trust release.pub --out image`);
    const about = JSON.parse(project.read("image/image.json"));
    builds.push({
      bytes: Buffer.from(about.version),
      image: { ...about, app: compile("image/watched.wasm") },
    });
    key = about.key;
  }
  return {
    virtual: await project.import("tardigrade/virtual"),
    testing: await project.import("tardigrade/testing"),
    system: compile("image/system.wasm"),
    builds,
    key,
  };
}

export class Box {
  levelCm = 30;
  amperes = 0;
  readonly float: Testing.Button;
  readonly radio: RadioBoard;
  readonly #pumps: readonly Testing.Relay[];
  #board: Virtual.VirtualBoard | undefined;
  #link: Virtual.MqttLink | undefined;

  constructor(number: number, { revision, probe }: BoxDesign, factory: Factory) {
    const { virtual, testing, system, builds, key } = factory;
    const { first, second, float, tx, rx } = PINS[revision];
    this.#pumps = [first, second].map((pin) => new testing.Relay({ pin, on: "high" }));
    this.float = new testing.Button({ pin: float });
    const meter = new testing.ModbusDevice({ tx, rx, baud: 9600 });
    meter.setFloat(0, 0);
    const circuit = new virtual.Circuit([...this.#pumps, this.float, meter]);
    const slots = new virtual.VirtualSlots({ key });
    const analog = (channel: number): number =>
      channel === 0 ? probe.first + ((probe.second - probe.first) * this.levelCm) / 200 : this.amperes / 50;
    this.radio = new RadioBoard(number, system, builds, {
      board: (options) => {
        this.#board = new virtual.VirtualBoard({ ...options, circuit, slots, analog });
        return this.#board;
      },
      link: (options) => {
        this.#link = new virtual.MqttLink(options);
        return this.#link;
      },
    });
  }

  /** Says for each pump whether it has power. */
  get pumps(): readonly boolean[] {
    return this.#pumps.map(({ isOn }) => isOn);
  }

  get board(): Virtual.VirtualBoard {
    return this.#board as Virtual.VirtualBoard;
  }

  get link(): Virtual.MqttLink {
    return this.#link as Virtual.MqttLink;
  }

  /** Takes the network away. Returns a function that brings it back. */
  async disconnect(): Promise<() => void> {
    await this.link.close();
    return () => this.link.open(this.board);
  }

  /** Plugs the box in at the bench for the time of `work`, which gets its port. */
  async atBench<Result>(work: (port: string) => Promise<Result>): Promise<Result> {
    await using server = createServer((socket) => {
      socket.setNoDelay().on("error", () => {});
      socket.once("data", (bytes: Buffer) => {
        socket.pause().unshift(bytes);
        if (bytes[0] === SLIP_END) this.#serveRom(socket);
        else this.#serveConsole(socket);
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    return await work(`tcp://127.0.0.1:${(server.address() as AddressInfo).port}`);
  }

  /** A TCP port has no lines to reset the chip, so the box resets itself as a person would. */
  #serveRom(socket: Socket): void {
    this.radio.stop();
    this.radio.rom.serve({
      write: (bytes) => socket.write(bytes),
      onData: (hear) => socket.on("data", hear),
    });
    socket.resume();
  }

  #serveConsole(socket: Socket): void {
    if (!this.radio.isRunning) this.radio.start();
    createInterface({ input: socket })
      .on("error", () => {})
      .on("line", (line) => socket.write(`${this.radio.answer(line) ?? ""}\r\n`));
  }
}
