/** Your own drivers. This is their base on a serial line. */
import * as sdk from "tardigrade/firmware";
import { Attempts, bufferOf, checked, PartError } from "./attempts.ts";
import { type Turns, turnsOf } from "./turns.ts";

/** The smallest receive buffer that a board has. */
const BUFFER_BYTES = 256;
/** A reader looks again after the time of 16 characters, long before the buffer is full. */
const POLL_BITS = 160;
const LINE_BYTES_MAX = 600;
const ANSWER_LINES_MAX = 32;
const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;

export interface FrameOptions {
  /** How long to wait for the whole frame. */
  readonly timeoutMs: number;
  /** The first bytes of the frame. Whatever comes before them is skipped. */
  readonly header?: readonly number[];
  /** Checks the frame, usually by its checksum. If it fails, the search goes on from the next byte. */
  readonly isValid?: (frame: DataView) => boolean;
}

export interface AskOptions {
  /** Matches the last line of the answer, such as `/^(OK|ERROR)/`. */
  readonly until: RegExp;
  /** How long to wait for the whole answer. */
  readonly timeoutMs: number;
}

/** A part on a serial line. Several parts may share a line, and their attempts then take turns. */
export class UartPart {
  private readonly attempts: Attempts;
  private readonly turns: Turns;

  /** Error records have the `name` and the `detail`, such as the part's address. */
  constructor(
    name: string,
    private readonly uart: sdk.Uart,
    detail = 0,
  ) {
    this.attempts = new Attempts(name, detail);
    this.turns = turnsOf(uart);
  }

  /** Works like `I2cPart.attempt()`. It first discards what was received, such as a late answer. */
  attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined> {
    return this.attempts.run(async () => {
      await this.turns.take();
      try {
        this.discard();
        return await steps();
      } finally {
        this.turns.pass();
      }
    });
  }
  /** Queues up to 256 bytes, and returns at once. */
  write(bytes: readonly number[] | Uint8Array): void {
    checked(this.uart.write(bufferOf(bytes, bytes.length), bytes.length));
  }
  /**
   * Waits for a frame of `count` bytes, including its header. At the timeout, it throws PART_MISSING if the
   * line was silent, and otherwise PART_DATA.
   */
  async read(count: number, options: FrameOptions): Promise<DataView> {
    const bytes = new Uint8Array(count);
    const frame = new DataView(bytes.buffer);
    const untilUs = sdk.exactNow() + options.timeoutMs * 1000;
    let filled = 0;
    let wasSilent = true;
    while (true) {
      // Endless noise must not keep other callbacks from running, so one pass takes one buffer at most.
      for (let skipped = 0; skipped < BUFFER_BYTES; skipped += 1) {
        if (this.uart.skipGarbled()) {
          if (options.isValid === undefined) throw new PartError("PART_DATA");
          wasSilent = false;
        }
        filled += checked(this.uart.read(bytes, filled));
        if (filled < count) break;
        if (isFrame(frame, options)) return frame;
        wasSilent = false;
        bytes.copyWithin(0, 1);
        filled -= 1;
      }
      const isInTime = sdk.exactNow() < untilUs;
      if (!isInTime) throw new PartError(wasSilent && filled === 0 ? "PART_MISSING" : "PART_DATA");
      await sdk.sleep((POLL_BITS * 1000) / this.uart.baud);
    }
  }
  /**
   * Waits for a line of up to 600 bytes, and returns it without its CR or LF. Empty lines are skipped. It throws PART_MISSING if the
   * part is silent until the timeout, and PART_DATA for a line that is garbled, too long or unfinished.
   */
  readLine(options: { readonly timeoutMs: number }): Promise<string> {
    return this.nextLine(sdk.exactNow() + options.timeoutMs * 1000, true);
  }
  /**
   * Sends a command with CR and LF, and returns the lines of the answer, up to the one that matches `until`. An echo of the command is
   * left out. It throws like `readLine()`, and PART_DATA for more than 32 lines.
   * @example const lines = await part.ask("AT+CSQ", { until: /^(OK|ERROR)/, timeoutMs: 1000 });
   */
  async ask(command: string, options: AskOptions): Promise<string[]> {
    const untilUs = sdk.exactNow() + options.timeoutMs * 1000;
    this.write(new TextEncoder().encode(`${command}\r\n`));
    const lines: string[] = [];
    for (let count = 0; count < ANSWER_LINES_MAX; count += 1) {
      const line = await this.nextLine(untilUs, count === 0);
      if (count === 0 && line === command) continue;
      lines.push(line);
      if (options.until.test(line)) return lines;
    }
    throw new PartError("PART_DATA");
  }
  /** Discards what was received and not yet read. */
  discard(): void {
    this.uart.discard();
  }

  /** Reads byte by byte, so that all behind the line stays in the port's buffer. */
  private async nextLine(untilUs: number, wasSilent: boolean): Promise<string> {
    const line = new Uint8Array(LINE_BYTES_MAX);
    const byte = new Uint8Array(1);
    let length = 0;
    while (true) {
      for (let taken = 0; taken < BUFFER_BYTES; taken += 1) {
        if (this.uart.skipGarbled()) throw new PartError("PART_DATA");
        if (checked(this.uart.read(byte)) === 0) break;
        if (byte[0] !== LINE_FEED && byte[0] !== CARRIAGE_RETURN) {
          if (length === LINE_BYTES_MAX) throw new PartError("PART_DATA");
          line[length++] = byte[0];
        } else if (length > 0) return new TextDecoder().decode(line.slice(0, length));
      }
      if (sdk.exactNow() >= untilUs)
        throw new PartError(wasSilent && length === 0 ? "PART_MISSING" : "PART_DATA");
      await sdk.sleep((POLL_BITS * 1000) / this.uart.baud);
    }
  }
}

function isFrame(frame: DataView, { header, isValid }: FrameOptions): boolean {
  if (header?.some((byte, at) => frame.getUint8(at) !== byte)) return false;
  return isValid === undefined || isValid(frame);
}
