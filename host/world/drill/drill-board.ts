/** A virtual board with the shipped firmware and firmware/apps/drill, and what can be done to it. */
import { Circuit } from "../../../boards/parts/circuit.ts";
import { Ds18b20 } from "../../../boards/parts/ds18b20.ts";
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
  /** Only the freezer has its probe connected. */
  readonly probe = new Ds18b20({ pin: 22 });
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
    const hasProbe = id === "freezer";
    const analog = (channel: number): number => {
      if (channel === 1) return this.batteryPercent / 100;
      if (channel === 2) return this.hasBug ? 1 : Number(hasProbe) / 4;
      const celsius = 4 + Math.sin((2 * Math.PI * clock.monotonicMs()) / CYCLE_MS) + 0.4 * random.unit();
      return (this.shows(celsius) + 127) / 254;
    };
    this.#client = client;
    this.clock = new SkewedClock(clock);
    this.board = new VirtualBoard({
      ...{ id, system, image, analog, clock: this.clock, random: () => random.u32() },
      circuit: new Circuit(hasProbe ? [this.probe] : []),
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
