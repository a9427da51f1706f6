/** `tardigrade/firmware`: what an app imports. docs/guides/firmware.md teaches it. */
export { Synod } from "../assembly/consensus/synod";
export {
  ARGUMENT,
  BUS_STUCK,
  BUS_TIMEOUT,
  CAPABILITY_DENIED,
  COMMAND_FAILED,
  INPUT_LOST,
  JOURNAL_FAILED,
  KEY_MISSING,
  LINK_DOWN,
  NOT_SUPPORTED,
  OUTPUT_TRIPPED,
  PART_BUSY,
  PART_DATA,
  PART_MISSING,
  PART_REFUSED,
  PART_WRONG,
  PIN_INVALID,
  POOL_FULL,
  QUEUE_FULL,
  SENSOR_RANGE,
  STORAGE_FULL,
  STORAGE_WEAR,
  TIME_DISPUTED,
  WARMING_UP,
} from "../assembly/errors/codes.generated";
export { Alarm, AlarmListener, after, cancel } from "./sdk/alarm";
export { AnomalyMonitor, FALLEN, RISEN, Seasonal, SPIKE } from "./sdk/anomaly";
export { dateMs } from "./sdk/calendar";
export {
  AFTER,
  BEFORE,
  CONCURRENT,
  EQUAL,
  HybridClock,
  LamportClock,
  VectorClock,
  Versions,
} from "./sdk/clocks";
export { Args, commandArgument, commandFinish, commandProgress, commandText, onCommand } from "./sdk/command";
export { Cusum, Detector, Hampel } from "./sdk/detectors";
export { Driver, reported, Steps } from "./sdk/driver";
export { EdgeListener, Edges } from "./sdk/edges";
export { Fade } from "./sdk/fade";
export { callHost, callHostWith, onHostCall } from "./sdk/host";
export { I2c } from "./sdk/i2c";
export { Storage } from "./sdk/key-value";
export { FixedWindow, Gcra, SlidingCounter, SlidingLog, TokenBucket } from "./sdk/limiters";
export { LocalTime, setClock, wallMs } from "./sdk/local-time";
export { OneWire } from "./sdk/one-wire";
export { keepOffline, sendWithin } from "./sdk/outbox";
export { Analog, HIGH, Input, LOW, Output, Pin, PULL_DOWN, PULL_UP, Pwm, RELEASED } from "./sdk/pins";
export { HashRing, hashOf, jumpBucket, Maglev, Nodes, Rendezvous } from "./sdk/placement";
export {
  AdaptiveLimit,
  Breaker,
  Bulkhead,
  CANCELLED,
  FAILURE,
  IGNORED,
  LastGood,
  Retry,
  RetryBudget,
  SUCCESS,
  Throttle,
  TIMEOUT,
  Timeout,
  TimerWheel,
} from "./sdk/policies";
export { Pulses } from "./sdk/pulses";
export { AdaptiveSampler, RateSampler, RatioSampler } from "./sdk/sampler";
export {
  onShadow,
  ShadowBool,
  ShadowNumber,
  ShadowText,
  shadowBool,
  shadowNumber,
  shadowText,
} from "./sdk/shadow";
export { lastPowerDownMs, poweredBeforeBootMs, Sleep } from "./sdk/sleep";
export { Spi } from "./sdk/spi";
export { StateBool, StateNumber, StateText, stateBool, stateNumber, stateText } from "./sdk/state";
export { Histogram, Quantile, Summary } from "./sdk/statistics";
export { Stored, stored } from "./sdk/storage";
export {
  CRITICAL,
  ERROR,
  event,
  eventWith,
  FATAL,
  INFO,
  Line,
  line,
  Metric,
  metric,
  reportError,
  sendBatch,
  WARNING,
} from "./sdk/telemetry";
export { Text } from "./sdk/text-buffer";
export { every, everyMicroseconds, exactNow, now, random, waitMicroseconds } from "./sdk/timer";
export { onTopicsReady, publish, publishBytes, subscribe } from "./sdk/topics";
export { secondUart, UART_8E1, UART_8N1, UART_8N2, UART_8O1, Uart } from "./sdk/uart";
export { HOLD_ALL, HOLD_NONE, HOLD_RESTART, holdUpdates, reportHealth } from "./sdk/updates";
