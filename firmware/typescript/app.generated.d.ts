// Generated from firmware/typescript/app by `npm run generate`. Do not edit.

declare module "tardigrade/app" {
  import type * as sdk from "tardigrade/firmware";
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
  export interface CalibrationOptions {
    readonly label?: string;
    /** The unit of the actual values. */
    readonly unit?: string;
    /** The name under which earlier versions have saved the calibration. */
    readonly wasNamed?: string;
    /** The unit and the two actual values of a calibration that an earlier version of the app has saved without noting them. */
    readonly wasUnit?: string;
    readonly wasReferences?: readonly [number, number];
    /**
     * A point is refused if it is further from its declared value than this share of the distance between the two. The
     * default is 0.4, which catches the wrong buffer or weight.
     */
    readonly tolerance?: number;
    /** How long the command waits for the next reading. The default is a minute. */
    readonly timeoutMs?: number;
    /** To refuse the command, return the reason instead of true. */
    readonly when?: () => true | string;
  }

  /**
   * Converts readings along the line through two points, like `calibrate()`, and declares the command `calibrate-NAME`.
   * That takes the next reading as the measured value of one point. The first point moves the line, and the other one,
   * within 30 minutes, sets its slope. The setting NAME, of up to 14 bytes, keeps both in flash. It needs the
   * capabilities `shadow`, `storage` and `commands`.
   * @example metric("ph", "[pH]", { filters: [median(5), calibration("phProbe", [[1.5, 7], [2.03, 4]])] });
   */
  export function calibration(name: string, points: readonly [readonly [measured: number, actual: number], readonly [measured: number, actual: number]], options?: CalibrationOptions): Filter;

  /**
   * Returns the value to pass on, or undefined to drop the reading. `isAfterGap` says that the last three or
   * more readings failed or were dropped before this filter, so it should forget the earlier ones.
   */
  export type Filter = (value: number, isAfterGap: boolean) => number | undefined;

  /**
   * Converts readings along straight lines between two or more points, whose measured values must ascend. The
   * first and the last line continue beyond their points.
   * @example calibrate([[0.4, 0], [99.1, 100]])
   */
  export function calibrate(points: readonly (readonly [measured: number, actual: number])[]): Filter;

  /** Gives the mean of the last `count` readings (1 to 255), which smooths noise. */
  export function average(count: number): Filter;

  /** Gives the median of the last `count` readings (1 to 255), which removes spikes and keeps steps sharp. */
  export function median(count: number): Filter;

  /**
   * Drops a reading that is further from the median of the `count` readings before it (3 to 255) than both
   * `tolerance` and 3.5 times their noise. The first `count` readings pass. So does a lasting step, once it
   * fills half of the window.
   */
  export function dropOutliers(count: number, tolerance: number): Filter;

  export interface Anomaly {
    /** A spike is one reading that is far off. The other kinds are lasting shifts. */
    readonly kind: "spike" | "risen" | "fallen";
    readonly value: number;
    /** The usual value at this time of the period. */
    readonly expected: number;
  }

  export interface AnomalyOptions {
    /** The sensor's resolution, or the smallest deviation that is more than noise. The default is 0. */
    readonly resolution?: number;
    /** The time after which the pattern repeats, up to 49 days. The default is a day. */
    readonly periodMs?: number;
    /** The number of parts into which the period is divided, from 1 to 1,024. The default is 24. */
    readonly slots?: number;
  }

  /**
   * Passes every reading on, learns the daily pattern, and calls `listener` when readings depart from it. That
   * happens at most once a day, and not in the first three periods after the app has started. A power-down is no start.
   * @example detectAnomalies(({ value }) => event("odd-flow", { value, severity: "warning" }), { resolution: 0.1 })
   */
  export function detectAnomalies(listener: (anomaly: Anomaly) => void, options?: AnomalyOptions): Filter;

  /** Drops readings below `min` or above `max`, such as those of a broken wire. */
  export function dropOutside(min: number, max: number): Filter;

  /** Rounds readings to 0 to 9 decimals. */
  export function round(decimals: number): Filter;
  /** Following all changes. */
  /**
   * Adds a listener that runs once after each callback in which a setting or a state has changed, or a metric
   * has got a reading. Use it to draw a display. What these listeners change does not call them again.
   */
  export function onAnyChange(listener: () => void): void;
  /**
   * A number or a boolean that a handler returns is the command's result. An async handler keeps the command
   * open until it ends, and can report 0 to 100 percent meanwhile. Its boolean result arrives as 1 or 0. The command
   * fails if a `runFor()` that the handler has started ends early meanwhile.
   */
  export type CommandHandler<Values> = (values: Values, progress: (percent: number) => void) => void | number | boolean | Promise<void | number | boolean>;

  /**
   * Throw this in a handler to fail its command. The caller gets the message, which is also logged. Other exceptions
   * restart the app.
   */
  export class CommandError extends Error {
    name: string;
  }

  /**
   * Declares one of up to eight commands, which can have eight arguments in all. The large layout and Wi-Fi boards
   * allow 32 and 128. The handler runs only if the arguments are as declared. It needs the capability `commands`.
   * @example command("dose", { ml: { type: "number", min: 1, max: 50 } }, ({ ml }) => dose(ml));
   */
  export function command<const Declared extends Record<string, Argument>>(name: string, args: Declared, handler: CommandHandler<ArgumentValues<Declared>>, options?: {
    readonly label?: string;
  }): void;
  export interface ControlOptions<Level> {
    /** Returns the value that the input should have, or undefined to switch the output off. */
    readonly target: () => number | undefined;
    /** What the output does to the input. A heater "raises" it, and a cooler "lowers" it. */
    readonly effect: "raises" | "lowers";
    /** After this time without a reading (up to a day), the output goes safe and PART_MISSING is reported. */
    readonly timeoutMs: number;
    /** The level at the start, after a failed measurement and after the timeout. The default is off. */
    readonly safeLevel?: Level;
  }

  export interface TwoPointOptions extends ControlOptions<boolean> {
    /** The output switches when the input is this far below the target. */
    readonly below: number;
    /** The output switches the other way when the input is this far above the target. */
    readonly above: number;
  }

  /**
   * Switches a load like a thermostat, at each filtered reading of `input`. Between the two points, the load
   * stays as it is. It can be a `Switch` or your own object, and also gets unchanged levels.
   * Without a reading or a target, the write is urgent, so a relay does not wait for its `minOnMs`.
   */
  export function twoPointControl(input: Metric, load: {
    write(on: boolean, isUrgent?: boolean): void;
  }, options: TwoPointOptions): void;

  /** A gain that is a function is read at each step, so a setting can change it while the controller runs. */
  export type Gain = number | (() => number);

  export interface PidOptions extends ControlOptions<number> {
    /** The level for each unit of error. With 0.2, an error of 5 gives the full level. */
    readonly kp: Gain;
    /** The level that is added in each second for each unit of error. The default is 0. */
    readonly ki?: Gain;
    /** The level that opposes a change of the input by one unit a second. The default is 0. */
    readonly kd?: Gain;
  }

  /**
   * Drives a load, such as a `Pwm` or a `SlowPwm`, from 0 to 1. The integral stops growing while the output is at a
   * limit. It starts from 0 again after the controller was off, or had no reading for `timeoutMs`. The derivative is
   * that of the input, so a new target causes no kick. A gain that turns negative or NaN is reported, and gives
   * `safeLevel`. Only that level and the 0 for a missing target are urgent. While `ki` is 0, so is the integral.
   */
  export function pidControl(input: Metric, load: {
    setDuty(level: number, isUrgent?: boolean): void;
  }, options: PidOptions): void;

  /**
   * Switches a load on for a share of each period, so that `pidControl()` can drive a heater. There is one pulse in a
   * period, and a new level changes its length. A switch keeps its minimum times, unless a stop is urgent.
   * @example pidControl(temperature, new SlowPwm(heater, 60_000), { … });
   */
  export class SlowPwm {
    /** The period is from 100 ms to a day. A pulse or a pause below `minPulseMs` is left out. */
    constructor(load: {
      write(on: boolean, isUrgent?: boolean): void;
    }, periodMs: number, minPulseMs?: number);
    /**
     * Sets the share of the time for which the load is on. It is limited to 0 to 1, and NaN means off. With `isUrgent`, which
     * is the default, the share 0 overrides `minOnMs`. A controller passes false while it has a good reading.
     */
    setDuty(share: number, isUrgent?: boolean): void;
  }
  /** How much of something was given out today, such as feed or a chemical. */
  export interface DailyAmount {
    readonly today: number;
    /** What the maximum still allows today. */
    readonly left: number;
    /** All that was ever taken. */
    readonly total: number;
    /** The time since the last amount was taken. While the clock is unknown, it counts from the start. */
    readonly sinceLastMs: number;
    /**
     * Books an amount in flash, and returns true. Give it out only after that, so that a power cut causes too little and
     * never too much. It returns false if the amount exceeds `left`, while a new board waits for its settings, and if the
     * amount cannot be saved, which is reported.
     */
    take(amount: number): boolean;
    /**
     * Books an amount like `take()`, and calls `dispense`. If that gives false, only the last percentage that it has
     * reported stays booked. After a power cut, the whole amount does. The result says whether all was given. If not, the
     * command or the scheduled time fails.
     * @example await fed.give(grams, (progress) => auger.runFor(200 * grams, progress));
     */
    give(amount: number, dispense: (progress: (percent: number) => void) => Promise<boolean>): Promise<boolean>;
  }

