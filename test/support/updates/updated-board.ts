/**
 * A virtual board that takes updates, opposite a gateway of few lines. Its flash can be copied, so that a test can cut
 * the power at each write of one step without playing the steps before it again.
 */
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { DataFlash } from "../../../boards/simulators/virtual/data-flash.ts";
import type { BoardImage } from "../../../boards/simulators/virtual/image.ts";
import { VirtualSlots } from "../../../boards/simulators/virtual/slots.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { errorCodeOf } from "../../../protocols/error.ts";
import type { PreparedUpdate } from "../../../protocols/manifest.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import type { Message } from "../../../protocols/messages.generated.ts";
import { PROTOCOL_MINOR, UPDATE_STATES } from "../../../protocols/table.ts";
import { KEY } from "./releases.ts";

const CUTS = ["cut-before", "cut-during", "cut-after"] as const;
const [SECTOR_BYTES, VALUES_BYTES, SLOT_BYTES] = [4096, 65_536, 524_288];

export class UpdatedBoard {
  /** The names that the app has reported with SAVED_VALUE_UNFIT. */
  readonly unfit = new Set<string>();
  readonly received: Message[] = [];
  writes = 0;
  /** The number of the write at which the power fails. */
  cutAt = -1;
  readonly #clock = new SimulatedClock();
  readonly #slots = new VirtualSlots({ key: KEY.publicKey });
  readonly #flash = new DataFlash({ takesUpdates: true, layout: "large" });
  readonly #board: VirtualBoard;
  readonly #firmware: readonly [BoardImage, WebAssembly.Module];
  #count = 0;

  /** It begins without power, and with the flash of `model`. */
  constructor(image: BoardImage, system: WebAssembly.Module, model?: UpdatedBoard) {
    this.#firmware = [image, system];
    if (model !== undefined) {
      this.#slots.record.set(model.#slots.record);
      for (const slot of [0, 1])
        this.#slots.range(slot, 0, SLOT_BYTES).set(model.#slots.range(slot, 0, SLOT_BYTES));
      for (let at = 0; at < VALUES_BYTES; at += SECTOR_BYTES)
        this.#flash.range(0, at, SECTOR_BYTES).set(model.#flash.range(0, at, SECTOR_BYTES));
    }
    const random = seededRandom(3);
    this.#board = new VirtualBoard({
      ...{ id: "unit", system, image, clock: this.#clock, slots: this.#slots, dataFlash: this.#flash },
      ...(model && { journal: model.#board.journal() }),
      random: () => random.u32(),
      analog: () => 0,
      link: { kind: "message", send: (bytes) => this.#take(bytes) },
      onFlashWrite: () => (this.writes++ === this.cutAt ? CUTS[this.cutAt % CUTS.length] : undefined),
    });
  }

  get status() {
    const status = this.received.findLast((message) => message.kind === "updateStatus");
    return (
      status && { ...status, state: UPDATE_STATES[status.state], reason: errorCodeOf(status.failedCode) }
    );
  }

  copy(): UpdatedBoard {
    return new UpdatedBoard(...this.#firmware, this);
  }

  /** Lets time pass, and brings the power back if it has failed. */
  async pass(ms = 200): Promise<void> {
    for (let left = ms; left > 0 || !this.#board.isPowered; left -= 100) {
      if (!this.#board.isPowered) {
        this.#board.powerOn();
        this.#board.setLink(true);
        left = Math.max(left, 200);
      }
      await this.#clock.advance(100);
    }
  }

  async restart(): Promise<void> {
    this.#board.powerCut();
    await this.pass();
  }

  /** Returns the line that the command logs. */
  async command(name: string, args: Record<string, string> = {}): Promise<string | undefined> {
    const before = this.received.length;
    const id = 1000 * this.#clock.monotonicMs() + ++this.#count;
    this.#send({
      kind: "command",
      id,
      name,
      args: Object.entries(args).map(([key, value]) => ({ key, value })),
    });
    await this.#clock.advance(1);
    return this.received.slice(before).findLast((one) => one.kind === "log")?.text;
  }

  /** Sends all but the last bytes of an update. Returns the function that sends those, after which the board restarts. */
  async download({ manifest, image, sequence }: PreparedUpdate): Promise<() => void> {
    const message = { kind: "update", request: 1, sequence } as const;
    this.#send({ ...message, action: 1, bytes: manifest });
    for (let step = 0; step < 1000; step += 1) {
      await this.#clock.advance(100);
      const offset = this.status?.offset ?? 0;
      const chunk = (): void =>
        this.#send({ ...message, action: 2, offset, bytes: image.subarray(offset, offset + 1024) });
      if (this.status?.code) throw new Error(`The board answers ${errorCodeOf(this.status.code)}.`);
      if (offset + 1024 >= image.length) return chunk;
      chunk();
    }
    throw new Error("The download does not end.");
  }

  /** Offers an update, and sends each chunk as a first packed one, until the board wants no more. */
  async sendPacked({ manifest, sequence }: PreparedUpdate, chunkAt: (offset: number) => Uint8Array) {
    const message = { kind: "update", request: 1, sequence } as const;
    this.#send({ ...message, action: 1, bytes: manifest });
    for (let step = 0; step < 20_000; step += 1) {
      await this.#clock.advance(1);
      const { status } = this;
      if (status?.state === "receiving")
        this.#send({ ...message, action: 4, offset: status.offset, bytes: chunkAt(status.offset) });
      else if (status !== undefined && status.state !== "checking")
        return { ...status, refusal: errorCodeOf(status.code) };
    }
    throw new Error("The download does not end.");
  }

  /** Returns a copy of a slot from this offset on, and of the flash behind it. */
  slot(slot: number, from: number): Buffer {
    return Buffer.from(this.#slots.range(slot, from, 2 * SLOT_BYTES - from));
  }

  async update(update: PreparedUpdate, waitMs = 3000): Promise<void> {
    (await this.download(update))();
    await this.pass(waitMs);
  }

  async revert(sequence: number): Promise<void> {
    this.#send({ kind: "update", request: 1, action: 3, sequence });
    await this.pass(500);
  }

  #send(message: Message): void {
    this.#board.receive(encodeMessage(message));
  }

  #take(bytes: Uint8Array): boolean {
    const decoded = decodeMessage(bytes);
    if (!decoded.ok) throw new Error(`The board has sent ${decoded.code}.`);
    const { message } = decoded;
    this.received.push(message);
    const answer = (reply: Message): void => queueMicrotask(() => this.#send(reply));
    if (message.kind === "error" && errorCodeOf(message.code) === "SAVED_VALUE_UNFIT")
      this.unfit.add(message.component);
    if (message.kind === "hello")
      answer({
        kind: "welcome",
        session: message.session,
        code: 0,
        boot: 0,
        seq: 0,
        window: 32,
        wallMs: 0,
        minor: PROTOCOL_MINOR,
      });
    else if ("seq" in message) answer({ kind: "durableAck", boot: message.boot, seq: message.seq });
    return true;
  }
}
