/**
 * `tardigrade/app`: the API for apps in TypeScript, as a layer over the SDK. It is compiled like the library
 * (../library/index.ts), so an app gets only what it uses, and a failure names the app's own line. A variable
 * at the top level of these files is set only if it is used, so its first value must not depend on another.
 */
export {
  callHost,
  callHostWith,
  Detector,
  Edges,
  every,
  HOLD_ALL,
  HOLD_NONE,
  HOLD_RESTART,
  HybridClock,
  holdUpdates,
  I2c,
  Input,
  keepOffline,
  LamportClock,
  now,
  OneWire,
  onHostCall,
  onTopicsReady,
  PULL_DOWN,
  PULL_UP,
  reportHealth,
  Sleep,
  Spi,
  secondUart,
  sendWithin,
  setClock,
  sleep,
  UART_8E1,
  UART_8N2,
  UART_8O1,
  Uart,
  waitMicroseconds,
  wallMs,
} from "tardigrade/firmware";
export { Button } from "tardigrade/firmware/drivers/button";
export { PulseMeter } from "tardigrade/firmware/drivers/pulse-meter";
export { RotaryEncoder } from "tardigrade/firmware/drivers/rotary-encoder";
export { Ssd1306 } from "tardigrade/firmware/drivers/ssd1306";
export { AnalogPart } from "./buses/analog-part.ts";
export { PartError } from "./buses/attempts.ts";
export { I2cPart } from "./buses/i2c-part.ts";
export { PulsePart } from "./buses/pulse-part.ts";
export { SpiPart } from "./buses/spi-part.ts";
export { type AskOptions, type FrameOptions, UartPart } from "./buses/uart-part.ts";
export { type CalibrationOptions, calibration } from "./calibration.ts";
export { onAnyChange } from "./changes.ts";
export { CommandError, type CommandHandler, command } from "./commands.ts";
export {
  type ControlOptions,
  type Gain,
  type PidOptions,
  pidControl,
  type TwoPointOptions,
  twoPointControl,
} from "./control.ts";
export { type DailyAmount, type DailyAmountOptions, dailyAmount } from "./daily-amount.ts";
export { type DutyCycleOptions, dutyCycle, type WakeUp } from "./duty-cycle.ts";
export type { Argument, ArgumentValues, Column, WrittenRow } from "./fields.ts";
export {
  type Anomaly,
  type AnomalyOptions,
  average,
  calibrate,
  detectAnomalies,
  dropOutliers,
  dropOutside,
  type Filter,
  median,
  round,
} from "./filters.ts";
export type { Duty, DutyOptions } from "./group/duty.ts";
export { Group, type GroupOptions, jumperNumber } from "./group/group.ts";
export type { SharedReading } from "./group/reading.ts";
export type { SharedSetting } from "./group/shared.ts";
export { TopicLine } from "./group/topic-line.ts";
export type { SharedTotal } from "./group/totals.ts";
export {
  type f32,
  type f64,
  type HostEvent,
  hostEvent,
  hostFunction,
  type i8,
  type i16,
  type i32,
  type u8,
  type u16,
  type u32,
} from "./host.ts";
export { LocalTime } from "./local-time.ts";
export { type EventOptions, event, type Metric, type MetricOptions, metric } from "./metrics.ts";
export { Aht20 } from "./parts/aht20.ts";
export { Bl0942, type Bl0942Options } from "./parts/bl0942.ts";
export { Dht11 } from "./parts/dht11.ts";
export { Oled, type OledOptions, Ws2812 } from "./parts/displays.ts";
export { Ds3231 } from "./parts/ds3231.ts";
export { type Fix, Gps } from "./parts/gps.ts";
export { Hd44780, type Hd44780Options } from "./parts/hd44780.ts";
export { Max31855 } from "./parts/max31855.ts";
export { Max31865, type Max31865Options } from "./parts/max31865.ts";
export { Mcp23017 } from "./parts/mcp23017.ts";
export { MhZ19, type MhZ19Options } from "./parts/mh-z19.ts";
export { Modbus, type ModbusOptions, type Registers } from "./parts/modbus.ts";
export { type MoveOptions, Servo, Stepper } from "./parts/motors.ts";
export { type Motion, Mpu6050, type Mpu6050Options } from "./parts/mpu6050.ts";
export { Ntc, type NtcOptions } from "./parts/ntc.ts";
export { Pcf8574 } from "./parts/pcf8574.ts";
export { Pmsx003, type Pmsx003Options } from "./parts/pmsx003.ts";
export { Pzem004t } from "./parts/pzem004t.ts";
export { Rc522 } from "./parts/rc522.ts";
export { Sht3x } from "./parts/sht3x.ts";
export { Analog, Output, type OutputOptions, Pwm } from "./pins.ts";
export { retained, type Unmixed } from "./retained.ts";
export { type ScheduleOptions, schedule } from "./schedule.ts";
export { Ads1115, Bh1750, Bme280, Dht22, Ds18b20, HcSr04, Hx711, Ina219, Scd4x, Sht4x } from "./sensors.ts";
export { type LocalClock, siteTime } from "./site-time.ts";
export { SlowPwm } from "./slow-pwm.ts";
export {
  type BooleanOptions,
  type ChoiceOptions,
  type NumberOptions,
  type SavedRow,
  type SavedTable,
  type State,
  type StateOptions,
  type StoredOptions,
  setting,
  state,
  type TableOptions,
  type TextOptions,
  type ValueOptions,
} from "./states.ts";
export { Storage } from "./storage.ts";
export { Switch, type SwitchOptions } from "./switch.ts";
export { publish, subscribe, subscribeBytes } from "./topics.ts";
export { type Stored, stored, type TotalOptions } from "./totals.ts";
export type { FormerOptions } from "./versions.ts";