  export interface DailyAmountOptions extends Pick<FormerOptions<never, never>, "wasUnit"> {
    /** Returns the most that may be taken in a day. */
    readonly max: () => number;
    /** The name of a second metric, which has the total. */
    readonly totalAs?: string;
    /** The default is `siteTime()`. */
    readonly time?: LocalClock;
  }

  /**
   * Declares an amount that begins at 0 at each local midnight, survives power cuts, and is sent as a metric. While the
   * clock is unknown, no new day begins. A replacement board goes on from the old one's amount. It needs
   * the capabilities `telemetry` and `storage`.
   * @example const feed = dailyAmount("fedToday", "g", { max: () => feedMax.value });
   */
  export function dailyAmount(name: string, unit: string, options: DailyAmountOptions): DailyAmount;

  export interface ScheduleOptions<Columns> extends Omit<FormerOptions<readonly SavedRow[], object>, "wasUnit"> {
    /** The columns that each row has beside its time `at` and its switch `isOn`. */
    readonly fields: Columns;
    readonly label?: string;
    /**
     * A time that was missed, as in a power cut, is made up for so long, or with 0 not at all. Only the latest of several
     * is made up. Each other one causes the error event `NAME-missed`, whose value counts them.
     */
    readonly catchUpMs: number;
    /** While this returns false, a time that is due waits, for up to `catchUpMs`. */
    readonly when?: () => boolean;
    /** The default is `siteTime()`. A board that never has a gateway needs a `LocalTime`. */
    readonly time?: LocalClock;
  }

  /**
   * Declares a setting with daily times, which people edit as a table, and calls `run` for each time at most once. It
   * needs no network. A `CommandError` in `run` counts as a miss, and so does a `runFor()` that ends early, also by a
   * restart. Ten minutes without a clock cause the error event `NAME-no-time`.
   * The name has up to 16 bytes. It needs the capabilities `shadow`, `storage` and `events`.
   * @example schedule("meals", [{ at: "08:00", grams: 120 }], { fields: { grams }, catchUpMs: 3_600_000 }, feed);
   */
  export function schedule<const Columns extends Record<string, Column>>(name: string, initial: readonly NoInfer<WrittenRow<Columns> & {
    at: string;
    isOn?: boolean;
  }>[], options: ScheduleOptions<Columns>, run: (row: ArgumentValues<Columns> & {
    at: string;
  }) => unknown): State<readonly (ArgumentValues<Columns> & {
    at: string;
    isOn: boolean;
  })[], readonly (WrittenRow<Columns> & {
    at: string;
    isOn?: boolean;
  })[]>;
  export interface DutyCycleOptions {
    /** The time from the end of one wake-up to the next, from 1 s to 49 days. A function can follow a setting. */
    readonly everyMs: number | (() => number);
    /** The longest time between two connections. By default the board connects at each wake-up. */
    readonly connectEveryMs?: number | (() => number);
    /** Each change at one of these inputs wakes the board too. */
    readonly wakeBy?: readonly sdk.Edges[];
    /** Work that takes longer ends like an exception. The default is 30 s. Connecting does not count. */
    readonly maxAwakeMs?: number;
  }

  export interface WakeUp {
    /** It is "start" after power-on, a reset and an update. */
    readonly cause: "start" | "timer" | "pin";
    /** The pin that has woken the board. */
    readonly pin: number | undefined;
    /** Makes the board connect at the end of this wake-up, as for an alarm. */
    readonly connectNow: () => void;
  }

  /**
   * Runs `work` at each wake-up with the radio off, connects when that is due, and sleeps in between. An ESP32 powers
   * down, so setup() runs again each time. A Pico sleeps lightly. After an exception the board sleeps as usual. It needs the
   * capability `sleep`.
   * @example dutyCycle({ everyMs: 900_000, connectEveryMs: 6 * 3_600_000 }, () => level.record(probe.volts()));
   */
  export function dutyCycle(options: DutyCycleOptions, work: (wakeUp: WakeUp) => unknown): void;
  /**
   * An argument is required, unless it has a `default` or `isOptional`. A string has up to 48 bytes. The dashboard's
   * form shows the label, the unit, the choices and the default.
   */
  export type Argument = {
    readonly isOptional?: boolean;
    readonly label?: string;
    readonly unit?: string;
  } & ({
    readonly type: "number";
    readonly min: number;
    readonly max: number;
    readonly default?: number;
  } | {
    readonly type: "boolean";
    readonly default?: boolean;
  } | {
    readonly type: "string";
    readonly choices?: readonly string[];
    readonly maxBytes?: number;
    readonly default?: string;
  });

  /** A column of a list or a record is declared like an argument. It can also be a time of day, such as "08:30". */
  export type Column = (Argument & {
    /** The unit of a column that an earlier version of the app has saved without one. */
    readonly wasUnit?: string;
  }) | {
    readonly type: "time";
    readonly isOptional?: boolean;
    readonly label?: string;
    readonly default?: string;
  };

  /** The values that a handler gets for its declared arguments, and the app for a row. */
  export type ArgumentValues<Declared extends Record<string, Column>> = {
    [Name in keyof Declared]: (Declared[Name] extends {
      choices: readonly (infer Choice)[];
    } ? Choice : {
      number: number;
      boolean: boolean;
      string: string;
      time: string;
    }[Declared[Name]["type"]]) | (Declared[Name] extends {
      type: string;
      isOptional?: false;
    } | {
      default: NonNullable<unknown>;
    } ? never : undefined);
  };

  /** A row as the app writes it. It may leave out the columns that have a default or are optional. */
  export type WrittenRow<Declared extends Record<string, Column>> = Partial<ArgumentValues<Declared>> & {
    [Name in keyof Declared as Declared[Name] extends {
      isOptional: true;
    } | {
      default: NonNullable<unknown>;
    } ? never : Name]: ArgumentValues<Declared>[Name];
  };
  export interface DutyOptions {
    /** With false, this board only votes, like a third board without a pump. */
    readonly canServe?: boolean;
    /**
     * With "stop", the default, a board without a majority does not have the duty. With "serve", it takes the duty when
     * no majority has given it to a board for 20 s. **Several boards can then have the duty together.**
     */
    readonly withoutMajority?: "stop" | "serve";
  }

  /** A job that at most one board of a group has at a time. Pass it to a `Switch`, which is then off on all other boards. */
  export interface Duty {
    readonly isMine: boolean;
    /** The number of the board that has it, as far as this board has heard. */
    readonly holder: number | undefined;
    readonly isDeclined: boolean;
    /** Gives the duty up at once, and refuses it until `accept()` or a restart, even if no other board can serve. */
    decline(): void;
    accept(): void;
    /** Passes the duty to the next board that can serve. It gives false, and changes nothing, if there is none. */
    handOver(): boolean;
    /** Adds a listener for each change of `isMine`. */
    onChange(listener: (isMine: boolean) => void): void;
  }

  export interface GroupOptions {
    /** The count of its boards. Three survive the loss of one, and five the loss of two. */
    readonly size: 3 | 5;
    /** This board's number, from 1 to `size`. */
    readonly number: number;
    /** The UART at the RS-485 transceiver, with 19,200 baud or more. The group needs it for itself. Boards on Wi-Fi can use a `TopicLine`. */
    readonly line: sdk.Uart | TopicLine;
    /** The pin at DE of a transceiver that does not turn round by itself. The app then waits while a frame leaves. */
    readonly enablePin?: number;
  }

