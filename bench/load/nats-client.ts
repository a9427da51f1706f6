/**
 * A client of NATS as lean as our load generator's, so that what is compared is the servers: its text
 * protocol on one connection of Node, and the API of JetStream, which is requests on subjects that begin with
 * $JS.API.
 *
 *   MSG subject sid [reply] bytes\r\n payload \r\n
 */
import { connect, type Socket } from "node:net";
import { systemClock } from "../../host/io/clock.ts";

const ANSWER_MS = 2_000;
const NEWLINE = 10;
/** Servers take no payload above 1 MiB by default. */
const PACKET_BYTES_MAX = 2 * 1024 * 1024;

export type OnMessage = (payload: Buffer, subject: string) => void;

let clients = 0;

export class NatsClient {
  /** Subjects below it are this client's own. */
  readonly inbox: string;
  /** Called when all that came at once was handed on. */
  afterRead: () => void = () => undefined;
  readonly #socket: Socket;
  readonly #listeners: OnMessage[] = [];
  readonly #answers = new Map<string, (payload: Buffer) => void>();
  readonly #onFailed: (error: Error) => void;
  #rest: Buffer = Buffer.alloc(0);
  #requests = 0;

  private constructor(socket: Socket, onFailed: (error: Error) => void) {
    this.#socket = socket;
    this.#onFailed = onFailed;
    clients += 1;
    this.inbox = `_INBOX.${process.pid}-${clients}`;
    this.subscribe(`${this.inbox}.api.*`, (payload, subject) => {
      this.#answers.get(subject)?.(payload);
      this.#answers.delete(subject);
    });
  }

  static open(port: number, onFailed: (error: Error) => void): Promise<NatsClient> {
    return new Promise((resolve, reject) => {
      const socket = connect({ port, host: "127.0.0.1", noDelay: true });
      socket.once("error", reject);
      socket.once("connect", () => {
        socket.on("error", onFailed);
        socket.write('CONNECT {"verbose":false,"pedantic":false,"lang":"bench","version":"1"}\r\n');
        const client = new NatsClient(socket, onFailed);
        socket.on("data", (bytes: Buffer) => client.#receive(bytes));
        resolve(client);
      });
    });
  }

  subscribe(subject: string, onMessage: OnMessage): void {
    this.#listeners.push(onMessage);
    this.write(`SUB ${subject} ${this.#listeners.length}\r\n`);
  }

  write(bytes: Buffer | string): void {
    this.#socket.write(bytes);
  }

  /** Of JetStream, such as STREAM.INFO.name. Rejects with what it refuses, and when nobody answers. */
  async ask<T extends object>(what: string, request: object = {}): Promise<T> {
    this.#requests += 1;
    const inbox = `${this.inbox}.api.${this.#requests}`;
    const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
    this.#answers.set(inbox, resolve);
    const cancel = systemClock().alarm(ANSWER_MS, () =>
      reject(new Error(`JetStream says nothing to ${what}.`)),
    );
    try {
      this.write(
        packetOf({ subject: `$JS.API.${what}`, reply: inbox }, Buffer.from(JSON.stringify(request))),
      );
      const answer = JSON.parse((await promise).toString()) as T & { readonly error?: object };
      if (answer.error !== undefined)
        throw new Error(`JetStream refuses ${what}: ${JSON.stringify(answer.error)}`);
      return answer;
    } finally {
      cancel();
      this.#answers.delete(inbox);
    }
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(chunk: Buffer): void {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    let at = 0;
    for (;;) {
      const end = bytes.indexOf(NEWLINE, at);
      if (end < 0) break;
      const line = bytes.toString("latin1", at, end - 1);
      let next = end + 1;
      if (line.startsWith("MSG ")) {
        const words = line.split(" ");
        next += Number(words.at(-1)) + 2;
        if (next > bytes.length) break;
        this.#listeners[Number(words[2]) - 1]?.(bytes.subarray(end + 1, next - 2), words[1] as string);
      } else if (line === "PING") this.write("PONG\r\n");
      else if (line.startsWith("-ERR")) this.#onFailed(new Error(`The NATS server says ${line}.`));
      at = next;
    }
    this.#rest = bytes.subarray(at);
    if (this.#rest.length > PACKET_BYTES_MAX)
      this.#onFailed(new Error("The NATS server sends something else than its protocol."));
    this.afterRead();
  }
}

export function packetOf(
  to: { readonly subject: string; readonly reply: string },
  payload: Uint8Array,
): Buffer {
  const head = `PUB ${to.subject} ${to.reply} ${payload.length}\r\n`;
  return Buffer.concat([Buffer.from(head), payload, Buffer.from("\r\n")]);
}
