/**
 * A computer with an emulated Pico at its USB socket, and a Wi-Fi module at the Pico that makes real
 * connections. The computer enumerates what appears, and mounts the boot loader's drive. Time is the board's.
 */
import { connect } from "node:net";
import { join } from "node:path";
import { setImmediate, setTimeout } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { PicoBoard, type PicoBoardOptions } from "../../../boards/simulators/pico/board.ts";
import type { Computer } from "../../../host/develop/usb-boards.ts";
import { pathOfPort } from "../../../host/io/devices/serial-names.ts";
import type { ByteStream, SerialPortInfo } from "../../../host/io/seams.ts";
import { ManualClock } from "../manual-clock.ts";
import { EspAtModule, type EspCall, type EspConnection } from "./esp-at.ts";
import { FakeDrive } from "./fake-drive.ts";
import { UsbHost } from "./usb-host.ts";

/** The one host that the module knows; it is this machine's loopback. */
export const GATEWAY_HOST = "gateway.test";
const STEP_MS = 20;

export class Desk {
  static readonly STEP_MS = STEP_MS;
  readonly pico: PicoBoard;
  readonly module: EspAtModule;
  readonly computer: Computer;
  /** What the board wrote to UART1. */
  console = "";
  readonly #host: UsbHost;
  readonly #clock = new ManualClock();
  readonly #folder: string;
  readonly #board: PicoBoardOptions["board"];
  #listed: SerialPortInfo[] = [];
  #drive: FakeDrive | undefined;
  #onLost: ((error?: Error) => void) | undefined;
  #sockets = 0;

  constructor(folder: string, options: PicoBoardOptions) {
    this.#folder = folder;
    this.#board = options.board;
    this.pico = new PicoBoard({
      ...options,
      onUart: (uart, bytes) => {
        if (uart === 0) this.module.receive(bytes);
        else this.console += Buffer.from(bytes).toString();
      },
    });
    this.module = new EspAtModule({
      send: (bytes) => this.pico.receiveUart(0, bytes),
      connect: (call) => this.#connect(call),
    });
    this.#host = new UsbHost(this.pico);
    this.#host.onFrame = () => this.module.advance(1);
    this.computer = {
      clock: Object.assign(this.#clock, { wallMs: () => 0 }),
      folders: { mounts: join(folder, "mounts"), roots: [folder] },
      ports: {
        list: async () => this.#listed,
        open: async (name, { baudRate }) => this.#open(name, baudRate),
      },
    };
    this.pico.powerOn();
    this.step();
  }

  /** Lets time pass until the work is done: no faster than the wall's while a real gateway takes part. */
  async during<Result>(work: Promise<Result>): Promise<Result> {
    let isDone = false;
    const done = () => {
      isDone = true;
    };
    work.then(done, done);
    while (!isDone) {
      if (this.#sockets > 0) await setTimeout(STEP_MS);
      else await (this.#clock.waiting.length > 0 ? setImmediate() : setTimeout(1));
      this.step();
      await this.#clock.advance(STEP_MS);
    }
    return work;
  }

  /** Lets STEP_MS pass for the board, and not for the computer's clock. */
  step(): void {
    this.#host.run(STEP_MS);
    if (this.#host.hasDevice) return;
    this.#listed = [];
    this.#end(new Error("The port went away."));
    if (this.pico.usb?.isAttached)
      this.#listed = [{ path: `COM${this.pico.boots}`, ...this.#host.enumerate().info }];
    if (this.pico.state !== "usb-boot") return;
    this.#drive ??= new FakeDrive(join(this.#folder, "RPI-RP2"), this.#board);
    if (!this.#drive.isWritten) return;
    this.pico.flashWrite(this.#drive.take(this.pico.flashImage())?.flash as Uint8Array);
    this.#drive.close();
    this.#drive = undefined;
    this.pico.reset("watchdog");
  }

  #end(error?: Error): void {
    const onLost = this.#onLost;
    this.#onLost = undefined;
    onLost?.(error);
  }

  async #open(name: string, baud: number): Promise<ByteStream> {
    await pathOfPort(name, { list: async () => this.#listed });
    const host = this.#host;
    host.open(baud);
    return {
      write: (bytes) => {
        host.write(bytes);
        return true;
      },
      onData: (listener) => {
        host.onBytes = listener;
        return () => {};
      },
      onDrain: () => () => {},
      onClose: (listener) => {
        this.#onLost = listener;
        return () => {};
      },
      close: () => {
        if (host.hasDevice) host.close();
        this.#end();
      },
    };
  }

  #connect({ type, host, port, psk, onOpen, onData, onClose }: EspCall): EspConnection {
    if (host !== GATEWAY_HOST) throw new Error(`The board calls ${host}.`);
    const socket =
      type === "TCP"
        ? connect(port, "127.0.0.1", onOpen)
        : connectByKey(port, psk).on("secureConnect", onOpen);
    this.#sockets += 1;
    socket.on("data", onData).on("error", () => {});
    socket.on("close", () => {
      this.#sockets -= 1;
      onClose();
    });
    return { write: (bytes) => socket.write(bytes), close: () => socket.destroy() };
  }
}

export function connectByKey(port: number, psk: EspCall["psk"]) {
  return connectTls({
    host: "127.0.0.1",
    port,
    ciphers: "PSK",
    maxVersion: "TLSv1.2",
    pskCallback: () => (psk ? { psk: Buffer.from(psk.key), identity: psk.identity } : null),
    // The key is the server's identity; it has no certificate.
    checkServerIdentity: () => undefined,
  });
}
