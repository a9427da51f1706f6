// Generated from the SDK's sources by `npm run generate`. Do not edit.

declare module "tardigrade/firmware" {
  /**
   * Member `self`, from 0, of `members` that agree on one number by Paxos: which board drives the pump. `send`
   * brings 16 bytes to all others, or loses them; checking them is the line's job. `keep` must put `promised`,
   * `votedBallot` and `votedValue` where a power cut leaves them, and say whether it did; set them again at the
   * next start. `status`: 0, or -ARGUMENT.
   */
  export class Synod {
    private readonly isSynod: true;
    readonly self: u32;
    readonly status: i32;
    promised: u32;
    votedBallot: u32;
    votedValue: u32;
    /** Whether this member knows the outcome, which is `value` and never changes. */
    isChosen: boolean;
    value: u32;
    constructor(self: u32, members: u32, send: (message: Uint8Array) => void, keep: (synod: Synod) => boolean);
    /**
     * Tries to have this value chosen, or learns the one that is. Call it again, after a random wait, until
     * then.
     */
    propose(value: u32): void;
    /** Takes what another member has sent. */
    receive(message: Uint8Array): void;
  }
  /** An argument is outside its range. */
  export const ARGUMENT: i32;
  /** A bus line is stuck low. Check for a short circuit or a part without power. */
  export const BUS_STUCK: i32;
  /** A connected part held the bus clock for longer than the timeout. */
  export const BUS_TIMEOUT: i32;
  /** The app used a capability that is not listed in its app.json. */
  export const CAPABILITY_DENIED: i32;
  /** The device's command handler reported a failure. */
  export const COMMAND_FAILED: i32;
  /**
   * Input edges or bytes were garbled, or arrived faster than the app handled them. Check the baud rate, and
   * shorten the callbacks.
   */
  export const INPUT_LOST: i32;
  /** The flash journal could not be read or written. */
  export const JOURNAL_FAILED: i32;
  /** The board's key-value storage has no entry with that key. */
  export const KEY_MISSING: i32;
  /** The link to the gateway is down; messages wait in the device's outbox. */
  export const LINK_DOWN: i32;
  /**
   * The board lacks what the app has asked for, such as a bus, a peripheral, or flash for settings. The app's
   * build says what it needs. In a C program, add that to the port; settings need a journal of four sectors and
   * 16 KB.
   */
  export const NOT_SUPPORTED: i32;
  /**
   * An output reached its maximum on-time and was switched off; the detail gives the pin. Check why the app
   * kept it on.
   */
  export const OUTPUT_TRIPPED: i32;
  /** The previous request to a connected part has not finished; send requests less often. */
  export const PART_BUSY: i32;
  /**
   * A connected part returned a bad checksum or an invalid measurement. Check the cable, pull-up resistor and
   * power supply.
   */
  export const PART_DATA: i32;
  /** A connected part, such as a sensor, does not respond. Check its wiring, power supply and address. */
  export const PART_MISSING: i32;
  /** A connected part rejected a byte or a request; see its data sheet. */
  export const PART_REFUSED: i32;
  /** The connected part is not of the type that the driver expects. */
  export const PART_WRONG: i32;
  /** The board has no such pin, or the pin does not support that mode. */
  export const PIN_INVALID: i32;
  /** The app has reached the fixed limit of timers, metrics, commands or shadow keys. */
  export const POOL_FULL: i32;
  /** A queue is full; the sender should try again later. */
  export const QUEUE_FULL: i32;
  /** A sensor reading is outside its plausible range. */
  export const SENSOR_RANGE: i32;
  /** The board's flash for settings and other saved values is full. Remove entries, or store shorter values. */
  export const STORAGE_FULL: i32;
  /** The app writes to its key-value storage so often that the flash would wear out. Write less often. */
  export const STORAGE_WEAR: i32;
  /**
   * The gateway's clock differs from the board's, which keeps its own time. The detail is the difference in
   * seconds. Check the gateway's clock.
   */
  export const TIME_DISPUTED: i32;
  /**
   * A sensor is warming up, so its driver gives no values yet. If the board powers down before that ends, keep
   * it awake for longer. If the sensor has power meanwhile, give its driver the option keepsPower.
   */
  export const WARMING_UP: i32;
  /**
   * Calls `callback` once, `ms` milliseconds (1 ms to 49 days) after `now()`. You can also call it from
   * callbacks. Returns an id above 0 for `cancel()`, or -POOL_FULL if 16 timers are already pending.
   */
  export function after(ms: u32, callback: () => void): i32;
  /** Cancels a timer of `after()`. Returns false if the timer has already run or was already cancelled. */
  export function cancel(id: i32): boolean;
  /**
   * Learns a sensor's daily pattern, and then reports readings that are far from it and lasting shifts of the
   * mean. The only option that it needs is the sensor's resolution.
   */
  export class AnomalyMonitor {
    private readonly isAnomalyMonitor: true;
    /** 0, or a negative error code if an option is out of range. */
    readonly status: i32;
    /**
     * `deviationMin` is the smallest standard deviation to assume, such as the sensor's resolution. `periodMs`
     * is the time after which the pattern repeats, such as a day or a week. `slots` is the number of parts into
     * which the period is divided (1 to 1,024, at 9 bytes each). Nothing is reported during the first three
     * periods.
     */
    constructor(deviationMin?: f32, periodMs?: u32, slots?: u32);
    /**
     * Checks a reading and then learns from it. Returns SPIKE, RISEN or FALLEN when an alarm begins, which
     * happens at most once a day. Otherwise it returns 0, or a negative error code.
     */
    update(reading: f32): i32;
    /** The usual value for the current part of the period. */
    get expected(): f32;
    /** How many standard deviations the last reading was above (positive) or below (negative) `expected`. */
    get z(): f32;
    get isWarm(): boolean;
  }
  export const FALLEN: i32;
  /** The mean has risen, or fallen. */
  export const RISEN: i32;
  /** Learns the usual value for each time of the day or week, and how much readings usually deviate from it. */
  export class Seasonal {
    private readonly isSeasonal: true;
    readonly status: i32;
    /**
     * `alpha` is the weight of the newest period. A reading is flagged if it is more than `z` standard
     * deviations from the usual value. Nothing is flagged during the first `warmup` periods.
     */
    constructor(periodMs: u32, slots: u32, alpha: f32, z: f32, deviationMin: f32, warmup: u32);
    /**
     * Checks a reading and then learns from it. Returns true if the reading is too far from the usual value.
     */
    update(reading: f32): boolean;
    get expected(): f32;
    get deviation(): f32;
    get z(): f32;
  }
  /** A reading lies far off. */
  export const SPIKE: i32;
  /**
   * Returns the milliseconds since 1970 at which a day begins in UTC. `month` and `day` count from 1. Returns
   * NaN for a date that does not exist, or that is not in the years 1970 to 2099.
   */
  export function dateMs(year: i32, month: i32, day: i32): f64;
  export const AFTER: i32;
  export const BEFORE: i32;
  export const CONCURRENT: i32;
  export const EQUAL: i32;
  /**
   * A hybrid logical clock. Its timestamps stay close to wall time and never go backwards. They have 48 bits of
   * milliseconds and a 16-bit counter. Use it on a device whose wall clock is set.
   */
  export class HybridClock {
    private readonly isHybridClock: true;
    /**
     * Remote timestamps that are more than `driftMsMax` ahead are rejected. `floor` is the limit that was saved
     * before a restart; all new timestamps are above it.
     */
    constructor(driftMsMax?: u32, floor?: u64 | bigint);
    /** Returns a timestamp above all earlier ones, or 0 if the saved limit has been reached (see `reserve`). */
    tick(wallMs: u64 | bigint): bigint;
    /** Merges a remote timestamp. Returns 0, or -CLOCK_DRIFT without a change if it is too far ahead. */
    receive(wallMs: u64 | bigint, stamp: u64 | bigint): i32;
    /**
     * Returns an upper limit for timestamps, `aheadMs` ahead. Save it where it survives a restart, and then
     * call `boundKept`.
     */
    reserve(wallMs: u64 | bigint, aheadMs: u32): bigint;
    boundKept(bound: u64 | bigint): void;
    get last(): bigint;
  }
  /**
   * A counter that stays above every timestamp it has received, so a cause has a smaller one than its effect.
   */
  export class LamportClock {
    private readonly isLamportClock: true;
    /** `last` is the timestamp to continue after, such as one that was saved before a restart. */
    constructor(last?: u64 | bigint);
    tick(): bigint;
    /** Merges the timestamp of a received message. Returns 0, or -CLOCK_DRIFT if it is over 2^40 ahead. */
    receive(stamp: u64 | bigint): i32;
    get last(): bigint;
  }
  /** A vector clock, which shows whether an event came before another, after it, or concurrently with it. */
  export class VectorClock {
    private readonly isVectorClock: true;
    /** 0, or -ARGUMENT if an option is out of range. */
    readonly status: i32;
    /** `capacity` is the number of nodes that the clock can track (1 to 4,096, at 24 bytes each). */
    constructor(capacity: u32);
    /** Records an event at `node`, which must not be 0. Returns 0, or -POOL_FULL if the node does not fit. */
    tick(node: u64 | bigint, nowMs: u64 | bigint): i32;
    /**
     * Merges another clock into this one. Returns 0, or -POOL_FULL without a change if its nodes do not fit.
     */
    merge(other: VectorClock, nowMs: u64 | bigint): i32;
    /**
     * Returns whether this clock is EQUAL to, BEFORE, AFTER or CONCURRENT with `other`, or a negative error
     * code.
     */
    compare(other: VectorClock): i32;
    get(node: u64 | bigint): u64;
    get count(): u32;
    /**
     * Removes nodes that have had no event since `beforeMs`, oldest first, but leaves at least `keep`. Returns
     * how many it removed.
     */
    prune(keep: u32, beforeMs: u64 | bigint): i32;
  }
  /**
   * Tracks the concurrent writes of one value with dotted version vectors. A write replaces the writes that its
   * writer had seen, and is kept as a sibling of the others. The app stores the values itself, by the node and
   * counter of each write.
   */
  export class Versions {
    private readonly isVersions: true;
    /** All writes that this replica has seen. After reading the value, pass this as the context of a write. */
    readonly seen: VectorClock;
    /** 0, or -ARGUMENT if an option is out of range. */
    readonly status: i32;
    /**
     * `siblings` is how many concurrent writes can be kept (1 to 1,024, at 16 bytes each). `nodes` is the
     * capacity of the VectorClock.
     */
    constructor(siblings: u32, nodes: u32);
    /**
     * Records a write at `node` (not 0) whose writer had seen `context`. The new write is the last in the list.
     * Returns 0, or -POOL_FULL without a change.
     */
    write(context: VectorClock, node: u64 | bigint, nowMs: u64 | bigint): i32;
    /** Merges the writes of another replica. Returns 0, or -POOL_FULL without a change. */
    sync(other: Versions, nowMs: u64 | bigint): i32;
    /** The number of writes that have not been replaced. */
    get count(): u32;
    /** Returns the node of the write at `index` (0 to count - 1), or 0 if there is no such write. */
    node(index: u32): bigint;
    counter(index: u32): u64;
  }
  /** The arguments of the running command: numbers, booleans (as 1 and 0) and declared strings. */
  export class Args {
    private readonly isArgs: true;
    constructor();
    /** Returns the value of the argument `name`, or `fallback` if the command has no such argument. */
    number(name: string, fallback: f64): f64;
    /** Copies the string argument `name` into `into`. Returns false if it is missing or does not fit. */
    text(name: string, into: Text): boolean;
    /** Sets the value that is sent back in the command's response. */
    answer(value: f64): void;
    answerBool(value: boolean): void;
    /**
     * Keeps the command open after the handler has returned, until `commandFinish()`. Returns a handle for that
     * call and for `commandProgress()`, or a negative error code if four commands are open already.
     */
    defer(): i32;
  }
  /**
   * Declares a number argument, from `low` to `high`, for the command of the last `onCommand()`. The gateway
   * and the board then reject values outside that range, and any undeclared argument of this command. Call this
   * in setup() only. All commands together can declare eight arguments, or 128 in the large layout and on
   * Wi-Fi boards. Returns 0, or a negative error code.
   */
  export function commandArgument(name: string, low: f64, high: f64): i32;
  /**
   * Ends a deferred command. `status` is 0 for success, or a negative error code. The response carries `result`
   * if you give one. Returns 0, or a negative error code if the command has already ended.
   */
  export function commandFinish(handle: i32, status?: i32, result?: f64): i32;
  /**
   * Reports how much of a deferred command is done, from 0 to 100. Only a change of the whole percentage is
   * sent. Returns 0, or a negative error code if the command has ended or the number is out of range.
   */
  export function commandProgress(handle: i32, percent: f64): i32;
  /**
   * Declares a string argument of up to `bytesMax` bytes (at most 48), in the same way as `commandArgument()`.
   * A gateway passes on only string arguments that are declared.
   */
  export function commandText(name: string, bytesMax?: i32): i32;
  /**
   * Registers the handler of a command. The handler returns 0, or a negative error code. Call this in setup()
   * only, for at most eight commands, or 32 in the large layout and on Wi-Fi boards.
   */
  export function onCommand(name: string, handler: (args: Args) => i32 | void): i32;
  /** Detects a lasting shift of the mean, even a small one (two-sided CUSUM). */
  export class Cusum {
    private readonly isCusum: true;
    readonly status: i32;
    /**
     * `target` is the expected mean. Set `slack` to half of the shift that you want to detect, and `threshold`
     * to about four or five standard deviations.
     */
    constructor(target: f32, slack: f32, threshold: f32);
    /**
     * Adds a reading. Returns 1 if the mean has risen, -1 if it has fallen, and otherwise 0. The detector
     * resets after each alarm.
     */
    update(reading: f32): i32;
    reset(): void;
  }
  /** Flags readings that are too many standard deviations from an exponentially weighted mean. */
  export class Detector {
    private readonly isDetector: true;
    /** 0, or a negative error code if an option is out of range. */
    readonly status: i32;
    /**
     * `alpha` is the weight of a new reading (above 0, at most 1). A reading is flagged if it is more than `z`
     * standard deviations from the mean. `deviationMin` is the smallest standard deviation to assume, such as
     * the sensor's resolution. The first `warmup` readings are never flagged.
     */
    constructor(alpha: f32, z: f32, deviationMin: f32, warmup: u32);
    /** Checks a reading and then learns from it. Returns true for an anomaly. */
    update(reading: f32): boolean;
    get mean(): f32;
    /** How many standard deviations the last reading was from the mean of the readings before it. */
    get z(): f32;
  }
  /**
   * Detects outliers by their distance from the median (Hampel identifier). It tolerates bad values in up to
   * half of the readings.
   */
  export class Hampel {
    private readonly isHampel: true;
    readonly status: i32;
    /**
     * `window` is the number of recent readings to use (3 to 255, at 8 bytes each). A reading is flagged if it
     * is more than `z` deviations from the median; 3.5 is usual. `deviationMin` is the smallest deviation to
     * assume.
     */
    constructor(window: u32, z: f32, deviationMin: f32);
    /**
     * Checks a reading and then adds it to the window. Returns true for an outlier, but never before the window
     * is full.
     */
    update(reading: f32): boolean;
    get median(): f32;
    /** Median absolute deviation. */
    get deviation(): f32;
  }
  /** Returns `status`, and sends an error record if it is negative. Use it for errors in a driver's set-up. */
  export function reported(status: i32, name: string, detail: i64 | bigint): i32;
  /**
   * An input that reports each edge. It needs the capability `pins`. Up to 512 edges are queued while the app
   * is busy. Further edges are lost, and the error INPUT_LOST is reported. A real Wi-Fi board
   * keeps them, with averaged times. `status` is 0, -PIN_INVALID or -NOT_SUPPORTED.
   */
  export class Edges {
    private readonly isEdges: true;
    readonly pin: u32;
    readonly status: i32;
    constructor(pin: u32, pull?: u32);
    read(): boolean;
    /**
     * Calls `callback` for each edge. Call this in setup() only. `atUs` is accurate to a few microseconds, and
     * in the callback `now()` is that time in whole milliseconds.
     */
    onEdge(callback: (level: boolean, atUs: u64) => void): void;
  }
  /** A value that changes gradually, such as the duty of a Pwm, the brightness of an LED strip, or an angle. */
  export class Fade {
    private readonly isFade: true;
    value: f64;
    constructor(value?: f64);
    /** Sets the callback that receives the value 50 times a second during a fade. */
    onChange(callback: (value: f64) => void): void;
    /**
     * Fades linearly from the current value, and reaches exactly `target` after `ms` milliseconds (at least
     * 20).
     */
    to(target: f64, ms: u32): void;
    /** Whether a fade is in progress. It is already false in the last call of the callback. */
    get isMoving(): boolean;
  }
  /**
   * Calls the C function that the surrounding program has registered as `name` (up to 24 bytes), and returns
   * its result. If there is no such function, it returns NaN, and reports the error PROGRAM_MISMATCH, or
   * NOT_SUPPORTED on a board without a C program.
   */
  export function callHost(name: string, a?: f64, b?: f64, c?: f64): f64;
  /** Works like `callHost`, and lets the C function read and change `bytes`. */
  export function callHostWith(name: string, bytes: Uint8Array, a?: f64, b?: f64, c?: f64): f64;
  /**
   * Registers the handler that C code reaches with `tardi_call()` or `tardi_post()` under `name` (up to 24
   * bytes). Call this in setup() only. Returns 0, -ARGUMENT, or -NOT_SUPPORTED on a board without a C program.
   */
  export function onHostCall(name: string, handler: (a: f64, b: f64, c: f64) => f64): i32;
  /**
   * An I2C bus on any two pins. It needs the capability `i2c`, and a 4.7 kΩ pull-up to 3V3 on each pin unless a
   * module has them. `hz` (10,000 to 400,000) is the maximum clock rate. A Pico reaches it with its own
   * controller, if `sda` is even and `scl` is the next pin. On other pins it reaches 210,000. A part may
   * stretch the clock by `timeoutMs` (up to 500) in each transfer. Addresses have 7 bits. Calls block until the
   * transfer ends. They fail with -PART_MISSING (the address was not acknowledged), -PART_REFUSED (a byte was
   * not acknowledged), -BUS_TIMEOUT, or -BUS_STUCK (nine clock pulses did not free the bus). `status` is 0,
   * -PIN_INVALID, -CAPABILITY_DENIED or -NOT_SUPPORTED.
   */
  export class I2c {
    private readonly isI2c: true;
    readonly status: i32;
    constructor(sda: u32, scl: u32, hz?: u32, timeoutMs?: u32);
    /**
     * Writes the first `writes` bytes of `bytes`. After a repeated start, it reads `reads` bytes into the same
     * array. Both counts can be 0 to 256.
     */
    transfer(address: u32, bytes: Uint8Array, writes: i32, reads?: i32): i32;
    /** Returns the byte in a register, or a negative error code. */
    readRegister(address: u32, register: u32): i32;
    /** Reads `count` bytes into `into`, starting at `register`. */
    readRegisters(address: u32, register: u32, into: Uint8Array, count?: i32): i32;
    writeRegister(address: u32, register: u32, value: u32): i32;
    /** Reads a 16-bit register, high byte first. Returns 0 to 65535, or a negative error code. */
    readWord(address: u32, register: u32): i32;
    writeWord(address: u32, register: u32, word: u32): i32;
    /**
     * Names the message that makes a pin expander release its outputs: a register, and then `value` for each of two ports. It
     * is sent now, and whenever the app stops. An expander counts among the 16 outputs with a safe level. The app traps if
     * there is no room, or if the base is too old for this.
     */
    releaseWhenStopped(address: u32, register: u32, value: u32): void;
    /** Returns the lowest address above `after` at which a part responds, or -PART_MISSING if there is none. */
    scan(after?: i32): i32;
  }
  /**
   * The board's key-value storage in flash. It needs the capability `storage`, and keeps its contents over
   * updates and power cuts. A key has 1 to 32 bytes, and a value up to 512. All entries together can have
   * 24 KB, and each counts 9 bytes more than its key and value. A C program's flash may hold less. All Storage objects share the same entries.
   * Every call can fail with -ARGUMENT, -CAPABILITY_DENIED or -NOT_SUPPORTED.
   */
  export class Storage {
    private readonly isStorage: true;
    constructor();
    /**
     * Stores the first `count` of `bytes`. When it returns 0, the value is in flash. A power cut before that
     * leaves either the old value or the new one. It can fail with -STORAGE_FULL, with -STORAGE_WEAR if the app
     * writes more than 330 KB a day, or with -JOURNAL_FAILED if the flash is worn out.
     */
    setBytes(key: Text | string, bytes: Uint8Array, count: i32): i32;
    /** Works like `setBytes`, for a string. */
    setText(key: Text | string, value: Text | string): i32;
    /** Copies a value into `into`. Returns its length, -KEY_MISSING, or -ARGUMENT if `into` is too short. */
    getBytes(key: Text | string, into: Uint8Array): i32;
    /** Works like `getBytes`, for a string. After an error, `into` is empty. */
    getText(key: Text | string, into: Text): i32;
    has(key: Text | string): boolean;
    /** Removes an entry. Returns 0 or -KEY_MISSING. */
    remove(key: Text | string): i32;
    /**
     * Lists the keys in the order of their bytes. Start with an empty Text of 32 bytes. Each call replaces the
     * key in it with the next one, and returns its length, or -KEY_MISSING after the last key.
     */
    nextKey(into: Text): i32;
  }
  /**
   * A cheap rate limiter that grants `limit` tokens in each fixed period. Up to twice as many can pass around
   * the boundary between two periods.
   */
  export class FixedWindow {
    private readonly isFixedWindow: true;
    readonly status: i32;
    constructor(limit: u32, periodMs: u32);
    take(tokens?: u32): boolean;
    /** Returns the microseconds until `tokens` tokens can be taken. */
    waitUs(tokens?: u32): u64;
  }
  /**
   * A rate limiter that decides like a TokenBucket, and can also queue calls: `reserveUs` returns how long a
   * call must wait for its turn.
   */
  export class Gcra {
    private readonly isGcra: true;
    readonly status: i32;
    constructor(limit: u32, periodMs: u32, burst: u32);
    take(tokens?: u32): boolean;
    /**
     * Reserves a turn. Returns the microseconds to wait for it, or a negative error code if the queue is full.
     */
    reserveUs(tokens?: u32): i64;
    /** Returns the microseconds until `tokens` tokens can be taken. */
    waitUs(tokens?: u32): u64;
  }
  /**
   * A rate limiter that grants about `limit` tokens in any period. It estimates the count from the current
   * window and the previous one.
   */
  export class SlidingCounter {
    private readonly isSlidingCounter: true;
    readonly status: i32;
    constructor(limit: u32, periodMs: u32);
    take(tokens?: u32): boolean;
    /** Returns the microseconds until `tokens` tokens can be taken. */
    waitUs(tokens?: u32): u64;
  }
  /** An exact rate limiter that grants at most `limit` tokens in any period. It uses 8 bytes for each token. */
  export class SlidingLog {
    private readonly isSlidingLog: true;
    readonly status: i32;
    constructor(limit: u32, periodMs: u32);
    take(tokens?: u32): boolean;
    /** Returns the microseconds until `tokens` tokens can be taken. */
    waitUs(tokens?: u32): u64;
  }
  /**
   * A rate limiter that grants `limit` tokens every `periodMs`. Up to `burst` unused tokens are saved for
   * later.
   */
  export class TokenBucket {
    private readonly isTokenBucket: true;
    readonly status: i32;
    constructor(limit: u32, periodMs: u32, burst: u32);
    take(tokens?: u32): boolean;
    /** Returns the microseconds until `tokens` tokens can be taken. */
    waitUs(tokens?: u32): u64;
  }
  /**
   * The time of day in a time zone. `zone` is a POSIX TZ rule, which is the last line of the zone's file in
   * /usr/share/zoneinfo: "CET-1CEST,M3.5.0,M10.5.0/3", "EST5EDT,M3.2.0,M11.1.0" or "IST-5:30". For other forms,
   * such as "Europe/Berlin" or "UTC+1", `status` is -ARGUMENT.
   */
  export class LocalTime {
    private readonly isLocalTime: true;
    status: i32;
    constructor(zone: string);
    /** Changes the time zone. Returns 0, or -ARGUMENT for an invalid rule, which leaves the zone unchanged. */
    setZone(zone: Text | string): i32;
    /** Minutes since local midnight (0 to 1439), or -1 if the time or the zone is unknown. */
    get minuteOfDay(): i32;
    /** The local weekday, from 0 for Sunday to 6 for Saturday, or -1 if the time or the zone is unknown. */
    get weekday(): i32;
  }
  /**
   * Sets the board's clock to `ms` since 1970, for example from a DS3231 or a GPS receiver. It counts until a
   * gateway sends the time, and gives readings that wait in flash their true times after a power cut. Returns
   * 0, or -ARGUMENT for NaN or a time before 2020.
   */
  export function setClock(ms: f64): i32;
  /** Returns `now()` as milliseconds since 1970, or 0 if no gateway has sent the time since this boot. */
  export function wallMs(): f64;
  /**
   * A 1-Wire bus on any pin. It needs the capability `onewire` and a 4.7 kΩ pull-up to 3V3. Parasite power is
   * not supported. An address has the family code in its lowest byte and the CRC in its highest. Calls block
   * for 0.6 ms a byte, and fail with -PART_MISSING or -BUS_STUCK. `status` is 0, -PIN_INVALID,
   * -CAPABILITY_DENIED or -NOT_SUPPORTED.
   */
  export class OneWire {
    private readonly isOneWire: true;
    readonly status: i32;
    constructor(pin: u32);
    /** Resets the bus and sends `command` to the device at `address`. Address 0 sends it to all devices. */
    command(address: u64 | bigint, command: u32): i32;
    write(byte: u32): i32;
    /** Reads one byte. Returns it, or a negative error code. */
    read(): i32;
    /**
     * Reads `count` bytes, of which the last is a CRC. Returns -PART_DATA if the CRC is wrong, and
     * -PART_MISSING if all bits are 1.
     */
    readChecked(into: Uint8Array, count: i32): i32;
    /**
     * Fills `addresses` with the devices on the bus, which takes 16 ms for each. Returns their count,
     * -PART_DATA or -BUS_STUCK.
     */
    search(addresses: BigUint64Array): i32;
  }
  /**
   * Sets how long messages wait in RAM without a gateway, before they move to the backlog in flash. A power cut takes
   * at most that much. `saveAfterMs` is 1 s to 1 day, and a minute in an app that does not call this. Returns 0,
   * -ARGUMENT, or -NOT_SUPPORTED on a board without flash for a backlog.
   */
  export function keepOffline(saveAfterMs?: u32): i32;
  /**
   * Sends each reading at most `delayMs` after it was recorded, so that the app need not call `sendBatch()`.
   * The readings of that time share one message. Call this in setup() only.
   */
  export function sendWithin(delayMs: u32): void;
  /** An ADC channel. On a Pico, channels 0 to 3 are at pins 26 to 29. */
  export class Analog {
    private readonly isAnalog: true;
    readonly channel: u32;
    constructor(channel: u32);
    /** Returns the reading, from 0 to 65535 (full scale), or a negative error code. */
    read(): i32;
    /**
     * Returns the voltage by the chip's calibration. It returns -SENSOR_RANGE outside the ADC's range, and
     * -NOT_SUPPORTED if the board's firmware knows no voltages.
     */
    microvolts(): i32;
    /** Returns the reading scaled so that 0 gives `low` and 65535 gives `high`, or NaN on an error. */
    scaled(low: f64, high: f64): f64;
  }
  export const HIGH: u32;
  /** A digital input. */
  export class Input {
    private readonly isInput: true;
    readonly pin: u32;
    readonly status: i32;
    constructor(pin: u32, pull?: u32);
    read(): boolean;
  }
  /**
   * The level at which an output's load is off. The output starts at this level, and the base drives it to this
   * level when the app stops.
   */
  export const LOW: u32;
  /** A digital output. `status` is 0 or a negative error code. */
  export class Output {
    private readonly isOutput: true;
    readonly pin: u32;
    readonly status: i32;
    /**
     * `maxOnMs` is how long the output may stay on (up to a day) before the base switches it off. 0 means no
     * limit. Runs add up, unless the output rests for as long as it was on.
     */
    constructor(pin: u32, off?: u32, maxOnMs?: u32);
    /** The value that was last written. */
    get value(): boolean;
    /** Whether the output really is on. It is false after the base has switched it off because of `maxOnMs`. */
    get isOn(): boolean;
    /**
     * Switches the output. Returns 0, or -OUTPUT_TRIPPED if it has reached `maxOnMs`. It then stays off until
     * you have written false.
     */
    write(on: boolean): i32;
    toggle(): i32;
  }
  /**
   * A pin that can change its direction at run time. It floats until the first call. The calls that set it
   * return 0 or -PIN_INVALID.
   */
  export class Pin {
    private readonly isPin: true;
    readonly pin: u32;
    constructor(pin: u32);
    /** Makes the pin an output that has `level` from the first moment. */
    drive(level: boolean): i32;
    /** Makes the pin an input. */
    release(pull?: u32): i32;
    /**
     * Drives the pin low for false, and releases it for true. Other parts on the wire may still hold it low.
     */
    openDrain(level: boolean): i32;
    read(): boolean;
  }
  /**
   * The pull resistor of an input. Use PULL_UP for a button to ground; the input then reads false while the
   * button is pressed.
   */
  export const PULL_DOWN: u32;
  export const PULL_UP: u32;
  /** A PWM output. `off` and `maxOnMs` have the same meaning as for an Output. */
  export class Pwm {
    private readonly isPwm: true;
    readonly pin: u32;
    readonly status: i32;
    constructor(pin: u32, off?: u32, maxOnMs?: u32);
    /** Sets the duty cycle, from 0 (always off) to 65535 (always on). */
    write(duty: u32): i32;
    /**
     * Sets the frequency (10 to 1,000,000 Hz; the default is 1,907) and keeps the duty cycle. An even pin
     * shares its frequency with the next pin, and with the two pins whose numbers differ from theirs by 16.
     * Returns -PIN_INVALID if the call would change the frequency of another Pwm. It can also return -ARGUMENT
     * or -NOT_SUPPORTED.
     */
    setFrequency(hz: u32): i32;
    /**
     * Sets the time for which the output is on in each period. Returns -ARGUMENT if `setFrequency()` has not
     * been called, or if the time is longer than a period.
     */
    writeMicroseconds(us: f64): i32;
  }
  /** The load is off at the low level, and the pin floats when the app stops, as it does at power-on. */
  export const RELEASED: u32;
  /**
   * A consistent-hash ring, at 16 bytes a point. The keys of a node that leaves are spread over many others.
   */
  export class HashRing {
    private readonly isHashRing: true;
    /** 0, or -ARGUMENT if an option is out of range. */
    readonly status: i32;
    /**
     * `points` is the number of points for a node of weight 1 (1 to 65,536; the host's default is 160).
     * `deputies` is the number of fallback owners (at most 255).
     */
    constructor(nodes: Nodes, points: u32, deputies?: u32);
    owner(key: u64 | bigint): i32;
    rank(key: u64 | bigint): i32;
    ranked(place: u32): i32;
  }
  /**
   * Returns the 64-bit XXH64 hash of a string's first 160 bytes of UTF-8. The host hashes ids and keys the same
   * way.
   */
  export function hashOf(text: string): bigint;
  /**
   * Returns the bucket of a key, out of `buckets` (1 to 2^31 - 1), without using a table. Adding the nth bucket
   * moves 1/n of the keys, all to the new bucket. Returns -ARGUMENT if there are no buckets.
   */
  export function jumpBucket(key: u64 | bigint, buckets: i32): i32;
  /**
   * Maglev hashing, with a table of 2 bytes a slot. A lookup takes one division and one read. The nodes' shares
   * are even to within one slot.
   */
  export class Maglev {
    private readonly isMaglev: true;
    /** 0, or -ARGUMENT if an option is out of range. */
    readonly status: i32;
    /**
     * `slots` must be a prime that is at least the number of nodes, such as 251 or 1,021. About a hundred slots
     * for each node keep the shares even. The host's default is 65,537.
     */
    constructor(nodes: Nodes, slots: u32);
    owner(key: u64 | bigint): i32;
  }
  /**
   * The list of nodes to which keys are assigned. The same ids and weights give the same owners on every
   * machine.
   */
  export class Nodes {
    private readonly isNodes: true;
    count: u32;
    /**
     * `capacity` is the number of nodes (1 to 4,096, at 16 bytes each). With any other value, no node can be
     * added.
     */
    constructor(capacity: u32);
    /**
     * Adds a node. Call this in setup(), before you create a HashRing or Maglev. Add ids in ascending order,
     * because Maglev's table depends on the order. `weight` is the node's relative share of the keys (above 0,
     * at most a million). Returns the node's index or -POOL_FULL. Returns -ARGUMENT for an id that is empty or
     * out of order, or a weight out of range.
     */
    add(id: string, weight?: f64): i32;
  }
  /**
   * Rendezvous hashing. It needs no table, so nodes can be added at any time, but a lookup takes time for each
   * node. A new node takes its share of the keys, and no other key moves.
   */
  export class Rendezvous {
    private readonly isRendezvous: true;
    /** `deputies` is the number of fallback owners that `rank` finds in addition to the owner (at most 255). */
    constructor(nodes: Nodes, deputies?: u32);
    /** Returns the index of the key's owner, or -ARGUMENT if there are no nodes. */
    owner(key: u64 | bigint): i32;
    /**
     * Finds the key's owner and fallback owners, which you then read with `ranked`. Returns their count, or
     * -ARGUMENT.
     */
    rank(key: u64 | bigint): i32;
    /**
     * Returns a node's index from the last call of `rank`. Place 0 is the owner, and 1 is the first fallback
     * owner.
     */
    ranked(place: u32): i32;
  }
  /**
   * Finds how many concurrent calls the other side can handle. `kind` is 0 for AIMD, 1 for Vegas or 2 for
   * gradient.
   */
  export class AdaptiveLimit {
    private readonly isAdaptiveLimit: true;
    readonly status: i32;
    constructor(kind: u32, limit: u32, limitMin: u32, limitMax: u32, windowMs: u32);
    /**
     * Records a finished call: when it started, how many calls were running then, and whether it timed out or
     * was rejected.
     */
    sample(startedUs: u64 | bigint, inFlight: u32, dropped: boolean): void;
    get limit(): u32;
  }
  /**
   * A circuit breaker, which stops calls to something that keeps failing. It opens after `failures` failures in
   * a row (0 turns this off), or when the last `windowCalls` calls reach the limits set with `rates`. After
   * `openMs` it lets trial calls through.
   */
  export class Breaker {
    private readonly isBreaker: true;
    status: i32;
    constructor(failures: u32, openMs: u32, windowCalls?: u32);
    /**
     * Opens the breaker when `failureMilli` thousandths of the calls have failed, or `slowMilli` thousandths
     * have taken `slowMs` or longer. 0 turns a check off. The checks begin after `callsMin` calls.
     */
    rates(failureMilli: u32, slowMilli: u32, slowMs: u32, callsMin: u32): void;
    /** Sets how many trial calls may run at once while half-open, and how many successes close the breaker. */
    probes(permits: u32, successes: u32): void;
    /**
     * Returns a permit, or a negative error code if the call must not be made now. Return every permit with
     * `done` or `report`.
     */
    acquire(): i32;
    done(permit: i32, succeeded: boolean): void;
    report(permit: i32, outcome: u32, tookUs?: u32): void;
    /** The state: 0 is closed, 1 open, 2 half-open, 3 forced open, and 4 disabled. */
    get state(): i32;
    get isClosed(): boolean;
    /** Sets the state manually: 0 is closed, 1 open, 3 forced open, and 4 disabled. */
    force(state: i32): i32;
    /** The microseconds until an open breaker lets a trial call through. */
    get waitUs(): u64;
  }
  /**
   * Allows at most `limit` calls at once, and queues up to `queueMax` more by priority, from 0 (highest) to 3.
   */
  export class Bulkhead {
    private readonly isBulkhead: true;
    readonly status: i32;
    constructor(limit: u32, queueMax: u32);
    /** Takes a slot without queueing, and returns whether one was free. Release the slot with `leave`. */
    tryEnter(priority?: u32): boolean;
    /**
     * Takes a slot or joins the queue. Returns 0 if the call may proceed, or a negative error code. A result
     * above 0 means that the call is queued, and `next` will return its `ticket` (1 or more).
     */
    enter(priority: u32, ticket: u32): i32;
    leave(): void;
    /** Returns the ticket of a queued call that may now proceed, or 0. */
    next(): u32;
    /** Returns the ticket of a call that was dropped from the queue for one of higher priority, or 0. */
    shed(): u32;
    cancel(place: i32): boolean;
    set limit(limit: u32);
    get inFlight(): u32;
  }
  export const CANCELLED: u32;
  export const FAILURE: u32;
  export const IGNORED: u32;
  /** Keeps the last good reading as a fallback, for up to `ageMaxMs`. */
  export class LastGood {
    private readonly isLastGood: true;
    constructor(ageMaxMs: u32);
    set value(value: f64);
    /** The kept reading, or NaN if there is none or it is too old. */
    get value(): f64;
  }
  /**
   * Calculates the delays between attempts. `backoff` is 0 for exponential, 1 for constant, 2 for linear or 3
   * for Fibonacci. `jitter` is 0 for none, 1 for full, 2 for equal or 3 for decorrelated.
   */
  export class Retry {
    private readonly isRetry: true;
    readonly status: i32;
    constructor(baseMs: u32, capMs: u32, attempts: u32, jitter?: u32, backoff?: u32);
    /**
     * Records a failed attempt. Returns the microseconds until the next one, or a negative error code if none
     * is left.
     */
    failed(): i64;
    /** Resets the count of attempts. Call it after a success, or when you give up. */
    reset(): void;
  }
  /**
   * Limits retries to `shareMilli` thousandths of the calls plus `perSecond` a second. 200 and 10 are usual.
   */
  export class RetryBudget {
    private readonly isRetryBudget: true;
    readonly status: i32;
    constructor(shareMilli: u32, perSecond: u32, spanMs?: u32);
    /** Records a call. Do not call it for retries. */
    call(): void;
    /** Returns whether the budget allows a retry. */
    retry(): boolean;
  }
  /** The outcomes of a call, for Breaker.report. */
  export const SUCCESS: u32;
  /**
   * Reduces calls while the other side rejects them. It limits calls to about `kMilli` thousandths of the
   * number accepted in the last `spanMs`. The usual value is 2,000, which allows twice as many.
   */
  export class Throttle {
    private readonly isThrottle: true;
    readonly status: i32;
    constructor(kMilli: u32, spanMs: u32);
    /** Returns whether to make a call now. */
    admit(): boolean;
    /** Records that the other side accepted a call. */
    accepted(): void;
    /**
     * Records that the other side rejected a call or timed out. For other failures, call neither this nor
     * `accepted`.
     */
    rejected(): void;
  }
  export const TIMEOUT: u32;
  /**
   * An adaptive timeout. It tracks the quantile `qMilli` (in thousandths) of the calls' durations. The timeout
   * is `factorMilli` thousandths of that quantile, kept between `minUs` and `maxUs`.
   */
  export class Timeout {
    private readonly isTimeout: true;
    readonly status: i32;
    constructor(qMilli: u32, factorMilli: u32, minUs: u32, maxUs: u32);
    /** Records how many microseconds a call took. */
    record(tookUs: u32): void;
    /** The current timeout in microseconds. It is `maxUs` until enough calls have been recorded. */
    get timeoutUs(): u32;
    /** The tracked quantile in microseconds. It starts at 0. */
    get quantileUs(): u32;
  }
  /** Keeps many deadlines. Poll `pop` from an every() callback to find those that are due. */
  export class TimerWheel {
    private readonly isTimerWheel: true;
    readonly status: i32;
    /** `capacity` is the number of timers. The wheel uses 688 bytes, plus 24 for each timer. */
    constructor(capacity: u32);
    /** Starts a timer. Returns its handle, or a negative error code if the wheel is full. */
    add(delayUs: u64 | bigint, tag: u32): i32;
    /** Cancels a timer. Returns false if the timer is not running. */
    cancel(timer: i32): boolean;
    /** Removes a timer that is due and returns its tag. Returns -1 if none is due. */
    pop(): i64;
    /**
     * The time, on the clock of now(), at which to call `pop` next. It is u64.MAX_VALUE if no timer is running.
     */
    get nextUs(): u64;
  }
  /**
   * Sends and measures short pulses on any pin, as the DHT22 and WS2812 drivers do. It needs the capability
   * `pulses`. `status` is 0, -PIN_INVALID, -CAPABILITY_DENIED or -NOT_SUPPORTED.
   */
  export class Pulses {
    private readonly isPulses: true;
    readonly status: i32;
    constructor(pin: u32);
    /**
     * Pulls the pin low for `lowUs` (up to 25,000), releases it, and writes the length of each high pulse into
     * `widths`. It measures up to 256 pulses of up to 255 µs, to within 1 µs. Returns their count when `widths`
     * is full, or after 1 ms without a pulse.
     */
    read(lowUs: u32, widths: Uint8Array): i32;
    /**
     * Sends three bytes for each of up to 1,024 pixels at 800 kbit/s, and leaves the pin low. Returns 0 or
     * -ARGUMENT.
     */
    writeStrip(bytes: Uint8Array): i32;
  }
  /**
   * Keeps about `target` traces every `periodMs`, whatever the traffic. It adjusts its share once a period, by
   * at most a factor of two.
   */
  export class AdaptiveSampler {
    private readonly isAdaptiveSampler: true;
    readonly status: i32;
    constructor(target: u32, periodMs: u32);
    sample(high: u32, low: u32): boolean;
  }
  /**
   * Keeps a share of the traces, but at most `limit` every `periodMs`. Use it for traces that start on this
   * device.
   */
  export class RateSampler {
    private readonly isRateSampler: true;
    readonly status: i32;
    /** `periodMs` can be up to 4,294,967. `burst` is how many traces can be kept at once after a quiet time. */
    constructor(ratio: f64, limit: u32, periodMs: u32, burst: u32);
    sample(high: u32, low: u32): boolean;
  }
  /** Keeps a fixed share of all traces. Any sampler with a larger share keeps the same traces too. */
  export class RatioSampler {
    private readonly isRatioSampler: true;
    /** 0, or a negative error code if an option is out of range. In that case no trace is kept. */
    readonly status: i32;
    /** `ratio` is the share to keep, from 0 to 1. */
    constructor(ratio: f64);
    sample(high: u32, low: u32): boolean;
  }
  /** Sets the callback that runs after a desired value has been applied. */
  export function onShadow(callback: () => void): void;
  export class ShadowBool {
    private readonly isShadowBool: true;
    readonly slot: i32;
    constructor(slot: i32);
    get value(): boolean;
    report(value: boolean): i32;
  }
  export class ShadowNumber {
    private readonly isShadowNumber: true;
    readonly slot: i32;
    constructor(slot: i32);
    get value(): f64;
    report(value: f64): i32;
  }
  export class ShadowText {
    private readonly isShadowText: true;
    readonly slot: i32;
    constructor(slot: i32);
    /** The current value. It is copied into the same buffer at each use. */
    get value(): Text;
    /** Reports a value. Returns 0, or -ARGUMENT if it is longer than 48 bytes or is not UTF-8. */
    report(value: Text | string): i32;
  }
  /** Declares a boolean setting, in the same way as `shadowNumber()`. */
  export function shadowBool(key: string, initial: boolean): ShadowBool;
  /**
   * Declares a number setting, which has the value `initial` until a desired value arrives. Call this in
   * setup() only. An app can have at most 16 settings, or 64 in the large layout and on Wi-Fi boards.
   */
  export function shadowNumber(key: string, initial: f64): ShadowNumber;
  /** Declares a string setting of up to 48 bytes. A quarter of the limit for settings can be strings. */
  export function shadowText(key: string, initial: string): ShadowText;
  /** Works like `poweredBeforeBootMs()`, but counts only the power-down itself. */
  export function lastPowerDownMs(keepsPower: boolean): f64;
  /**
   * Returns for how long a part has had power before this boot, if the boot has ended a power-down of a board with
   * Wi-Fi, and otherwise 0. An output may have switched the part off, so an app that has one needs `keepsPower`.
   */
  export function poweredBeforeBootMs(keepsPower: boolean): f64;
  /**
   * Puts the board to sleep, and needs the capability `sleep`. During sleep, `every()` timers and the link
   * pause, so the gateway cannot reach the board, and shows a board on a serial line as offline. Variables and
   * outputs keep their values, and `after()` and edges keep working.
   */
  export class Sleep {
    private readonly isSleep: true;
    constructor();
    /** Sets the callback for waking up. It receives the pin that woke the board, or -1 if the time ran out. */
    onWake(callback: (pin: i32) => void): void;
    /** Wakes the board whenever `input` changes to `level`. Call this in setup() only. */
    wakeBy(input: Edges, level: boolean): void;
    /**
     * Sleeps for `ms` (up to 49 days) after the current callback returns. With 0, it sleeps until a pin wakes
     * it. The board first sends its messages, takes what waits at the gateway, and says when it will return.
     * Returns 0 or -CAPABILITY_DENIED.
     */
    begin(ms: u32): i32;
    /**
     * Works like `begin(0)`, but then switches all outputs off and powers the chip down as far as it can.
     * A pin of `wakeBy()` restarts the board, and setup() runs again. Waiting messages and `retained()` are kept, but other
     * variables are not. An edge that comes while the board still sends calls `onWake` instead. Returns 0,
     * -CAPABILITY_DENIED, -NOT_SUPPORTED, or -ARGUMENT if no pin could wake the board.
     */
    powerDown(): i32;
    /**
     * Works like `powerDown()`, but the board also restarts `ms` (up to 49 days) after this call. On an ESP32
     * this is deep sleep, which keeps the waiting messages and the time. A Pico without Wi-Fi has no timer for
     * it, and returns -NOT_SUPPORTED.
     */
    powerDownFor(ms: u32): i32;
    /** Wakes the board, which reconnects to the gateway. Each `every()` timer next runs one period later. */
    end(pin?: i32): void;
  }
  /**
   * One SPI part on any four pins. Other parts may share all pins except `cs`. It needs the capability `spi`.
   * `mode` is 0 to 3. `hz` (10,000 or more) is the maximum clock rate. A Pico's own controllers reach
   * 62,500,000, with `sck`, `mosi` and `miso` on 18, 19 and 16, or on 10, 11 and 12, or on other SPI pins of
   * its pinout. On all other pins it reaches 350,000. `status` is 0,
   * -PIN_INVALID, -CAPABILITY_DENIED or -NOT_SUPPORTED.
   */
  export class Spi {
    private readonly isSpi: true;
    readonly status: i32;
    constructor(sck: u32, mosi: u32, miso: u32, cs: u32, mode?: u32, hz?: u32);
    /**
     * Sends the first `count` (up to 256) of `bytes` with `cs` low, highest bit first, and replaces them with
     * the bytes received. Those are 0xff if no part responds. Returns 0 or -ARGUMENT.
     */
    transfer(bytes: Uint8Array, count: i32): i32;
  }
  export class StateBool {
    private readonly isStateBool: true;
    constructor(slot: i32);
    get value(): boolean;
    /** The value that the state has when a timed value ends, or else `value`. Save this one in flash. */
    get finalValue(): boolean;
    report(value: boolean): i32;
    /** Says what true means, with a device class of Home Assistant such as "door" or "moisture". */
    deviceClass(name: string): StateBool;
    /** Sets the name that people see. */
    label(text: string): StateBool;
    /** Lets users set the state. */
    settable(): StateBool;
  }
  export class StateNumber {
    private readonly isStateNumber: true;
    constructor(slot: i32);
    get value(): f64;
    /** The value that the state has when a timed value ends, or else `value`. Save this one in flash. */
    get finalValue(): f64;
    report(value: f64): i32;
    /** Limits what users can set, to seven significant digits. `step` is only a hint for controls. */
    range(low: f64, high: f64, step?: f64): StateNumber;
    /** Sets the unit in UCUM style, such as "Cel". */
    unit(code: string): StateNumber;
    /** Names a device class of Home Assistant, such as "temperature". */
    deviceClass(name: string): StateNumber;
    /** Sets the name that people see. */
    label(text: string): StateNumber;
    /** Lets users set the state. */
    settable(): StateNumber;
  }
  export class StateText {
    private readonly isStateText: true;
    constructor(slot: i32);
    /** The current value. It is copied into the same buffer at each use. */
    get value(): Text;
    /** Reports a value. Returns 0, or -ARGUMENT if it is longer than 48 bytes or is not UTF-8. */
    report(value: Text | string): i32;
    /** Limits what users can set to a list such as "cool, defrost, off", which must have the initial value. */
    choices(list: string): StateText;
    /** Sets the name that people see. */
    label(text: string): StateText;
    /** Lets users set the state. */
    settable(): StateText;
  }
  /**
   * Declares a read-only state that is true or false. Call this in setup() only. States count towards an app's
   * settings.
   */
  export function stateBool(key: string, initial: boolean): StateBool;
  /** Declares a state that is a number, in the same way as `stateBool()`. */
  export function stateNumber(key: string, initial: f64): StateNumber;
  /** Declares a state that is a string of up to 48 bytes, in the same way as `stateBool()`. */
  export function stateText(key: string, initial: string): StateText;
  /** A histogram of integers in fixed memory. Its quantiles are accurate to one part in 2^bits. */
  export class Histogram {
    private readonly isHistogram: true;
    readonly status: i32;
    /**
     * `bits` (1 to 10) sets the size and the error: 3 gives 992 bytes and 12.5 %, 5 gives 3,616 bytes and 3.1
     * %, and 7 gives 13,344 bytes and 0.8 %.
     */
    constructor(bits: u32);
    record(value: u32, times?: u32): void;
    /** Adds the counts of another histogram. Returns 0, or -ARGUMENT if its `bits` differ. */
    merge(other: Histogram): i32;
    /** Returns a quantile that is given in thousandths: 500 is the median, and 990 is the 99th percentile. */
    quantile(thousandths: u32): u32;
    get total(): u64;
    get mean(): f64;
    /** The lowest recorded value, or 4,294,967,295 if nothing was recorded. */
    get lowest(): u32;
    get highest(): u32;
    reset(): void;
    /**
     * Queues the histogram for `metric` in up to four messages, and empties it. Prefer Metric.report(), which
     * calls this. Returns how many older messages were dropped to make room, or a negative error code. If four
     * messages are not enough, it returns -MESSAGE_OVERSIZE and changes nothing.
     */
    send(metric: u32): i32;
  }
  /**
   * Estimates one quantile in 96 bytes, with no guaranteed accuracy. It computes with doubles, so each value
   * costs a few thousand cycles on a chip without a floating-point unit.
   */
  export class Quantile {
    private readonly isQuantile: true;
    readonly status: i32;
    /** `quantile` is between 0 and 1, such as 0.5 for the median. */
    constructor(quantile: f64);
    update(value: f64): void;
    /** The estimate, or NaN before the first value. */
    get value(): f64;
    get count(): u64;
  }
  /** Computes the mean and variance of all values so far, with doubles. */
  export class Summary {
    private readonly isSummary: true;
    constructor();
    update(value: f64): void;
    merge(other: Summary): void;
    reset(): void;
    get count(): u64;
    get mean(): f64;
    /** The sample variance, or 0 if there are fewer than two values. */
    get variance(): f64;
  }
  /**
   * A number that is kept in flash. A power failure during a write leaves either the old value or the new one.
   * `status` is 0 or -CAPABILITY_DENIED, or -ARGUMENT if the name is used twice or `writesADay` is 0.
   */
  export class Stored {
    private readonly isStored: true;
    constructor(index: i32, initial: f64, periodMs: u32);
    get status(): i32;
    get value(): f64;
    /**
     * The value in flash, which survives a reset or power failure. A meter that reports this never runs
     * backwards.
     */
    get saved(): f64;
    /** Sets the value and calls `save()`. */
    set(value: f64): i32;
    /**
     * Adds to the value in RAM. It is written within one day divided by `writesADay`, and before a planned restart. An app in
     * TypeScript keeps it through power-downs, and writes it every six hours.
     */
    add(amount: f64): void;
    /**
     * Writes the value to flash, and returns 0. Up to ten writes can come in a burst. Beyond that it returns 1,
     * and writes as soon as `writesADay` allows. Returns -JOURNAL_FAILED if the flash is worn out.
     */
    save(): i32;
  }
  /**
   * Declares a number that is kept in flash. It needs the capability `storage`. Call this in setup() only.
   * Later versions of the app find the number by its name. The build rejects more than 16 numbers, or more than
   * 10,000 `writesADay` in total, which is the rate at which the flash lasts ten years.
   */
  export function stored(name: string, initial: f64, writesADay?: u32): Stored;
  export const CRITICAL: u32;
  export const ERROR: u32;
  /** Reports an event. Its name can have up to 24 bytes. */
  export function event(name: string, severity?: u32): i32;
  /** Reports an event together with a number. */
  export function eventWith(name: string, value: f64, severity?: u32): i32;
  export const FATAL: u32;
  /** Severities of events and errors. */
  export const INFO: u32;
  /**
   * A log line that is built piece by piece in a fixed buffer: `line("fan on at ").number(t, 1).text("
   * Cel").info()`.
   */
  export class Line {
    private readonly isLine: true;
    constructor();
    text(piece: string): Line;
    append(piece: Text | string): Line;
    int(value: i64 | bigint): Line;
    number(value: f64, decimals?: i32): Line;
    debug(): i32;
    info(): i32;
    warn(): i32;
    error(): i32;
  }
  /** Starts a log line with `piece`. End it with `debug()`, `info()`, `warn()` or `error()` to send it. */
  export function line(piece: string): Line;
  /** A named series of readings. */
  export class Metric {
    private readonly isMetric: true;
    readonly index: i32;
    constructor(index: i32);
    /** Adds a reading with the time of the running callback. Returns 0, or a negative error code. */
    record(value: f64): i32;
    /**
     * Sends what a histogram has gathered since its last report, and empties it. The gateway adds the reports
     * up. Returns how many older messages were dropped to make room (usually 0), or a negative error code.
     * After an error the histogram keeps what was not sent. -MESSAGE_OVERSIZE means that it needs more than
     * four messages.
     */
    report(histogram: Histogram): i32;
  }
  /**
   * Declares a metric. The name can have 24 bytes, and the unit 8 bytes in UCUM style ("Cel", "%", "V"). Call
   * this in setup() only, for at most 16 metrics, or 64 in the large layout and on Wi-Fi boards.
   */
  export function metric(name: string, unit: string): Metric;
  /**
   * Reports an error. `code` is a number from the error table, `component` names what failed, and `detail` is
   * any number that helps to diagnose it.
   */
  export function reportError(code: u32, component: string, detail?: i64 | bigint, severity?: u32): i32;
  /**
   * Sends the readings gathered so far as one message. A batch is sent automatically when it has 32 readings.
   */
  export function sendBatch(): i32;
  export const WARNING: u32;
  /**
   * A UTF-8 string in a buffer of `capacity` bytes. Text that does not fit is cut off between two characters.
   */
  export class Text {
    private readonly isText: true;
    /** Returns the text as a string. */
    toString(): string;
    readonly bytes: Uint8Array;
    /** The number of bytes in use. */
    length: i32;
    constructor(capacity: i32);
    clear(): Text;
    /** Appends a string. Calls can be chained: `row.clear().number(t, 1).text(" °C")`. */
    text(piece: string): Text;
    append(other: Text | string): Text;
    /** Appends an integer, padded with leading zeros to `digits` digits. */
    int(value: i64 | bigint, digits?: i32): Text;
    /** Appends a number with 0 to 6 decimals. */
    number(value: f64, decimals?: i32): Text;
    /** Appends the lowest `digits` (1 to 16) hexadecimal digits of `value`. */
    hex(value: u64 | bigint, digits: i32): Text;
    /** Returns the byte at `index`, or -1 if the index is outside the string. */
    at(index: i32): i32;
    /** Compares this with a string of up to 256 bytes, byte for byte. */
    equals(other: string): boolean;
  }
  /**
   * Calls `callback` every `periodMs` (1 ms to 7 days), starting one period from now. Call this in setup()
   * only, for at most 16 timers. Returns the timer's id, or a negative error code. Inside the callback,
   * `now()` is the time at which it was due.
   */
  export function every(periodMs: u32, callback: () => void): i32;
  /**
   * Works like `every()`, for periods from 100 microseconds. A call can be late by the time of other callbacks
   * and of the link's work. If it is late by two periods or more, calls are skipped, which `now()` shows.
   */
  export function everyMicroseconds(periodUs: u32, callback: () => void): i32;
  /** Returns the actual time in microseconds since boot. Use it to measure how long something takes. */
  export function exactNow(): u64;
  /** Returns the time at which the running callback was due, in microseconds since boot. */
  export function now(): u64;
  /** Returns 32 random bits. */
  export function random(): u32;
  /**
   * Waits for at least `us` microseconds without returning, for example to time a short pulse. A Pico waits up
   * to two microseconds longer, or more if an interrupt comes. Nothing else runs meanwhile, so use `after()`
   * for waits of a millisecond or more.
   */
  export function waitMicroseconds(us: u32): void;
  /**
   * Sets the callback that runs each time the board has connected and sent its subscriptions. Publish the
   * app's retained state there. Call this in setup() only. Returns 0 or -CAPABILITY_DENIED.
   */
  export function onTopicsReady(callback: () => void): i32;
  /**
   * Publishes a string of up to 1,024 bytes on a topic of up to 128 bytes. The topic must not begin with
   * `tardi/` or `$`. Returns 0 if the link took the message. Otherwise it returns -LINK_DOWN, -QUEUE_FULL,
   * -ARGUMENT, -CAPABILITY_DENIED, or -NOT_SUPPORTED on a micro:bit.
   */
  export function publish(topic: string, payload: string, retain?: boolean): i32;
  /** Works like `publish`, for the first `count` of `bytes`. For a Text, pass its `bytes` and its `length`. */
  export function publishBytes(topic: string, bytes: Uint8Array, count: i32, retain?: boolean): i32;
  /**
   * Calls `handler` for each message that matches `filter`, which may have the wildcards + and # after its
   * first level. The topic and the payload are valid only during that call. The board subscribes again after
   * each reconnect. Call this in setup() only. Returns 0, -ARGUMENT or -CAPABILITY_DENIED.
   */
  export function subscribe(filter: string, handler: (topic: Text, payload: Text) => void): i32;
  /**
   * Opens a second serial port, on any two pins of a Pico or a virtual board. It works like the first, but its
   * hardware holds only 8 received bytes, not 32, while the board writes to flash. Call this in setup() only.
   */
  export function secondUart(tx: u32, rx: u32, baud: u32, format?: u32): Uart;
  export const UART_8E1: u32;
  /** Formats of a Uart: data bits, parity, stop bits. */
  export const UART_8N1: u32;
  export const UART_8N2: u32;
  export const UART_8O1: u32;
  /**
   * A serial port with `tx` on pin 8 or 20 and `rx` on pin 9 or 21, at 1,200 to 460,800 baud. For another one,
   * see `secondUart()`.
   * It needs the capability `uart`. Each direction has a buffer of 256 bytes or more. `status` is 0, -ARGUMENT,
   * -PIN_INVALID, -POOL_FULL, -CAPABILITY_DENIED or -NOT_SUPPORTED.
   */
  export class Uart {
    private readonly isUart: true;
    readonly baud: u32;
    readonly status: i32;
    constructor(tx: u32, rx: u32, baud: u32, format?: u32);
    /** Queues the first `count` of `bytes` without waiting. Returns 0, or -PART_BUSY if they do not all fit. */
    write(bytes: Uint8Array, count: i32): i32;
    writeText(text: Text | string): i32;
    /** Waits until the last bit has been sent. An RS-485 transceiver can then be switched to receiving. */
    flush(): i32;
    /**
     * Copies received bytes into `into`, starting at `offset`, and returns their count. After bytes were lost
     * or garbled, it returns -INPUT_LOST once.
     */
    read(into: Uint8Array, offset?: i32): i32;
    /** Discards all that was received and not yet read. */
    discard(): void;
    /**
     * Returns whether bytes were lost or garbled. The next `read` then returns the intact bytes instead of
     * discarding them. Use it for protocols that have a checksum.
     */
    skipGarbled(): boolean;
    /**
     * Calls `callback` with 0 for each received line, which is then in `line` without its CR or LF. The status
     * is -INPUT_LOST for a line that is garbled or too long. Empty lines are skipped. Call this in setup()
     * only, and do not combine it with `read` or `onFrame`.
     */
    onLine(line: Text, callback: (status: i32) => void): void;
    /**
     * Works like `onLine`, but for frames, and passes the number of bytes to `callback`. A frame ends with a
     * silence of eight characters plus 2 ms.
     */
    onFrame(frame: Uint8Array, callback: (count: i32) => void): void;
  }
  /** Delays both the download and the restart. Use it when the battery is low, for example. */
  export const HOLD_ALL: u32;
  /** Allows updates at any time. */
  export const HOLD_NONE: u32;
  /** Allows an update to download, but delays the restart. Use it while a pump runs, for example. */
  export const HOLD_RESTART: u32;
  /**
   * Sets how far updates are held back, until the next call or until the app traps. An operator can still force
   * an update.
   */
  export function holdUpdates(level: u32): void;
  /**
   * Reports whether the app is healthy. A new version is rolled back unless it stays healthy for its release's
   * whole settling time. An app is healthy by default, so report false in setup(), and true once its sensors
   * respond.
   */
  export function reportHealth(isHealthy: boolean): void;
  /** Returns a promise that is fulfilled after `ms` milliseconds, and no sooner than after 1 ms. @library */
  export function sleep(ms: number): Promise<void>;
  /** Collects garbage, and returns the most bytes that a collection has found alive so far. @library */
  export function heapPeak(): number;
  /** Returns the size of the heap in bytes. `heapBytes` in app.json sets it. @library */
  export function heapSize(): number;
}

