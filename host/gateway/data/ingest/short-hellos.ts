/**
 * Turns a board's short hello back into the messages that it stands for (protocols/short-hello.ts), so that no other part
 * of the gateway knows the short form. The copies are only in memory, and so a restart costs each board one long hello.
 */
import type { Message, ShortHello } from "../../../../protocols/messages.generated.ts";
import { longFormOf, type Opening } from "../../../../protocols/short-hello.ts";
import { ERRORS } from "../../../../protocols/table.ts";

interface Parts {
  readonly send: (device: string, message: Message) => void;
  readonly take: (device: string, message: Message) => void;
}

export const SHORT_HELLO_SINCE = 21;

export class ShortHellos {
  readonly #parts: Parts;
  readonly #last = new Map<string, Opening>();
  /** The boards whose reports are still to be taken. A board would send those after its welcome. */
  readonly #owed = new Set<string>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Keeps a copy of a message, before the gateway acts on it. */
  note(device: string, message: Message): void {
    if (message.kind === "hello") {
      this.forget(device);
      if (message.minor >= SHORT_HELLO_SINCE) this.#last.set(device, { hello: message });
    } else if (message.kind === "shadow" || message.kind === "pinStatus" || message.kind === "updateStatus") {
      const last = this.#last.get(device);
      if (last) this.#last.set(device, { ...last, [message.kind]: message });
    }
  }

  take(device: string, short: ShortHello): void {
    const last = this.#last.get(device);
    const long = last && longFormOf(short, last);
    if (long === undefined)
      return this.#parts.send(device, { kind: "helloRequest", code: ERRORS.SESSION_UNKNOWN.number });
    this.#last.set(device, long);
    this.#owed.add(device);
    this.#parts.take(device, long.hello);
  }

  welcomed(device: string): void {
    if (!this.#owed.delete(device)) return;
    const { updateStatus, shadow, pinStatus } = this.#last.get(device) ?? {};
    for (const report of [updateStatus, shadow, pinStatus]) if (report) this.#parts.take(device, report);
  }

  forget(device: string): void {
    this.#last.delete(device);
    this.#owed.delete(device);
  }
}
