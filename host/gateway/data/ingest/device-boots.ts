/**
 * Gives each message its context (record-context.ts) when it is stored: when its boot began, which clock says
 * so, and what its metrics are called. The state lags behind the log, so the boots of recent hellos are kept
 * here.
 */
import type { Hello } from "../../../../protocols/messages.generated.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import type { Clock } from "../../../io/seams.ts";
import { isSetTime } from "../../../model/wall-clock.ts";
import type { AdapterNotes } from "./adapter-notes.ts";
import { SAME_ORIGIN_MS } from "./boot-origins.ts";
import type { IngestOptions } from "./ingest-options.ts";
import { checksumOfNames, type MetricNames, OTHER_CLOCK, type RecordContext } from "./record-context.ts";
import type { Numbered, Session } from "./session.ts";

/** Beyond this many boots of a device, the one that was added first is forgotten. */
const BOOTS_MAX = 8;
const STEPS_MAX = 16;

interface BootStart {
  originMs: number;
  /** This gateway's clock gave the origin, which therefore moves when that clock is set. */
  readonly isOwnClock: boolean;
  readonly isEstimated: boolean;
}

interface Boot extends BootStart {
  readonly boot: number;
  readonly metrics: MetricNames;
  /** The highest uptime that is known of the boot, or -1. */
  lastUs: number;
}

interface Device {
  readonly life: number;
  /** The boot of the newest hello. */
  readonly present: Boot;
  /** The uptime in that hello. */
  readonly helloUs: number;
  readonly earlier: Boot[];
  /** The last boot that a power cut has ended, or 0. */
  readonly cutBoot: number;
  /** In its present boot, the board has reported that it estimates the starts of boots in its flash. */
  isEstimating: boolean;
}

/** What a board says about a message from its flash. `originMs` is 0 if it does not know the time. */
export interface FromFlash {
  readonly originMs: number;
  readonly metrics: MetricNames | undefined;
}

export class DeviceBoots {
  readonly #clock: Clock;
  readonly #stored: IngestOptions["stored"];
  readonly #lastStepMs: () => number;
  readonly #devices = new Map<string, Device>();
  /** What must be added to a time that this gateway has told a board, for each setting of its clock. */
  #correctionsMs: readonly number[] = [0];

  constructor({ clock, stored, lastStepMs }: Pick<IngestOptions, "clock" | "stored" | "lastStepMs">) {
    this.#lastStepMs = lastStepMs;
    this.#clock = clock;
    this.#stored = stored;
  }

