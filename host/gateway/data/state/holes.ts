/**
 * Holes in the runs that this log has copied: records that retention had taken at the other gateways. What
 * they told comes from the state of those (copies/backfill.ts); here stands how far that is.
 */
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import type { DeviceRow } from "./device-row.ts";
import { resumeRow } from "./merge-row.ts";
import type { StateCursor } from "./state-pages.ts";
import { parseRow } from "./upgrade-row.ts";

const KEY = "gateway/backfill";

export interface BackfillProgress {
  /** Gateways whose state was gone through while they had holes themselves. */
  readonly passed: readonly number[];
  /** Whose state is being gone through, and whether it had none at the start. */
  readonly pass?: { readonly peer: number; readonly isWhole: boolean; readonly cursor: StateCursor };
}

export class Holes {
  /** Devices that were introduced behind the last hole of a run. */
  readonly #introduced = new Map<number, Set<string>>();
  #progress: BackfillProgress | undefined;

  /** Undefined when nothing is missing. Each change makes another object. */
  get progress(): BackfillProgress | undefined {
    return this.#progress;
  }

  found(transaction: StateTransaction, run: number): void {
    this.#introduced.set(run, new Set());
    this.save(transaction, { passed: [] });
  }

  /** Takes a copied introduction where it tells what a hole has taken. */
  resume(row: DeviceRow, run: number, json: string): void {
    const introduced = this.#introduced.get(run);
    const told = parseRow(json);
    const isFirst = introduced?.has(row.id) === false;
    introduced?.add(row.id);
    // After a restart nobody knows which was the first; what is not known at all can do no harm.
    const isUnknown = ({ boot }: { readonly boot: number }): boolean =>
      row.boots.find((known) => known.boot === boot)?.origins?.[run] === undefined;
    if (isFirst) resumeRow(row, told, String(run));
    else if (this.#progress !== undefined)
      resumeRow(row, { ...told, boots: told.boots.filter(isUnknown) }, String(run));
  }

  load(state: StateReader): void {
    const bytes = state.get(KEY);
    if (bytes !== undefined) this.#progress = JSON.parse(new TextDecoder().decode(bytes)) as BackfillProgress;
  }

  save(transaction: StateTransaction, progress: BackfillProgress | undefined): void {
    this.#progress = progress;
    if (progress === undefined) transaction.delete(KEY);
    else transaction.put(KEY, new TextEncoder().encode(JSON.stringify(progress)));
  }
}