  /**
   * Three or five boards on one RS-485 pair or MQTT topic, which share a duty and values, and need no gateway for it. An app can have one
   * group. The state with the group's name shows this board's role. It needs the capabilities `uart`, `storage`, `shadow` and
   * `events`, and `pins` for an `enablePin`.
   * @example const pumps = new Group("pumps", { size: 3, number: jumperNumber(2, 3), line: new Uart(8, 9, 19_200) });
   */
  export class Group {
    readonly size: number;
    readonly number: number;
    /** Boards with another name or size belong to another group, whose frames are ignored. */
    constructor(name: string, options: GroupOptions);
    /** Whether more than half of the boards work together, as far as this board has heard in the last 3 s. */
    get hasMajority(): boolean;
    /** Returns whether the board with this number is this one, or was heard in the last 3 s. */
    hears(number: number): boolean;
    /** Adds a listener for each change of `hasMajority`. */
    onMajority(listener: (hasMajority: boolean) => void): void;
    /** Declares the group's one duty. */
    duty(options?: DutyOptions): Duty;
    /** Declares one of up to eight shared settings and totals. It also counts among the app's settings and states. */
    setting(name: string, initial: boolean, options?: Omit<BooleanOptions, "wasStoredAs" | "wasNamed" | "wasUnit" | "migrate">): SharedSetting<boolean>;
    setting(name: string, initial: number, options?: Omit<NumberOptions, "wasStoredAs" | "wasNamed" | "wasUnit" | "migrate">): SharedSetting<number>;
    /** Declares one of up to eight shared settings and totals. */
    total(name: string): SharedTotal;
    /** Declares one of up to four readings. A board sends about one a second, in turn. */
    reading(name: string): SharedReading;
    /**
     * Makes this board a blank one, without its vote and its copy of the shared values. It is needed only when a majority of
     * the boards is lost for good. When all boards are blank, they found a new group.
     */
    forget(): void;
  }

  /**
   * Reads a board's number from jumpers to 3.3 V, so that all boards can run the same image. Without a jumper it is 1. A jumper at
   * the first pin adds 1, at the second 2, and at the third 4. It needs the capability `pins`.
   */
  export function jumperNumber(firstPin: number, secondPin: number, thirdPin?: number): number;

  /** A value that each board measures for itself, and that the others can see. */
  export interface SharedReading {
    /** Sets this board's reading. Undefined and NaN are ignored, so the last good reading grows old. */
    record(value: number | undefined): void;
    /** Gives the latest reading of the board with this number, or undefined if none has come since this board's start. */
    of(number: number): {
      readonly value: number;
      readonly ageMs: number;
    } | undefined;
  }

  /** A setting that a change on any board, by the app or by a user, changes on all. */
  export interface SharedSetting<Value> {
    /** The latest confirmed value that this board knows of. It is old while the board is cut off. */
    readonly value: Value;
    /**
     * Gives true when a majority has the value in flash. It gives false for a refused value, and after 15 s without a
     * confirmation. In that case, the change may still take effect.
     */
    set(value: Value): Promise<boolean>;
    /** Gives a value that includes every change confirmed before the call, or undefined after 15 s without a majority. */
    fetch(): Promise<Value | undefined>;
    /** Adds a listener for each change. It is not called at the start. */
    onChange(listener: (value: Value) => void): void;
  }

  /**
   * Lets the boards of a group talk on an MQTT topic, which all of them must be granted. The group then stops whenever its
   * broker does. It needs the capability `topics`.
   * @example const pumps = new Group("pumps", { size: 3, number: jumperNumber(2, 3), line: new TopicLine("groups/well-1") });
   */
  export class TopicLine {
    constructor(topic: string);
  }

  /** A sum that all boards add to, such as run hours. It begins at 0. */
  export interface SharedTotal {
    /** The confirmed sum, and what this board has added since. */
    readonly value: number;
    /** The confirmed sum alone. It survives the loss of all power, and the loss of this board. */
    readonly saved: number;
    /**
     * Adds an amount. It is in this board's flash within ten minutes, and before an update. With a majority, it is part of `saved`
     * within 20 minutes, or 40 if the board adds to more than four totals. NaN and the infinities change nothing, and are
     * reported as ARGUMENT.
     */
    add(amount: number): void;
    /** Saves now, and gives whether that was confirmed within 15 s. If not, the board keeps trying. No amount counts twice. */
    save(): Promise<boolean>;
    /** Works like a shared setting's `fetch()`, for `saved`. */
    fetch(): Promise<number | undefined>;
  }
  /** An `int8_t` in C. */
  export type i8 = number;

  /** A `uint8_t` in C. */
  export type u8 = number;

  /** An `int16_t` in C. */
  export type i16 = number;

  /** A `uint16_t` in C. */
  export type u16 = number;

  /** An `int32_t` in C. */
  export type i32 = number;

  /** A `uint32_t` in C. */
  export type u32 = number;

  /** A `float` in C. */
  export type f32 = number;

  /** A `double` in C, as a plain `number` is. */
  export type f64 = number;

  /**
   * Declares a function of the C program, and returns it. It can take a `Uint8Array`, which C may change, and then up to
   * three numbers. `tardi build --sdk` declares it as `host_NAME()` in tardigrade-host.h. If a number does not fit its
   * type, C is not called, the result is NaN, and the gateway gets the error ARGUMENT.
   *
   * ```ts
   * const setTarget = hostFunction<(celsius: f32) => void>("set_target");
   * ```
   */
  export function hostFunction<Types extends (...values: never[]) => unknown>(name: string): Types;

  /** An event of the C program. */
  export interface HostEvent<Types> {
    /**
     * Calls `handler` for each event, in the order in which C has posted them.
     */
    on(handler: Types): void;
  }

  /**
   * Declares an event of the C program with up to three numbers. C posts it with `host_NAME()` of tardigrade-host.h, from
   * any task or interrupt.
   *
   * ```ts
   * const doorOpened = hostEvent<(door: u8) => void>("door_opened");
   * ```
   */
  export function hostEvent<Types extends (...values: never[]) => void>(name: string): HostEvent<Types>;
  /**
   * The time of day in a time zone. The zone is a POSIX TZ rule, which is the last line of the zone's file in
   * /usr/share/zoneinfo, such as "CET-1CEST,M3.5.0,M10.5.0/3" or "IST-5:30".
   */
  export class LocalTime {
    constructor(zone: string);
    /** Changes the zone. An invalid rule changes nothing, and gives false. */
    setZone(zone: string): boolean;
    /** Minutes since local midnight. It is undefined until a gateway or `setClock()` has given the time. */
    get minuteOfDay(): number | undefined;
    /** The local days since 1 January 1970, or undefined while the time is unknown. */
    get day(): number | undefined;
    /** The local weekday from 0 for Sunday to 6 for Saturday, or undefined while the time is unknown. */
    get weekday(): number | undefined;
  }

  /** The date and the time of day at some place. Each is undefined while the time or the zone is unknown. */
  export interface LocalClock {
    /** The days since 1 January 1970. It rises at local midnight. */
    readonly day: number | undefined;
    readonly minuteOfDay: number | undefined;
    /** It is 0 for Sunday, and 6 for Saturday. */
    readonly weekday: number | undefined;
  }

  /**
   * Returns the local time in the site's `timeZone`, which the board keeps in flash from its first connection on. After a
   * power cut, the time comes from a gateway or from `setClock()`. It needs the capability `storage`.
   */
  export function siteTime(): LocalClock;
  /** A named series of readings. */
  export interface Metric {
    /** The last filtered reading. It is undefined before the first one, and after a failed measurement. */
    readonly value: number | undefined;
    /** Filters a reading and sends it. Undefined, NaN and the infinities mean that the measurement failed. */
    record(value: number | undefined): void;
    /** Adds a listener for each filtered reading, sent or not. It gets undefined for a failed measurement. */
    onReading(listener: (value: number | undefined) => void): void;
  }

  export interface MetricOptions {
    /** The name that people see. */
    readonly label?: string;
    /** Each reading passes these in their order. A filter has a memory, so do not share one between metrics. */
    readonly filters?: readonly Filter[];
    /**
     * How many readings in a row the filters may drop, which is 5 by default. Each further one counts as a
     * failed measurement, and the first of those is reported as PART_DATA.
     */
    readonly maxDropped?: number;
    /** Sends a reading that differs from the last one sent by this or more. With 0, any change counts. */
    readonly sendOnChange?: number;
    /**
     * Sends one reading in each period of this length, even if it has not changed. With `sendOnChange` the
     * default is five minutes. Without both options, every reading is sent.
     */
    readonly sendEveryMs?: number;
  }

  /**
   * Declares one of up to 16 metrics, or 64 in the large layout and on Wi-Fi boards.
   * The unit has up to 8 bytes in UCUM style, such as "Cel" or "%". Readings
   * are sent within a second, unless `sendWithin()` sets another time. It needs the capability `telemetry`.
   * @example const level = metric("level", "m", { filters: [median(5)], sendOnChange: 0.01 });
   */
  export function metric(name: string, unit: string, options?: MetricOptions): Metric;

  export interface EventOptions {
    readonly value?: number;
    /** The default is "info". */
    readonly severity?: "info" | "warning" | "error" | "critical";
  }

