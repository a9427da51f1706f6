/** Time on the wires, in nanoseconds. What is scheduled here sees its own time, however late it is run. */

/** The board whose time it is. */
export interface TimeSource {
  nowNs(): number;
  /** The earliest event has changed; `run()` is wanted at `dueNs`. */
  rescheduled(): void;
}

interface Event {
  readonly atNs: number;
  readonly call: () => void;
}

export class Timeline {
  source: TimeSource = { nowNs: () => 0, rescheduled: () => {} };
  /** Time of the earliest event, Infinity without one. */
  dueNs = Number.POSITIVE_INFINITY;
  /** Latest first. */
  readonly #events: Event[] = [];
  #eventNs: number | undefined;

  get nowNs(): number {
    return this.#eventNs ?? this.source.nowNs();
  }

  /** Returns what cancels it. Events of the same time keep their order. */
  after(delayNs: number, call: () => void): () => void {
    return this.at(this.nowNs + delayNs, call);
  }

  /** Works like after(), with a time instead of a delay. */
  at(atNs: number, call: () => void): () => void {
    const event = { atNs, call };
    const events = this.#events;
    let place = events.length;
    for (; place > 0 && (events[place - 1] as Event).atNs <= atNs; place -= 1)
      events[place] = events[place - 1] as Event;
    events[place] = event;
    this.#refresh();
    return () => {
      const found = events.indexOf(event);
      if (found < 0) return;
      for (let at = found + 1; at < events.length; at += 1) events[at - 1] = events[at] as Event;
      events.pop();
      this.#refresh();
    };
  }

  /** Runs what is due by then. A board calls it before it looks at a wire or changes one. */
  run(untilNs: number): void {
    if (this.dueNs > untilNs || this.#eventNs !== undefined) return;
    try {
      while (this.dueNs <= untilNs) {
        const event = this.#events.pop() as Event;
        this.#eventNs = event.atNs;
        this.#refresh();
        event.call();
      }
    } finally {
      this.#eventNs = undefined;
      this.source.rescheduled();
    }
  }

  #refresh(): void {
    const before = this.dueNs;
    const events = this.#events;
    this.dueNs = events.length > 0 ? (events[events.length - 1] as Event).atNs : Number.POSITIVE_INFINITY;
    if (this.dueNs !== before && this.#eventNs === undefined) this.source.rescheduled();
  }
}

export const US = 1000;
export const MS = 1_000_000;
export const SECOND = 1_000_000_000;
/** The date at which parts with a clock start. A firmware test starts there too, by default. */
export const START_MS = Date.UTC(2026, 0);
