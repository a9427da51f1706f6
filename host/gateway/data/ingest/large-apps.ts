/** Completes the hellos and reports of apps with large tables, before ingest takes them (protocols/large-tables.ts). */
import { TableReceiver, type WholeHello } from "../../../../protocols/large-tables.ts";
import type { Message, Shadow } from "../../../../protocols/messages.generated.ts";
import type { ErrorCode } from "../../../../protocols/table.ts";
import type { DeviceRequests } from "./device-requests.ts";
import type { IngestOptions } from "./ingest-options.ts";

type Refuse = (code: ErrorCode, device: string, message: string) => void;

export class LargeApps {
  readonly #options: IngestOptions;
  readonly #requests: DeviceRequests;
  readonly #refuse: Refuse;
  /** Beyond the limit for devices, the one that has been silent longest is forgotten, and must greet again. */
  readonly #receivers = new Map<string, TableReceiver>();

  constructor(options: IngestOptions, requests: DeviceRequests, refuse: Refuse) {
    this.#options = options;
    this.#requests = requests;
    this.#refuse = refuse;
  }

  /** Returns the whole message, or undefined if there is none yet. */
  take(device: string, message: Message): WholeHello | Shadow | undefined {
    const step = this.#receiverOf(device).take(message, this.#options.clock.monotonicMs());
    if (step.type === "deliver") return step.message;
    if (step.type === "send") this.#options.send(device, step.message);
    else if (step.type === "needs-hello") this.#requests.helloOfStranger(device);
    else if (step.type === "damaged")
      this.#refuse(
        "MESSAGE_FIELD",
        device,
        `${device} sent tables or values that cannot be read. If its firmware is newer than the gateway, update the gateway.`,
      );
    return undefined;
  }

  #receiverOf(device: string): TableReceiver {
    const receivers = this.#receivers;
    const receiver = receivers.get(device) ?? new TableReceiver();
    receivers.delete(device);
    const [oldest = ""] = receivers.keys();
    if (receivers.size > this.#options.devicesMax) receivers.delete(oldest);
    receivers.set(device, receiver);
    return receiver;
  }
}
