/**
 * The Modbus devices of the configuration. A device on a serial line belongs to this node. A TCP device is
 * polled by the node of the site that owns it, and by another one when that node fails.
 */

import type { ModbusDriver } from "../../../io/devices/modbus-driver.ts";
import { every } from "../../../io/every.ts";
import { heartbeatClock } from "../../../io/heartbeat-clock.ts";
import type { Dispose } from "../../../io/seams.ts";
import { codeOf } from "../../../model/ports.ts";
import type { ProxyHost, ProxySource } from "../links/proxy-port.ts";
import { type LineSettings, ModbusLine } from "./line.ts";
import { type DeviceParts, ModbusDevice } from "./modbus-device.ts";
import type { UnitBinding } from "./unit.ts";

export interface LineBinding extends LineSettings {
  /** No other node can take over. */
  readonly isLocal: boolean;
  readonly units: readonly UnitBinding[];
}

export interface ModbusOptions {
  readonly driver: ModbusDriver;
  /** The nodes replicate their logs, so this node learns of the devices that others poll. */
  readonly isReplicated: boolean;
}

const LOOK_MS = 250;
/** By then, a device's owner has registered it if that node has it in its configuration. */
export const UNPOLLED_MS = 60_000;

interface Slot extends DeviceParts {
  device?: ModbusDevice | undefined;
  isAlerted?: boolean;
}

export class ModbusSource implements ProxySource {
  readonly #lines: readonly LineBinding[];
  readonly #options: ModbusOptions;
  #slots: readonly Slot[] = [];
  #stopLooking: Dispose = () => {};

  constructor(lines: readonly LineBinding[], options: ModbusOptions) {
    this.#lines = lines;
    this.#options = options;
  }

  open(host: ProxyHost): void {
    this.#slots = this.#lines.flatMap((settings) => {
      const line = new ModbusLine(settings, this.#options.driver, host);
      return settings.units.map((binding) => ({ binding, line, host, isLocal: settings.isLocal }));
    });
    const openedMs = host.clock.monotonicMs();
    const look = (): void => {
      const isOverdue = host.clock.monotonicMs() - openedMs >= UNPOLLED_MS;
      for (const slot of this.#slots) this.#look(slot, isOverdue);
    };
    look();
    this.#stopLooking = every(LOOK_MS, heartbeatClock(host.clock), look);
  }

  close(): void {
    this.#stopLooking();
    for (const { device } of this.#slots) device?.close();
    for (const { line } of this.#slots) line.close();
  }

  #look(slot: Slot, isOverdue: boolean): void {
    const { binding, host, isLocal } = slot;
    const { device } = binding;
    const alertId = `modbus-unpolled ${device}`;
    let problem: Parameters<ProxyHost["monitor"]["raise"]>[1] | undefined;
    if (slot.device?.isReleased) slot.device = undefined;
    if (isLocal || host.serves(device)) {
      try {
        slot.device ??= new ModbusDevice(slot);
        slot.device.start();
      } catch (error) {
        problem = { code: codeOf(error), message: `${device} is not polled. ${(error as Error).message}` };
      }
    } else {
      slot.device?.stop();
      if (isOverdue && this.#options.isReplicated && host.known(device) === undefined)
        problem = {
          code: "MODBUS_MAP",
          message:
            `No node polls ${device}, because its owner lacks it in its configuration, or the site has no ` +
            "majority. Set modbus.tcp on every node, or set local: true so that this node polls it.",
        };
    }
    if (problem === undefined && slot.isAlerted) host.monitor.clear(alertId);
    if (problem !== undefined) host.monitor.raise(alertId, problem);
    slot.isAlerted = problem !== undefined;
  }
}
