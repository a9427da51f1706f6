/**
 * Idempotency keys let a caller repeat a request and get one command, whatever became of the answer. A key stands for
 * a command's id, the boot that may have begun it, and its answer as soon as there is one.
 *
 * Each change is a record of the log, which is on disk before the command is sent. The state has the newest record of
 * each key in a ring of KEYS_MAX. A new key takes the place of the oldest, so nothing grows or has to be deleted.
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Clock } from "../../../io/seams.ts";
import type { CommandView } from "../../../model/service/commands.ts";
import { KEYS_MAX, type KeptCommand, type KeyedCommand } from "../../data/state/kept-commands.ts";

export const KEY_AGE_MS = 24 * 3_600_000;
/** 1 to 128 printable characters of ASCII, which is what an HTTP header takes. */
const KEY_PATTERN = /^[ -~]{1,128}$/;

type Request = Pick<KeyedCommand, "device" | "key" | "name" | "args">;

interface Held {
  command: KeptCommand;
  /** It is monotonic. */
  readonly untilMs: number;
  /** A caller that repeats the request meanwhile waits for the same answer. */
  underWay: Promise<CommandView> | undefined;
}

export class CommandKeys {
  readonly #clock: Clock;
  readonly #append: (command: KeptCommand) => number;
  /** By device and key, the oldest first. */
  readonly #held = new Map<string, Held>();
  #nextNumber = 0;

  /** `kept` has the oldest first. `append` writes a record to the log and returns its offset, or throws QUEUE_FULL. */
  constructor(clock: Clock, kept: readonly KeptCommand[], append: (command: KeptCommand) => number) {
    this.#clock = clock;
    this.#append = append;
    for (const command of kept) {
      // The copy of a key's earlier use may have arrived after its later one.
      const held = this.#held.get(nameOf(command.device, command.key));
      if (command.askedMs >= (held?.command.askedMs ?? 0)) this.#hold(command);
    }
  }

  /** Throws REQUEST_INVALID for a malformed key, and IDEMPOTENCY_KEY_REUSED if it stands for another request. */
  find({ device, key, name, args }: Request): Held | undefined {
    if (!KEY_PATTERN.test(key)) {
      const message = "An idempotency key must have 1 to 128 printable ASCII characters.";
      throw new TardigradeError("REQUEST_INVALID", message, { context: { component: "commands", device } });
    }
    const held = this.#held.get(nameOf(device, key));
    if (held === undefined) return undefined;
    if (held.underWay === undefined && held.untilMs <= this.#clock.monotonicMs()) {
      this.#held.delete(nameOf(device, key));
      return undefined;
    }
    if (held.command.name === name && held.command.args === args) return held;
    const message = `The idempotency key "${key}" was already used for a different command to ${device}; use a new key.`;
    throw new TardigradeError("IDEMPOTENCY_KEY_REUSED", message, {
      context: { component: "commands", device, id: held.command.id },
    });
  }

  /** Writes what is known of it now to the log, and returns the record's offset. Throws QUEUE_FULL. */
  keep(command: KeyedCommand): number {
    const held = this.#held.get(nameOf(command.device, command.key));
    if (held !== undefined) {
      const next = { ...held.command, ...command };
      const offset = this.#append(next);
      held.command = next;
      return offset;
    }
    const [oldest] = this.#held;
    const isFull = this.#held.size >= KEYS_MAX;
    if (isFull && oldest?.[1].underWay !== undefined)
      throw new TardigradeError(
        "QUEUE_FULL",
        `${KEYS_MAX} commands with an idempotency key are already in progress; wait for one to finish.`,
      );
    const made = { ...command, number: this.#nextNumber, askedMs: this.#clock.wallMs() };
    const offset = this.#append(made);
    if (isFull && oldest !== undefined) this.#held.delete(oldest[0]);
    this.#hold(made);
    return offset;
  }

  /** Takes another node's record, so that the key still counts when its device comes to this node. */
  takeCopy(command: KeptCommand): void {
    const held = this.#held.get(nameOf(command.device, command.key));
    if (held?.command.id === command.id) held.command = { ...held.command, ...command };
    else if (held?.underWay === undefined && command.askedMs >= (held?.command.askedMs ?? 0))
      this.#hold(command);
    if (this.#held.size <= KEYS_MAX) return;
    const [oldest = ""] = this.#held.entries().find(([, one]) => one.underWay === undefined) ?? [];
    this.#held.delete(oldest);
  }

  /** Until the command has ended, find() returns its promise too. */
  follow({ device, key }: Request, underWay: Promise<CommandView>): void {
    const held = this.#held.get(nameOf(device, key));
    if (held === undefined) return;
    held.underWay = underWay;
    const end = (): void => {
      held.underWay = undefined;
    };
    underWay.then(end, end);
  }

  /** Returns the command with that id, unless it has an answer. */
  unanswered(device: string, id: number): KeptCommand | undefined {
    for (const { command } of this.#held.values())
      if (command.id === id && command.device === device && command.answer === undefined) return command;
    return undefined;
  }

  #hold(command: KeptCommand): void {
    const ageMs = Math.max(0, this.#clock.wallMs() - command.askedMs);
    // The key of a command that waits for a sleeper ages from the end of that wait.
    const waitMs = Math.max(0, (command.expiresMs ?? 0) - command.askedMs);
    this.#nextNumber = Math.max(this.#nextNumber, command.number + 1);
    const name = nameOf(command.device, command.key);
    this.#held.delete(name);
    const untilMs = this.#clock.monotonicMs() + KEY_AGE_MS + waitMs - ageMs;
    this.#held.set(name, { command, untilMs, underWay: undefined });
  }
}

/** No device's id has a space. */
function nameOf(device: string, key: string): string {
  return `${device} ${key}`;
}