  /**
   * Tells the gateway that something has happened. If the event is refused, as with a name of more than 24 bytes,
   * the gateway gets an error, which is at least as severe. It needs the capability `events`.
   */
  export function event(name: string, options?: EventOptions): void;
  export interface OutputOptions {
    /**
     * The level at which the load is off. The board drives the pin to it at the start, and when the app stops. Without it, "on"
     * is the high level, and the pin floats when the app stops, as it does at power-on.
     */
    readonly offLevel?: "low" | "high";
    /** The board switches the load off after this time (up to a day), until the app has switched it off too. It needs `offLevel`. */
    readonly maxOnMs?: number;
  }

  /**
   * A digital output without a state. Without `offLevel`, it leaves its pin alone until the first write. For a load, use a
   * `Switch`. It needs the capability `pins`.
   */
  export class Output {
    constructor(pin: number, options?: OutputOptions);
    /** Whether the output really is on. It is false after `maxOnMs`. */
    get isOn(): boolean;
    write(on: boolean): void;
    toggle(): void;
  }

  /** A PWM output. It needs the capability `pins`. */
  export class Pwm {
    /** `hz` is 10 to 1,000,000, and 1,907 by default. */
    constructor(pin: number, options?: OutputOptions & {
      hz?: number;
    });
    /** Sets the share of the time for which the load is on. It is limited to 0 to 1, and NaN means off. */
    setDuty(share: number): void;
  }

  /** An ADC channel. On a Pico, channels 0 to 3 are at pins 26 to 29. It needs the capability `adc`. */
  export class Analog {
    constructor(channel: number);
    /**
     * Returns the voltage by the chip's calibration. A failure is reported, and gives undefined. A voltage outside
     * the ADC's range is the failure SENSOR_RANGE. The table of targets has each range.
     */
    volts(): number | undefined;
    /**
     * Returns the raw reading, scaled to `low` at 0 V and `high` at full scale, by default 0 and 1. It returns
     * undefined if it fails. The full scale differs from one ESP32 to the next, so prefer `volts()` there.
     */
    measure(low?: number, high?: number): number | undefined;
  }

  export interface SwitchOptions {
    /** The level of the pin at which the load is off. Most relay modules are off at the high level. */
    readonly offLevel: "low" | "high";
    /** The name that people see. */
    readonly label?: string;
    /** A device class of Home Assistant, such as "running". */
    readonly deviceClass?: string;
    /** Lets people and automations switch it. It then needs `afterPowerCut`. */
    readonly isSettable?: boolean;
    /**
     * What it does after a power cut or any other restart. "restore" does not continue a timed run.
     * The default is the safe state.
     */
    readonly afterPowerCut?: "off" | "on" | "restore";
    /** What the board does with the load when the app stops. The default is "off". */
    readonly safeState?: "off" | "on";
    /** It stays in its safe state for this time after a restart. Different times start several loads in turn. */
    readonly startAfterMs?: number;
    /** It rests for this time before each start, also the first. */
    readonly minOffMs?: number;
    readonly minOnMs?: number;
    /** The board switches the load off after this time (up to a day). It stays off until it is switched off or reset. */
    readonly maxOnMs?: number;
    /** It is held off while this board does not have the duty of its group. That overrides `minOnMs`. */
    readonly duty?: Duty;
  }

  /**
   * A load on a pin, with the state that shows it. A request that the minimum times or a hold do not allow yet waits, until
   * a later one replaces it. It counts among the settings and states, and needs the capabilities `pins` and `shadow`.
   * A hold outlasts a restart, so the build gives an app with a switch the capability `storage` too.
   * @example const pump = new Switch("pump", 7, { offLevel: "high", isSettable: true, afterPowerCut: "restore" });
   */
  export class Switch {
    constructor(name: string, pin: number, options: SwitchOptions);
    /** Whether the load really is on. */
    get isOn(): boolean;
    /** The level that was last asked for. */
    get isWanted(): boolean;
    /** Whether the board has switched the load off because of `maxOnMs`. Switching it off ends that. */
    get hasTripped(): boolean;
    /** Whether something outside the app, such as an interlock, keeps the load at its level. */
    get isHeld(): boolean;
    /**
     * Switches now, or when the minimum times allow. `isUrgent` overrides them on the way to the safe state. An "off" ends
     * all runs, also those that wait.
     */
    write(on: boolean, isUrgent?: boolean): void;
    /**
     * Switches on for this time, from `minOnMs` to a day, and then off. It waits for earlier runs and for `minOffMs`, and
     * no update restarts the board meanwhile. It gives false if the load is switched off, trips or is held, or if the call
     * is reported as wrong. The command or the scheduled time that has started the run then fails, and `progress` gets how
     * far the load has come.
     */
    runFor(ms: number, progress?: (percent: number) => void): Promise<boolean>;
    /**
     * Ends the hold of an interlock, for a person at the board whose gateway is gone. A gateway whose interlock is still
     * engaged holds the switch again. It also ends the wait of a replacement board for its settings.
     */
    endHold(): void;
    /** Adds a listener for each change of the real level. */
    onChange(listener: (isOn: boolean) => void): void;
  }
  /** A property that can be a number or a boolean must not also be a string or an object. */
  export type Unmixed<T> = {
    [Key in keyof T]: unknown extends T[Key] ? never : [Extract<T[Key], number | boolean>] extends [never] ? unknown : number | boolean | null | undefined;
  };

  /**
   * Declares memory that keeps its values through a power-down, as in a `dutyCycle()`, without a write to flash. Give it a typed
   * array, or an object with numbers and booleans, and use the result in its place. After an exception or a watchdog reset, it has
   * the values of the last power-down. After a power cut or an update, it has the initial ones.
   * @example const memory = retained({ pumpMinutes: 0 });
   */
  export function retained<T extends object>(initial: T & Unmixed<T>): T;
  /** A value that the gateway shows. `Written` is what `set()` takes, such as a row without its defaults. */
  export interface State<Value, Written = Value> {
    /** The current value. It has always passed the checks of the declaration. */
    readonly value: Value;
    /** Changes the value. A refused one changes nothing, gives false, and is reported as ARGUMENT. */
    set(value: Written): boolean;
    /** Adds a listener for each change, by a user or by the app. It is not called at the start. */
    onChange(listener: (value: Value) => void): void;
  }

  /** A list or a record as an earlier version has saved it. If `wasNamed` names a single value, take it as `unknown`. */
  export type SavedTable<Value> = Value extends readonly unknown[] ? readonly SavedRow[] : SavedRow;

  export type SavedRow = Readonly<Record<string, boolean | number | string | undefined>>;

  export interface ValueOptions<Value> {
    /** The name that people see. */
    readonly label?: string;
    /** To refuse a value, return the reason, which the person who asked for it gets to read, or false. */
    readonly check?: (value: Value) => boolean | string;
  }

  export interface StoredOptions {
    /**
     * Until it is first saved, the setting has the number that an earlier version of the app kept with `stored()` under
     * this name. It then counts among the 16 stored numbers. So does a setting with `wasNamed`, unless this is false.
     */
    readonly wasStoredAs?: string | false;
  }

  export interface BooleanOptions extends ValueOptions<boolean>, StoredOptions, FormerOptions<boolean | number | string, boolean> {
    /** Says what true means, with a device class of Home Assistant such as "door". */
    readonly deviceClass?: string;
  }

  export interface NumberOptions extends ValueOptions<number>, StoredOptions, FormerOptions<boolean | number | string, number> {
    /** Give both `min` and `max`, or neither. A number must be finite in any case. */
    readonly min?: number;
    readonly max?: number;
    /** The step of a slider from `min` to `max`. Values between two steps are accepted too. */
    readonly step?: number;
    /** The unit in UCUM style, such as "Cel". */
    readonly unit?: string;
    /** A device class of Home Assistant, such as "temperature". */
    readonly deviceClass?: string;
  }

  export interface TextOptions extends ValueOptions<string>, FormerOptions<boolean | number | string, string> {
  }

  export interface ChoiceOptions<Choice> extends ValueOptions<NoInfer<Choice>>, FormerOptions<boolean | number | string, NoInfer<Choice>> {
    readonly choices: readonly Choice[];
  }

  export interface TableOptions<Columns, Value> extends ValueOptions<NoInfer<Value>>, Omit<FormerOptions<SavedTable<NoInfer<Value>>, object>, "wasUnit"> {
    /** The columns of the list or the record. People edit it as a table, whose JSON can have 1,024 bytes. */
    readonly fields: Columns;
  }

  export interface StateOptions {
    /** Lets users set the state, such as to switch a load. */
    readonly isSettable?: boolean;
    /** Keeps the state in flash like a setting. */
    readonly isSaved?: boolean;
  }

