/** The demo's commands, and why some of them get no answer. */
import { isTardigradeError } from "../../../../protocols/error.ts";
import type { BridgeClient } from "../../../client/bridge-client.ts";

export interface CommandCount {
  readonly sent: number;
  readonly acked: number;
  /** The errors that the sender has got for the others, by code. */
  readonly failed: Readonly<Record<string, number>>;
}

export class Commands {
  readonly #devices: readonly string[];
  readonly #count = { sent: 0, acked: 0, failed: {} as Record<string, number> };
  readonly #open = new Set<Promise<unknown>>();

  constructor(devices: readonly string[]) {
    this.#devices = devices;
  }

  /** Sends a command to the next device in turn. */
  send(bridge: BridgeClient): void {
    const count = this.#count;
    const device = this.#devices[count.sent % this.#devices.length] as string;
    count.sent += 1;
    const outcome: Promise<unknown> = bridge
      .request("command", { device, name: "water", args: { seconds: 1 } })
      .then(
        () => {
          count.acked += 1;
        },
        (error: unknown) => {
          const code = isTardigradeError(error) ? error.code : "INTERNAL";
          count.failed[code] = (count.failed[code] ?? 0) + 1;
        },
      )
      .finally(() => this.#open.delete(outcome));
    this.#open.add(outcome);
  }

  /** Waits until each command has its answer or its error. A request times out by itself. */
  async count(): Promise<CommandCount> {
    await Promise.all(this.#open);
    return this.#count;
  }
}
