/** Prints what one board sends, and turns typed lines into its commands. */
import { errorCodeOf } from "../../../protocols/error.ts";
import type { Message, Shadow, Value } from "../../../protocols/messages.generated.ts";
import { ERRORS, LOG_LEVELS, PROTOCOL_MINOR, SEVERITIES } from "../../../protocols/table.ts";
import { BoardMonitor } from "../../develop/board-monitor.ts";
import type { AttachedBoard } from "../../develop/local-board.ts";
import { textOf } from "../../gateway/data/state/device-error.ts";
import { note, print } from "../../terminal/output.ts";
import { logLine } from "./log-line.ts";

/** More digits of a reading are noise. */
const DIGITS = 7;
const PROBLEM_LEVELS = /^(warn|warning|error|critical|fatal)$/;

interface CommandOutcome {
  readonly isDone: boolean;
  readonly text: string;
}

/** The place of a board in its group. */
interface Member {
  readonly group: string;
  readonly number: number;
}

export class BoardConsole {
  readonly monitor: BoardMonitor;
  lastTrap: string | undefined;
  /** The last warning or error, other than a trap and the stop of the app. */
  lastProblem: string | undefined;
  readonly #onLine: ((line: string) => void) | undefined;
  readonly #prefix: string;
  #role: Value | undefined;

  /** Each line of a `member` begins with its number, and a change of its role is a line too. */
  constructor(board: AttachedBoard, onLine?: (line: string) => void, member?: Member) {
    this.#onLine = onLine;
    this.#prefix = member === undefined ? "" : `board ${member.number}  `;
    // A real board is told no version, because it would otherwise hand over the backlog that is for its gateway.
    const minor = (onLine ?? board.powerOn) && PROTOCOL_MINOR;
    this.monitor = new BoardMonitor(
      board,
      {
        onRecord: (message) => this.#show(message),
        onTrap: (uptimeUs, text) => this.#print(uptimeUs, "critical", `APP_TRAP ${text}`),
        onReport: (report) => member && this.#showRole(member, report),
      },
      minor,
    );
  }

  /** A typed line: `water seconds=5`. What goes wrong is told, and ends nothing. */
  async command(line: string): Promise<CommandOutcome | undefined> {
    const [name, ...pairs] = line.match(/(?:"[^"]*"|\S)+/g) ?? [];
    if (name === undefined) return undefined;
    const { parsePairs } = await import("../site/site-commands.ts");
    const say = (isDone: boolean, text: string): CommandOutcome => {
      (isDone ? print : note)(this.#prefix + text);
      this.#onLine?.(this.#prefix + text);
      return { isDone, text };
    };
    try {
      const { code, result } = await this.monitor.session.command(
        name,
        parsePairs(pairs, false) as Record<string, Value>,
      );
      if (code === 0) return say(true, `${name}: ${JSON.stringify(result) ?? "done"}`);
      const error = errorCodeOf(code) ?? "ERROR_UNKNOWN";
      const known = this.monitor.session.hello?.commands.map((command) => command.name).join(", ") || "none";
      return say(
        false,
        `${name}: ${error} ${error === "COMMAND_UNKNOWN" ? `The app has ${known}.` : ERRORS[error].help}`,
      );
    } catch (error) {
      return this.monitor.isClosed ? undefined : say(false, `${name}: ${(error as Error).message}`);
    }
  }

  #show(message: Message): void {
    switch (message.kind) {
      case "log":
        return this.#print(message.uptimeUs, LOG_LEVELS[message.level], message.text);
      case "event":
        return this.#print(
          message.uptimeUs,
          SEVERITIES[message.severity],
          `${message.name} ${message.value ?? ""}`,
        );
      case "telemetry":
        for (const { metric, offsetUs, value } of message.readings) {
          const { name = `metric ${metric}`, unit = "" } = this.monitor.session.hello?.metrics[metric] ?? {};
          const shown = Number.isInteger(value) ? value : Number(value.toPrecision(DIGITS));
          this.#print(message.uptimeUs + offsetUs, "reading", `${name} ${shown} ${unit}`);
        }
        return;
      case "error": {
        const { uptimeUs, code, severity } = message;
        return this.#print(
          uptimeUs,
          SEVERITIES[severity],
          `${errorCodeOf(code) ?? "ERROR_UNKNOWN"} ${textOf(message)}`,
        );
      }
      default:
        return;
    }
  }

  #showRole({ group }: Member, { entries }: Shadow): void {
    const role = entries.find(({ key }) => key === group)?.value;
    if (role === undefined || role === this.#role) return;
    this.#role = role;
    // A report has no time.
    this.#print(undefined, "role", String(role));
  }

  #print(uptimeUs: number | undefined, level: string | undefined, text: string): void {
    const time = uptimeUs === undefined ? "" : (uptimeUs / 1e6).toFixed(3);
    const line = { time: time.padStart(9), level: level ?? "info", text };
    if (text.startsWith("APP_TRAP "))
      this.lastTrap = `${text.slice("APP_TRAP ".length)} (${time} s after boot)`;
    else if (PROBLEM_LEVELS.test(line.level) && !text.startsWith("APP_ISOLATED "))
      this.lastProblem = `${text.trimEnd()} (${time} s after boot)`;
    print(this.#prefix + logLine(line));
    this.#onLine?.(`${this.#prefix}${line.time} ${line.level} ${text}`);
  }
}
