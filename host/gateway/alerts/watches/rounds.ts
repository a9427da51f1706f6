/**
 * Chooses the devices that the watches visit in one look, so that a look costs as much as has happened, and not
 * as much as the fleet is large.
 *
 * A device is visited at every look while it has a condition or is not online, and at the next look after it has
 * said something. The other devices are well and quiet. They take turns, because time alone can make one of their
 * values overdue.
 */
import type { Applied } from "../../data/state/apply-message.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** A look visits at least this many quiet devices, and enough for each to have its turn within 30 looks. */
export const TURNS = { devicesMin: 500, looksMax: 30 };

type RoundsParts = Pick<GatewayHost, "row" | "presence"> & {
  readonly projection: Pick<GatewayHost["projection"], "rows">;
  readonly ownership: Pick<GatewayHost["ownership"], "isShared" | "serves">;
};

export interface Round {
  /** The devices that this node serves. It is the same list for as long as they cannot have changed. */
  readonly served: readonly DeviceRow[];
  readonly due: readonly DeviceRow[];
}

export class Rounds {
  readonly #host: RoundsParts;
  #served: readonly DeviceRow[] | undefined;
  #rowCount = 0;
  #due = new Set<string>();
  #turn = 0;

  constructor(host: RoundsParts) {
    this.#host = host;
  }

  /** The next look will visit this device. */
  visit(device: string): void {
    this.#due.add(device);
  }

  applied(applied: readonly Applied[]): void {
    for (const { type, row } of applied) {
      this.#due.add(row.id);
      if (type === "hello" || type === "edited") this.#served = undefined;
    }
  }

  next(troubled: Iterable<string | undefined>): Round {
    const { row: rowOf, presence, ownership } = this.#host;
    const served = this.#list();
    const ids = this.#due;
    this.#due = new Set();
    const turns = Math.max(TURNS.devicesMin, Math.ceil(served.length / TURNS.looksMax));
    if (served.length <= turns) return { served, due: served };
    for (const id of troubled) if (id !== undefined) ids.add(id);
    for (let left = turns; left > 0; left -= 1) {
      this.#turn = (this.#turn + 1) % served.length;
      ids.add((served[this.#turn] as DeviceRow).id);
    }
    const due: DeviceRow[] = [];
    for (const id of ids) {
      const row = rowOf(id);
      if (row === undefined || row.isRemoved || !ownership.serves(id)) continue;
      due.push(row);
      if (presence(id) !== "online") this.#due.add(id);
    }
    return { served, due };
  }

  /** The devices are so many that they take turns, so no look can be left out. */
  get takesTurns(): boolean {
    return (this.#served?.length ?? 0) > TURNS.devicesMin;
  }

  #list(): readonly DeviceRow[] {
    const { projection, ownership, presence } = this.#host;
    // A node of a site can lose its lease, and with it all its devices, without any record.
    if (this.#served !== undefined && !ownership.isShared && this.#rowCount === projection.rows.size)
      return this.#served;
    this.#rowCount = projection.rows.size;
    this.#served = [...projection.rows.values()].filter((row) => !row.isRemoved && ownership.serves(row.id));
    for (const { id } of this.#served) if (presence(id) !== "online") this.#due.add(id);
    return this.#served;
  }
}
