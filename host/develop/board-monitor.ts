/** Keeps a link to one board without a gateway, receives its records, and sends it commands. */
import { ReportedFailure } from "../../boards/toolchain/debug/reported-failure.ts";
import { detailedTrapText } from "../../boards/toolchain/debug/trap-text.ts";
import { errorCodeOf, TardigradeError } from "../../protocols/error.ts";
import type { Message, Shadow } from "../../protocols/messages.generated.ts";
import { ERRORS, type ErrorCode } from "../../protocols/table.ts";
import { textOf } from "../gateway/data/state/device-error.ts";
import { systemClock } from "../io/clock.ts";
import { systemRandom } from "../io/random.ts";
import { BoardSession } from "./board-check/session.ts";
import type { AttachedBoard } from "./local-board.ts";

/** A real board may still be leaving its boot loader. */
const HELLO_MS = 20_000;

export interface BoardListener {
  onRecord(message: Message): void;
  onTrap(uptimeUs: number, text: string): void;
  onReport?(report: Shadow): void;
}

export class BoardMonitor {
  hasTrapped = false;
  isClosed = false;
  readonly session: BoardSession;
  readonly #board: AttachedBoard;
  readonly #listener: BoardListener;
  readonly #reported = new ReportedFailure();
  /** When the board has last reported that it has stopped its app. */
  #isolation: { readonly boot: number; readonly uptimeUs: number } | undefined;

  constructor(board: AttachedBoard, listener: BoardListener, minor?: number) {
    this.#board = board;
    this.#listener = listener;
    this.session = new BoardSession({
      stream: board.stream,
      clock: systemClock(),
      firstId: systemRandom().u32() >>> 1,
      minor,
      tellsTime: true,
      onRecord: (message) => this.#receive(message),
      onReport: (report) => listener.onReport?.(report),
    });
  }

  /** Why the app is stopped, or undefined while it runs. A board sends a new hello when it starts a stopped app. */
  get stoppedBy(): ErrorCode | undefined {
    const [{ hello }, isolation] = [this.session, this.#isolation];
    if (hello === undefined) return undefined;
    if (isolation?.boot === hello.boot && isolation.uptimeUs > hello.uptimeUs) return "APP_ISOLATED";
    return hello.stopped ? (errorCodeOf(hello.stopped) ?? "ERROR_UNKNOWN") : undefined;
  }

  /** Keeps the link going until `close()`. Rejects when the board says no hello, or its port is lost. */
  async run(onHello: () => void): Promise<void> {
    const session = this.session;
    this.#board.powerOn?.((uptimeUs, text) => this.#trapped(uptimeUs, text));
    await session.open(0);
    if (!(await session.until(HELLO_MS, () => this.isClosed || session.hello !== undefined)))
      throw new TardigradeError(
        "TIMED_OUT",
        `${this.#board.title} sent no hello within ${HELLO_MS / 1000} s. If you use a serial adapter, ` +
          "connect the Pico's GP0 to its RX, GP1 to its TX, and ground to ground.",
      );
    if (!this.isClosed) onHello();
    await session.until(Number.POSITIVE_INFINITY, () => this.isClosed);
  }

  close(): void {
    this.isClosed = true;
    this.session.close();
  }

  #receive(message: Message): void {
    const { image } = this.#board;
    if (message.kind === "log") this.#reported.note("log", message.text);
    if (message.kind === "error") this.#reported.note(errorCodeOf(message.code) ?? "", textOf(message));
    if (message.kind === "error" && message.code === ERRORS.APP_ISOLATED.number) this.#isolation = message;
    if (message.kind !== "error" || message.code !== ERRORS.APP_TRAP.number) this.#listener.onRecord(message);
    else if (image !== undefined)
      this.#trapped(message.uptimeUs, detailedTrapText(image, message.detail ?? 0, this.#reported.take()));
  }

  #trapped(uptimeUs: number, text: string): void {
    this.hasTrapped = true;
    this.#listener.onTrap(uptimeUs, text);
  }
}
