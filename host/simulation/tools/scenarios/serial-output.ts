/** What a scenario has for a serial monitor: the board's records as lines, and what its UART sends. */
import type { SerialDevice } from "../../../../boards/parts/serial-device.ts";
import type { BoardRecord } from "../firmware/test-gateway.ts";

/** Each source is searched by itself: a record must not cut a UART's line in two. */
interface Stream {
  text: string;
  /** Where the last text that was found ends. */
  from: number;
  /** What came since the last call. */
  readonly more: () => string;
}

export class SerialOutput {
  readonly #streams: readonly Stream[];

  constructor(records: readonly BoardRecord[], devices: readonly SerialDevice[]) {
    const uarts = devices.map(({ received }) => {
      const decoder = new TextDecoder();
      return streamOf(received, (bytes) => decoder.decode(Uint8Array.from(bytes), { stream: true }));
    });
    this.#streams = [streamOf(records, (added) => added.map(lineOf).join("")), ...uarts];
  }

  get text(): string {
    return this.#read()
      .map(({ text }) => text)
      .join("");
  }

  /** Whether it has come; it is found once. */
  take(wanted: string): boolean {
    return this.#read().some((stream) => {
      const at = stream.text.indexOf(wanted, stream.from);
      if (at >= 0) stream.from = at + wanted.length;
      return at >= 0;
    });
  }

  #read(): readonly Stream[] {
    for (const stream of this.#streams) stream.text += stream.more();
    return this.#streams;
  }
}

function streamOf<T>(growing: readonly T[], textOf: (added: readonly T[]) => string): Stream {
  let count = 0;
  const more = (): string => {
    const added = growing.slice(count);
    count = growing.length;
    return textOf(added);
  };
  return { text: "", from: 0, more };
}

function lineOf({ type, name, text, value }: BoardRecord): string {
  return `${type === "log" ? text : `${name} ${text ?? value ?? ""}`.trimEnd()}\n`;
}
