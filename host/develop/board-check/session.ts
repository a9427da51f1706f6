/**
 * A gateway of few lines for one board: the host's side of the link, commands one at a time, and a count of
 * what the line did to the frames. Nothing is stored; what the board says is acknowledged at once, so that it
 * holds nothing back.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { isOfLargeTables, TableReceiver, type WholeHello } from "../../../protocols/large-tables.ts";
import { StreamLink } from "../../../protocols/link.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import type {
  Backlog,
  Command,
  CommandResult,
  Hello,
  Message,
  Shadow,
  Value,
} from "../../../protocols/messages.generated.ts";
import { LIMITS, LOG_LEVELS } from "../../../protocols/table.ts";
import type { ByteStream, Clock } from "../../io/seams.ts";
import { LocalAppData } from "../local-app-data.ts";

/** Longer than any backoff of a hello that was lost. */
const ANSWER_MS = 10_000;
/** How often the link is asked what is due while nothing comes. */
const POLL_MS = 20;
const WINDOW = 32;

/** The board did not answer. */
export class BoardSilent extends Error {}

export interface BoardSessionOptions {
  readonly stream: ByteStream;
  readonly clock: Clock;
  /** A board answers a repeated id from memory: each run begins at another. */
  readonly firstId: number;
  /** Whether the board learns the time of day. */
  readonly tellsTime?: boolean;
  /** The protocol's minor version. A board that is told one also gives up the backlog in its flash. */
  readonly minor?: number | undefined;
  /** Takes each numbered message once; `lines` then stays empty. */
  readonly onRecord?: (message: Message) => void;
  /** Takes each report of the board's settings and states. */
  readonly onReport?: (report: Shadow) => void;
}

export interface LineCounts {
  readonly bytes: number;
  readonly frames: number;
  readonly damaged: number;
  /** Frames sent again to the board after silence. */
  readonly repeated: number;
}

export class BoardSession {
  readonly clock: Clock;
  /** One for each boot that was heard. */
  readonly boots: Hello[] = [];
  /** Texts of the log, in order, each once. */
  readonly lines: string[] = [];
  hello: WholeHello | undefined;
  report: Shadow | undefined;
  readonly appData: LocalAppData;
  #desired: Shadow | undefined;
  /** The uptime of the last message that had one. */
  #uptimeUs = 0;
  #bytes = 0;
  #frames = 0;
  #damaged = 0;
  #repeated = 0;
  readonly #options: BoardSessionOptions;
  readonly #tables = new TableReceiver();
  readonly #link: StreamLink;
  readonly #answers = new Map<number, CommandResult>();
  #nextId: number;
  /**
   * Not answered yet: a new session forgets what the one before had on its way. The board runs an id once.
   */
  #asked: Command | undefined;
  #durable = { boot: 0, seq: 0 };
  #lost: Error | undefined;
  #wake: () => void = () => {};