  /**
   * Declares a value that users can set, and that the board keeps in flash. An app can have 16 settings and
   * states. Four of them can be lists, records, or strings of up to 48 bytes. The large layout and Wi-Fi boards allow
   * 64 and 16. It needs the capabilities `shadow` and `storage`.
   * @example const mode = setting("mode", "off", { choices: ["off", "heat"] });
   */
  export function setting<const Choice extends string>(name: string, initial: NoInfer<Choice>, options: ChoiceOptions<Choice>): State<Choice>;

  export function setting<const Columns extends Record<string, Column>>(name: string, initial: readonly NoInfer<WrittenRow<Columns>>[], options: TableOptions<Columns, readonly ArgumentValues<Columns>[]>): State<readonly ArgumentValues<Columns>[], readonly WrittenRow<Columns>[]>;

  export function setting<const Columns extends Record<string, Column>>(name: string, initial: NoInfer<WrittenRow<Columns>>, options: TableOptions<Columns, ArgumentValues<Columns>>): State<ArgumentValues<Columns>, WrittenRow<Columns>>;

  export function setting(name: string, initial: string, options?: TextOptions): State<string>;

  export function setting(name: string, initial: boolean, options?: BooleanOptions): State<boolean>;

  export function setting(name: string, initial: number, options?: NumberOptions): State<number>;

  /**
   * Declares a value that the app reports, such as a door contact. By default, users cannot set it, and it has
   * its initial value after each restart, except after a power-down. It needs the capability `shadow`.
   * @example const door = state("doorOpen", false, { deviceClass: "door" });
   */
  export function state<const Choice extends string>(name: string, initial: NoInfer<Choice>, options: ChoiceOptions<Choice> & StateOptions): State<Choice>;

  export function state(name: string, initial: string, options?: TextOptions & StateOptions): State<string>;

  export function state(name: string, initial: boolean, options?: BooleanOptions & StateOptions): State<boolean>;

  export function state(name: string, initial: number, options?: NumberOptions & StateOptions): State<number>;
  /**
   * Strings and bytes in flash. A key has 1 to 32 bytes, a value up to 512, and all entries together up to
   * 24 KB. A failure is reported to the gateway. It needs the capability `storage`.
   */
  export class Storage {
    /** All objects of this class have the same entries. */
    constructor();
    get(key: string): string | undefined;
    getBytes(key: string): Uint8Array | undefined;
    /** Returns whether the value is in flash. A power cut meanwhile leaves the old value or the new one. */
    set(key: string, content: string | Uint8Array): boolean;
    has(key: string): boolean;
    /** Returns whether an entry was removed. */
    delete(key: string): boolean;
    /** Gives the keys in the order of their bytes, without those of the settings. */
    keys(): Generator<string, void, undefined>;
  }

  /** A number in flash that changes often, such as a meter's total. */
  export interface Stored {
    readonly value: number;
    /** The value in flash. A meter that reports this one never runs backwards after a power cut. */
    readonly saved: number;
    /** Writes at once, or after a burst of ten when `writesADay` allows. A failed write gives false. */
    set(value: number): boolean;
    /**
     * Adds to the value, which is written within one day divided by `writesADay`, and before an update. It survives a
     * power-down, and a board that powers down writes it every six hours.
     * NaN and the infinities would erase a total for good, so they change nothing, and are reported as ARGUMENT.
     */
    add(amount: number): void;
  }

  export interface TotalOptions extends FormerOptions<number, number> {
    /** With a unit in UCUM style, such as "h", a later version can declare another one, and gets the number in that. */
    readonly unit?: string;
    readonly writesADay?: number;
  }

  /**
   * Declares one of up to 16 stored numbers, which can have 10,000 `writesADay` in all. The default is 288. It
   * needs the capability `storage`.
   * @example const runHours = stored("runHours", 0, { unit: "h" });
   */
  export function stored(name: string, initial: number, options?: TotalOptions): Stored;

  export function stored(name: string, initial: number, writesADay: number | undefined): Stored;
  /**
   * Publishes up to 1,024 bytes on a topic of up to 128 bytes, and returns whether the link took the message.
   * A failure is reported to the gateway, unless the link is down or busy. It needs the capability `topics`.
   */
  export function publish(topic: string, payload: string | Uint8Array, options?: {
    readonly retain?: boolean;
  }): boolean;

  /**
   * Calls `handler` for each message that matches `filter`, which may have + and # after its first level.
   */
  export function subscribe(filter: string, handler: (topic: string, payload: string) => void): void;

  /** Works like `subscribe()`, for payloads that are not text. */
  export function subscribeBytes(filter: string, handler: (topic: string, payload: Uint8Array) => void): void;
  /** These options say how a value was saved by earlier versions of the app. */
  export interface FormerOptions<Saved, Value> {
    /**
     * The name under which earlier versions have saved the value. That one stays in flash, for a rollback. With "day", a
     * record also takes its field `from` from the setting that users have seen as `dayFrom`.
     */
    readonly wasNamed?: string;
    /** The unit of a value that an earlier version of the app has saved without one. */
    readonly wasUnit?: string;
    /**
     * Gets a saved value that does not fit this declaration, or that has the former name, and returns the new one. A known
     * unit is converted before. If the result does not fit either, or is undefined, the update fails its trial.
     */
    readonly migrate?: (saved: Saved) => Value | undefined;
  }
  /** Four analog inputs on I2C, at 0x48 (the default) to 0x4b. */
  export class Ads1115 {
    constructor(bus: sdk.I2c, address?: number);
    /** Measures up to 4.096 V in 35 ms. A failure is reported, and gives undefined. */
    measure(channel: 0 | 1 | 2 | 3): Promise<{
      volts: number;
    } | undefined>;
  }

  /** A light sensor on I2C, at 0x23 (the default) or 0x5c. */
  export class Bh1750 {
    constructor(bus: sdk.I2c, address?: number);
    /** Takes 206 ms, and measures up to 54,612 lx, which full sun exceeds. A failure is reported, and gives undefined. */
    measure(): Promise<{
      lux: number;
    } | undefined>;
  }

  /** A weather sensor on I2C, at 0x76 (the default) or 0x77. */
  export class Bme280 {
    constructor(bus: sdk.I2c, address?: number);
    /** Takes 36 ms. A failure is reported, and gives undefined. */
    measure(): Promise<{
      celsius: number;
      humidity: number;
      pascals: number;
    } | undefined>;
  }

  /** A thermometer and hygrometer on one pin. It needs the capability `pulses`. */
  export class Dht22 {
    constructor(pin: number);
    /** Takes up to 4 s, and gives values that are at most 5 s old. A failure is reported, and gives undefined. */
    measure(): Promise<{
      celsius: number;
      humidity: number;
    } | undefined>;
  }

  /** A thermometer on 1-Wire. It needs an address only if it shares its bus. */
  export class Ds18b20 {
    constructor(bus: sdk.OneWire, address?: bigint);
    /** Returns up to 32 addresses on a bus, in 16 ms for each. A failure is reported, and gives none. */
    static search(bus: sdk.OneWire): bigint[];
    /** Takes 776 ms, or twice that. A failure is reported, and gives undefined. */
    measure(): Promise<{
      celsius: number;
    } | undefined>;
  }

  /** An ultrasonic distance sensor for 0.02 to 4 m. On 5 V, its pin ECHO needs a divider down to 3.3 V. */
  export class HcSr04 {
    constructor(trig: number, echo: number);
    /** Takes 61 ms, and assumes 20 °C by default. A failure is reported, and gives undefined. */
    measure(airCelsius?: number): Promise<{
      meters: number;
    } | undefined>;
  }

  /** A load cell's converter. The filter `calibrate()` turns its counts into a weight. */
  export class Hx711 {
    constructor(dout: number, sck: number);
    /** Usually takes up to 130 ms. A failure is reported, and gives undefined. */
    measure(): Promise<{
      counts: number;
    } | undefined>;
  }

  /** A current sensor on I2C, at 0x40 (the default) to 0x4f. The default shunt has 0.1 Ω. */
  export class Ina219 {
    constructor(bus: sdk.I2c, address?: number, shuntOhms?: number);
    /** Takes 28 ms. A failure is reported, and gives undefined. */
    measure(): Promise<{
      volts: number;
      amperes: number;
    } | undefined>;
  }

  /** A carbon dioxide sensor on I2C. */
  export class Scd4x {
    constructor(bus: sdk.I2c);
    /** Takes up to 6 s, or 12 s at first. A failure is reported, and gives undefined. */
    measure(): Promise<{
      ppm: number;
      celsius: number;
      humidity: number;
    } | undefined>;
  }

