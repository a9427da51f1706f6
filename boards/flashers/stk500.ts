/**
 * Flashes an ATmega328P through its Arduino boot loader by STK500 version 1 (Atmel's AVR061), and reads it
 * all back.
 *
 *   ─► command, arguments, END        ◄─ IN_SYNC, answer, OK
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type FlashPort, type FlashProgress, flashFailed, hex } from "./flash-port.ts";

const GET_SYNC = 0x30;
const ENTER_PROGRAMMING = 0x50;
const LEAVE_PROGRAMMING = 0x51;
const LOAD_ADDRESS = 0x55;
const PROGRAM_PAGE = 0x64;
const READ_PAGE = 0x74;
const READ_SIGNATURE = 0x75;
const END = 0x20;
const IN_SYNC = 0x14;
const OK = 0x10;
const SYNCED = Buffer.of(IN_SYNC, OK);

export const AVR_FLASH_BYTES = 32_768;
const PAGE_BYTES = 128;
/** Length, big-endian, and "F" for flash. */
const FLASH_PAGE = [0, PAGE_BYTES, 0x46];
/** ATmega328P, 328 and 328PB. */
const SIGNATURES = ["1e950f", "1e9514", "1e9516"];
/** Optiboot's, then that of ATmegaBOOT on older Nanos and their clones. */
const BAUD_RATES = [115_200, 57_600];

const RESET_MS = 100;
/** Optiboot blinks for 0.4 s before it listens. */
const SYNC_MS = 500;
const SYNC_TRIES = 5;
const ANSWER_MS = 5000;

export interface Stk500Options {
  readonly baudRate?: number | undefined;
  readonly progress: FlashProgress;
}

/** `flash` is all of it, 0xff where the sketch is not. Resolves to the bytes written. Throws FLASH_FAILED. */
export async function flashByStk500(
  port: FlashPort,
  flash: Uint8Array,
  options: Stk500Options,
): Promise<number> {
  const count = Math.ceil((flash.findLastIndex((byte) => byte !== 0xff) + 1) / PAGE_BYTES);
  const pages = Array.from({ length: count }, (_, n) => flash.subarray(n * PAGE_BYTES, (n + 1) * PAGE_BYTES));
  if (count === 0) throw flashFailed("The file holds no program.");
  using loader = new BootLoader(port);
  const baudRate = await loader.connect(options.baudRate === undefined ? BAUD_RATES : [options.baudRate]);
  const room = AVR_FLASH_BYTES - (baudRate === 57_600 ? 2048 : 512);
  if (count * PAGE_BYTES > room)
    throw flashFailed(
      `The sketch takes ${count * PAGE_BYTES} bytes, but the boot loader leaves only ${room}. Use the file that is not "with_bootloader", or make the sketch smaller.`,
    );
  const signature = await loader.signature();
  if (!SIGNATURES.includes(signature))
    throw flashFailed(
      `The chip at ${port.path} is not an ATmega328 (signature ${signature}); flash it with avrdude.`,
    );
  await loader.ask([ENTER_PROGRAMMING]);
  for (const [number, page] of pages.entries()) {
    await loader.seek(number);
    await loader.ask([PROGRAM_PAGE, ...FLASH_PAGE, ...page]);
    options.progress("writing", (number + 1) / count);
  }
  for (const [number, page] of pages.entries()) {
    await loader.seek(number);
    const read = await loader.ask([READ_PAGE, ...FLASH_PAGE], PAGE_BYTES);
    const at = page.findIndex((byte, index) => byte !== read[index]);
    if (at >= 0)
      throw flashFailed(
        `Address ${hex(number * PAGE_BYTES + at)} does not hold what was written. Try again with another cable. If the same address fails, the chip's flash is worn out.`,
      );
    options.progress("verifying", (number + 1) / count);
  }
  await loader.ask([LEAVE_PROGRAMMING]);
  return count * PAGE_BYTES;
}

class BootLoader implements Disposable {
  readonly #stop: () => void;
  readonly #port: FlashPort;
  #received = Buffer.alloc(0);

  constructor(port: FlashPort) {
    this.#port = port;
    this.#stop = port.onData((bytes) => {
      this.#received = Buffer.concat([this.#received, bytes]);
    });
  }

  [Symbol.dispose](): void {
    this.#stop();
  }

  /** Resolves to the rate at which it answered. */
  async connect(baudRates: readonly number[]): Promise<number> {
    for (const baudRate of baudRates) {
      await this.#port.setBaudRate(baudRate);
      for (const level of [false, true]) {
        await this.#port.setLines({ dtr: level, rts: level });
        await sleep(RESET_MS);
      }
      for (let tries = 0; tries < SYNC_TRIES; tries += 1) {
        this.#send([GET_SYNC]);
        // Behind whatever the sketch said last.
        if (await within(SYNC_MS, () => this.#received.subarray(-2).equals(SYNCED))) return baudRate;
      }
    }
    throw flashFailed(
      `No boot loader answers at ${this.#port.path} (${baudRates.join(" or ")} baud). Disconnect pins 0 and 1, and press RESET as the command begins; \`tardi ports\` lists the ports.`,
    );
  }

  async signature(): Promise<string> {
    this.#send([READ_SIGNATURE]);
    // Answers to earlier tries of GET_SYNC may come first.
    const found = () => /^(?:1410)*14(1e.{4})10$/.exec(this.#received.toString("hex"))?.[1];
    await within(ANSWER_MS, () => found() !== undefined);
    return found() ?? "unknown";
  }

  async seek(page: number): Promise<void> {
    const word = (page * PAGE_BYTES) / 2;
    await this.ask([LOAD_ADDRESS, word & 0xff, word >> 8]);
  }

  async ask(command: readonly number[], answerBytes = 0): Promise<Uint8Array> {
    this.#send(command);
    await within(ANSWER_MS, () => this.#received.length >= answerBytes + 2);
    if (this.#received[0] === IN_SYNC && this.#received[answerBytes + 1] === OK)
      return this.#received.subarray(1, -1);
    throw flashFailed(
      `The board at ${this.#port.path} stopped answering, and its sketch may be half written. Its boot loader is unharmed: check the cable, close other programs that use the port, and try again.`,
    );
  }

  #send(command: readonly number[]): void {
    this.#received = Buffer.alloc(0);
    this.#port.write(Uint8Array.of(...command, END));
  }
}

async function within(timeoutMs: number, holds: () => boolean): Promise<boolean> {
  const late = AbortSignal.timeout(timeoutMs);
  while (!holds() && !late.aborted) await sleep(1);
  return holds();
}
