/**
 * The clock of a site's heartbeats, leases and keep-alives (io/heartbeat-clock.ts). Three idle nodes have
 * hundreds of such events a second. While nothing changes, this clock therefore runs a thousand times slower,
 * on all nodes and devices alike, so that none of them misses another. Around a fault it runs at full speed.
 */
import type { Clock, Dispose } from "../../../io/seams.ts";
import { SkewedClock } from "../../machine/skewed-clock.ts";
import { SimulationTime } from "./time.ts";

const CALM_RATE = 1 / 1024;
/** A fixed delay this short gathers the messages of a request, and must not hold that request up. */
const SHORT_MS = 5;

interface Alarm {
  readonly dueMs: number;
  readonly call: () => void;
  cancel?: Dispose;
}

export class SparseHeartbeats implements Clock {
  readonly #world: Clock;
  readonly #alarms = new Set<Alarm>();
  #rate = CALM_RATE;
  /** This clock's time and the world's when the rate was set. */
  #since: { readonly ownMs: number; readonly worldMs: number };
  /** Rounding must not make an alarm seem early. */
  #rungMs = 0;
  #awakeUntilMs = 0;
  #stopCalming: Dispose | undefined;

  constructor(world: Clock) {
    this.#world = world;
    this.#since = { ownMs: 0, worldMs: world.monotonicMs() };
  }

  monotonicMs(): number {
    const { ownMs, worldMs } = this.#since;
    return Math.max(this.#rungMs, ownMs + (this.#world.monotonicMs() - worldMs) * this.#rate);
  }

  wallMs(): number {
    return this.#world.wallMs();
  }

  alarm(delayMs: number, call: () => void): Dispose {
    if (delayMs <= SHORT_MS && Number.isInteger(delayMs)) return this.#world.alarm(delayMs, call);
    const alarm: Alarm = { dueMs: this.monotonicMs() + Math.max(delayMs, 0.001), call };
    this.#alarms.add(alarm);
    this.#schedule(alarm);
    return () => {
      this.#alarms.delete(alarm);
      alarm.cancel?.();
    };
  }

  /** Runs at full speed for at least this long. */
  wake(forMs: number): void {
    const untilMs = this.#world.monotonicMs() + forMs;
    if (untilMs <= this.#awakeUntilMs) return;
    this.#awakeUntilMs = untilMs;
    this.#stopCalming?.();
    this.#stopCalming = this.#world.alarm(forMs, () => this.#setRate(CALM_RATE));
    if (this.#rate !== 1) this.#setRate(1);
  }

  #setRate(rate: number): void {
    this.#since = { ownMs: this.monotonicMs(), worldMs: this.#world.monotonicMs() };
    this.#rate = rate;
    for (const alarm of this.#alarms) this.#schedule(alarm);
  }

  #schedule(alarm: Alarm): void {
    alarm.cancel?.();
    alarm.cancel = this.#world.alarm((alarm.dueMs - this.monotonicMs()) / this.#rate, () => {
      this.#alarms.delete(alarm);
      this.#rungMs = Math.max(this.#rungMs, alarm.dueMs);
      alarm.call();
    });
  }
}

/** The clock of one process. Its heartbeats pause and end with it. */
export class ProcessClock extends SkewedClock {
  readonly heartbeats: Clock | undefined;
  readonly #time: SimulationTime | undefined;

  constructor(world: Clock, sparse: SparseHeartbeats | undefined, rate = 1) {
    super(world, rate);
    this.#time = sparse && world instanceof SimulationTime ? world : undefined;
    this.heartbeats = sparse && {
      monotonicMs: () => sparse.monotonicMs(),
      wallMs: () => this.wallMs(),
      alarm: (delayMs, call) => this.alarmOn(sparse, delayMs, call),
    };
  }

  /** Routine work rests only in a simulation whose heartbeats are sparse. */
  routineAlarm(intervalMs: number, call: () => void, dueMs: () => number): Dispose {
    const time = this.#time;
    if (time === undefined) return this.alarm(intervalMs, call);
    const restMs = (): number => this.worldMsOf(dueMs() - this.monotonicMs());
    const alarm: Clock["alarm"] = (delayMs, ring) => time.restingAlarm(delayMs, ring, restMs);
    return this.alarmOn({ alarm }, this.worldMsOf(intervalMs), call);
  }
}
