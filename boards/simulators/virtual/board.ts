/**
 * The virtual board: a plain object that runs the very `system.wasm` and app that other boards compile ahead
 * of time. It is the oracle for them, and small enough for thousands in one process. Time, randomness and the
 * link come from outside, so that it runs in real time beside a gateway or in virtual time in a test.
 *
 *   link --receive--> system.wasm --hal_app_*--> app.wasm
 *        <--send-----     |  ^  <--tardi.*------
 *                       HAL: journal, clock (this file); pins, ADC, buses (peripherals.ts)
 */

import { encodeCallers } from "../../../protocols/crash-note.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { INVARIANTS } from "../../../protocols/invariants.ts";
import { versionWithRevision } from "../../../protocols/revision.ts";
import { ERRORS, type ErrorCode, LIMITS, RESET_REASONS, type ResetReason } from "../../../protocols/table.ts";
import { type BoardPins, boardNamed } from "../../definitions/definition.ts";
import { OWN_TARGETS, STORAGE_BYTES } from "../../definitions/targets.ts";
import { Circuit } from "../../parts/circuit.ts";
import { US } from "../../parts/timeline.ts";
import { DataFlash, type FlashChange } from "./data-flash.ts";
import type { SystemExports } from "./exports.ts";
import { type BoardFigures, figuresOf } from "./figures.ts";
import { type BoardImage, layoutOf, wifiBoardOf } from "./image.ts";
import { PowerDown, VirtualPeripherals } from "./peripherals.ts";
import { type AnalogSource, VirtualPins } from "./pins.ts";
import { Radio, type RadioOptions } from "./radio.ts";
import { HungApp, RunningApp, type RunningAppOptions, WATCHDOG_MS } from "./running-app.ts";
import { Restart, slotsHal, type VirtualSlots } from "./slots.ts";
import { systemFor } from "./system-choice.ts";
import { type BoardClock, SLEEP_MS_MAX, WireClock } from "./wire-clock.ts";

export type { BoardFigures } from "./figures.ts";
export type { BoardImage } from "./image.ts";
export type { BoardClock } from "./wire-clock.ts";

export interface BoardLink {
  /** message: whole messages in order (MQTT). stream: bytes (serial). */
  readonly kind: "message" | "stream";
  /** False when it cannot take the bytes now. */
  send(bytes: Uint8Array): boolean;
  /** Bytes that a stream takes now; without it as many as there are. */
  room?(): number;
  /**
   * Publishes or subscribes at a broker, with an index into TOPIC_ACTIONS. Returns 0, or the negative of an
   * error number. Without it, the gateway relays the app's topics.
   */
  sendTopic?(action: number, topic: Uint8Array, payload: Uint8Array): number;
}

export interface VirtualBoardOptions {
  readonly id: string;
  readonly system: WebAssembly.Module;
  readonly image: BoardImage;
  readonly clock: BoardClock;
  /** Uniform in [0, 2^32). */
  readonly random: () => number;
  readonly link: BoardLink;
  /** @internal With this, a board that sleeps boots, joins and disconnects as a port does. */
  readonly radio?: RadioOptions | undefined;
  readonly analog?: AnalogSource;
  /** Parts at its pins. */
  readonly circuit?: Circuit;
  /** With them it takes updates, and `image` is only its first. */
  readonly slots?: VirtualSlots;
  /** Before each warm reset: figures count from a boot. */
  readonly onReset?: (figures: BoardFigures) => void;
  /** The flash of the key-value storage and the backlog. The default is an empty one. */
  readonly dataFlash?: DataFlash;
  /** Asked at each write to flash; an answer cuts the power. Only a write to `dataFlash` can be torn. */
  readonly onFlashWrite?: () => "cut-before" | "cut-during" | "cut-after" | undefined;
  /** The pins and ADC channels of the board that it stands for. The default is app.json's, or a Pico. */
  readonly target?: BoardPins;
  /** Gives the board this many pins without reserving any, and any ADC channel, in place of `target`. */
  readonly pinCount?: number;
  /** What the hello says of the chip; none unless given, for there is none. */
  readonly chipId?: bigint;
  /** RAM that survives a reset: 8192 bytes unless told otherwise, 4096 at least. */
  readonly retainedBytes?: number;
  /** Journal of an earlier life of the board, as `journal()` gave it. */
  readonly journal?: ReadonlyMap<number, bigint>;
  /**
   * How long the app may compute before the watchdog resets the board, in loop turns of 25 cycles. The
   * default is 20 million, which are a Pico's four seconds. It applies to apps in their watched form.
   */
  readonly turnsMax?: number;
  /**
   * What an app's trap said, or which callback did not return; the board itself reports it as an error
   * record.
   */
  readonly onTrap?: (error: unknown) => void;
  /** Replaces functions that the app imports. The build uses it to watch setup(). */
  readonly intercept?: RunningAppOptions["intercept"];
  /** With this, each callback takes the time that a Pico would need, and that time is passed here. */
  readonly onTimed?: RunningAppOptions["onTimed"];
  /** @internal The tests of the ports put a port's real drivers here. */
  readonly peripherals?: typeof VirtualPeripherals;
}

