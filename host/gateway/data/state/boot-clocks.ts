/**
 * When a device's recent boots began. A device counts time from its boot, so these origins give the times of
 * records in the format of 0.3.0. Newer records have their own (interpreter.ts).
 */

import { liveAdapterBoots } from "../ingest/adapter-boots.ts";
import { namesInBacklog } from "../ingest/record-context.ts";

/** Boots whose clock is remembered, for messages that a warm reset left in the ring. */
const BOOTS_MAX = 8;
/** A boot keeps the origins of this many runs. Older runs write no further records. */
const RUNS_TOLD_MAX = 16;

/** How a boot's uptime maps to the wall clock, and which names its metric numbers had. */
export interface BootClock {
  readonly boot: number;
  /** Wall clock at uptime 0. */
  originMs: number;
  /** When the origin was determined. Rows of older versions do not have it. */
  mappedMs?: number;
  /** In a site, the origin according to each run that has served the device. */
  origins?: Record<string, number>;
  metrics: readonly { readonly name: string; readonly unit: string }[];
  /** What ran in that boot; absent in rows of older versions. */
  app?: string;
  version?: string;
  /** The boot sent no hello, so its origin is a guess. */
  isEstimated?: boolean;
}

export interface Timed {
  readonly boot: number;
  readonly uptimeUs: number;
  readonly originMs?: number;
  readonly metricNames?: Uint8Array;
}

/** This part of a device's row. */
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

/** Notes a run's origin for a boot, and adds the boot if it is new. */
export function originBy(row: Boots, begun: BootClock, source: string): BootClock {
  let known = row.boots.find(({ boot }) => boot === begun.boot);
  if (known === undefined) {
    known = begun;
    addBoot(row, begun);
  }
  known.origins = withOrigin(known.origins, source, begun.originMs);
  return { ...known, originMs: begun.originMs };
}

/** Moves a run's origins after a step of its clock. Returns whether it had any. */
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

export function timeOf({ originMs }: BootClock, { uptimeUs }: Timed): number {
  return Math.round(originMs + uptimeUs / 1000);
}

/** A message from a board's flash brings its own time and names, because the row may not have its boot. */
export function bootClock(row: Boots, message: Timed, source: string | undefined): BootClock {
  const { boot, originMs, metricNames } = message;
  if (originMs === undefined) return rememberedClock(row, message, source);
  const known = row.boots.find((clock) => clock.boot >= boot) ?? row.boots.at(-1);
  return {
    ...known,
    boot,
    originMs,
    metrics: metricNames ? namesInBacklog(metricNames) : (known?.metrics ?? []),
  };
}

/**
 * Uses only what the run that stored the message knew, so that all nodes give a reading the same time. A boot
 * without a hello is placed as version 0.3.0 does it: its first message is at the start of the next boot.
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
  // The guess is kept, so that the boot's other messages have the right distances from this one.
  if (source !== undefined) return originBy(row, guess, source);
  addBoot(row, guess);
  return guess;
}