  /** A thermometer and hygrometer on I2C, at 0x44 (the default) to 0x46. */
  export class Sht4x {
    constructor(bus: sdk.I2c, address?: number);
    /** Takes 35 ms. A failure is reported, and gives undefined. */
    measure(): Promise<{
      celsius: number;
      humidity: number;
    } | undefined>;
  }

  /** A thermometer and hygrometer on I2C, for -40 to 85 °C. It warms itself if it measures more often than every 2 s. */
  export class Aht20 {
    constructor(bus: sdk.I2c);
    /** Usually takes 83 ms. A failure is reported, and gives undefined. */
    measure(): Promise<{
      celsius: number;
      humidity: number;
    } | undefined>;
  }

  /**
   * A thermometer and hygrometer on one pin. It needs the capability `pulses`, and blocks the app for 24 ms.
   * It measures from -40 to 80 °C, and is rated from -20 to 60.
   */
  export class Dht11 {
    constructor(pin: number);
    /** Takes up to 4 s, and gives values that are at most 5 s old. A failure is reported, and gives undefined. */
    measure(): Promise<{
      celsius: number;
      humidity: number;
    } | undefined>;
  }

  /** A converter for a thermocouple on SPI, in mode 0. The bus's pin `mosi` stays unconnected. */
  export class Max31855 {
    /**
     * `type` is the letter after the chip's name. The chip takes a thermocouple to be linear. For K, the
     * default, the driver corrects that from -200 to 1,372 °C. For the others, the chip gives -270 to 1,800 °C.
     */
    constructor(bus: sdk.Spi, options?: {
      type?: "K" | "J" | "N" | "T" | "E" | "R" | "S";
    });
    /**
     * Takes 101 ms. A failure is reported, and gives undefined. A faulty probe is SENSOR_RANGE, with the detail
     * 1 if it is open, 2 if it touches ground, and 4 if it touches the supply.
     */
    measure(): Promise<{
      celsius: number;
      coldJunctionCelsius: number;
    } | undefined>;
  }

  export interface Max31865Options {
    /** The resistance at 0 °C, which is 100 for a PT100 (the default) and 1,000 for a PT1000. */
    readonly nominalOhms?: number;
    /** The module's reference resistor. The default is 4.3 times `nominalOhms`. */
    readonly referenceOhms?: number;
    /** The default is 2. The module's solder bridges must agree. */
    readonly wires?: 2 | 3 | 4;
    /** The frequency to filter out. The default is 50. */
    readonly mainsHz?: 50 | 60;
  }

  /** A converter for a PT100 or PT1000 on SPI, in mode 1 or 3: `new Spi(sck, mosi, miso, cs, 1)`. */
  export class Max31865 {
    constructor(bus: sdk.Spi, options?: Max31865Options);
    /**
     * Takes 87 ms. A failure is reported, and gives undefined. A broken or shorted probe is SENSOR_RANGE, with
     * the Fault Status register as its detail.
     */
    measure(): Promise<{
      celsius: number;
      ohms: number;
    } | undefined>;
  }

  export interface MhZ19Options {
    /**
     * Whether the sensor takes each day's lowest value for 400 ppm. Switch it off in a greenhouse or cellar.
     * Without this option, the sensor keeps its setting.
     */
    readonly hasSelfCalibration?: boolean;
    /** The default is 180,000. An MH-Z19C needs 60,000. */
    readonly preheatMs?: number;
    /**
     * Set this if the sensor has power while the board is powered down, so that it need not warm up again. The driver
     * assumes that by itself only in an app without outputs, because an output may switch the sensor.
     */
    readonly keepsPower?: boolean;
  }

  /** A carbon dioxide sensor at 9,600 baud, for 1 to 10,000 ppm. */
  export class MhZ19 {
    constructor(uart: sdk.Uart, options?: MhZ19Options);
    /**
     * A failure is reported, and gives undefined. The sensor makes its values up for `preheatMs` after it gets
     * power, or after it was missing. That is reported as WARMING_UP, and gives undefined too.
     */
    measure(): Promise<{
      ppm: number;
    } | undefined>;
    /**
     * Declares the present air to have 400 ppm. Run the sensor outdoors for 20 minutes first. A failure, or a
     * call while the sensor preheats, is reported and gives false.
     */
    calibrateZero(): Promise<boolean>;
  }

  export interface NtcOptions {
    /** The thermistor's resistance at 25 °C. The default is 10,000. */
    readonly nominalOhms?: number;
    /** The B constant in kelvins. The default is 3,950. */
    readonly beta?: number;
    /** The coefficients A, B and C. They replace `nominalOhms` and `beta`, and fit a wider range. */
    readonly steinhartHart?: readonly [number, number, number];
    /** The divider's fixed resistor. The default is 10,000. */
    readonly seriesOhms?: number;
    /** Where the thermistor's other end is. The default is "ground". */
    readonly wiredTo?: "ground" | "supply";
    /** The divider's supply. The default is 3.3. */
    readonly supplyVolts?: number;
    /** The ADC's full scale, divided by the divider's supply. With it, the driver ignores the chip's calibration. */
    readonly fullScaleShare?: number;
  }

  /** A thermistor with a fixed resistor on an ADC channel. It needs the capability `adc`. */
  export class Ntc {
    constructor(channel: number, options?: NtcOptions);
    /**
     * Takes 20 ms. Outside the ADC's range, or within 2 % of ground or the supply, the probe counts as broken or
     * shorted. That is reported as SENSOR_RANGE, and gives undefined. The defaults measure from -42 to 148 °C on a
     * Pico, but only from 2 °C on an ESP32-C3. There, `seriesOhms` of 47,000 reach -24 °C.
     */
    measure(): Promise<{
      celsius: number;
      ohms: number;
    } | undefined>;
  }

  export interface Pmsx003Options {
    /** A PMS3003 sends 24 and a PMS5003ST 40. The default is 32, as for the PMS1003, 5003, 7003 and A003. */
    readonly frameBytes?: 24 | 32 | 40;
    /** How long the fan needs to make the air flow steady. The default is 30,000. */
    readonly warmUpMs?: number;
    /**
     * Set this if the sensor has power while the board is powered down, so that it need not warm up again. The driver
     * assumes that by itself only in an app without outputs, because an output may switch the sensor.
     */
    readonly keepsPower?: boolean;
  }

  /** A sensor of particulate matter at 9,600 baud. A failure is reported, and gives undefined or false. */
  export class Pmsx003 {
    constructor(uart: sdk.Uart, options?: Pmsx003Options);
    /**
     * Takes up to 5 s, and gives PM1.0, PM2.5 and PM10 in µg/m³. The first call starts the fan, also after
     * `sleep()` or a missing sensor. For `warmUpMs` from then, it reports WARMING_UP and gives undefined.
     * A fan that has run through a power-down counts as started. The sensor's own error code is the detail of PART_DATA.
     */
    measure(): Promise<{
      pm1: number;
      pm25: number;
      pm10: number;
    } | undefined>;
    /** Starts the fan, and waits until `measure()` gives values. */
    wake(): Promise<boolean>;
    /** Stops the fan and the laser, which wear out. */
    sleep(): Promise<void>;
  }

  /** An SHT30, SHT31 or SHT35 thermometer and hygrometer on I2C, at 0x44 (the default) or 0x45. */
  export class Sht3x {
    constructor(bus: sdk.I2c, address?: number);
    /** Takes 18 ms, and measures from -40 to 125 °C. A failure is reported, and gives undefined. */
    measure(): Promise<{
      celsius: number;
      humidity: number;
    } | undefined>;
  }
  export interface Bl0942Options {
    /** The default is 0.001. Change it to calibrate the current. */
    readonly shuntOhms?: number;
    /** The mains voltage divided by that at the pin VP. The default is 3,824.5, for 5 × 390 kΩ and 510 Ω. */
    readonly dividerRatio?: number;
    /** What the pins A2 and A1 select. The default is 0. */
    readonly address?: 0 | 1 | 2 | 3;
  }

  /**
   * The meter in many smart plugs, usually at 4,800 baud. Its pins carry mains voltage unless it is isolated.
   */
  export class Bl0942 {
    constructor(uart: sdk.Uart, options?: Bl0942Options);
    /**
     * Takes 70 ms. `watts` is negative while power flows back, and `kwh` grows in both directions. `kwh` starts
     * from 0 at power-on, and at 3,135 with the defaults. A failure is reported, and gives undefined.
     * A value that fills its register is SENSOR_RANGE.
     */
    measure(): Promise<Record<"volts" | "amperes" | "watts" | "kwh" | "hertz", number> | undefined>;
  }