  constructor(options: BoardSessionOptions) {
    const { stream, clock, firstId } = options;
    this.#options = options;
    this.clock = clock;
    this.#nextId = firstId;
    this.appData = new LocalAppData(clock, (message) => this.#send(message));
    this.#link = new StreamLink({
      send: (bytes) => {
        stream.write(bytes);
        return true;
      },
      deliver: (payload) => this.#take(payload),
      onError: () => {
        this.#damaged += 1;
      },
      onFrame: (ofSession) => {
        this.#frames += 1;
        if (!ofSession) this.#send({ kind: "helloRequest", code: 0 });
      },
      onRetry: (frames) => {
        this.#repeated += frames;
      },
    });
    stream.onData((bytes) => {
      this.#bytes += bytes.length;
      this.#link.receive(bytes, clock.monotonicMs());
      this.#wake();
    });
    stream.onClose((error) => {
      this.#lost = error ?? new TardigradeError("SERIAL_LOST", "The port was closed.");
      this.#wake();
    });
  }

  get counts(): LineCounts {
    return {
      bytes: this.#bytes,
      frames: this.#frames,
      damaged: this.#damaged,
      repeated: this.#repeated,
    };
  }

  /**
   * True as soon as it holds; false when it did not within `ms`. Throws SERIAL_LOST when the port is gone.
   */
  async until(ms: number, holds: () => boolean): Promise<boolean> {
    const endMs = this.clock.monotonicMs() + ms;
    for (;;) {
      if (holds()) return true;
      if (this.#lost !== undefined) throw this.#lost;
      const nowMs = this.clock.monotonicMs();
      if (nowMs >= endMs) return false;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        this.clock.alarm(Math.min(POLL_MS, endMs - nowMs), resolve);
      });
      this.#link.poll(this.clock.monotonicMs());
    }
  }

  /** Until the board has said hello. */
  async open(ms: number): Promise<boolean> {
    this.#send({ kind: "helloRequest", code: 0 });
    return this.until(ms, () => this.hello !== undefined);
  }

  /** Runs a command of the app; throws BoardSilent when no answer comes. */
  async command(
    name: string,
    args: Readonly<Record<string, Value>> = {},
    ms = ANSWER_MS,
  ): Promise<CommandResult> {
    const id = this.#nextId;
    this.#nextId += 1;
    const list: Command["args"] = Object.entries(args).map(([key, value]) => ({ key, value }));
    const command: Command = { kind: "command", id, name, args: list };
    this.#send(command);
    this.#asked = command;
    const isAnswered = await this.until(ms, () => this.#answers.has(id));
    this.#asked = undefined;
    if (!isAnswered) throw new BoardSilent(`no answer to "${name}" within ${Math.round(ms / 1000)} s`);
    return this.#answers.get(id) as CommandResult;
  }

  /** The answer's number; throws BoardSilent for a command that failed. */
  async ask(name: string, args: Readonly<Record<string, number | string>> = {}): Promise<number> {
    const { code, result } = await this.command(name, args);
    if (code !== 0) throw new BoardSilent(`"${name}" failed with code ${code}`);
    return Number(result);
  }

  /** A command that ends its boot has no answer. */
  tell(name: string, args: Readonly<Record<string, number>>): void {
    const list = Object.entries(args).map(([key, value]) => ({ key, value }));
    this.#send({ kind: "command", id: this.#nextId, name, args: list });
    this.#nextId += 1;
  }

  /** Changes a desired value. Like a gateway, the session sends them all again after each hello. */
  desire(key: string, value: Value): void {
    const { version = 0, entries = [] } = this.#desired ?? {};
    const others = entries.filter((entry) => entry.key !== key);
    this.#desired = { kind: "shadow", role: 0, version: version + 1, entries: [...others, { key, value }] };
    this.#sendDesired(this.#desired);
  }

  /** The latest values go first, because only the first message of a version replaces what the app has changed. */
  #sendDesired(desired: Shadow): void {
    for (const rest = [...desired.entries]; rest.length > 0;)
      this.#send({ ...desired, entries: rest.splice(-LIMITS.SHADOW_ENTRIES_MAX) });
  }

  close(): void {
    this.#lost ??= new TardigradeError("SERIAL_LOST", "The port was closed.");
    this.#options.stream.close();
  }

  #send(message: Message): void {
    this.#link.enqueue(encodeMessage(message), this.clock.monotonicMs());
  }

  #take(payload: Uint8Array): void {
    const decoded = decodeMessage(payload);
    if (!decoded.ok) return;
    if (!isOfLargeTables(decoded.message)) return this.#takeWhole(decoded.message);
    const step = this.#tables.take(decoded.message, this.clock.monotonicMs());
    if (step.type === "send") this.#send(step.message);
    else if (step.type === "deliver") this.#takeWhole(step.message);
  }

  #takeWhole(message: Message): void {
    if ("uptimeUs" in message) this.#uptimeUs = message.uptimeUs;
    const refusal = this.appData.take(message);
    if (refusal !== undefined) this.#warn(refusal);
    if (message.kind === "hello") this.#greet(message);
    else if (message.kind === "commandResult") this.#answers.set(message.id, message);
    else if (message.kind === "shadow") this.#takeReport(message);
    else if (message.kind === "backlog") this.#takeBacklog(message);
    else if ("seq" in message && "uptimeUs" in message) this.#sequenced(message);
  }

  #takeReport(report: Shadow): void {
    this.report = report;
    this.#options.onReport?.(report);
  }

  /** Shows a sentence among the lines of the board's log. */
  #warn(text: string): void {
    const { boot, seq } = this.#durable;
    const level = LOG_LEVELS.indexOf("warn");
    this.#options.onRecord?.({ kind: "log", boot, seq, uptimeUs: this.#uptimeUs, level, text });
  }

  #greet(hello: Hello): void {
    if (this.boots.at(-1)?.boot !== hello.boot) this.boots.push(hello);
    this.hello = hello;
    if (this.#durable.boot === 0) this.#durable = { boot: hello.oldestBoot, seq: hello.oldestSeq - 1 };
    const [{ session }, { minor }] = [hello, this.#options];
    const wallMs = this.#options.tellsTime ? this.clock.wallMs() : 0;
    this.#send({
      kind: "welcome",
      session,
      code: 0,
      ...this.#durable,
      window: WINDOW,
      wallMs,
      ...(minor && { minor }),
    });
    if (this.#desired !== undefined) this.#sendDesired(this.#desired);
    if (this.#asked !== undefined) this.#send(this.#asked);
  }

  #takeBacklog({ session, index, message }: Backlog): void {
    const decoded = message && decodeMessage(message);
    if (decoded?.ok) this.#options.onRecord?.(decoded.message);
    this.#send({ kind: "backlog", session, index });
  }

  #sequenced(message: Extract<Message, { readonly seq: number; readonly uptimeUs: number }>): void {
    const { boot, seq } = this.#durable;
    const isNew = message.boot > boot || (message.boot === boot && message.seq > seq);
    if (isNew) {
      this.#durable = { boot: message.boot, seq: message.seq };
      if (this.#options.onRecord) this.#options.onRecord(message);
      else if (message.kind === "log") this.lines.push(message.text);
    }
    this.#send({ kind: "durableAck", ...this.#durable });
  }
}
