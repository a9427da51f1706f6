/** A virtual board with the shipped firmware and firmware/apps/drill, and what can be done to it. */
import { type BoardImage, VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { deviceTopic } from "../../../protocols/topic.ts";
import type { Clock, Random } from "../../io/seams.ts";
import type { SimulatedBroker, SimulatedClient } from "../broker.ts";
import { SkewedClock } from "../skewed-clock.ts";

export const DRILL_SITE = "drill";
/** A compressor's cycle. */
const CYCLE_MS = 40 * 60_000;

export interface DrillBoardParts {
  readonly system: WebAssembly.Module;
  readonly image: BoardImage;
  readonly clock: Clock;
  readonly random: Random;
  readonly broker: SimulatedBroker;
}

export class DrillBoard {
  readonly board: VirtualBoard;
  /** Paused, the board is frozen while its connection stands. */
  readonly clock: SkewedClock;
  readonly #client: SimulatedClient;
  /** What the thermometer shows, of what is true. */
  shows = (celsius: number): number => celsius;
  batteryPercent = 80;
  hasBug = false;

  constructor(id: string, { system, image, clock, random, broker }: DrillBoardParts) {
    const will = { topic: deviceTopic(DRILL_SITE, id, "availability"), payload: "offline" };
    const client = broker.connect({ clientId: id, will });
    const send = (bytes: Uint8Array): boolean => {
      client.publish(deviceTopic(DRILL_SITE, id, "up"), bytes);
      return true;
    };
    const analog = (channel: number): number => {
      if (channel > 0) return channel === 1 ? this.batteryPercent / 100 : Number(this.hasBug);
      const celsius = 4 + Math.sin((2 * Math.PI * clock.monotonicMs()) / CYCLE_MS) + 0.4 * random.unit();
      return (this.shows(celsius) + 127) / 254;
    };
    this.#client = client;
    this.clock = new SkewedClock(clock);
    this.board = new VirtualBoard({
      ...{ id, system, image, analog, clock: this.clock, random: () => random.u32() },
      link: { kind: "message", send },
    });
    const receive = (bytes: Uint8Array): void => this.clock.run(() => this.board.receive(bytes));
    void client.subscribe(deviceTopic(DRILL_SITE, id, "down"), ({ payload }) => receive(payload));
    this.setPower(true);
  }

  setPower(isOn: boolean): void {
    if (isOn) this.board.powerOn();
    else this.board.powerCut();
    this.setNetwork(isOn);
  }

  setNetwork(isUp: boolean): void {
    this.#client.setUp(isUp);
    this.board.setLink(isUp);
  }
}
