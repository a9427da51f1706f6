/**
 * tardigrade/testing: an app on a simulated board with its parts, and a real gateway, in virtual time.
 * createSimulation() does the same for whole sites with their rules.
 *
 *     const app = await buildFirmware("app.ts");
 *     const { clock, parts, gateway } = await app.start({ parts: { cellar: new Ds18b20({ pin: 22 }) } });
 *     parts.cellar.celsius = 3;
 *     await clock.advance("1m");
 *     expect(gateway.latest("cellar")).toBe(3);
 */
export { Ads1115 } from "../../boards/parts/ads1115.ts";
export { Aht20 } from "../../boards/parts/aht20.ts";
export { Bh1750 } from "../../boards/parts/bh1750.ts";
export { Bl0942 } from "../../boards/parts/bl0942.ts";
export { Bme280 } from "../../boards/parts/bme280.ts";
export { type ByteRegisters, byteRegisters } from "../../boards/parts/buses/byte-registers.ts";
export { type I2cDevice, type I2cPins, I2cTarget } from "../../boards/parts/buses/i2c-target.ts";
export {
  OneWireDevice,
  receiveByte,
  type Slots,
  sendBytes,
} from "../../boards/parts/buses/one-wire-device.ts";
export { SpiTarget, type SpiTargetOptions } from "../../boards/parts/buses/spi-target.ts";
export type { UartFormat } from "../../boards/parts/buses/uart.ts";
export { type WordRegisters, wordRegisters } from "../../boards/parts/buses/word-registers.ts";
export { Button } from "../../boards/parts/button.ts";
export type { AnalogOutput, Part } from "../../boards/parts/circuit.ts";
export { Dht11 } from "../../boards/parts/dht11.ts";
export { Dht22 } from "../../boards/parts/dht22.ts";
export { Ds18b20 } from "../../boards/parts/ds18b20.ts";
export { Ds3231 } from "../../boards/parts/ds3231.ts";
export { Gps } from "../../boards/parts/gps.ts";
export { HcSr04 } from "../../boards/parts/hc-sr04.ts";
export { Hd44780 } from "../../boards/parts/hd44780.ts";
export { Hx711 } from "../../boards/parts/hx711.ts";
export { Ina219 } from "../../boards/parts/ina219.ts";
export { Jumpers } from "../../boards/parts/jumpers.ts";
export { Max31855 } from "../../boards/parts/max31855.ts";
export { Max31865 } from "../../boards/parts/max31865.ts";
export { Mcp23017 } from "../../boards/parts/mcp23017.ts";
export { MhZ19 } from "../../boards/parts/mh-z19.ts";
export { ModbusDevice, type ModbusOptions } from "../../boards/parts/modbus-device.ts";
export { Mpu6050 } from "../../boards/parts/mpu6050.ts";
export { Ntc } from "../../boards/parts/ntc.ts";
export { Pcf8574 } from "../../boards/parts/pcf8574.ts";
export { Pmsx003 } from "../../boards/parts/pmsx003.ts";
export { PulseMeter } from "../../boards/parts/pulse-meter.ts";
export { Pzem004t } from "../../boards/parts/pzem004t.ts";
export { Rc522 } from "../../boards/parts/rc522.ts";
export { Relay } from "../../boards/parts/relay.ts";
export { RotaryEncoder } from "../../boards/parts/rotary-encoder.ts";
export { Rs485, type Rs485Options } from "../../boards/parts/rs485.ts";
export { Scd4x } from "../../boards/parts/scd4x.ts";
export { SerialDevice, type SerialOptions } from "../../boards/parts/serial-device.ts";
export { Servo } from "../../boards/parts/servo.ts";
export { Sht3x } from "../../boards/parts/sht3x.ts";
export { Sht4x } from "../../boards/parts/sht4x.ts";
export { Ssd1306 } from "../../boards/parts/ssd1306.ts";
export { Stepper, Uln2003 } from "../../boards/parts/stepper.ts";
export { Lead, type LeadOptions, type Level } from "../../boards/parts/wire.ts";
export { Ws2812 } from "../../boards/parts/ws2812.ts";
export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type { ReportPage, ReportQuery, ReportRow } from "../model/service/reports.ts";
export type { Cost } from "../simulation/tools/firmware/cost.ts";
export { displayText } from "../simulation/tools/firmware/display-text.ts";
export {
  buildFirmware,
  buildRelease,
  type Firmware,
  type FirmwareOptions,
  type FirmwareTest,
  type GroupStartOptions,
  type StartOptions,
} from "../simulation/tools/firmware/firmware.ts";
export { buildFunctions, type FirmwareFunctions } from "../simulation/tools/firmware/functions.ts";
export type { HeapCensus } from "../simulation/tools/firmware/heap-census.ts";
export type { HostFunction } from "../simulation/tools/firmware/host-functions.ts";
export type { PartDefinition, PartModule } from "../simulation/tools/firmware/part-modules.ts";
export type { TestBoard } from "../simulation/tools/firmware/test-board.ts";
export type { Duration, TestClock } from "../simulation/tools/firmware/test-clock.ts";
export type { AppValues, BoardRecord, TestGateway } from "../simulation/tools/firmware/test-gateway.ts";
export type { GroupTest, TestMember } from "../simulation/tools/firmware/test-group.ts";
export type { TestLine } from "../simulation/tools/firmware/test-line.ts";
export type { TestRelease, TestUpdateOptions } from "../simulation/tools/firmware/test-updates.ts";
export { createSimulation } from "../simulation/tools/site/create-simulation.ts";
export type {
  BoardOptions,
  DeviceOptions,
  ModbusAddress,
  ModbusModel,
  MqttModel,
  RelayOptions,
  SiteBoard,
  SiteDevice,
  SiteGroup,
  SiteMqttDevice,
  SiteRelay,
  TasmotaOptions,
  TasmotaPlug,
  ZigbeeBridge,
  ZigbeeBridgeOptions,
  ZigbeeDevice,
  ZigbeeSensor,
} from "../simulation/tools/site/device-types.ts";
export type {
  FaultName,
  FaultOptions,
  FleetServer,
  NodeUsage,
  RandomFaultOptions,
  SentNotification,
  SentReport,
  Simulation,
  SimulationOptions,
  Site,
  SiteNode,
  SiteOptions,
} from "../simulation/tools/site/types.ts";