const RESOURCE_FLASH_WRITES = 3;
const RESOURCE_SIGNAL = 6;
const ROUTE_GATEWAY = 1;
const ROUTE_BROKER = 2;
const BOARD_NAME = "virtual";
const PICO_PINS: BoardPins = boardNamed("virtual");
const RETAINED_BYTES = 8192;
const STREAM_ROOM = 65_536;
/** The time that an ESP32 is assumed to take from a reset until Tardigrade starts. */
const ESP32_BOOT_MS = 200;
const NEVER = 0xffff_ffff_ffff_ffffn;

/** Thrown through the firmware, which ends where it is. */
class PowerCut extends Error {}

const encoder = new TextEncoder();

export class VirtualBoard {
  readonly id: string;
  readonly pins: VirtualPins;
  readonly circuit: Circuit;
  readonly dataFlash: DataFlash;
  /** @internal */
  readonly radio: Radio | undefined;
  readonly #time: WireClock;
  readonly #peripherals: VirtualPeripherals;
  readonly #options: VirtualBoardOptions;
  readonly #journal: Map<number, bigint>;
  readonly #app: RunningApp;
  #image: BoardImage;
  #system: SystemExports | undefined;
  #flashWrites = 0;
  #signalDbm: number | undefined;
  #bootedNs = 0;
  #keptWallMs = 0;
  #reason: ResetReason = "power-on";
  #linkUp = false;
  #isBrokerUp = false;
  #cancel: () => void = () => {};
  #cancelBoot: (() => void) | undefined;
  #running = false;
  #paused = false;
  /** Calls for a poll so far; one that comes during a poll makes it go round again. */
  #calls = 0;

