/**
 * The system's functions that an app imports from the module `tardi`. Strings are UTF-8 in the app's memory.
 * A status is 0 or a positive result on success, and otherwise a negative error code.
 * An import that writes into the app's memory also needs a line in boards/toolchain/recorder/link.ts.
 */
export declare function every(periodUs: u64): i32;
export declare function now_us(): u64;
export declare function exact_us(): u64;
export declare function random(): u32;
export declare function metric(name: usize, nameLength: i32, unit: usize, unitLength: i32): i32;
export declare function reading(index: u32, value: f64): i32;
export declare function send_batch(): i32;
export declare function histogram(metric: u32, ptr: usize, length: i32): i32;
export declare function event(name: usize, length: i32, severity: u32, type: u32, value: f64): i32;
export declare function log(level: u32, ptr: usize, length: i32): i32;
export declare function error(code: u32, severity: u32, name: usize, length: i32, detail: i64): i32;
export declare function shadow_declare(name: usize, length: i32, type: u32, value: f64): i32;
export declare function shadow_value(slot: u32): f64;
export declare function shadow_report(slot: u32, value: f64): i32;
export declare function command(name: usize, length: i32, inbox: usize): i32;
export declare function command_argument(declared: usize): i32;
export declare function command_result(type: u32, value: f64): void;
export declare function pin_mode(pin: u32, mode: u32): i32;
export declare function pin_output(pin: u32, mode: u32, off: u32, maxOnMs: u32): i32;
export declare function pin_write(pin: u32, value: u32): i32;
export declare function pin_read(pin: u32): i32;
export declare function adc_read(channel: u32): i32;
export declare function alarm(atUs: u64): void;
export declare function wall_ms(): f64;
export declare function sleep(ms: u32): i32;
export declare function stored_declare(name: usize, length: i32, writesADay: u32): i32;
export declare function stored_read(index: u32, initial: f64): f64;
export declare function stored_write(index: u32, value: f64): i32;
export declare function shadow_text(slot: u32, ptr: usize): i32;
export declare function shadow_report_text(slot: u32, ptr: usize, length: u32): i32;
export declare function command_text_argument(declared: usize): i32;
export declare function command_text(index: u32, ptr: usize): i32;
export declare function pwm_frequency(pin: u32, hz: u32): i32;
export declare function edge_watch(pin: u32): i32;
export declare function edge(): u64;
export declare function pin_claim(pin: u32, capability: u32): i32;
export declare function i2c_transfer(
  pins: u32,
  hz: u32,
  timeoutUs: u32,
  address: u32,
  ptr: usize,
  writes: u32,
  reads: u32,
): i32;
export declare function spi_transfer(pins: u32, hz: u32, mode: u32, ptr: usize, length: u32): i32;
export declare function onewire_reset(pin: u32): i32;
export declare function onewire_bits(pin: u32, bits: u32, count: u32): i32;
export declare function uart_open(tx: u32, rx: u32, baud: u32, format: u32): i32;
export declare function uart_write(ptr: usize, length: u32): i32;
export declare function uart_read(ptr: usize, capacity: u32): i32;
export declare function uart_flush(): i32;
export declare function pulses_read(pin: u32, lowUs: u32, ptr: usize, capacity: u32): i32;
export declare function strip_write(pin: u32, ptr: usize, pixels: u32): i32;
export declare function update_hold(level: u32): void;
export declare function update_health(isHealthy: u32): void;
export declare function host_call(call: usize): i32;
export declare function host_listen(call: usize): i32;
export declare function topic_listen(filter: usize, length: u32): i32;
export declare function topic_take(topic: usize, payload: usize): i32;
export declare function topic_send(
  action: u32,
  topic: usize,
  topicLength: u32,
  payload: usize,
  payloadLength: u32,
): i32;
export declare function outbox_keep(delayMs: u32): i32;
export declare function clock_set(wallMs: f64): i32;
export declare function value_read(key: usize, keyLength: u32, to: usize, capacity: u32): i32;
export declare function value_write(key: usize, keyLength: u32, from: usize, length: u32): i32;
export declare function value_remove(key: usize, keyLength: u32): i32;
export declare function value_next_key(key: usize, keyLength: u32, capacity: u32): i32;
export declare function uart_select(isSecond: u32): i32;
export declare function power_down(rising: u32, falling: u32): i32;
export declare function command_defer(): i32;
export declare function command_progress(handle: i32, percent: u32): i32;
export declare function command_finish(handle: i32, outcome: i32, type: u32, value: f64): i32;
export declare function power_down_for(rising: u32, falling: u32, ms: u32): i32;
export declare function large_tables(): i32;
export declare function cycle_begin(): i32;
export declare function cycle_sleep(pins: u32, ms: u32, connectEveryMs: u32, ending: u32): void;
export declare function retain(piece: usize, number: i32): i32;
export declare function retained_origin_us(): u64;