  /**
   * Notes a hello that the session has accepted. `isTakeover`: this process did not serve the device until
   * now.
   */
  greeted(session: Session, hello: Hello, metrics: MetricNames, isTakeover: boolean): void {
    const { device, life, originMs } = session;
    const { boot, uptimeUs: lastUs, lostBoot = 0 } = hello;
    const known = this.#devices.get(device);
    const before = known?.life === life ? known : undefined;
    const stored = isTakeover ? this.#stored(device, life) : undefined;
    // Another node may have stored some of the same messages, so its origins count.
    const isKept = (one: Boot): boolean =>
      one.boot < boot && one.originMs === (stored?.boot(one.boot)?.originMs ?? one.originMs);
    const earlier =
      before === undefined ? [] : [...before.earlier, before.present].filter(isKept).slice(-BOOTS_MAX);
    const present = { boot, originMs, metrics, lastUs, isOwnClock: true, isEstimated: false };
    const isEstimating = before?.present.boot === boot && before.isEstimating;
    this.#devices.set(device, {
      life,
      present,
      helloUs: lastUs,
      earlier,
      isEstimating,
      cutBoot: Math.max(lostBoot, before?.cutBoot ?? 0),
    });
    // The hello will replace the uptime that the state has of the last boot.
    const last = stored && this.#find(session, stored.newest.boot);
    if (stored && last) last.lastUs = Math.max(last.lastUs, stored.newest.uptimeUs);
  }

  clockSet(stepMs: number): void {
    for (const { present, earlier } of this.#devices.values())
      for (const boot of [present, ...earlier]) if (boot.isOwnClock) boot.originMs += stepMs;
    this.#correctionsMs = [...this.#correctionsMs.map((ms) => ms + stepMs), 0].slice(-STEPS_MAX);
  }

  knows(session: Session, boot: number): boolean {
    return this.#find(session, boot) !== undefined;
  }

  /** Returns the context of a message. Only that of a third-party device has notes. */
  contextOf(
    session: Session,
    message: Numbered,
    clock: number,
    notes?: Pick<AdapterNotes, "statedMs" | "isEstimated">,
  ): RecordContext {
    const statedMs = notes?.statedMs;
    const boot = this.#find(session, message.boot) ?? this.estimate(session, message.boot, [message]);
    boot.lastUs = Math.max(boot.lastUs, endOf(message));
    if (message.kind === "error" && message.code === ERRORS.TIME_ESTIMATED.number)
      this.#deviceOf(session).isEstimating = true;
    const own = notes?.isEstimated ? { ...boot, isEstimated: true } : boot;
    const start = statedMs === undefined ? own : statedStart(statedMs - message.uptimeUs / 1000);
    const { present, helloUs } = this.#deviceOf(session);
    // A board's reports have the changes of its states since its hello. An earlier change has waited in its RAM.
    // The same holds for the changes that it has skipped. An adapter sends only those of the past.
    const isChange = message.kind === "telemetry" && message.state !== undefined;
    const isBacklog =
      isChange &&
      (statedMs !== undefined ||
        message.boot !== present.boot ||
        (message.stateSinceUs ?? message.uptimeUs) < helloUs);
    return this.#context(session, message, { start, clock, metrics: boot.metrics, isBacklog });
  }

  /** Returns the context of a message that has waited in the board's flash. */
  backlogContextOf(session: Session, message: Numbered, clock: number, stated: FromFlash): RecordContext {
    const known = this.#find(session, message.boot);
    if (known !== undefined) known.lastUs = Math.max(known.lastUs, endOf(message));
    const judged = this.#judge(stated.originMs, known) ?? this.estimate(session, message.boot, [message]);
    const isGuess = known?.isEstimated ?? this.#deviceOf(session).isEstimating;
    const start = isGuess ? { ...judged, isEstimated: true } : judged;
    const metrics = stated.metrics ?? (known ?? this.#deviceOf(session).present).metrics;
    return this.#context(session, message, { start, clock, metrics, isBacklog: true });
  }

  /**
   * Places a boot that never sent a hello. Its messages survived in RAM, so the next boot followed at once.
   * `seen` has its messages and those after them, as far as the board has sent them.
   */
  estimate(session: Session, boot: number, seen: readonly Numbered[]): Boot {
    const device = this.#deviceOf(session);
    const later = seen.flatMap((one) => (one.boot > boot && this.#find(session, one.boot)) || []);
    const next = this.#find(session, boot + 1) ?? later[0] ?? device.present;
    const unheard = Map.groupBy(
      seen.filter((one) => one.boot >= boot && one.boot < next.boot),
      (one) => one.boot,
    );
    let { originMs, isOwnClock } = next;
    for (const messages of unheard.values()) originMs -= Math.max(...messages.map(endOf)) / 1000;
    // The last message has not been seen, so the end of the boot before is the better guess.
    const before =
      later.length === 0 && device.cutBoot !== boot - 1 ? this.#find(session, boot - 1) : undefined;
    if (before !== undefined && before.lastUs >= 0) {
      const endMs = before.originMs + before.lastUs / 1000 + 1;
      if (endMs < originMs || (!isSetTime(next.originMs) && isSetTime(endMs)))
        [originMs, isOwnClock] = [endMs, before.isOwnClock];
    }
    return remember(device, {
      boot,
      originMs,
      isOwnClock,
      isEstimated: true,
      metrics: next.metrics,
      lastUs: -1,
    });
  }

  /** Decides between the start of a boot that a board states, and the one that the gateway knows. */
  #judge(statedMs: number, known: Boot | undefined): BootStart | undefined {
    // A board has its time from a gateway, and may have missed the later corrections.
    const agrees = (ms: number): boolean =>
      Math.abs(statedMs + ms - (known?.originMs ?? Number.NaN)) <= SAME_ORIGIN_MS;
    if (isSetTime(statedMs))
      return [...this.#correctionsMs, this.#lastStepMs()].some(agrees) ? known : statedStart(statedMs);
    if (known !== undefined || statedMs === 0) return known;
    const [firstMs = 0] = this.#correctionsMs;
    const wasUnset = !isSetTime(this.#clock.wallMs() - firstMs);
    return wasUnset ? { originMs: statedMs + firstMs, isOwnClock: true, isEstimated: true } : undefined;
  }

  #context(
    session: Session,
    { kind, boot }: Numbered,
    {
      start,
      clock,
      metrics,
      isBacklog,
    }: {
      readonly start: BootStart;
      readonly clock: number;
      readonly metrics: MetricNames;
      readonly isBacklog: boolean;
    },
  ): RecordContext {
    const checksum = checksumOfNames(metrics);
    // Only the present hello is sure to be in this run, and to be repeated in each segment of the log.
    const isInHello =
      boot === session.helloBoot && checksum === checksumOfNames(this.#deviceOf(session).present.metrics);
    return {
      life: session.life,
      clock: start.isOwnClock ? clock : OTHER_CLOCK,
      originUs: Math.round(start.originMs * 1000),
      names: kind !== "telemetry" ? undefined : isInHello ? checksum : metrics,
      isEstimated: start.isEstimated,
      isBacklog,
    };
  }

  #find(session: Session, boot: number): Boot | undefined {
    const device = this.#deviceOf(session);
    const own =
      device.present.boot === boot ? device.present : device.earlier.find((one) => one.boot === boot);
    if (own !== undefined) return own;
    const stored = this.#stored(session.device, session.life)?.boot(boot);
    if (stored === undefined) return undefined;
    const { originMs, metrics, isEstimated = false } = stored;
    // A run that never learnt the time is continued by the next one (state/run-clocks.ts).
    const isOwnClock = !isSetTime(originMs);
    if (isOwnClock && isSetTime(this.#clock.wallMs())) return undefined;
    return remember(device, { boot, originMs, metrics, isEstimated, isOwnClock, lastUs: -1 });
  }

  /** A session accepts messages only after its hello. */
  #deviceOf({ device }: Session): Device {
    return this.#devices.get(device) as Device;
  }
}

function remember({ earlier }: Device, boot: Boot): Boot {
  if (earlier.push(boot) > BOOTS_MAX) earlier.shift();
  return boot;
}

function statedStart(originMs: number): BootStart {
  return { originMs, isOwnClock: false, isEstimated: false };
}

/** Returns the uptime of a message's last reading. */
function endOf(message: Numbered): number {
  return message.uptimeUs + (message.kind === "telemetry" ? (message.readings.at(-1)?.offsetUs ?? 0) : 0);
}
