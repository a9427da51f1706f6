/**
 * The load generator's client for JetStream: the messages of load-device.ts, each published on its device's
 * subject and counted when the stream's acknowledgement has come.
 */
import { type LoadContent, PacketTape } from "./load-messages.ts";
import { NatsClient, packetOf } from "./nats-client.ts";

export interface NatsDeviceOptions extends LoadContent {
  readonly port: number;
  readonly site: string;
  readonly id: string;
  readonly window: number;
  readonly onDone: () => void;
  readonly onFailed: (error: Error) => void;
}

/** Before site and device. */
export const SUBJECTS = "load";

export class NatsDevice {
  readonly #options: NatsDeviceOptions;
  #tape: PacketTape | undefined;
  #client: NatsClient | undefined;
  #isRunning = false;
  #sent = 0;
  #stored = 0;
  readonly resent = 0;

  constructor(options: NatsDeviceOptions) {
    this.#options = options;
  }

  get checksum(): number {
    return this.#tape?.checksum ?? 0;
  }
  get pubacks(): number {
    return this.#stored;
  }

  async open(): Promise<void> {
    const { port, site, id, onFailed } = this.#options;
    const client = await NatsClient.open(port, onFailed);
    this.#client = client;
    const to = { subject: `${SUBJECTS}.${site}.${id}`, reply: `${client.inbox}.stored` };
    this.#tape = new PacketTape(this.#options, (payload) => packetOf(to, payload));
    client.subscribe(to.reply, (payload) => this.#acknowledged(payload));
    client.afterRead = () => {
      if (this.#isRunning) this.#pump();
    };
  }

  start(): void {
    this.#isRunning = true;
    this.#pump();
  }

  close(): void {
    this.#client?.close();
  }

  #acknowledged(payload: Buffer): void {
    const { messages, onDone, onFailed } = this.#options;
    if (payload.includes('"error"')) return onFailed(new Error(`JetStream refused a message: ${payload}`));
    this.#stored += 1;
    if (this.#stored === messages) onDone();
  }

  #pump(): void {
    const { messages, window } = this.#options;
    const until = Math.min(messages, this.#stored + window);
    if (until <= this.#sent) return;
    if (this.#tape !== undefined) this.#client?.write(this.#tape.slice(this.#sent, until));
    this.#sent = until;
  }
}
