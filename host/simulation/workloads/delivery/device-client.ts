/** The MQTT client of a board or a meter, with the counters that the checks need. */
import type { Dispose } from "../../../io/seams.ts";
import { MqttDevice } from "../../tools/site/devices/mqtt-device.ts";

export class DeviceClient extends MqttDevice {
  /** How often a fault of the device itself has ended its connection. */
  disconnects = 0;
  publishes = 0;
  #switchOn: Dispose | undefined;

  /** The name of the node that it believes to be connected to. */
  get connectedTo(): string | undefined {
    return this.isLinked ? this.node?.name : undefined;
  }

  /** The names of the nodes that it can reach now. */
  get reachable(): readonly string[] {
    return this.hasPower ? this.nodes.map(({ name }) => name) : [];
  }

  /** Connects soon, and again whenever the connection ends. */
  connect(): void {
    this.install();
    this.#switchOn?.();
    this.#switchOn = undefined;
  }

  disconnect(): void {
    this.disconnects += 1;
    this.hangUp();
    this.#switchOn ??= this.unpowered.begin();
  }

  override send(...message: Parameters<MqttDevice["send"]>): boolean {
    if (this.isLinked) this.publishes += 1;
    return super.send(...message);
  }
}
