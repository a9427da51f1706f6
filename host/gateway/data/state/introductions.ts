/**
 * Writes a device's row before its first record in each segment of the log. So a lost state can be rebuilt
 * with names, times and shadows from the segments that retention has left.
 */

import { takeOutputs } from "../../../model/arbiter/decisions.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { liveAdapterBoots } from "../ingest/adapter-boots.ts";
import { encodeRecord } from "../ingest/record.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";
import { addCorrections } from "./corrections.ts";
import { takeReplica } from "./desired-replica.ts";
import type { DeviceRow } from "./device-row.ts";
import { noteEdit } from "./edited-series.ts";
import { enterLife } from "./lives.ts";
import { takeFormulas } from "./past-settings.ts";
import { missingOf } from "./stored-numbers.ts";
import { takeUnitChanges } from "./unit-changes.ts";
import { parseRow } from "./upgrade-row.ts";
import { takeVariables } from "./variables.ts";

/** An introduction has the newest boot, and the one before it, whose last messages may still come. */
const BOOTS_TOLD = 2;

const OFFSETS_KEY = "gateway/introduced";

/** Where the log last has each device's whole row, so that a restart need not write all of them again. */
export class IntroducedOffsets {
  #offsets = new Map<string, number>();
  #isSaved = true;

  get(device: string): number | undefined {
    return this.#offsets.get(device);
  }

  note(device: string, offset: number): void {
    this.#offsets.set(device, offset);
    this.#isSaved = false;
  }

  load(state: StateReader): void {
    this.#offsets = new Map(decodeJson(state.get(OFFSETS_KEY)) as [string, number][] | undefined);
  }

  save(transaction: StateTransaction): void {
    if (!this.#isSaved) transaction.put(OFFSETS_KEY, encodeJson([...this.#offsets]));
    this.#isSaved = true;
  }
}

export interface IntroductionSource {
  /** A node of a site leaves it out, because other nodes rely on the introductions of each of its runs. */
  readonly introduced?: Pick<IntroducedOffsets, "get"> | undefined;
  row(device: string): DeviceRow | undefined;
  wallMs(): number;
}

export class Introductions {
  readonly #source: IntroductionSource;
  /** Segment in which a device was introduced last. */
  readonly #segments = new Map<string, number>();

  constructor(source: IntroductionSource) {
    this.#source = source;
  }

  /**
   * The record to write under this stamp before the device's next one, which goes into the segment that
   * begins at `base`.
   */
  recordFor(device: string, base: number, stamp: bigint): Uint8Array | undefined {
    if (device === "" || this.#segments.get(device) === base) return undefined;
    const row = this.#source.row(device);
    if (row === undefined || row.helloBoot === 0) return undefined;
    this.#segments.set(device, base);
    if ((this.#source.introduced?.get(device) ?? -1) >= base) return undefined;
    const told = new Set([...row.boots.slice(-BOOTS_TOLD), ...liveAdapterBoots(row.boots)]);
    const known = { ...row, values: {}, boots: row.boots.filter((boot) => told.has(boot)) };
    const body = { type: "device", json: JSON.stringify(known) } as const;
    return encodeRecord({ device, stamp, wallMs: this.#source.wallMs(), body });
  }
}

/**
 * Fills the row of a device whose earlier records are gone. `isCopy`: another node wrote the introduction.
 */
export function introduce(row: DeviceRow, json: string, isCopy: boolean): void {
  const { values, lastSeenMs, counts, replica, desired, stamps, corrections, outputs, variables } = row;
  const { otherLives, ...told } = parseRow(json);
  enterLife(row, told.life, lastSeenMs);
  // What the other gateway had stored may still come here, and counts then.
  const stored = isCopy ? { numbers: told.numbers.map(missingOf), counts } : otherLives && { otherLives };
  const { edited = [] } = row;
  Object.assign(row, told, { values, lastSeenMs }, stored);
  for (const one of edited) noteEdit(row, one.metric, one);
  addCorrections(row, corrections);
  // Changes of the shadow may have come before any hello, in another gateway's run.
  takeReplica(row, replica);
  takeOutputs(row, outputs);
  takeVariables(row, variables);
  if ((stamps?.desired ?? "") > (row.stamps?.desired ?? ""))
    Object.assign(row, { desired, stamps: { ...row.stamps, desired: stamps?.desired } });
}

/**
 * Takes a user's notes from another node's introduction, because the version that stored this row may have ignored them.
 * Returns whether anything has changed.
 */
export function takeNotes(row: DeviceRow, json: string): boolean {
  const told = parseRow(json);
  takeReplica(row, told.replica);
  takeOutputs(row, told.outputs);
  takeVariables(row, told.variables);
  takeFormulas(row, told.formulas);
  takeUnitChanges(row, told);
  addCorrections(row, told.corrections);
  const news = (["tags", "place", "valueLabels", "isOutOfService"] as const).filter(
    (kind) =>
      told[kind] !== undefined &&
      (row[kind] === undefined || (told.stamps?.[kind] ?? "") > (row.stamps?.[kind] ?? "")),
  );
  for (const kind of news) {
    Object.assign(row, { [kind]: told[kind] });
    row.stamps = { ...row.stamps, [kind]: told.stamps?.[kind] ?? "" };
  }
  if (news.includes("tags") && told.openTo !== undefined) row.openTo = told.openTo;
  return news.length > 0;
}