declare module "tardigrade/firmware/drivers/ads1115" {
  import { I2c } from "tardigrade/firmware";
  /** Four analog inputs over I2C, at 0x48 to 0x4b. */
  export class Ads1115 {
    private readonly isAds1115: true;
    /** 0 to the part's supply, 4.096 at most, in steps of 125 µV; NaN after a fault. */
    volts: f64;
    constructor(bus: I2c, address?: u32);
    /**
     * `channel` is 0 to 3, else -ARGUMENT. Calls `done` after 35 ms with 0, a code of I2c, -PART_DATA or
     * -SENSOR_RANGE.
     */
    measure(channel: u32, done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    measure(channel: u32): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/bh1750" {
  import { I2c } from "tardigrade/firmware";
  /** Illuminance over I2C, at 0x23 or 0x5c. */
  export class Bh1750 {
    private readonly isBh1750: true;
    /** 0 to 54,612, which full sun exceeds; NaN after a fault. */
    lux: f64;
    constructor(bus: I2c, address?: u32);
    /** Calls `done` after 206 ms with 0, a code of I2c, or -SENSOR_RANGE in brighter light. */
    measure(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    measure(): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/bme280" {
  import { I2c } from "tardigrade/firmware";
  /** Temperature, humidity and pressure over I2C, at 0x76 or 0x77. Readings are NaN after a fault. */
  export class Bme280 {
    private readonly isBme280: true;
    constructor(bus: I2c, address?: u32);
    /** Calls `done` after 36 ms with 0, a code of I2c, -PART_WRONG (a BMP280, too), -PART_DATA or -SENSOR_RANGE. */
    measure(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    measure(): Promise<i32>;
    /** -40 to 85. */
    get celsius(): f64;
    /** 30,000 to 110,000, where the sensor is. */
    get pascals(): f64;
    /** Relative, 0 to 100 %. */
    get humidity(): f64;
  }
}

declare module "tardigrade/firmware/drivers/button" {
  /** A level counts when it has held for `bounceMs`. Capability `pins`. `status`: that of Edges. */
  export class Button {
    private readonly isButton: true;
    readonly status: i32;
    /** One that is closed at the start is so after `bounceMs`, and makes no click. */
    isPressed: boolean;
    constructor(pin: u32, bounceMs?: u32);
    onChange(callback: (isPressed: boolean) => void): void;
    /** At the release; 300 ms later where double clicks are wanted too. */
    onClick(callback: () => void): void;
    onDoubleClick(callback: () => void): void;
    /** When it has been held for 800 ms; no click follows. */
    onLongPress(callback: () => void): void;
  }
}

declare module "tardigrade/firmware/drivers/dht22" {
  /**
   * Temperature and humidity on one pin, with 4.7 kΩ to 3V3; capability `pulses`. Readings are at most 5 s old,
   * and NaN after a fault.
   */
  export class Dht22 {
    private readonly isDht22: true;
    /** -40 to 125, in tenths. The part is rated up to 80. */
    celsius: f64;
    /** Relative, 0 to 100 %. */
    humidity: f64;
    constructor(pin: u32);
    /**
     * Calls `done` within 4 s, and 2 s after the last time at the earliest, with 0, -PART_MISSING, -PART_DATA,
     * -PART_WRONG or -SENSOR_RANGE.
     */
    measure(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    measure(): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/ds18b20" {
  import { OneWire } from "tardigrade/firmware";
  /**
   * A thermometer on 1-Wire. `address` is 0 for the bus's only device, or one that `OneWire.search()` finds;
   * make one for each place of its array, however many it found.
   */
  export class Ds18b20 {
    private readonly isDs18b20: true;
    /** -55 to 125, in sixteenths; NaN after a fault. */
    celsius: f64;
    constructor(bus: OneWire, address?: u64 | bigint);
    /**
     * Calls `done` after 776 ms with 0, a code of OneWire, -PART_WRONG, -SENSOR_RANGE, or -PART_DATA: also if the
     * sensor lost its supply meanwhile. The first reading that equals a power-on value takes twice as long, because it
     * is measured again. An error record's detail is the serial number.
     */
    measure(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    measure(): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/ds3231" {
  import { I2c } from "tardigrade/firmware";
  /** A clock on I2C at 0x68, which keeps UTC in whole seconds. Calls return at once. */
  export class Ds3231 {
    private readonly isDs3231: true;
    /** The outcome of the last `read()`: 0, a code of I2c, or -PART_DATA if the clock has to be set. */
    status: i32;
    constructor(bus: I2c);
    /**
     * Returns the time in milliseconds since 1970, as `setClock()` takes it. Returns NaN after a fault, and if
     * the clock was never set or has stopped since.
     */
    read(): f64;
    /**
     * Sets the clock, for example to `wallMs()`, and cancels its alarm. Returns 0, a code of I2c, or -ARGUMENT
     * for a time outside the years 2000 to 2099.
     */
    write(ms: f64): i32;
    /**
     * Releases the pin SQW, and pulls it low after `seconds` (2 to 27 days). That can end `Sleep.powerDown()`.
     * Returns 0, -ARGUMENT, or the `status` of a clock that cannot be read.
     */
    wakeAfter(seconds: u32): i32;
  }
}

declare module "tardigrade/firmware/drivers/gps" {
  import { Uart } from "tardigrade/firmware";
  /**
   * A receiver of any satellite system on a Uart, usually at 9,600 baud. Sentences with a wrong checksum are
   * skipped. Readings are NaN without a fix. After 5 s without an RMC sentence, it reports PART_MISSING.
   */
  export class Gps {
    private readonly isGps: true;
    /** In degrees. South and west are negative. */
    latitude: f64;
    longitude: f64;
    /** In metres above sea level. */
    altitude: f64;
    /** In metres a second. */
    speed: f64;
    /** In degrees from true north. Receivers leave it out at rest. */
    course: f64;
    /** The time of the fix in milliseconds since 1970, as `setClock()` takes it. A date before 2020 gives NaN and PART_DATA. */
    timeMs: f64;
    satellites: i32;
    constructor(uart: Uart);
    get hasFix(): boolean;
    /** Calls `callback` for each new position, usually once a second. */
    onFix(callback: () => void): void;
  }
}

declare module "tardigrade/firmware/drivers/hc-sr04" {
  /** A sensor on the pins TRIG and ECHO. On a supply of 5 V, ECHO needs a divider down to 3.3 V. */
  export class HcSr04 {
    private readonly isHcSr04: true;
    /** 0.02 to 4; NaN after a fault. */
    meters: f64;
    /** The temperature of the air. Set it if you know it, because six degrees change the result by 1 %. */
    celsius: f64;
    constructor(trig: u32, echo: u32);
    /** Calls `done` after 61 ms with 0, -PART_MISSING, or -SENSOR_RANGE if nothing is within its range. */
    measure(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    measure(): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/hx711" {
  /** A scale, on the pins DOUT and PD_SCK. Readings are NaN after a fault. */
  export class Hx711 {
    private readonly isHx711: true;
    /** The converter's signed 24-bit result. */
    counts: f64;
    /** The counts of the empty scale. To tare it, set this to `counts`. */
    zero: f64;
    /** The counts for one unit of `weight`. Find it with a known weight. */
    countsAUnit: f64;
    constructor(dout: u32, sck: u32);
    get weight(): f64;
    /**
     * Calls `done` with the next conversion, usually within 130 ms: 0, -PART_MISSING, -PART_DATA, or
     * -SENSOR_RANGE if the cell is overloaded or one of its wires is broken.
     */
    measure(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    measure(): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/ina219" {
  import { I2c } from "tardigrade/firmware";
  /** Voltage and current over I2C, at 0x40 to 0x4f. Readings are NaN after a fault. */
  export class Ina219 {
    private readonly isIna219: true;
    /** At the load, 0 to 32, in steps of 4 mV. The part is rated up to 26. */
    volts: f64;
    /** Up to 0.32 V across the shunt, either way. */
    amperes: f64;
    constructor(bus: I2c, address?: u32, shuntOhms?: f64);
    /** Calls `done` after 28 ms with 0, a code of I2c, -PART_DATA, or -SENSOR_RANGE for too high a current or voltage. */
    measure(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    measure(): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/mcp23017" {
  import { I2c } from "tardigrade/firmware";
  /**
   * An expander at 0x20 to 0x27. Pins 0 to 7 are GPA0 to GPA7, and 8 to 15 GPB0 to GPB7. All begin as inputs
   * with a pull-up. Calls can fail with -ARGUMENT or a code of I2c. When the app stops, its outputs float, as they
   * do at power-on.
   */
  export class Mcp23017 {
    private readonly isMcp23017: true;
    constructor(bus: I2c, address?: u32);
    /** Makes a pin an output with this level. Returns 0. */
    write(pin: u32, level: boolean): i32;
    /** Makes a pin an input. Returns 0. */
    release(pin: u32, hasPullUp?: boolean): i32;
    /** Returns a pin's level, 0 or 1, or a negative error code. */
    read(pin: u32): i32;
    /** Returns the levels of all pins, with pin 0 in the lowest bit, or a negative error code. */
    readAll(): i32;
  }
}

declare module "tardigrade/firmware/drivers/modbus" {
  import { Output, Uart } from "tardigrade/firmware";
  /**
   * One device on the line, `unit` 1 to 247. `enable` is the pin at DE and /RE of a transceiver that does not
   * turn round by itself. Addresses count from 0: register 30001 of a manual is input 0. A request returns 0,
   * -ARGUMENT, or -PART_BUSY while any is under way; `done` gets 0, -PART_MISSING after `timeoutMs` of silence,
   * -PART_DATA, or -PART_REFUSED for an exception. Stray bytes around an answer are skipped.
   */
  export class Modbus {
    private readonly isModbus: true;
    /** Code of the last answer's exception, else 0: 1 function, 2 address, 3 value, 4 the device failed. */
    exception: i32;
    /** Set this for a device that puts the low half of a 32-bit value into the first of its two registers. */
    isLowWordFirst: boolean;
    constructor(uart: Uart, unit: u32, enable?: Output | null, timeoutMs?: u32);
    /** Function 4, for 1 to 125 registers. */
    readInputs(address: u32, count: u32, done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    readInputs(address: u32, count: u32): Promise<i32>;
    /** Function 3, likewise. */
    readHoldings(address: u32, count: u32, done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    readHoldings(address: u32, count: u32): Promise<i32>;
    /** Function 6; 0 to 65535. */
    writeRegister(address: u32, value: u32, done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    writeRegister(address: u32, value: u32): Promise<i32>;
    /** Function 16, for 1 to 123 registers. `bytes` has two for each register, the high one first. */
    writeRegisters(address: u32, bytes: Uint8Array, done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    writeRegisters(address: u32, bytes: Uint8Array): Promise<i32>;
    /** Writes a 32-bit integer to two registers, by function 16. */
    writeInt32(address: u32, value: i32, done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    writeInt32(address: u32, value: i32): Promise<i32>;
    /** Writes a 32-bit float to two registers, by function 16. */
    writeFloat(address: u32, value: f64, done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    writeFloat(address: u32, value: f64): Promise<i32>;
    /** Function 5. */
    writeCoil(address: u32, on: boolean, done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    writeCoil(address: u32, on: boolean): Promise<i32>;
    /** A register that was read, by its place in the answer, until the next request; -ARGUMENT for none. */
    register(index: i32): i32;
    /** Two registers as a 32-bit float; NaN for none. */
    float(index: i32): f64;
    /** Two registers as a signed 32-bit integer; NaN for none. */
    int32(index: i32): f64;
    /** Two registers as an unsigned 32-bit integer; NaN for none. */
    uint32(index: i32): f64;
  }
}

declare module "tardigrade/firmware/drivers/mpu6050" {
  import { I2c } from "tardigrade/firmware";
  /**
   * Acceleration and rotation over I2C, at 0x68 or 0x69. `rangeG` is 2, 4, 8 or 16, and `rangeDegrees` is 250,
   * 500, 1,000 or 2,000 a second. Values beyond a range are clipped to it. Readings are NaN after a fault.
   */
  export class Mpu6050 {
    private readonly isMpu6050: true;
    /** The acceleration along each axis, in g. */
    x: f64;
    y: f64;
    z: f64;
    /** The rotation around each axis, in degrees a second. */
    gyroX: f64;
    gyroY: f64;
    gyroZ: f64;
    constructor(bus: I2c, address?: u32, rangeG?: u32, rangeDegrees?: u32);
    /**
     * Calls `callback` with 0 for each sample, in groups every 10 ms. After a fault it passes a code of I2c,
     * -PART_WRONG, -PART_DATA, or -INPUT_LOST if more than 80 samples were waiting, and starts again by itself.
     */
    onSample(callback: (status: i32) => void): void;
    /**
     * Takes `hz` samples a second, beginning after 100 ms. `hz` is a divisor of 1,000, from 4 on. More than 250
     * need a bus of 400 kHz. Returns 0, or -ARGUMENT for another rate or range.
     */
    start(hz: u32): i32;
    /** Puts the part to sleep. Returns 0, or a code of I2c. */
    stop(): i32;
  }
}

declare module "tardigrade/firmware/drivers/oled" {
  import { I2c, Text } from "tardigrade/firmware";
  /** The controllers. Modules of 1.3 inches usually have an SH1106, even where they are sold as SSD1306. */
  export const SSD1306: u32;
  export const SH1106: u32;
  /**
   * A display of 128 × 64 or 128 × 32 pixels over I2C, at 0x3c or 0x3d. The origin is at the top left, and what
   * lies outside is cut off. You draw into memory, and `show()` sends the picture.
   */
  export class Oled {
    private readonly isOled: true;
    /** Whether drawing lights pixels, or darkens them. */
    ink: boolean;
    readonly height: i32;
    constructor(bus: I2c, controller?: u32, address?: u32, height?: i32);
    clear(): void;
    pixel(x: i32, y: i32): void;
    /** Draws a line that includes both ends. They must be within 4,096 pixels of the origin. */
    line(x0: i32, y0: i32, x1: i32, y1: i32): void;
    /** Draws the outline of a rectangle. */
    rectangle(x: i32, y: i32, width: i32, height: i32): void;
    /** Fills a rectangle. */
    fill(x: i32, y: i32, width: i32, height: i32): void;
    /** Draws the outline of a circle around `x` and `y`. */
    circle(x: i32, y: i32, radius: i32): void;
    /** Writes ASCII and ° in cells of 6 × 8 pixels times `scale`. Returns the x behind the text. */
    text(x: i32, y: i32, text: Text | string, scale?: i32): i32;
    /**
     * Draws the set bits of an image. Each row begins with a new byte, whose highest bit is on the left.
     * Returns 0, or -ARGUMENT if `rows` does not hold whole rows of that width.
     */
    bitmap(x: i32, y: i32, width: i32, rows: Uint8Array): i32;
    /**
     * Sends the picture, 16 rows every 26 ms, and calls `done` with 0 or a code of I2c. Draw the next picture
     * only after that. Returns 0 or -PART_BUSY.
     */
    show(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    show(): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/pulse-meter" {
  /**
   * Counts pulses to ground, each at its end; capability `pins`. Levels shorter than `bounceUs` are ignored:
   * 5,000 suits a reed switch, 100 a Hall sensor. Pulses that are too short for it raise the critical alert
   * SENSOR_RANGE, because the count lacks them. `status`: that of Edges.
   */
  export class PulseMeter {
    private readonly isPulseMeter: true;
    readonly status: i32;
    /** Pulses since the app's start. */
    count: u64;
    constructor(pin: u32, bounceUs?: u32);
    /** Pulses since the last call. */
    take(): u32;
    /**
     * Pulses a second, by the last two; it falls once two periods bring none. It is 0 before the second pulse, and NaN
     * while the pulses are too short for `bounceUs`.
     */
    get hertz(): f64;
  }
}

declare module "tardigrade/firmware/drivers/rc522" {
  import { Spi, Text } from "tardigrade/firmware";
  /**
   * An RC522 module on SPI, in mode 0 at up to 10 MHz, with RST tied to 3V3. It reads identifiers, and not a
   * card's memory. Identifiers can be copied to other cards, so they do not prove who holds a card.
   */
  export class Rc522 {
    private readonly isRc522: true;
    /** The card's identifier as 8, 14 or 20 hexadecimal digits. It is empty if no card was read. */
    readonly uid: Text;
    constructor(bus: Spi);
    /**
     * Looks for a card, and calls `done` after 90 ms with 0, a code of Spi, -PART_MISSING without a reader, or
     * -PART_DATA. A garbled answer, as from two cards at once, counts as no card.
     */
    read(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    read(): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/relay" {
  /**
   * `off` is HIGH for most relay boards, LOW behind a transistor. The base switches it off after `maxOnMs` (up
   * to a day; 0: never), and when the app is gone. It rests for `minOffMs` before each start, the first too,
   * since a reset may have just stopped it. `status`: that of Output.
   */
  export class Relay {
    private readonly isRelay: true;
    readonly status: i32;
    constructor(pin: u32, off: u32, maxOnMs: u32, minOffMs?: u32);
    /** What the pin does: false, too, after `maxOnMs`. */
    get isOn(): boolean;
    /** 0; -PART_BUSY while it rests; -OUTPUT_TRIPPED after `maxOnMs`, until it was switched off. */
    write(on: boolean): i32;
  }
}

declare module "tardigrade/firmware/drivers/rotary-encoder" {
  /**
   * An encoder whose contacts `a` and `b` switch to ground. It counts up when `a` changes first. Most knobs
   * have 4 `edgesAClick`, and some have 2. A bouncing contact counts forth and back, so it needs no filter.
   * `status` is that of Edges.
   */
  export class RotaryEncoder {
    private readonly isRotaryEncoder: true;
    readonly status: i32;
    /** The clicks since the start. You can set it. */
    position: i32;
    constructor(a: u32, b: u32, edgesAClick?: i32);
    /** Calls `callback` for each click, with 1 or -1. */
    onTurn(callback: (direction: i32) => void): void;
  }
}

declare module "tardigrade/firmware/drivers/scd4x" {
  import { I2c } from "tardigrade/firmware";
  /** Carbon dioxide, temperature and humidity over I2C, at 0x62. Readings are NaN after a fault. */
  export class Scd4x {
    private readonly isScd4x: true;
    /** 1 to 40,000. */
    ppm: f64;
    /** -40 to 125. The part is rated from -10 to 60, but a cold room must not lose its gas alarm. */
    celsius: f64;
    /** Relative, 0 to 100 %. */
    humidity: f64;
    constructor(bus: I2c);
    /**
     * Calls `done` with its next measurement, within 6 s, after power-on 12: 0, a code of I2c, -PART_DATA
     * or -SENSOR_RANGE.
     */
    measure(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    measure(): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/servo" {
  /**
   * `lowUs` is the pulse for 0°, `highUs` for 180°; every servo bears the defaults, and many want 500 and 2,500
   * for their whole way. Limp until the first `write`. `status`: that of `Pwm.setFrequency`.
   */
  export class Servo {
    private readonly isServo: true;
    readonly status: i32;
    constructor(pin: u32, lowUs?: f64, highUs?: f64);
    /** 0 to 180, else -ARGUMENT. */
    write(degrees: f64): i32;
    /** Ends the pulses: it stops holding, and humming. */
    release(): i32;
  }
}

declare module "tardigrade/firmware/drivers/sht4x" {
  import { I2c } from "tardigrade/firmware";
  /** Whether a temperature's word is within one degree of the range from -40 to 125 °C. */
  export function isInRange(word: i32): boolean;
  /** Two bytes, or -1 when the CRC behind them is wrong: polynomial 0x31, from 0xff. */
  export function checkedWord(bytes: Uint8Array, at: i32): i32;
  /** Temperature and humidity over I2C, at 0x44 to 0x46. Readings are NaN after a fault. */
  export class Sht4x {
    private readonly isSht4x: true;
    /** -40 to 125. */
    celsius: f64;
    /** Relative, 0 to 100 %. */
    humidity: f64;
    constructor(bus: I2c, address?: u32);
    /** Calls `done` after 35 ms with 0, a code of I2c, -PART_DATA or -SENSOR_RANGE. */
    measure(done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    measure(): Promise<i32>;
  }
}

declare module "tardigrade/firmware/drivers/ssd1306" {
  import { I2c, Text } from "tardigrade/firmware";
  /**
   * An OLED of 128 × 64 or × 32 over I2C, at 0x3c or 0x3d, as 8 or 4 rows of 21 characters: ASCII and °, others
   * show as ?. Rows that changed are sent in the background, one each 26 ms.
   */
  export class Ssd1306 {
    private readonly isSsd1306: true;
    constructor(bus: I2c, address?: u32, height?: i32);
    /** 0, or the code of I2c that ended the last update; the next `print` tries again. */
    get status(): i32;
    /** Replaces a row, counted from 0; what is too long is cut. 0, or -ARGUMENT. */
    print(row: i32, text: Text | string): i32;
  }
}

declare module "tardigrade/firmware/drivers/stepper" {
  /**
   * Give the pins of STEP and DIR, or the four pins of IN1 to IN4 of a ULN2003, whose coils are then off at
   * rest. The motor accelerates and brakes evenly. While other callbacks run or flash is erased, steps come
   * late, but they never come in a burst. `status` is that of Output.
   */
  export class Stepper {
    private readonly isStepper: true;
    readonly status: i32;
    /** The steps since the start. You can set it while the motor rests, for example at a limit switch. */
    position: i32;
    /** The top speed in steps a second, from 1 to 5,000. */
    speed: f64;
    /** In steps a second per second, at least 1. */
    acceleration: f64;
    constructor(step: u32, dir: u32, in3?: i32, in4?: i32);
    get isMoving(): boolean;
    /**
     * Moves to a position, and calls `done` with 0 when the motor rests. Returns 0, -PART_BUSY while it moves,
     * or -ARGUMENT if `speed` or `acceleration` is out of range.
     */
    moveTo(target: i32, done: (status: i32) => void): i32;
    /** Without a callback, this returns a promise of the status: 0, or a negative error code. */
    moveTo(target: i32): Promise<i32>;
    /** Brakes, and ends the move before its target. */
    stop(): void;
  }
}

declare module "tardigrade/firmware/drivers/ws2812" {
  /**
   * A strip of up to 1,024 pixels; capability `pulses`. It begins dark. A strip cannot answer, so a broken wire
   * goes unseen. `status`: that of Pulses, or -ARGUMENT.
   */
  export class Ws2812 {
    private readonly isWs2812: true;
    readonly length: i32;
    readonly status: i32;
    constructor(pin: u32, length: i32);
    /** Sets a pixel for the next `show()`: `color` is 0xRRGGBB, `brightness` 0 to 255. 0, or -ARGUMENT. */
    set(pixel: i32, color: u32, brightness?: u32): i32;
    /** The same for all. */
    fill(color: u32, brightness?: u32): i32;
    /** Takes 0.4 ms, and 30 µs a pixel. Returns `status`. */
    show(): i32;
  }
}
