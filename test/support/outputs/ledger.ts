/** What the workload did and what could be seen from outside. Times count from the start. */

export type Level = boolean | number;
export const NEVER = Number.POSITIVE_INFINITY;
/** The default of `lateSeconds`. */
export const LATE_MS = 300_000;
/** The judge's measure of "at once". It includes the 3 s by which a device's timer ends later. */
export const AT_ONCE_MS = 6000;
/** The guide's 90 s, and the time in which the gateway looks at its alerts. */
export const ALERT_MS = 105_000;
/** Of a change at a device that is offline, only the alert about its silence can tell. */
export const SILENCE_MS = 240_000;
/** Heating begins below the first temperature, and ends above the second. */
export const BAND = { cold: 19, warm: 21 } as const;

export interface Request {
  readonly kind: "set" | "enforce" | "head office" | "command" | "override" | "release";
  readonly value: Level;
  readonly forMs?: number;
  /** It is "done", or the code of the error. */
  outcome: string;
  answeredMs: number;
}

export type Deed =
  | Request
  | { readonly kind: "press" | "default"; readonly value: Level }
  | { readonly kind: "temperature"; readonly value: number }
  | { readonly kind: "leak"; readonly value: boolean }
  | { readonly kind: "run"; readonly isAlways?: boolean; readonly automation: string; readonly forMs: number }
  | { readonly kind: "pause" | "resume" | "rename"; readonly automation: string };
export type Entry<D = Deed> = D & { readonly atMs: number };

export interface Span {
  readonly fromMs: number;
  toMs: number;
}

/** The times at which something was true. */
export class Spans {
  readonly all: Span[] = [];

  set(isTrue: boolean, atMs: number): void {
    const last = this.all.at(-1);
    if (last?.toMs !== NEVER) {
      if (isTrue) this.all.push({ fromMs: atMs, toMs: NEVER });
    } else if (!isTrue) last.toMs = atMs;
  }

  /** Returns the first span that touches this time. */
  find(fromMs: number, toMs = fromMs): Span | undefined {
    return this.all.find((span) => span.fromMs <= toMs && span.toMs > fromMs);
  }

  /** Returns the first time from `atMs` on that has no span in `restMs` before it, and none just after it. */
  clearAt(atMs: number, restMs = 0): number {
    let clearMs = atMs;
    for (const { fromMs, toMs } of this.all)
      if (fromMs <= clearMs + 3000) clearMs = Math.max(clearMs, toMs + restMs);
    return clearMs;
  }
}

export class DeviceLedger {
  readonly unpowered = new Spans();
  /** No working node can reach it, or its reports are lost. */
  readonly unreachable = new Spans();
  /** The alerts that name it, by their code and message. */
  readonly alerts = new Map<string, Spans>();
}

/** A sensor that an interlock or a followed condition reads. */
export class InputLedger {
  /** The time between the reports of a measurement. It is 0 for a state, which holds until it changes. */
  readonly everyMs: number;
  readonly unreachable = new Spans();
  /** A report may have been lost, and no later one is known to have arrived. */
  readonly unheard = new Spans();
  /** An alert says that the gateway cannot see this sensor. */
  readonly named = new Spans();
  readonly wet = new Spans();

  constructor(everyMs = 0) {
    this.everyMs = everyMs;
  }
}

/** A notification that an alert has begun or grown. The device of an alert about the site is "". */
export interface Notice {
  readonly atMs: number;
  readonly code: string;
  readonly devices: readonly string[];
  readonly summary: string;
}

/** The rules that write an output. */
export interface Writers {
  readonly heating: "none" | "pair" | "followed";
  /** The minimum time on and off of a followed condition. */
  readonly minimumMs: number;
  readonly hasRuns: boolean;
  readonly hasInterlock: boolean;
}

export interface OutputLedger {
  readonly name: string;
  readonly isBoard: boolean;
  /** It is 0 if the device reports its changes by itself. */
  readonly pollMs: number;
  readonly writers: Writers;
  readonly device: DeviceLedger;
  readonly floor?: InputLedger | undefined;
  readonly thermometer?: InputLedger | undefined;
  readonly entries: Entry[];
  /** The changes of the pin. It has no value while the device has no power. */
  readonly pin: Entry<{ readonly value: Level | undefined }>[];
}

export class SiteLedger {
  /** No node runs, so nobody can raise an alert. */
  readonly down = new Spans();
  /** The site is down, or its nodes are dividing the work again. */
  readonly changing = new Spans();
  /** The rules may not hear the sensors, or their triggers rest. */
  readonly deaf = new Spans();
  /** The site is deaf or a disk is full, so a run may not start. */
  readonly troubled = new Spans();
  /** A node that runs has no connection to the external broker. */
  readonly brokerless = new Spans();
  /** The faults of the nodes, by their name. */
  readonly faults = new Map<string, Spans>();
  /** By the id of the sensor. */
  readonly inputs = new Map<string, InputLedger>();
  /** When each alert was open. The key is its code and one of its devices. */
  readonly alerts = new Map<string, Spans>();
  readonly notices: Notice[] = [];
  /** The site has forgotten at `toMs` some of what it had learnt since `fromMs`. */
  readonly losses: Span[] = [];
}