  /**
   * A PZEM-004T V3 at 9,600 baud. The mains supply it, so it is missing while they are off. A failure is
   * reported, and gives undefined or false.
   */
  export class Pzem004t {
    /** A meter needs an `address`, from 1 to 247, only if it shares its line. */
    constructor(uart: sdk.Uart, address?: number);
    /**
     * Takes about 0.1 s, and measures up to 520 V and 200 A, which is twice its rating. The meter keeps `kwh` through a
     * power cut, and starts from 0 again at 10,000.
     */
    measure(): Promise<Record<"volts" | "amperes" | "watts" | "kwh" | "hertz" | "powerFactor", number> | undefined>;
    resetEnergy(): Promise<boolean>;
    /** Stores an address from 1 to 247 in the meter. New meters all have 1, so connect one at a time. */
    setAddress(address: number): Promise<boolean>;
  }
  export interface OledOptions {
    /** The default is "ssd1306". Modules of 1.3 inches usually have an SH1106, whatever their label says. */
    readonly controller?: "ssd1306" | "sh1106";
    /** The default is 0x3c. */
    readonly address?: number;
    /** The default is 64. */
    readonly height?: 32 | 64;
  }

  /** An OLED on I2C, for graphics. It is 128 pixels wide, from the top left. Draw, and then call `show()`. */
  export class Oled {
    constructor(bus: sdk.I2c, options?: OledOptions);
    /** Chooses whether drawing lights pixels, as it does at first, or darkens them. */
    setInk(ink: "light" | "dark"): void;
    clear(): void;
    pixel(x: number, y: number): void;
    line(x0: number, y0: number, x1: number, y1: number): void;
    rectangle(x: number, y: number, width: number, height: number): void;
    fill(x: number, y: number, width: number, height: number): void;
    circle(x: number, y: number, radius: number): void;
    /** Writes ASCII and ° in cells of 6 × 8 pixels times `scale`. Returns the x behind the text. */
    text(x: number, y: number, text: string, scale?: number): number;
    /** Draws the set bits of an image. Each row begins with a new byte, whose highest bit is on the left. */
    bitmap(x: number, y: number, width: number, rows: readonly number[] | Uint8Array): void;
    /** Sends the picture. Wait for that before you draw the next. A failure is reported, and gives false. */
    show(): Promise<boolean>;
  }

  /** A strip of up to 1,024 WS2812B pixels, which begins dark. It needs the capability `pulses`. */
  export class Ws2812 {
    readonly length: number;
    constructor(pin: number, length: number);
    /** Sets a pixel for the next `show()`. `color` is 0xRRGGBB, and `brightness` is limited to 0 to 1. */
    set(pixel: number, color: number, brightness?: number): void;
    fill(color: number, brightness?: number): void;
    /** Takes 0.4 ms, and 30 µs a pixel. */
    show(): void;
  }

  export interface Hd44780Options {
    /** The default is 0x27. A module with a PCF8574A has 0x3f. */
    readonly address?: number;
    /** The default is 16. */
    readonly columns?: 8 | 16 | 20 | 24 | 40;
    /** The default is 2. */
    readonly rows?: 1 | 2 | 4;
  }

  /**
   * A character LCD with the usual I2C adapter. It shows °äöüßµΩ, and ASCII without the backslash and the
   * tilde. Changes are sent in the background. A failure is reported, and the next call then restores all rows.
   */
  export class Hd44780 {
    constructor(bus: sdk.I2c, options?: Hd44780Options);
    /** Replaces a row, counted from 0. Text that is too long is cut, and an unknown character shows as ?. */
    print(row: number, text: string): void;
    setBacklight(on: boolean): void;
  }
  /** A clock with a battery on I2C, which keeps UTC. A failure is reported, and gives undefined or false. */
  export class Ds3231 {
    constructor(bus: sdk.I2c);
    /**
     * Returns the milliseconds since 1970, for `setClock()`. It fails if the clock was never set, or stopped.
     */
    read(): number | undefined;
    /** Sets the clock to a time in the years 2000 to 2099, and cancels its alarm. */
    write(ms: number): boolean;
    /**
     * Gives the board this clock's time, which a gateway with a wrong clock cannot change. A gateway that agrees, or whose
     * clock is synchronised, corrects this clock.
     */
    keepTime(): void;
    /** Releases the pin SQW, and pulls it low after a time from 2 seconds to 27 days. */
    wakeAfter(seconds: number): boolean;
  }

  /** A position. What the receiver left out is undefined. */
  export interface Fix {
    /** In degrees. South and west are negative. */
    readonly latitude: number;
    readonly longitude: number;
    /** In metres above sea level. */
    readonly altitude: number | undefined;
    /** In metres a second. */
    readonly speed: number | undefined;
    /** In degrees from true north. */
    readonly course: number | undefined;
    /** In milliseconds since 1970, for `setClock()`. A date before 2020, as after a week rollover, is reported as PART_DATA. */
    readonly timeMs: number | undefined;
    readonly satellites: number;
  }

  /** A satellite receiver that sends NMEA sentences, usually at 9,600 baud. A silence of 5 s is reported. */
  export class Gps {
    constructor(uart: sdk.Uart);
    /** The present position, or undefined while the receiver has none or is silent. */
    get fix(): Fix | undefined;
    /** Calls `callback` for each new position, usually once a second. */
    onFix(callback: (fix: Fix) => void): void;
  }

  /** The acceleration along each axis in g, and the rotation around it in degrees a second. */
  export type Motion = Readonly<Record<"x" | "y" | "z" | "gyroX" | "gyroY" | "gyroZ", number>>;

  export interface Mpu6050Options {
    /** 0x68 (the default) or 0x69. */
    readonly address?: number;
    /** The default is 4. Values beyond a range are clipped to it. */
    readonly rangeG?: 2 | 4 | 8 | 16;
    /** The default is 500. */
    readonly rangeDegrees?: 250 | 500 | 1000 | 2000;
  }

  /** An accelerometer and gyroscope on I2C. It samples by its own clock, so a busy board misses nothing. */
  export class Mpu6050 {
    constructor(bus: sdk.I2c, options?: Mpu6050Options);
    /**
     * Calls `callback` for each sample. A failure is reported, gives undefined, and restarts the part.
     */
    onSample(callback: (motion: Motion | undefined) => void): void;
    /** Begins to sample after 100 ms. More than 250 samples a second need a bus of 400 kHz. */
    start(hz: 4 | 5 | 8 | 10 | 20 | 25 | 40 | 50 | 100 | 125 | 200 | 250 | 500 | 1000): void;
    /** Puts the part to sleep. */
    stop(): void;
  }
  /**
   * Sixteen pins on I2C, at 0x20 (the default) to 0x27. GPA0 is pin 0, and GPB0 is pin 8. All begin as inputs
   * with a pull-up. When the app stops, its outputs float, as they do at power-on. A failure is reported, and
   * gives undefined or false.
   */
  export class Mcp23017 {
    constructor(bus: sdk.I2c, address?: number);
    /** Makes a pin an output with this level. */
    write(pin: number, level: "low" | "high"): boolean;
    /** Makes a pin an input, by default with a pull-up. */
    release(pin: number, hasPullUp?: boolean): boolean;
    read(pin: number): "low" | "high" | undefined;
    /** Returns the levels of all pins, with pin 0 in the lowest bit. */
    readAll(): number | undefined;
  }

  /**
   * Eight pins on I2C, at 0x20 (the default) to 0x27, or 0x38 to 0x3f for a PCF8574A. A high pin is only pulled
   * up, and serves as an input. All begin high, and go high when the app stops, so connect only loads that are on
   * at the low level. A failure is reported, and gives undefined or false.
   */
  export class Pcf8574 {
    constructor(bus: sdk.I2c, address?: number);
    /** Sets a pin from 0 to 7. If that fails, the next call that reaches the part sets it. */
    write(pin: number, level: "low" | "high"): boolean;
    read(pin: number): "low" | "high" | undefined;
    /** Returns the levels of all pins, with P0 in the lowest bit. */
    readAll(): number | undefined;
  }
  export interface ModbusOptions {
    /** The pin at DE and /RE of an RS-485 transceiver that does not turn round by itself. */
    readonly enablePin?: number;
    /** How long to wait for an answer. The default is 500. */
    readonly timeoutMs?: number;
    /** Whether the device puts the low half of a 32-bit value into the first of its two registers. */
    readonly isLowWordFirst?: boolean;
  }

