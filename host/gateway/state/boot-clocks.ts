/**
 * How a device's boots map to the wall clock: what it measures has the time of its own crystal, counted from
 * the boot.
 */
import { liveAdapterBoots } from "../ingest/adapter-boots.ts";

/** Boots whose clock is remembered, for messages that a warm reset left in the ring. */
const BOOTS_MAX = 8;
/** Of the newest runs: nothing comes of older ones any more. */
const RUNS_TOLD_MAX = 16;

/** How a boot's uptime maps to the wall clock, and which names its metric numbers had. */
export interface BootClock {
  readonly boot: number;
  /** Wall clock at uptime 0. */
  originMs: number;
  /** When the wall clock said so; absent in rows of older versions. */
  mappedMs?: number;
  /** The same by the gateway that heard the device, where several of a site keep its history. */
  origins?: Record<string, number>;
  metrics: readonly { readonly name: string; readonly unit: string }[];
  /** What ran in that boot; absent in rows of older versions. */
  app?: string;
  version?: string;
}

interface Timed {
  readonly boot: number;
  readonly uptimeUs: number;
  readonly originMs?: number;
  readonly metricNames?: Uint8Array;
}

const decoder = new TextDecoder();

/** As a device's row has them. */
interface Boots {
  readonly boots: BootClock[];
  readonly lastSeenMs: number;
}

/** Adds a boot in its order, and forgets the oldest other one that no node can still be using. */
export function addBoot({ boots }: Boots, added: BootClock): void {
  boots.push(added);
  boots.sort((a, b) => a.boot - b.boot);
  const live = liveAdapterBoots(boots);
  if (boots.length <= BOOTS_MAX + live.length) return;
  boots.splice(
    boots.findIndex((one) => one !== added && !live.includes(one)),
    1,
  );
}

/** What a run takes for the beginning of a boot; `begun` is the boot where nobody else told of it. */
export function originBy(row: Boots, begun: BootClock, source: string): BootClock {
  let known = row.boots.find(({ boot }) => boot === begun.boot);
  if (known === undefined) {
    known = begun;
    addBoot(row, begun);
  }
  known.origins = withOrigin(known.origins, source, begun.originMs);
  return { ...known, originMs: begun.originMs };
}

/** The wall clock of a run was set. False where it has mapped none of the boots. */
export function moveOrigins({ boots }: Boots, source: string, stepMs: number): boolean {
  let hasMoved = false;
  for (const { origins } of boots) {
    const originMs = origins?.[source];
    if (origins === undefined || originMs === undefined) continue;
    origins[source] = originMs + stepMs;
    hasMoved = true;
  }
  return hasMoved;
}

export function withOrigin(
  origins: BootClock["origins"],
  source: string,
  originMs: number,
): Readonly<Record<string, number>> {
  const others = Object.entries(origins ?? {}).filter(([run]) => run !== source);
  return Object.fromEntries([...others.slice(1 - RUNS_TOLD_MAX), [source, originMs]]);
}
/**
 * When something of a boot happened. A boot that never said hello to us (the gateway was away and a warm
 * reset came before it was back) is taken to have ended where the next one began; `uptimeUs` is then the best
 * guess of its length.
 */
export function timeOf(row: Boots, message: Timed, source?: string): number {
  return Math.round(bootClock(row, message, source).originMs + message.uptimeUs / 1000);
}

/** A message from a board's flash brings its own time and names, because the row may not have its boot. */
export function bootClock(row: Boots, message: Timed, source: string | undefined): BootClock {
  const { boot, originMs, metricNames } = message;
  if (originMs === undefined) return rememberedClock(row, message, source);
  const known = row.boots.find((clock) => clock.boot >= boot) ?? row.boots.at(-1);
  return { ...known, boot, originMs, metrics: metricNames ? metricsIn(metricNames) : (known?.metrics ?? []) };
}

function metricsIn(bytes: Uint8Array): BootClock["metrics"] {
  const metrics: { name: string; unit: string }[] = [];
  let at = 0;
  const next = (): string => {
    const start = at + 1;
    at = start + (bytes[at] ?? 0);
    return decoder.decode(bytes.subarray(start, at));
  };
  while (at < bytes.length) metrics.push({ name: next() || `metric-${metrics.length}`, unit: next() });
  return metrics;
}

/**
 * By the word of the run that took the message alone, where there are several: all gateways of a site
 * give a reading the same time, whatever else they have heard by then.
 */
function rememberedClock(row: Boots, { boot, uptimeUs }: Timed, source: string | undefined): BootClock {
  const originOf = (clock: BootClock | undefined): number | undefined =>
    source === undefined ? clock?.originMs : clock?.origins?.[source];
  const known = row.boots.find((clock) => clock.boot === boot);
  const toldMs = originOf(known);
  if (known !== undefined && toldMs !== undefined)
    return toldMs === known.originMs ? known : { ...known, originMs: toldMs };
  const next = row.boots.find((clock) => clock.boot > boot && originOf(clock) !== undefined);
  // Retention had deleted the run's hello before this node copied the run. Nodes keep a boot's origin when
  // they take a board over, so the one that another run has told is the one that this run had.
  if (known !== undefined && next === undefined && source !== undefined) return originBy(row, known, source);
  const names = next ?? row.boots.at(-1);
  const endMs = originOf(next) ?? names?.originMs ?? row.lastSeenMs;
  const guess: BootClock = {
    boot,
    originMs: endMs - uptimeUs / 1000,
    mappedMs: names?.mappedMs ?? row.lastSeenMs,
    metrics: names?.metrics ?? [],
    ...(names?.app === undefined ? {} : { app: names.app }),
    ...(names?.version === undefined ? {} : { version: names.version }),
  };
  // Kept, so that the boot's other messages stand in their right distance to the first.
  if (source !== undefined) return originBy(row, guess, source);
  addBoot(row, guess);
  return guess;
}
