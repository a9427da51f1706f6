/** What a board sent and what it was told, noted at its end of the link: the truth that logs are held to. */
import { FrameReader } from "../../../../protocols/frame.ts";
import { decodeMessage } from "../../../../protocols/message.ts";
import type { Backlog, Shadow } from "../../../../protocols/messages.generated.ts";
import type { DeliveryRecord } from "./delivery-record.ts";

export interface MessageId {
  readonly boot: number;
  readonly seq: number;
}

export class BoardLedger {
  readonly #device: string;
  readonly #onDurable: (message: MessageId) => void;
  readonly #frames = { sent: new FrameReader(), received: new FrameReader() };
  /** Next number of each boot. */
  readonly #numbers = new Map<number, number>();
  /** Readings of each message as first sent, by "boot seq". */
  readonly #sent = new Map<string, number>();
  /** Sent, and neither acknowledged nor given up. */
  #open: MessageId[] = [];
  readonly #durable = new Set<string>();
  /** Messages from the board's flash that this session has not confirmed, by their index. */
  readonly #backlog = new Map<number, MessageId>();
  /** A power cut is reported with all that may be missing, which includes what later comes from flash. */
  readonly #fromFlash = new Set<string>();
  #session = -1;
  #isWelcome = false;
  /** The last that reached it since it started. */
  desired: Shadow | undefined;
  /** Codes of its error records. */
  readonly errors: number[] = [];

  /** `onDurable` is called once for each message that the board is told it may forget. */
  constructor(device: string, onDurable: (message: MessageId) => void) {
    this.#device = device;
    this.#onDurable = onDurable;
  }

  get acknowledgedCount(): number {
    return this.#durable.size;
  }

  /** All that it sent is acknowledged, in a session that is open. */
  get isAcknowledged(): boolean {
    return this.#isWelcome && this.#open.length === 0 && this.#backlog.size === 0;
  }

  sent(bytes: Uint8Array): void {
    const decoded = decodeMessage(bytes);
    if (!decoded.ok) return;
    const { message } = decoded;
    if (message.kind === "hello") {
      this.#session = message.session;
      this.#backlog.clear();
      this.#isWelcome = false;
      this.#closeThrough({ boot: message.oldestBoot, seq: message.oldestSeq - 1 });
    } else if (message.kind === "backlog") this.#sentBacklog(message);
    else if (message.kind === "drop") this.#closeThrough(message);
    else if ("seq" in message && "uptimeUs" in message) {
      const { boot, seq } = message;
      if (this.#sent.has(`${boot} ${seq}`)) return;
      this.#sent.set(`${boot} ${seq}`, message.kind === "telemetry" ? message.readings.length : 0);
      this.#open.push({ boot, seq });
      this.numbered({ boot, seq });
      if (message.kind === "error") this.errors.push(message.code);
    }
  }

  received(bytes: Uint8Array): void {
    const decoded = decodeMessage(bytes);
    if (!decoded.ok) return;
    const { message } = decoded;
    if (message.kind === "shadow") {
      // A board keeps the values that a message leaves out.
      const kept = this.desired?.entries.filter(({ key }) => message.entries.every((one) => one.key !== key));
      this.desired = { ...message, entries: [...(kept ?? []), ...message.entries] };
    }
    if (message.kind === "backlog" && message.session === this.#session) this.#confirmBacklog(message.index);
    if (message.kind === "welcome" && message.code === 0 && message.session === this.#session)
      this.#isWelcome = true;
    else if (message.kind !== "durableAck" || !this.#isWelcome) return;
    for (const told of this.#closeThrough(message)) this.#confirm(told);
  }

  #confirm(message: MessageId): void {
    this.#durable.add(`${message.boot} ${message.seq}`);
    this.#onDurable(message);
  }

  #sentBacklog({ index, message: bytes = new Uint8Array(0) }: Backlog): void {
    const decoded = decodeMessage(bytes);
    if (!decoded.ok || !("seq" in decoded.message) || decoded.message.kind === "drop") return;
    const { message } = decoded;
    const { boot, seq } = message;
    if (!this.#sent.has(`${boot} ${seq}`))
      this.#sent.set(`${boot} ${seq}`, message.kind === "telemetry" ? message.readings.length : 0);
    this.#fromFlash.add(`${boot} ${seq}`);
    this.#backlog.set(index, { boot, seq });
    this.numbered({ boot, seq });
  }

  #confirmBacklog(last: number): void {
    for (const [index, message] of this.#backlog)
      if (index <= last && this.#backlog.delete(index)) this.#confirm(message);
  }

  /** The same for a piece of a serial stream. */
  stream(way: "sent" | "received", bytes: Uint8Array): void {
    this.#frames[way].push(bytes, (result) => {
      if (result.ok) this[way](result.frame.payload);
    });
  }

  /** The board has used this number and those before it, perhaps without sending them. */
  numbered({ boot, seq }: MessageId): void {
    if (boot > 0) this.#numbers.set(boot, Math.max(seq + 1, this.#numbers.get(boot) ?? 0));
  }

  restarted(): void {
    this.#isWelcome = false;
    this.#session = -1;
    this.desired = undefined;
    // The board has forgotten half a frame, which would spoil the next one here alone.
    this.#frames.received = new FrameReader();
  }

  /**
   * Each number that it used stands in the log once, whole, or the log says that it is missing; one that was
   * told durable stands there. Undefined when it is so. Where logs are copied, two gateways may have taken a
   * message, and one may have missed it.
   */
  judge(account: DeliveryRecord, { isCopied }: { readonly isCopied: boolean }): string | undefined {
    for (const [boot, next] of this.#numbers) {
      for (let seq = 1; seq < next; seq += 1) {
        const what = `${this.#device}: message ${seq} of boot ${boot}`;
        const copies = account.copies(boot, seq);
        if (copies.length > 1 && !isCopied) return `${what} is stored ${copies.length} times`;
        if (copies.length === 0 && this.#durable.has(`${boot} ${seq}`))
          return `${what} was acknowledged, and is lost`;
        if (copies.length === 0 && !account.isStated(boot, seq))
          return `${what} is lost, and the loss was not reported`;
        if (
          copies.length === 1 &&
          account.isStated(boot, seq) &&
          !isCopied &&
          !this.#fromFlash.has(`${boot} ${seq}`)
        )
          return `${what} is stored, but was reported as missing`;
        const sent = this.#sent.get(`${boot} ${seq}`);
        const other = copies.find((readings) => readings !== sent);
        if (other !== undefined) return `${what} was sent with ${sent} readings and is stored with ${other}`;
      }
    }
    return undefined;
  }

  #closeThrough(last: MessageId): readonly MessageId[] {
    const isThrough = ({ boot, seq }: MessageId): boolean =>
      boot < last.boot || (boot === last.boot && seq <= last.seq);
    const closed = this.#open.filter(isThrough);
    this.#open = this.#open.filter((message) => !isThrough(message));
    return closed;
  }
}
