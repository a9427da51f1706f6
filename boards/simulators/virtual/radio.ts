/**
 * Boots, joins and disconnects a virtual board as firmware/component/power.c does for a real one.
 *
 *   resting --the system wants its link--> joining --> on --the system sleeps--> leaving --> resting
 *      '--powerDown()--> down --a pin or the timer--> booting --> resting
 *
 * All of this takes no time until the board has slept once, so an app that never sleeps is connected at once.
 */
import type { BoardClock } from "./wire-clock.ts";

export interface RadioTiming {
  /** The time from the end of a power-down until setup() runs. */
  readonly bootMs: number;
  /** The time from the start of the radio until it has an address, including TLS if that is used. */
  readonly joinMs: number;
  readonly roundTripMs: number;
}

/** The connection to a broker. It reports its state with the board's `setLink()`. */
export interface Connection {
  open(): void;
  close(): void;
}

export interface RadioOptions extends RadioTiming {
  /** A board on a serial line has none, and its link stays up while it sleeps. */
  readonly connection?: Connection | undefined;
}

export type RadioState = "unpowered" | "resting" | "joining" | "on" | "leaving" | "down" | "booting";

/** This is CONNECT_US of power.c. A sleep waits for the link until so long after the radio has started. */
const CONNECT_MS = 20_000;
/** TCP's handshake, CONNECT and SUBSCRIBE each take a round trip. */
const CONNECT_ROUND_TRIPS = 3;

export class Radio {
  /** Is called after each change of `state`. */
  onChange = (): void => {};
  readonly #options: RadioOptions;
  readonly #clock: BoardClock;
  readonly #dropLink: () => void;
  #state: RadioState = "unpowered";
  #hasSlept = false;
  #isWanted = false;
  #isPoweredDown = false;
  #isOpen = false;
  #startedMs = 0;
  #cancel = (): void => {};
  /** The messages that are on their way to the broker, oldest first. */
  #sending: (() => void)[] = [];
  /** Counts the closed connections. A message is lost with its connection. */
  #closings = 0;

  /** `dropLink` tells the system that its link is down. */
  constructor(options: RadioOptions, clock: BoardClock, dropLink: () => void) {
    this.#options = options;
    this.#clock = clock;
    this.#dropLink = dropLink;
  }

  get state(): RadioState {
    return this.#state;
  }
  get hasSlept(): boolean {
    return this.#hasSlept;
  }
  get hasConnection(): boolean {
    return this.#options.connection !== undefined;
  }
  get allowsLink(): boolean {
    return this.#state === "on" || !this.hasConnection;
  }
  /** Whether a sleep must wait for a link that is still down. */
  get awaitsLink(): boolean {
    if (!this.hasConnection) return false;
    const isTrying = this.#state === "joining" || this.#state === "on";
    return isTrying && this.#clock.monotonicMs() - this.#startedMs < CONNECT_MS;
  }

  /** Takes what the system wants. The board calls it between its calls of the system, and not before boot() has returned. */
  follow(isWanted: boolean, isPoweredDown: boolean): void {
    this.#isWanted = isWanted;
    this.#isPoweredDown = isPoweredDown;
    this.#hasSlept ||= !isWanted;
    if (this.#state === "booting" || this.#state === "leaving") return;
    if (this.#state === "joining" || this.#state === "on") {
      if (!isWanted) this.#leave();
    } else if (isWanted) this.#join();
    else this.#enter(isPoweredDown ? "down" : "resting");
  }

  /** Ends a power-down, and calls `boot` when the chip has started. */
  wake(boot: () => void): void {
    if (this.#state === "booting") return;
    this.#enter("booting");
    this.#close();
    this.#after(this.#options.bootMs, boot);
  }

  /** Notes a reset or a power cut. A board that has never slept keeps its connection over a reset. */
  stop({ hasPower }: { readonly hasPower: boolean }): void {
    this.#startedMs = this.#clock.monotonicMs();
    if (hasPower && !this.#hasSlept) return;
    this.#cancel();
    this.#enter(hasPower ? "resting" : "unpowered");
    this.#close();
  }

  /** Carries a message to the broker. Returns false if it is refused at once. */
  send(publish: () => boolean): boolean {
    if (!this.#delays) return publish();
    const sending = this.#sending;
    sending.push(publish);
    this.#clock.alarm(this.#options.roundTripMs / 2, () => sending.shift()?.());
    return true;
  }

  /** Carries a message from the broker. */
  receive(deliver: () => void): void {
    if (!this.#delays) return deliver();
    const closings = this.#closings;
    this.#clock.alarm(this.#options.roundTripMs / 2, () => closings === this.#closings && deliver());
  }

  get #delays(): boolean {
    return this.#hasSlept && this.#options.roundTripMs > 0;
  }

  #join(): void {
    const { joinMs, roundTripMs, connection } = this.#options;
    this.#startedMs = this.#clock.monotonicMs();
    this.#enter("joining");
    this.#after(this.#hasSlept ? joinMs + CONNECT_ROUND_TRIPS * roundTripMs : 0, () => {
      this.#isOpen = true;
      this.#enter("on");
      connection?.open();
    });
  }

  /** The client publishes "offline", and waits for the broker's acknowledgement. */
  #leave(): void {
    const leavingMs = this.#isOpen ? this.#options.roundTripMs : 0;
    this.#enter("leaving");
    if (!this.allowsLink) this.#dropLink();
    this.#after(leavingMs, () => {
      this.#close();
      this.#enter("resting");
      this.follow(this.#isWanted, this.#isPoweredDown);
    });
  }

  #close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#closings += 1;
    // These messages have left the board, so they arrive before the end of the connection.
    for (const publish of this.#sending.splice(0)) publish();
    this.#sending = [];
    if (!this.allowsLink) this.#dropLink();
    this.#options.connection?.close();
  }

  #enter(state: RadioState): void {
    if (state === this.#state) return;
    this.#state = state;
    this.onChange();
  }

  #after(ms: number, call: () => void): void {
    this.#cancel();
    if (ms === 0) call();
    else this.#cancel = this.#clock.alarm(ms, call);
  }
}
