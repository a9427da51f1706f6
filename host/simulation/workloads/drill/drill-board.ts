/** A virtual board that runs firmware/apps/drill at the external broker, and the ways to break it. */
import { Circuit } from "../../../../boards/parts/circuit.ts";
import { Ds18b20 } from "../../../../boards/parts/ds18b20.ts";
import { VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import { deviceTopic } from "../../../../protocols/topic.ts";
import type { SimulatedBroker, SimulatedClient } from "../../machine/broker.ts";
import { SkewedClock } from "../../machine/skewed-clock.ts";
import type { App } from "../../tools/site/devices/board.ts";
import type { Surroundings } from "../../tools/site/surroundings.ts";

/** The length of a compressor's cycle. */
const CYCLE_MS = 40 * 60_000;

export class DrillBoard {
  readonly board: VirtualBoard;
  /** Pausing it freezes the board, whose connection stays open. */
  readonly clock: SkewedClock;
  /** Only the freezer has its probe connected. */
  readonly probe = new Ds18b20({ pin: 22 });
  readonly #client: SimulatedClient;
  /** Returns what the thermometer shows at a true temperature. */
  shows = (celsius: number): number => celsius;
  batteryPercent = 80;
  hasBug = false;

  constructor(site: Surroundings & { externalBroker: SimulatedBroker }, id: string, { system, image }: App) {
    const { clock } = site.world;
    const random = site.random.fork(id);
    const will = { topic: deviceTopic(site.name, id, "availability"), payload: "offline" };
    const client = site.externalBroker.connect({ clientId: id, will });
    const send = (bytes: Uint8Array): boolean => {
      client.publish(deviceTopic(site.name, id, "up"), bytes);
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
      id,
      system,
      image,
      analog,
      clock: this.clock,
      random: random.u32,
      circuit: new Circuit(hasProbe ? [this.probe] : []),
      link: { kind: "message", send },
    });
    const receive = (bytes: Uint8Array): void => this.clock.run(() => this.board.receive(bytes));
    void client.subscribe(deviceTopic(site.name, id, "down"), ({ payload }) => receive(payload));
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
