/**
 * `tardigrade/app`: the API for apps in TypeScript, as a layer over the SDK. It is compiled like the library
 * (../library/index.ts), so an app gets only what it uses, and a failure names the app's own line. A variable
 * at the top level of these files is set only if it is used, so its first value must not depend on another.
 */
export {
  every,
  I2c,
  Input,
  keepOffline,
  OneWire,
  PULL_DOWN,
  PULL_UP,
  sendWithin,
  sleep,
  stored,
} from "tardigrade/firmware";
export { Button } from "tardigrade/firmware/drivers/button";
export { PulseMeter } from "tardigrade/firmware/drivers/pulse-meter";
export { RotaryEncoder } from "tardigrade/firmware/drivers/rotary-encoder";
export { Ssd1306 } from "tardigrade/firmware/drivers/ssd1306";
export {
  type Argument,
  type ArgumentValues,
  CommandError,
  type CommandHandler,
  command,
} from "./commands.ts";
export {
  type ControlOptions,
  type PidOptions,
  pidControl,
  type TwoPointOptions,
  twoPointControl,
} from "./control.ts";
export { average, calibrate, dropOutliers, dropOutside, type Filter, median, round } from "./filters.ts";
export { I2cPart, PartError } from "./i2c-part.ts";
export { type EventOptions, event, type Metric, type MetricOptions, metric } from "./metrics.ts";
export { Analog, Output, type OutputOptions, Pwm, Relay } from "./pins.ts";
export { Ads1115, Bh1750, Bme280, Dht22, Ds18b20, HcSr04, Hx711, Ina219, Scd4x, Sht4x } from "./sensors.ts";
export {
  type BooleanOptions,
  type ChoiceOptions,
  type NumberOptions,
  type ParseOptions,
  type State,
  type StateOptions,
  setting,
  state,
  type ValueOptions,
} from "./states.ts";
