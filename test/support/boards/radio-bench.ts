/**
 * A computer with one USB socket, and modelled boards with a radio to plug into it. A board runs only if its flash has
 * the bytes of a known build. A virtual board then runs that build, and logs in to a real broker with what its console
 * was given. Flash and settings outlast the cable, and nothing else does.
 */
import { join } from "node:path";
import { crc32 } from "node:zlib";
import {
  type BoardImage,
  VirtualBoard,
  type VirtualBoardOptions,
} from "../../../boards/simulators/virtual/board.ts";
import { MqttLink, type MqttLinkOptions } from "../../../boards/simulators/virtual/mqtt-link.ts";
import type { Computer } from "../../../host/develop/usb-boards.ts";
import { systemClock } from "../../../host/io/clock.ts";
import type { ByteStream, SerialPortInfo } from "../../../host/io/seams.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { GATEWAY_HOST } from "./desk.ts";
import { EspRom } from "./esp-rom.ts";
import { FakeDrive } from "./fake-drive.ts";

export const SOCKET = "COM4";
export const NETWORK = { name: "Works", password: "correct horse" };
/** The command's pauses are shortened, but not its time limits. */
const HASTE = 10;

export interface KnownBuild {
  /** A flash that contains these bytes runs the image. */
  readonly bytes: Uint8Array;
  readonly image: BoardImage;
}

/** Makes what runs after each start. A test can add parts, or take the classes of an installed package. */
export interface RadioMakers {
  board(options: VirtualBoardOptions): VirtualBoard;
  link(options: MqttLinkOptions): MqttLink;
}

const PLAIN: RadioMakers = {
  board: (options) => new VirtualBoard(options),
  link: (options) => new MqttLink(options),
};

export class RadioBoard {
  readonly rom = new EspRom();
  /** The strings of firmware/ports/vendor/wifi-console.h. */
  settings: readonly string[] | undefined;
  /** It is called when settings have been saved, before the board answers. */
  onSaved = (): void => {};
  saves = 0;
  readonly chipId: bigint;
  readonly #system: WebAssembly.Module;
  readonly #builds: readonly KnownBuild[];
  readonly #makers: RadioMakers;
  #running:
    | { readonly board: VirtualBoard; readonly link: MqttLink | undefined; readonly image: BoardImage }
    | undefined;
  #last: VirtualBoard | undefined;

  constructor(number: number, system: WebAssembly.Module, builds: readonly KnownBuild[], makers = PLAIN) {
    this.rom.mac[5] = number;
    // As chip_id() of firmware/ports/vendor/esp-idf.c has it.
    this.chipId = Buffer.concat([this.rom.mac], 8).readBigUInt64LE();
    this.#system = system;
    this.#builds = builds;
    this.#makers = makers;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  start(): void {
    this.stop();
    const image = this.#builds.find(({ bytes }) => this.rom.flash.includes(Buffer.from(bytes)))?.image;
    if (image === undefined) return;
    const [network, password, brokers = "", site = "", device = "", secret = "", ca] = this.settings ?? [];
    const url = brokers.replace(GATEWAY_HOST, "localhost");
    const link =
      network === NETWORK.name && password === NETWORK.password && brokers.includes(GATEWAY_HOST)
        ? this.#makers.link({
            url,
            site,
            device,
            username: device,
            password: secret,
            ...(ca && { ca }),
            unit: () => 0,
          })
        : undefined;
    const board = this.#makers.board({
      id: device,
      system: this.#system,
      image,
      clock: systemClock(),
      random: () => Math.floor(Math.random() * 2 ** 32),
      link: link ?? { kind: "message", send: () => false },
      chipId: this.chipId,
      ...(this.#last && { journal: this.#last.journal(), dataFlash: this.#last.dataFlash }),
    });
    board.powerOn();
    link?.open(board);
    this.#running = { board, link, image };
    this.#last = board;
  }

  stop(): void {
    this.#running?.board.powerCut();
    void this.#running?.link?.close();
    this.#running = undefined;
  }

  /** Returns the answer to a line of the console. */
  answer(line: string): string | undefined {
    if (this.#running === undefined) return undefined;
    const { link, image } = this.#running;
    if (line === "tardi-wifi app") return `tardi-app: runs ${image.name} ${image.version} 0`;
    const words = this.#answerOnWifi(line, link);
    return words && `tardi-wifi: ${words}`;
  }

  #answerOnWifi(line: string, link: MqttLink | undefined): string | undefined {
    if (line === "tardi-wifi status")
      return link
        ? link.status === "connected"
          ? "online"
          : "connecting"
        : this.settings
          ? "wrong password"
          : "off";
    if (!line.startsWith("tardi-wifi set ")) return undefined;
    const bytes = Buffer.from(line.slice(15), "hex");
    if (bytes.readUInt32LE() !== crc32(bytes.subarray(4))) return "damaged";
    this.settings = bytes.subarray(4).toString().split("\0");
    this.saves += 1;
    this.start();
    this.onSaved();
    return "saved";
  }
}