  /**
   * A Modbus RTU device. Addresses count from 0, so register 30001 of a manual is input 0. The requests of all
   * devices take turns, and a device's ninth open request fails as PART_BUSY. A failure is reported, and gives
   * undefined or false.
   */
  export class Modbus {
    /** `unit` is 1 to 247. */
    constructor(uart: sdk.Uart, unit: number, options?: ModbusOptions);
    /** The code of the exception in the last answer, if it was one. */
    get exception(): number | undefined;
    /** Reads 1 to 125 input registers, by function 4. */
    readInputs(address: number, count: number): Promise<Registers | undefined>;
    /** Reads 1 to 125 holding registers, by function 3. */
    readHoldings(address: number, count: number): Promise<Registers | undefined>;
    /** Writes a whole number from -32,768 to 65,535, by function 6. */
    writeRegister(address: number, value: number): Promise<boolean>;
    /** Writes 1 to 123 such numbers, by function 16. */
    writeRegisters(address: number, values: readonly number[]): Promise<boolean>;
    /** Writes a signed or unsigned 32-bit integer to two registers, by function 16. */
    writeInt32(address: number, value: number): Promise<boolean>;
    /** Writes a finite 32-bit float to two registers, by function 16. */
    writeFloat(address: number, value: number): Promise<boolean>;
    /** Switches a coil, by function 5. */
    writeCoil(address: number, on: boolean): Promise<boolean>;
  }

  /**
   * The registers of one answer, by their addresses in the device. One that was not read throws a RangeError.
   */
  export class Registers {
    uint16(address: number): number;
    int16(address: number): number;
    uint32(address: number): number;
    int32(address: number): number;
    float(address: number): number;
  }
  /** A hobby servo, which is limp until the first `write()`. It needs the capability `pins`. */
  export class Servo {
    /** The options are the pulses for 0° and 180°, by default 1,000 and 2,000 µs. */
    constructor(pin: number, options?: {
      lowUs?: number;
      highUs?: number;
    });
    /** Turns to an angle, which is limited to 0 to 180. NaN is reported, and changes nothing. */
    write(degrees: number): void;
    /** Ends the pulses, so that the servo stops holding its angle. */
    release(): void;
  }

  export interface MoveOptions {
    /** The top speed in steps a second, from 1 to 5,000. The default is 200. */
    readonly speed?: number;
    /** In steps a second per second, at least 1. The default is 1,000. */
    readonly acceleration?: number;
  }

  /** A stepper motor, which accelerates and brakes evenly. It needs the capability `pins`. */
  export class Stepper {
    /** Takes the pins STEP and DIR of a driver such as the A4988, or IN1 to IN4 of a ULN2003. */
    constructor(step: number, dir: number, in3?: number, in4?: number);
    /** The steps since the start. You can set it while the motor rests, for example at a limit switch. */
    get position(): number;
    set position(steps: number);
    get isMoving(): boolean;
    /**
     * Moves to a position within a billion steps of 0, and returns whether the motor arrived there. A call
     * during another move, or with a number out of range, is reported.
     */
    moveTo(position: number, options?: MoveOptions): Promise<boolean>;
    /** Brakes, and ends the move before its target. */
    stop(): void;
  }
  /** An RFID reader on SPI, in mode 0. An identifier can be copied, so it does not prove who holds a card. */
  export class Rc522 {
    constructor(bus: sdk.Spi);
    /**
     * Looks for a card for 90 ms. `uid` has 8, 14 or 20 hexadecimal digits, or is undefined without a card. A
     * failure is reported, and gives undefined.
     */
    read(): Promise<{
      uid: string | undefined;
    } | undefined>;
  }
  /** A part on an I2C bus. A transfer has up to 256 bytes, and throws a PartError if it fails. */
  export class I2cPart {
    /** Error records have the `name` and the 7-bit `address`. */
    constructor(name: string, bus: sdk.I2c, address: number);
    /**
     * Runs the steps of one measurement, and returns their result. A PartError gives undefined, and is reported
     * unless the last attempt had the same. Attempts take turns. A ninth open one fails as PART_BUSY, and so do
     * those that wait for one which has run for 15 s, such as an attempt inside another.
     */
    attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined>;
    /** Works like `attempt()`, for steps that do not wait. It fails as PART_BUSY during another attempt. */
    attemptNow<Result>(steps: () => Result): Result | undefined;
    write(bytes: readonly number[] | Uint8Array): void;
    read(count: number): DataView;
    /** Writes bytes, such as a register's address, and reads `count` bytes after a repeated start. */
    writeRead(bytes: readonly number[] | Uint8Array, count: number): DataView;
  }

  /** A part on an ADC channel. It needs the capability `adc`. */
  export class AnalogPart {
    /** Error records have the `name` and the `channel`. */
    constructor(name: string, channel: number);
    /** Works like `I2cPart.attempt()`. */
    attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined>;
    /**
     * Returns the voltage by the chip's calibration, and throws SENSOR_RANGE outside the ADC's range. If the board's
     * firmware knows no voltages, it takes the full scale for `fullScaleVolts`, or throws without that.
     */
    volts(fullScaleVolts?: number): number;
    /** Returns the raw reading as a share of the full scale, from 0 to 1. */
    read(): number;
  }

  /** Ends the steps of a part's `attempt()`. Throw it if a checksum or an identity is wrong. */
  export class PartError extends Error {
    name: string;
    /** The gateway gets `code` as the error. A `detail`, such as fault bits, replaces the address or pin. */
    constructor(code: "PART_DATA" | "PART_MISSING" | "PART_REFUSED" | "PART_WRONG" | "SENSOR_RANGE", detail?: number);
  }

  /** A part that answers with short pulses on one pin. It needs the capability `pulses`. */
  export class PulsePart {
    /** Error records have the `name` and the `pin`. */
    constructor(name: string, pin: number);
    /** Works like `I2cPart.attempt()`. */
    attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined>;
    /**
     * Pulls the pin low for `lowUs` (up to 25,000), and returns the microseconds (up to 255) of the next
     * `count` high levels (up to 256). It throws PART_MISSING if none comes, and PART_DATA if too few come.
     */
    read(lowUs: number, count: number): Uint8Array;
  }

  /**
   * A part on SPI. Each call selects it once, for up to 256 bytes. SPI has no acknowledgement, so a missing
   * part reads as 0xff or 0. Check a register whose value you know.
   */
  export class SpiPart {
    /** Error records have the `name` and the `detail`, such as the pin that selects the part. */
    constructor(name: string, bus: sdk.Spi, detail?: number);
    /** Works like `I2cPart.attempt()`. */
    attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined>;
    /** Works like `attempt()`, for steps that do not wait. */
    attemptNow<Result>(steps: () => Result): Result | undefined;
    write(bytes: readonly number[] | Uint8Array): void;
    read(count: number): DataView;
    /** Writes bytes, such as a register's address, and then reads `count` bytes while it sends zeros. */
    writeRead(bytes: readonly number[] | Uint8Array, count: number): DataView;
    /** Writes bytes, and returns those that the part sent at the same time. */
    transfer(bytes: readonly number[] | Uint8Array): DataView;
  }

  export interface FrameOptions {
    /** How long to wait for the whole frame. */
    readonly timeoutMs: number;
    /** The first bytes of the frame. Whatever comes before them is skipped. */
    readonly header?: readonly number[];
    /** Checks the frame, usually by its checksum. If it fails, the search goes on from the next byte. */
    readonly isValid?: (frame: DataView) => boolean;
  }

  export interface AskOptions {
    /** Matches the last line of the answer, such as `/^(OK|ERROR)/`. */
    readonly until: RegExp;
    /** How long to wait for the whole answer. */
    readonly timeoutMs: number;
  }

  /** A part on a serial line. Several parts may share a line, and their attempts then take turns. */
  export class UartPart {
    /** Error records have the `name` and the `detail`, such as the part's address. */
    constructor(name: string, uart: sdk.Uart, detail?: number);
    /** Works like `I2cPart.attempt()`. It first discards what was received, such as a late answer. */
    attempt<Result>(steps: () => Promise<Result>): Promise<Result | undefined>;
    /** Queues up to 256 bytes, and returns at once. */
    write(bytes: readonly number[] | Uint8Array): void;
    /**
     * Waits for a frame of `count` bytes, including its header. At the timeout, it throws PART_MISSING if the
     * line was silent, and otherwise PART_DATA.
     */
    read(count: number, options: FrameOptions): Promise<DataView>;
    /**
     * Waits for a line of up to 600 bytes, and returns it without its CR or LF. Empty lines are skipped. It throws PART_MISSING if the
     * part is silent until the timeout, and PART_DATA for a line that is garbled, too long or unfinished.
     */
    readLine(options: {
      readonly timeoutMs: number;
    }): Promise<string>;
    /**
     * Sends a command with CR and LF, and returns the lines of the answer, up to the one that matches `until`. An echo of the command is
     * left out. It throws like `readLine()`, and PART_DATA for more than 32 lines.
     * @example const lines = await part.ask("AT+CSQ", { until: /^(OK|ERROR)/, timeoutMs: 1000 });
     */
    ask(command: string, options: AskOptions): Promise<string[]>;
    /** Discards what was received and not yet read. */
    discard(): void;
  }
}
