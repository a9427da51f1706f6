/** What every simulated device has: a power supply, and a way to the site's nodes. */
import { TardigradeError } from "../../../../../protocols/error.ts";
import { heartbeatClock } from "../../../../io/heartbeat-clock.ts";
import type { ByteStream, Clock } from "../../../../io/seams.ts";
import type { SeededRandom } from "../../../machine/random.ts";
import type { DeviceOptions, SiteDevice } from "../device-types.ts";
import { ProcessClock } from "../heartbeats.ts";
import { Sockets } from "../network.ts";
import { MQTT_PORT } from "../settings.ts";
import { Outage, type Surroundings } from "../surroundings.ts";

export const DEVICE_OPTIONS = { hasBattery: "boolean", nodes: "any", onPower: "function" } as const;

/** A device's network from one power-on to the next power cut. */
export interface Radio {
  /** The clock of its keep-alive. */
  readonly clock: Clock;
  /** This clock also runs at full speed while heartbeats are sparse. */
  readonly exactClock: Clock;
  dial(address: string): Promise<ByteStream>;
}

type Endpoint = Pick<Surroundings["nodes"][number], "address" | "isRunning">;

export abstract class Device implements SiteDevice {
  readonly id: string;
  readonly hasBattery: boolean;
  readonly unpowered = new Outage(() => this.#followPower());
  readonly offline = new Outage((isOffline) => this.networkChanged?.(isOffline));
  /** The nodes that it tries, in order. */
  readonly nodes: Surroundings["nodes"];
  /** The external broker, or else its nodes. */
  protected readonly brokers: readonly Endpoint[];
  protected readonly site: Surroundings;
  protected readonly random: SeededRandom;
  /** The device believes that it is connected. */
  protected isLinked = false;
  readonly #onPower: DeviceOptions["onPower"];
  #dialled: Endpoint | undefined;
  #isInstalled = false;
  #cutPower: (() => void) | undefined;
  #isPeerAlive = (): boolean => true;

  constructor(site: Surroundings, id: string, { hasBattery = false, nodes, onPower }: DeviceOptions) {
    this.site = site;
    this.id = id;
    this.hasBattery = hasBattery;
    this.#onPower = onPower;
    this.random = site.random.fork(`device ${id}`);
    const first = this.random.below(site.nodes.length);
    const wanted = nodes ?? [...site.nodes.slice(first), ...site.nodes.slice(0, first)];
    this.nodes = wanted.flatMap(({ name }) => site.nodes.filter((node) => node.name === name));
    if (this.nodes.length < Math.max(wanted.length, 1))
      throw new TardigradeError("ARGUMENT", `The nodes of ${id} must be one or more of site.nodes.`);
    this.brokers = site.broker ? [site.broker] : this.nodes;
  }

  /** The node that it has dialled last. */
  get node(): Surroundings["nodes"][number] | undefined {
    return this.nodes.find((node) => node === this.#dialled);
  }

  get hasPower(): boolean {
    return this.#cutPower !== undefined;
  }

  get isConnected(): boolean {
    const { broker, nodes } = this.site;
    if (!this.isLinked || !this.#isPeerAlive()) return false;
    if (this.#dialled === undefined) return this.#reaches(this.nodes);
    const isPassedOn = !broker || nodes.some(({ isRunning, address }) => isRunning && broker.serves(address));
    return isPassedOn && this.#reaches([this.#dialled]);
  }

  get isReconnecting(): boolean {
    return this.hasPower && !this.isConnected && this.#reaches(this.nodes) && this.#reaches(this.brokers);
  }

  install(): void {
    this.#isInstalled = true;
    this.#followPower();
  }

  protected abstract powerOn(radio: Radio): void;
  protected powerOff?(): void;
  protected networkChanged?(isOffline: boolean): void;

  /** Writes each change of its relay into the timeline. */
  protected noteSwitching(isOn: () => boolean): void {
    const { world, name } = this.site;
    world.watch(isOn, (value) => world.note(`${name}/${this.id} goes ${value ? "on" : "off"}.`));
  }

  #reaches(nodes: readonly Endpoint[]): boolean {
    return nodes.some(({ isRunning, address }) => isRunning && !this.site.lan.isCut(this.id, address));
  }

  #followPower(): void {
    if (!this.#isInstalled || this.unpowered.isActive !== this.hasPower) return;
    if (this.#cutPower === undefined) this.#switchOn();
    else this.#cutPower();
    this.#onPower?.(this.hasPower);
  }

  #switchOn(): void {
    const { world, heartbeats, lan } = this.site;
    const clock = new ProcessClock(world.clock, heartbeats);
    const sockets = new Sockets(lan, this.id, clock);
    this.#cutPower = () => {
      this.#cutPower = undefined;
      this.isLinked = false;
      clock.end();
      sockets.end({ hasPower: false });
      this.powerOff?.();
    };
    const dial = async (host: string): Promise<ByteStream> => {
      const { stream, isPeerAlive } = await sockets.connect({ host, port: MQTT_PORT });
      this.#dialled = this.brokers.find(({ address }) => address === host);
      this.#isPeerAlive = isPeerAlive;
      return stream;
    };
    this.powerOn({ clock: heartbeatClock(clock), exactClock: clock, dial });
  }
}