  constructor(options: VirtualBoardOptions) {
    this.id = options.id;
    this.#options = options;
    this.#image = options.image;
    this.#journal = new Map(options.journal);
    const radio = wifiBoardOf(options.image);
    const backlog = radio && { backlogBytes: radio.dataBytes - STORAGE_BYTES };
    this.dataFlash =
      options.dataFlash ??
      new DataFlash({
        takesUpdates: options.slots !== undefined,
        layout: layoutOf(options.image.app),
        ...backlog,
      });
    const circuit = options.circuit ?? new Circuit();
    this.circuit = circuit;
    this.#time = new WireClock(options.clock, circuit.time);
    this.radio = options.radio && new Radio(options.radio, options.clock, () => this.#dropLink());
    const { id, turnsMax, onTrap, intercept, pinCount, target = radio ?? PICO_PINS } = options;
    this.#app = new RunningApp({
      id,
      clock: this.#time,
      turnsMax,
      onTrap,
      intercept,
      onTimed: options.onTimed,
    });
    this.pins = new VirtualPins({
      circuit,
      pinCount: pinCount ?? target.pins,
      analog: options.analog ?? (() => Number.NaN),
    });
    this.#peripherals = new (options.peripherals ?? VirtualPeripherals)({
      circuit,
      pins: this.pins,
      clock: this.#time,
      bootedNs: () => this.#bootedNs,
      signal: () => this.#wakeIn(0),
      lacks: (radio ?? OWN_TARGETS.virtual).lacks,
      alarm: (ms, call) => options.clock.alarm(ms, call),
      // Only an ESP32 has a clock that runs while it is powered down.
      wake: () => this.#wakeUp(radio?.sdk === "esp-idf"),
      systemBytes: (ptr, length) => this.#bytes(ptr, length),
      appBytes: (ptr, length) => this.#appBytes(ptr, length),
    });
  }

  /** The app has asked for sleep, and the link rests. */
  get isAsleep(): boolean {
    return this.isPowered && this.#peripherals.isAsleep;
  }
  /** @internal */
  get needsClocks(): boolean {
    return this.#peripherals.needsClocks;
  }
  get isPowered(): boolean {
    return this.#system !== undefined || this.#cancelBoot !== undefined;
  }

  /** Boots with empty RAM. */
  powerOn(): void {
    if (this.isPowered) return;
    this.#time.setPowered(true);
    this.circuit.supplyChanged();
    this.#start("power-on", undefined);
  }

  /** RAM is gone; the journal stays. */
  powerCut(): void {
    this.#time.setPowered(false);
    this.#stop();
    this.radio?.stop({ hasPower: false });
    this.circuit.supplyChanged();
  }

  #stop(keepsMemory = false): void {
    this.#peripherals.reset();
    this.#cancel();
    this.#cancelBoot?.();
    this.#cancelBoot = undefined;
    this.#system = undefined;
    this.#app.stop({ keepsMemory });
    this.pins.reset();
  }

  /**
   * Restarts with the retained region kept, as a processor's reset does; `damage` may change it meanwhile, as
   * a wild write would. An ESP32 keeps driving its pins until it boots, 200 ms later.
   */
  reset(
    reason: Exclude<ResetReason, "power-on"> = "software",
    damage: (retained: Uint8Array) => void = () => {},
  ): void {
    this.#resetAfter(0, reason, damage);
  }

  /** Stops the board with its pins as they are, until the watchdog resets it. An app's endless loop takes no time here. */
  hang(): void {
    this.#resetAfter(WATCHDOG_MS, "watchdog", () => {});
  }

  #resetAfter(hangMs: number, reason: ResetReason, damage: (retained: Uint8Array) => void): void {
    const system = this.#system;
    if (system === undefined) return;
    this.#options.onReset?.(this.figures());
    const base = system.retained_base();
    const retained = new Uint8Array(system.memory.buffer, base, system.retained_bytes()).slice();
    damage(retained);
    // A vendor's SDK clears the app's RAM.
    const keepsMemory = wifiBoardOf(this.#image) === undefined;
    const boot = (): void => {
      this.#stop(keepsMemory);
      this.radio?.stop({ hasPower: true });
      this.#start(reason, retained);
    };
    const holdsPins = wifiBoardOf(this.#image)?.sdk === "esp-idf" && !this.#peripherals.isPoweredDown;
    const delayMs = hangMs + (holdsPins ? ESP32_BOOT_MS : 0);
    if (delayMs === 0) return boot();
    this.#system = undefined;
    this.#app.stop({ keepsMemory });
    this.#cancelBoot = this.#options.clock.alarm(delayMs, boot);
  }

  #wakeUp(keepsTime: boolean): void {
    if (!this.#peripherals.isPoweredDown) return;
    const boot = (): void => {
      this.#keptWallMs = (keepsTime && this.#system?.clock_ms?.()) || 0;
      this.reset();
    };
    if (this.radio === undefined) boot();
    else this.radio.wake(boot);
  }

  /** Stops the app's timers and closes its batch; the link goes on, so that readings can be counted. */
  pauseApp(): void {
    this.#paused = true;
    this.#enter((system) => system.send_batch());
    this.#poll();
  }

  journal(): ReadonlyMap<number, bigint> {
    return new Map(this.#journal);
  }

  /** The transport below the link connected or was lost. */
  setLink(up: boolean): void {
    if (this.radio?.allowsLink === false && !(this.#linkUp && !up)) return;
    if (up) this.#awaitLink();
    this.#linkUp = up;
    this.#enter((system) => (up ? system.link_up() : system.link_down()));
    this.#poll();
  }

  #dropLink(): void {
    this.setLink(false);
    if (this.#isBrokerUp) this.setBroker(false);
  }

  #awaitLink(): void {
    if (!this.#linkUp && !this.#isBrokerUp && this.radio?.awaitsLink)
      this.#enter((system) => system.link_connecting?.());
  }

  #followRadio(): void {
    const { isAsleep, isPoweredDown } = this.#peripherals;
    if (this.#system !== undefined) this.radio?.follow(!isAsleep && !isPoweredDown, isPoweredDown);
  }

  /**
   * Sets the signal strength in the board's next reports of its resources. With `undefined`, as at first, the
   * board has no radio. A weak signal does not disturb the link.
   */
  setSignal(dbm: number | undefined): void {
    if (dbm !== undefined && !(dbm >= -255 && dbm <= -1))
      throw new TardigradeError("ARGUMENT", `A signal strength must be -255 to -1 dBm, not ${dbm}.`);
    this.#signalDbm = dbm && Math.round(dbm);
  }

  /** Bytes from the link: one message, or any piece of a stream. */
  receive(bytes: Uint8Array): void {
    if (this.radio === undefined) this.#take(bytes);
    else this.radio.receive(() => this.#take(bytes));
  }

  #take(bytes: Uint8Array): void {
    const system = this.#system;
    if (system === undefined || !this.#linkUp) return;
    if (this.#options.link.kind === "message" && bytes.length > system.receive_capacity()) return;
    for (let at = 0; at < bytes.length;) {
      const piece = bytes.subarray(at, at + system.receive_capacity());
      new Uint8Array(system.memory.buffer).set(piece, system.receive_buffer());
      this.#enter(() => system.link_receive(piece.length));
      if (this.#system !== system) return;
      at += piece.length;
    }
    this.#poll();
  }

  /** Runs the app's handler for the call from C that the caller has put into its memory. Returns a status. */
  deliverHostCall(): number | undefined {
    const status = this.#enter((system) => system.host_deliver?.());
    this.#poll();
    return status;
  }

  /** A link that has `sendTopic` connected to its broker, or lost it. */
  setBroker(up: boolean): void {
    if (up && this.radio?.allowsLink === false) return;
    this.#isBrokerUp = up;
    this.#enter((system) => system.broker_state?.(Number(up)));
    this.#poll();
  }

  /** Delivers a message from that broker. One that is too long for an app becomes an error record. */
  receiveTopic(topic: Uint8Array, payload: Uint8Array): void {
    if (topic.length > LIMITS.TOPIC_BYTES_MAX || payload.length > LIMITS.TOPIC_PAYLOAD_BYTES_MAX)
      return this.linkFailed("PAYLOAD_OVERSIZE");
    this.#enter((system) => {
      this.#bytes(system.receive_buffer(), topic.length + payload.length).set([...topic, ...payload]);
      system.broker_receive?.(topic.length, payload.length);
    });
    this.#poll();
  }

  /** Records a problem of the link as an error, for the gateway to see. */
  linkFailed(code: ErrorCode): void {
    this.#enter((system) => system.link_failed?.(ERRORS[code].number));
    this.#poll();
  }

  /** The stream can take bytes again. */
  linkReady(): void {
    this.#poll();
  }

  figures(): BoardFigures {
    return figuresOf(this.#system);
  }

  /** The most bytes of its heap that the app has used since it started, if it has a heap. */
  get heapPeakBytes(): number | undefined {
    return this.#app.heapPeakBytes;
  }

  /** Microseconds since boot. */
  get uptimeUs(): number {
    return Math.round((this.#time.now() - this.#bootedNs) / US);
  }

  #start(reason: ResetReason, retained: Uint8Array | undefined): void {
    const { slots, image: flashed, target, pinCount } = this.#options;
    const image = slots === undefined ? flashed : slots.boot(flashed);
    if (image === undefined) return;
    this.#image = image;
    if (pinCount === undefined) this.pins.setTarget(target ?? wifiBoardOf(image) ?? PICO_PINS);
    this.#reason = reason;
    this.#flashWrites = 0;
    this.#bootedNs = this.#time.now();
    this.#peripherals.boot();
    const instance = new WebAssembly.Instance(systemFor(image, this.#options.system), {
      hal: this.#hal(),
      invariants: INVARIANTS,
    });
    const system = instance.exports as unknown as SystemExports;
    this.#system = system;
    system.start();
    if (retained) new Uint8Array(system.memory.buffer).set(retained, system.retained_base());
    if (this.#keptWallMs !== 0) system.clock_set?.(this.#keptWallMs);
    this.#keptWallMs = 0;
    this.#enter(() => {
      system.boot();
      if (this.#linkUp) system.link_up();
      if (this.#isBrokerUp) system.broker_state?.(1);
    });
    this.#poll();
  }

  /**
   * Calls the system. An app that it calls and that does not return ends as by a device's watchdog: the board
   * starts again with what it holds.
   */
  #enter<T>(call: (system: SystemExports) => T): T | undefined {
    if (this.#system === undefined || this.#peripherals.isPoweredDown) return undefined;
    this.#time.enter();
    this.#app.feedWatchdog();
    try {
      return call(this.#system);
    } catch (error) {
      if (error instanceof PowerCut) return void this.powerCut();
      if (error instanceof PowerDown) return undefined;
      if (error instanceof Restart) return void this.reset();
      if (!(error instanceof HungApp)) throw error;
      this.#options.onTrap?.(error);
      this.reset("watchdog");
      return undefined;
    } finally {
      this.#time.leave();
    }
  }

  /**
   * Runs what is due and sleeps until the system's next deadline. A call from inside one (a link that answers
   * at once) waits.
   */
  #poll(): void {
    this.#calls += 1;
    if (this.#running) return;
    this.#running = true;
    let wakeUs = NEVER;
    for (let seen = -1; seen !== this.#calls;) {
      this.#followRadio();
      this.#awaitLink();
      seen = this.#calls;
      // A u64 comes out of WebAssembly as an i64.
      wakeUs = BigInt.asUintN(64, this.#enter((system) => system.poll()) ?? NEVER);
      this.#followRadio();
    }
    this.#running = false;
    this.#cancel();
    if (wakeUs === NEVER || !this.isPowered) return;
    const hostUs = Math.round((this.#time.hostNs - this.#bootedNs) / US);
    this.#wakeIn(Math.max(0, Number(wakeUs) / 1000 - hostUs / 1000));
  }

  #wakeIn(delayMs: number): void {
    this.#cancel();
    this.#cancel = this.#options.clock.alarm(Math.min(delayMs, SLEEP_MS_MAX), () => this.#poll());
  }

  #hal(): Record<string, (...values: never[]) => unknown> {
    const options = this.#options;
    return {
      ...this.#peripherals.hal(),
      ...slotsHal(options.slots, this.#bytes.bind(this), this.#writeFlash.bind(this)),
      ...this.dataFlash.hal(this.#bytes.bind(this), this.#writeFlash.bind(this)),
      hal_now_us: () => BigInt(this.uptimeUs),
      hal_random: () => options.random(),
      hal_reset_reason: () => RESET_REASONS.indexOf(this.#reason),
      hal_capabilities: () =>
        this.#image.capabilities | (options.slots ? 1 << LIMITS.HAS_LARGE_TABLES_BIT : 0),
      hal_identity: (which: number, ptr: number, capacity: number) => this.#identity(which, ptr, capacity),
      hal_chip_id: () => options.chipId ?? 0n,
      // Its stack and processor are the host's.
      hal_usage: (which: number) => {
        if (which === RESOURCE_SIGNAL && this.#signalDbm !== undefined) return -this.#signalDbm;
        return which === RESOURCE_FLASH_WRITES ? this.#flashWrites : -1;
      },
      hal_link_kind: () => (options.link.kind === "stream" ? 1 : 0),
      hal_link_room: () => options.link.room?.() ?? STREAM_ROOM,
      hal_link_send: (ptr: number, length: number) => this.#send(ptr, length),
      hal_has_app_data: () => 1,
      hal_topic_route: () => (options.link.sendTopic === undefined ? ROUTE_GATEWAY : ROUTE_BROKER),
      hal_topic_send: (action: number, ptr: number, topicLength: number, payloadLength: number) =>
        options.link.sendTopic?.(
          action,
          this.#bytes(ptr, topicLength),
          this.#bytes(ptr + topicLength, payloadLength),
        ),
      hal_journal_read: (key: number) => this.#journal.get(key) ?? 0n,
      hal_journal_write: (key: number, value: bigint) => this.#writeJournal(key, BigInt.asUintN(64, value)),
      hal_journal_due: () => 0,
      hal_journal_prepare: () => {},
      hal_retained_bytes: () => options.retainedBytes ?? RETAINED_BYTES,
      hal_panic: () => 0n,
      hal_crash_place: () => 0,
      hal_note_callback: () => {},
      hal_fault_take: () => 0,
      hal_healthy_from_ms: () => 0,
      hal_app_trap: () => this.#app.trapDetail,
      hal_app_callers: (ptr: number) => {
        const bytes = encodeCallers(this.#app.callers);
        this.#bytes(ptr, bytes.length).set(bytes);
        return bytes.length;
      },
      hal_app_read: (app: number, ptr: number, length: number) => this.#copy("read", app, ptr, length),
      hal_app_write: (app: number, ptr: number, length: number) => this.#copy("write", app, ptr, length),
      hal_app_setup: () => this.#app.setup(this.#image, this.#system as SystemExports),
      hal_app_timer: (id: number) =>
        this.#paused ? 0 : this.#app.call("a timer's callback", (app) => app.on_timer(id)),
      hal_app_command: (ptr: number, length: number) =>
        this.#app.call("a command", (app) => app.on_command(ptr, length)),
      hal_app_shadow: (ptr: number, length: number) =>
        this.#app.call("the callback of onShadow()", (app) => app.on_shadow(ptr, length)),
    };
  }

  #bytes(ptr: number, length: number): Uint8Array {
    if (this.#system === undefined) return new Uint8Array(0);
    return new Uint8Array(this.#system.memory.buffer, ptr >>> 0, length);
  }

  #appBytes(ptr: number, length: number): Uint8Array | undefined {
    const memory = this.#app.memory?.buffer;
    if (memory === undefined || length < 0 || (ptr >>> 0) + length > memory.byteLength) return undefined;
    return new Uint8Array(memory, ptr >>> 0, length);
  }

  #writeJournal(key: number, value: bigint): number {
    if ((this.#journal.get(key) ?? 0n) === value) return 0;
    this.#flashWrites += 1;
    this.#writeFlash(() => this.#journal.set(key, value));
    return 0;
  }

  #writeFlash(change: FlashChange): void {
    const cut = this.#options.onFlashWrite?.();
    if (cut !== "cut-before") change(cut === "cut-during" ? this.#options.random : undefined);
    if (cut !== undefined) throw new PowerCut();
  }

  #identity(which: number, ptr: number, capacity: number): number {
    const image = this.#image;
    const text = [BOARD_NAME, image.name, versionWithRevision(image)][which] ?? "";
    return encoder.encodeInto(text, this.#bytes(ptr, capacity)).written;
  }

  #send(ptr: number, length: number): number {
    if (!this.#linkUp) return -ERRORS.LINK_DOWN.number;
    const bytes = this.#bytes(ptr, length).slice();
    const publish = (): boolean => this.#options.link.send(bytes);
    return (this.radio?.send(publish) ?? publish()) ? 0 : -ERRORS.QUEUE_FULL.number;
  }

  #copy(direction: "read" | "write", appPtr: number, ptr: number, length: number): number {
    const app = this.#appBytes(appPtr, length);
    if (app === undefined) return -ERRORS.ARENA_RANGE.number;
    if (direction === "read") this.#bytes(ptr, length).set(app);
    else app.set(this.#bytes(ptr, length));
    return 0;
  }
}
