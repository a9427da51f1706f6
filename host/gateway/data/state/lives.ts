/**
 * Keeps the message numbers of a device's lives apart (ingest/life.ts). The row itself has those of the
 * present life. Messages of another life can still arrive from a node that was cut off, or wait for the
 * uplink.
 */
import { addNumbers, type StoredNumbers } from "./stored-numbers.ts";

/** The oldest life beyond these is forgotten. A repetition of one of its messages then counts as new. */
const OTHER_LIVES_MAX = 4;

export interface LifeNumbers {
  numbers: StoredNumbers;
  /** The messages that a site's forwarder has begun to send. */
  forwarded?: StoredNumbers;
}

export interface OtherLife extends LifeNumbers {
  readonly life: number;
  /** When the next life began. It is absent if this node has not seen that happen. */
  readonly endedMs?: number;
}

export interface Lives extends LifeNumbers {
  /** The present life. */
  life: number;
  /** The journal id that `life` belongs to. It shows whether a stored `life` still counts (upgrade-row.ts). */
  lifeJournalId?: number;
  otherLives?: readonly OtherLife[];
}

/** What this file needs of a device's row. */
interface Row extends Lives {
  readonly helloBoot: number;
  uptimeUs: number;
  boots: readonly unknown[];
  losses?: readonly unknown[];
}

export function hasEnded({ otherLives = [] }: Row, life: number): boolean {
  return otherLives.some((one) => one.life === life && one.endedMs !== undefined);
}

/** Returns the life for a record that names none, by the time at which the record was written. */
export function lifeAt(row: Row | undefined, wallMs: number): number {
  if (row === undefined) return 0;
  return row.otherLives?.find(({ endedMs = 0 }) => wallMs < endedMs)?.life ?? row.life;
}

/** Returns the numbers of a life, which is the present one by default. */
export function findLife(row: Row | undefined, life: number | undefined): LifeNumbers | undefined {
  if (row === undefined || life === undefined || life === row.life) return row;
  return row.otherLives?.find((one) => one.life === life);
}

/** Like findLife(), but adds a life that the row does not know. */
export function ensureLife(row: Row, life: number | undefined): LifeNumbers {
  return findLife(row, life) ?? addLife(row, { life: life ?? 0, numbers: [] });
}

/** Makes a life the present one. It keeps the numbers that have arrived before its hello. */
export function enterLife(row: Row, life: number, wallMs: number): void {
  const [former, entered] = [row.life, findLife(row, life)];
  row.life = life;
  if (life === former) return;
  if (row.otherLives !== undefined) row.otherLives = row.otherLives.filter((one) => one !== entered);
  if (row.helloBoot > 0) {
    addLife(row, { life: former, endedMs: wallMs, numbers: row.numbers, forwarded: row.forwarded ?? [] });
    row.uptimeUs = 0;
    row.boots = [];
    row.numbers = [];
    delete row.forwarded;
    delete row.losses;
  }
  addNumbers(row.numbers, entered?.numbers ?? []);
  addForwarded(row, entered?.forwarded);
}

export function addForwarded(life: LifeNumbers, forwarded: StoredNumbers | undefined): void {
  if (forwarded === undefined) return;
  life.forwarded ??= [];
  addNumbers(life.forwarded, forwarded);
}

function addLife(row: Row, added: OtherLife): OtherLife {
  row.otherLives = [...(row.otherLives ?? []), added].slice(-OTHER_LIVES_MAX);
  return added;
}
