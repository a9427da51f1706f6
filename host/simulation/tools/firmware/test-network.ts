/** The network between the virtual board of a firmware test and its gateway's broker. */
import type { VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import type { Connection } from "../../../../boards/simulators/virtual/radio.ts";
import { deviceTopic } from "../../../../protocols/topic.ts";
import type { SimulatedBroker, SimulatedClient } from "../../machine/broker.ts";
import type { SimulatedClock } from "../../machine/clock.ts";
import { DEVICE, SITE } from "./target.ts";
import { Traffic } from "./traffic.ts";

const UP = deviceTopic(SITE, DEVICE, "up");
const AVAILABILITY = deviceTopic(SITE, DEVICE, "availability");

export class TestNetwork implements Connection {
  /** Is called after each change of `isConnected`. */
  onChange = (): void => {};
  readonly #client: SimulatedClient;
  readonly #clock: SimulatedClock;
  #board: VirtualBoard | undefined;
  #traffic: Traffic | undefined;
  #isPresent = true;
  #isOpen = false;

  constructor(broker: SimulatedBroker, clock: SimulatedClock) {
    this.#client = broker.connect({ clientId: DEVICE });
    this.#clock = clock;
  }

  get isConnected(): boolean {
    return this.#isPresent && this.#isOpen;
  }

  async attach(board: VirtualBoard): Promise<void> {
    this.#board = board;
    await this.#client.subscribe(deviceTopic(SITE, DEVICE, "down"), ({ payload }) => {
      if (!this.isConnected) return;
      this.#traffic?.received(payload);
      board.receive(payload);
    });
  }

  /** Counts the bytes from now on. Returns the function that ends the count. */
  count(): () => Traffic["totals"] {
    const traffic = new Traffic(this.#clock, this.isConnected);
    this.#traffic = traffic;
    return () => {
      traffic.lost();
      this.#traffic = undefined;
      return traffic.totals;
    };
  }

  send(bytes: Uint8Array): boolean {
    if (!this.isConnected) return false;
    this.#traffic?.sent(bytes);
    this.#client.publish(UP, bytes, { qos: 1 });
    return true;
  }

  open(): void {
    this.#isOpen = true;
    if (this.#isPresent) this.#connected();
  }

  close(): void {
    if (this.isConnected) {
      this.#traffic?.closed();
      this.#announce("offline");
    }
    this.#isOpen = false;
    this.onChange();
  }

  /** Takes the network away, or brings it back. */
  setPresent(isPresent: boolean): void {
    this.#isPresent = isPresent;
    if (this.isConnected) return this.#connected();
    this.#traffic?.lost();
    this.onChange();
    this.#board?.setLink(false);
  }

  #connected(): void {
    this.#traffic?.connected();
    this.#announce("online");
    this.onChange();
    this.#board?.setLink(true);
  }

  #announce(word: string): void {
    const radio = this.#board?.radio;
    if (radio?.hasSlept && radio.hasConnection)
      this.#client.publish(AVAILABILITY, word, { qos: 1, retain: true });
  }
}
