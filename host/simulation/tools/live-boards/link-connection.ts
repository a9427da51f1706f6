/** Opens and closes the MQTT link of a running board whenever its radio does. */
import type { LinkedBoard, MqttLink } from "../../../../boards/simulators/virtual/mqtt-link.ts";
import type { Connection } from "../../../../boards/simulators/virtual/radio.ts";

export class LinkConnection implements Connection {
  readonly #link: MqttLink;
  readonly #board: () => LinkedBoard;
  #closing: Promise<void> | undefined;
  #isWanted = false;

  constructor(link: MqttLink, board: () => LinkedBoard) {
    this.#link = link;
    this.#board = board;
  }

  /** A board connects again only when its last connection has ended, or the broker would get its "offline" last. */
  open(): void {
    this.#isWanted = true;
    if (this.#closing === undefined) this.#link.open(this.#board());
  }

  close(): void {
    this.#isWanted = false;
    this.#closing ??= this.#link.close().then(() => {
      this.#closing = undefined;
      if (this.#isWanted) this.open();
    });
  }

  /** Resolves when the last `close()` has ended. */
  async closed(): Promise<void> {
    await this.#closing;
  }
}
