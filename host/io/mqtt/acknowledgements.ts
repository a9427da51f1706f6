/**
 * Reads the answers to publishes out of a connection's bytes, beside the client that parses them all.
 *
 * mqtt-packet 9 stops at a reason code that its table does not have, and loses what follows. mosquitto 2.0
 * sends one: PUBREC with 0x95, packet too large. So the code is taken out of the bytes here, before the
 * client sees them; it has no use for it.
 */
export interface Ack {
  readonly cmd: "puback" | "pubrec" | "pubcomp";
  readonly messageId: number;
  /** 0 in MQTT 3.1.1. */
  readonly reason: number;
}

const COMMANDS: Readonly<Record<number, Ack["cmd"]>> = { 4: "puback", 5: "pubrec", 7: "pubcomp" };
/** Message id and reason code; properties follow. */
const BODY_BYTES = 3;

export class AckReader {
  readonly #onAnswer: (answer: Ack) => void;
  #cmd: Ack["cmd"] | undefined;
  /** header: a packet begins. length: its remaining length. body: what is left of it. */
  #part: "header" | "length" | "body" = "header";
  #left = 0;
  #shift = 0;
  #body: number[] = [];

  constructor(onAnswer: (answer: Ack) => void) {
    this.#onAnswer = onAnswer;
  }

  /** Chunks as they come; reason codes in them become 0. */
  read(chunk: Uint8Array): void {
    let at = 0;
    while (at < chunk.length) {
      const byte = chunk[at] as number;
      if (this.#part === "header") {
        this.#cmd = COMMANDS[byte >> 4];
        [this.#part, this.#left, this.#shift, this.#body] = ["length", 0, 0, []];
        at += 1;
      } else if (this.#part === "length") {
        this.#left += (byte & 0x7f) * 2 ** this.#shift;
        this.#shift += 7;
        at += 1;
        if (byte > 0x7f) continue;
        this.#part = "body";
        if (this.#left === 0) this.#end();
      } else if (this.#cmd !== undefined && this.#body.length < BODY_BYTES) {
        if (this.#body.length === BODY_BYTES - 1) chunk[at] = 0;
        this.#body.push(byte);
        at += 1;
        this.#left -= 1;
        if (this.#left === 0) this.#end();
      } else {
        const skipped = Math.min(this.#left, chunk.length - at);
        at += skipped;
        this.#left -= skipped;
        if (this.#left === 0) this.#end();
      }
    }
  }

  #end(): void {
    this.#part = "header";
    const [high, low, reason = 0] = this.#body;
    if (this.#cmd === undefined || high === undefined || low === undefined) return;
    this.#onAnswer({ cmd: this.#cmd, messageId: high * 256 + low, reason });
  }
}
