/** Connects the section `modbus` to this machine's serial ports and network. */
import { mapBinder } from "../../config/modbus-maps.ts";
import type { ModbusConfig } from "../../gateway/devices/modbus/config.ts";
import { type LineBinding, ModbusSource } from "../../gateway/devices/modbus/modbus-source.ts";
import { modbusSerial } from "../../io/devices/modbus.ts";
import { loadSerial, systemSerial, tcpAddress } from "../../io/devices/serial.ts";
import { nodeNetwork } from "../../io/network.ts";

/** A wrong map or a missing package stops the start, because only the user can fix either. */
export async function loadModbusLines(modbus: ModbusConfig): Promise<readonly LineBinding[]> {
  const lines = modbusLines(modbus);
  if (lines.some(({ isNetwork }) => !isNetwork)) await loadSerial();
  return lines;
}

export function modbusSource(lines: readonly LineBinding[], isReplicated: boolean): ModbusSource {
  return new ModbusSource(lines, { driver: modbusSerial(), isReplicated });
}

export function modbusLines(modbus: ModbusConfig): readonly LineBinding[] {
  const bind = mapBinder(modbus);
  const serial = modbus.serial.map(
    ({ port, baud, parity, stopBits, devices, ...timing }): LineBinding => ({
      ...timing,
      name: port,
      serial: { baud, parity, stopBits },
      isNetwork: tcpAddress(port) !== undefined,
      // A serial line has one master, also when it is behind a device server.
      isLocal: true,
      units: devices.map(bind),
      open: () => systemSerial().open(port, { baudRate: baud, parity, stopBits: stopBits === 2 ? 2 : 1 }),
    }),
  );
  const tcp = modbus.tcp.map(
    ({ host, port, local = false, devices, ...timing }): LineBinding => ({
      ...timing,
      name: `${host.includes(":") ? `[${host}]` : host}:${port}`,
      isNetwork: true,
      isLocal: local,
      units: devices.map(bind),
      open: () => nodeNetwork().connect({ host, port }),
    }),
  );
  return [...serial, ...tcp];
}
