/** A serial monitor for one board, without a gateway: it shows what the board says, and sends it commands. */
import { detailedTrapText } from "../../../boards/toolchain/trap-text.ts";
import { errorCodeOf, TardigradeError } from "../../../protocols/error.ts";
import type { Message, Value } from "../../../protocols/messages.generated.ts";
import { ERRORS, LOG_LEVELS, SEVERITIES } from "../../../protocols/table.ts";
import { BoardSession } from "../../develop/board-check/session.ts";
import type { AttachedBoard } from "../../develop/local-board.ts";
import { textOf } from "../../gateway/state/device-error.ts";
import { systemClock } from "../../io/clock.ts";
import { systemRandom } from "../../io/random.ts";
import { note, print } from "../../terminal/output.ts";
import { logLine } from "./log-line.ts";

/** A real board may still be leaving its boot loader. */
const HELLO_MS = 20_000;
/** More digits of a reading are noise. */
const DIGITS = 7;

export class BoardConsole {
  hasTrapped = false;
  readonly #board: AttachedBoard;
  readonly #session: BoardSession;
  #isClosed = false;

  constructor(board: AttachedBoard) {
    this.#board = board;
    this.#session = new BoardSession({
      stream: board.stream,
      clock: systemClock(),
      firstId: systemRandom().u32() >>> 1,
      tellsTime: true,
      onRecord: (message) => this.#show(message),
    });
  }

  /** Keeps the link going until `close()`. Rejects when the board says no hello, or its port is lost. */
  async run(onHello: () => void): Promise<void> {
    const session = this.#session;
    this.#board.powerOn?.((uptimeUs, text) => this.#trapped(uptimeUs, text));
    await session.open(0);
    if (!(await session.until(HELLO_MS, () => this.#isClosed || session.hello !== undefined)))
      throw new TardigradeError(
        "TIMED_OUT",
        `${this.#board.title} sent no hello within ${HELLO_MS / 1000} s. If you use a serial adapter, ` +
          "connect the Pico's GP0 to its RX, GP1 to its TX, and ground to ground.",
      );
    if (!this.#isClosed) onHello();
    await session.until(Number.POSITIVE_INFINITY, () => this.#isClosed);
  }

  /** A typed line: `water seconds=5`. What goes wrong is told, and ends nothing. */
  async command(line: string): Promise<void> {
    const [name, ...pairs] = line.match(/(?:"[^"]*"|\S)+/g) ?? [];
    if (name === undefined) return;
    const { parsePairs } = await import("../fleet/fleet-commands.ts");
    try {
      const { code, result } = await this.#session.command(
        name,
        parsePairs(pairs, false) as Record<string, Value>,
      );
      if (code === 0) return print(`${name}: ${JSON.stringify(result) ?? "done"}`);
      const error = errorCodeOf(code) ?? "ERROR_UNKNOWN";
      const known = this.#session.hello?.commands.map((command) => command.name).join(", ") || "none";
      note(`${name}: ${error} ${error === "COMMAND_UNKNOWN" ? `The app has ${known}.` : ERRORS[error].help}`);
    } catch (error) {
      if (!this.#isClosed) note(`${name}: ${(error as Error).message}`);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#session.close();
  }

  #show(message: Message): void {
    switch (message.kind) {
      case "log":
        return show(message.uptimeUs, LOG_LEVELS[message.level], message.text);
      case "event":
        return show(message.uptimeUs, SEVERITIES[message.severity], `${message.name} ${message.value ?? ""}`);
      case "telemetry":
        for (const { metric, offsetUs, value } of message.readings) {
          const { name = `metric ${metric}`, unit = "" } = this.#session.hello?.metrics[metric] ?? {};
          const shown = Number.isInteger(value) ? value : Number(value.toPrecision(DIGITS));
          show(message.uptimeUs + offsetUs, "reading", `${name} ${shown} ${unit}`);
        }
        return;
      case "error": {
        const { uptimeUs, code, severity, detail = 0 } = message;
        const { image } = this.#board;
        if (code !== ERRORS.APP_TRAP.number)
          show(uptimeUs, SEVERITIES[severity], `${errorCodeOf(code) ?? "ERROR_UNKNOWN"} ${textOf(message)}`);
        else if (image !== undefined) this.#trapped(uptimeUs, detailedTrapText(image, detail));
        return;
      }
      default:
        return;
    }
  }

  #trapped(uptimeUs: number, text: string): void {
    this.hasTrapped = true;
    show(uptimeUs, "critical", `APP_TRAP ${text}`);
  }
}

function show(uptimeUs: number, level: string | undefined, text: string): void {
  print(logLine({ time: (uptimeUs / 1e6).toFixed(3).padStart(9), level: level ?? "info", text }));
}
