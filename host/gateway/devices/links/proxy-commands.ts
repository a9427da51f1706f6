/** Runs the commands of a third-party device at most once each, and answers them as firmware does. */
import { isTardigradeError } from "../../../../protocols/error.ts";
import type { Command, Message, Value } from "../../../../protocols/messages.generated.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { problemOf } from "../../../model/outside-values.ts";
import type { ProxyHandlers } from "./proxy-port.ts";

/** Commands whose answer is remembered: the gateway repeats until it is answered. */
const ANSWERS_MAX = 16;

interface Begun {
  readonly uptimeUs: number;
  /** Absent while it is under way. */
  answer?: Message;
  /** Why it failed. */
  failure?: string;
}

export interface ProxyCommandsParts {
  readonly boot: number;
  readonly handlers: ProxyHandlers;
  readonly uptimeUs: () => number;
  readonly answer: (message: Message) => void;
}

export class ProxyCommands {
  readonly #parts: ProxyCommandsParts;
  /** By id, the oldest first. */
  readonly #begun = new Map<number, Begun>();
  /** When the newest command was begun that is forgotten. */
  #forgottenUs = 0;

  constructor(parts: ProxyCommandsParts) {
    this.#parts = parts;
  }

  failureOf(commandId: number): string | undefined {
    return this.#begun.get(commandId)?.failure;
  }

  run(command: Command): void {
    const { id, name, boot = this.#parts.boot, untilUs = Number.POSITIVE_INFINITY, sinceUs = 0 } = command;
    const known = this.#begun.get(id);
    if (known !== undefined) {
      if (known.answer !== undefined) this.#parts.answer(known.answer);
      return;
    }
    const uptimeUs = this.#parts.uptimeUs();
    // As firmware does (firmware/system/commands.ts).
    if (boot !== this.#parts.boot || uptimeUs > untilUs) {
      const code = ERRORS.COMMAND_EXPIRED.number;
      return this.#parts.answer({ kind: "commandResult", id, code, result: uptimeUs });
    }
    if (sinceUs > 0 && sinceUs <= this.#forgottenUs) {
      return this.#parts.answer({ kind: "commandResult", id, code: ERRORS.COMMAND_OUTCOME_UNKNOWN.number });
    }
    this.#begun.set(id, { uptimeUs });
    const [oldest] = this.#begun;
    if (this.#begun.size > ANSWERS_MAX && oldest !== undefined) {
      this.#begun.delete(oldest[0]);
      this.#forgottenUs = oldest[1].uptimeUs;
    }
    const args = Object.fromEntries(command.args.map(({ key, value }) => [key, value]));
    this.#parts.handlers.onCommand(name, args, (untilUs - uptimeUs) / 1000).then(
      (result) => this.#answered(id, 0, result),
      (error: unknown) => {
        const code = isTardigradeError(error) ? error.code : "COMMAND_FAILED";
        const begun = this.#begun.get(id);
        if (begun !== undefined && isTardigradeError(error)) begun.failure = error.message;
        this.#answered(id, ERRORS[code].number, undefined);
      },
    );
  }

  #answered(id: number, code: number, result: Value | undefined): void {
    const told = result === undefined || problemOf("result", result) !== undefined ? {} : { result };
    const answer: Message = { kind: "commandResult", id, code, ...told };
    const begun = this.#begun.get(id);
    if (begun !== undefined) begun.answer = answer;
    this.#parts.answer(answer);
  }
}