export class RadioBench {
  readonly computer: Computer;
  readonly #folder: string;
  readonly #isPico: boolean;
  #plugged: RadioBoard | undefined;
  #drive: FakeDrive | undefined;
  /** The board that comes after the computer has found the socket empty this often. */
  #next: { readonly board: RadioBoard; looks: number } | undefined;
  #skippedMs = 0;

  constructor(folder: string, board: "esp32-c3" | "pico-w") {
    this.#folder = folder;
    this.#isPico = board === "pico-w";
    const clock = systemClock();
    this.computer = {
      clock: {
        ...clock,
        monotonicMs: () => clock.monotonicMs() + this.#skippedMs,
        alarm: (ms, call) => clock.alarm(ms / HASTE, call),
      },
      folders: { mounts: join(folder, "mounts"), roots: [join(folder, "drives")] },
      ports: { list: async () => this.#list(), open: async () => this.#openConsole() },
      openWithLines: async () => this.#openRom(),
    };
  }

  plug(board: RadioBoard): void {
    this.unplug();
    this.#plugged = board;
    board.start();
    if (this.#isPico && !board.isRunning)
      this.#drive = new FakeDrive(join(this.#folder, "drives", "RPI-RP2"));
  }

  unplug(): void {
    this.#plugged?.stop();
    this.#plugged = undefined;
  }

  /** A person needs some seconds for that. */
  swapFor(board: RadioBoard): void {
    this.unplug();
    this.#next = { board, looks: 4 };
  }

  #list(): SerialPortInfo[] {
    const [board, next] = [this.#plugged, this.#next];
    if (next !== undefined) {
      this.#skippedMs += 1000;
      next.looks -= 1;
      if (next.looks > 0) return [];
      this.#next = undefined;
      this.plug(next.board);
      return [];
    }
    if (board === undefined) return [];
    if (!this.#isPico) return [{ path: SOCKET, vendorId: "1a86", productId: "7523" }];
    if (this.#drive?.isWritten) {
      board.rom.flash.set(this.#drive.take(board.rom.flash)?.flash ?? []);
      this.#drive.close();
      this.#drive = undefined;
      board.start();
    }
    const serialNumber = board.chipId.toString(16).toUpperCase().padStart(16, "0");
    return board.isRunning
      ? [{ path: SOCKET, vendorId: "2e8a", productId: "000a", manufacturer: "Tardigrade", serialNumber }]
      : [];
  }

  #present(): RadioBoard {
    if (this.#plugged === undefined) throw new TardigradeError("SERIAL_OPEN", `${SOCKET} is not there.`);
    return this.#plugged;
  }

  #openRom() {
    const board = this.#present();
    const { rom } = board;
    return {
      path: SOCKET,
      write: (bytes: Uint8Array): boolean => {
        if (this.#plugged === board) rom.write(bytes);
        return true;
      },
      onData: (listener: (bytes: Uint8Array) => void) => rom.onData(listener),
      setBaudRate: (baudRate: number) => rom.setBaudRate(baudRate),
      setLines: async (lines: { dtr: boolean; rts: boolean }) => {
        await rom.setLines(lines);
        if (rom.mode !== "app") board.stop();
        else if (!board.isRunning && this.#plugged === board) board.start();
      },
      [Symbol.dispose]: () => {},
    };
  }

  #openConsole(): ByteStream {
    const board = this.#present();
    let hear = (_bytes: Uint8Array): void => {};
    let rest = "";
    const never = () => () => {};
    return {
      write: (bytes) => {
        const lines = (rest + Buffer.from(bytes).toString()).split("\n");
        rest = lines.pop() ?? "";
        for (const line of lines) {
          const answer = this.#plugged === board ? board.answer(line) : undefined;
          if (answer && this.#plugged === board) hear(Buffer.from(`I (312) wifi: noise\r\n${answer}\r\n`));
        }
        return true;
      },
      onData: (listener) => {
        hear = listener;
        return () => {};
      },
      onDrain: never,
      onClose: never,
      close: () => {},
    };
  }
}
