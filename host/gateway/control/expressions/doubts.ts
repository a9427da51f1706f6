/**
 * Remembers which present values are in doubt.
 *
 * A cache, a retained message, a backup or a late message may bring the newest value, or one that is long out of
 * date. Nothing in the message tells which. So the value is stored and shown, and the doubt keeps the last live value
 * beside it. An interlock ends only if both allow that.
 *
 * A doubt must outlast a restart, and the node that switches a load may not be the one that hears its sensor. So
 * doubts travel in `edit` records, and end up in the device's row. A doubt is written before its value, and its end
 * after the value that ends it. No reader of the log then sees a doubtful value without its doubt.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { unlessFull } from "../../../model/ports.ts";
import type { ValueDoubt, ValueDoubts } from "../../../model/value-doubts.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** The value that has ended a doubt is stored by then, even if a newer one has hidden it in the row. */
const STORED_MS = 5000;

/** A live value has ended the doubt, at this monotonic time. */
interface Ending {
  readonly by: Value;
  readonly atMs: number;
}

/** What this node has changed, and the row does not show yet. */
interface Changes {
  readonly begun: Map<string, ValueDoubt>;
  readonly ended: Map<string, Ending>;
  /** The last record, until the row has it. */
  written?: { readonly json: string; readonly offset: number } | undefined;
}

/** A device's first message can cause a doubt before the device has a row. */
type Doubted = Pick<DeviceRow, "id" | "doubts">;

export class Doubts {
  /** Is called when a doubt of the device has begun or ended here. */
  onChange: (device: string) => void = () => undefined;
  readonly #host: Pick<GatewayHost, "clock" | "row" | "appender" | "projection">;
  readonly #changes = new Map<string, Changes>();

  constructor(host: Pick<GatewayHost, "clock" | "row" | "appender" | "projection">) {
    this.#host = host;
  }

  of({ id, doubts }: Doubted, name: string): ValueDoubt | undefined {
    const changes = this.#changes.size === 0 ? undefined : this.#changes.get(id);
    if (changes?.ended.has(name)) return undefined;
    return changes?.begun.get(name) ?? (doubts && Object.hasOwn(doubts, name) ? doubts[name] : undefined);
  }

  allOf({ id, doubts = {} }: DeviceRow): ValueDoubts {
    const { begun = [], ended } = this.#changes.get(id) ?? {};
    return Object.fromEntries([...Object.entries(doubts), ...begun].filter(([name]) => !ended?.has(name)));
  }

  /** It is a quick test, which may also be true just after the last doubt has ended. */
  mayHaveAny({ id, doubts }: Doubted): boolean {
    return doubts !== undefined || (this.#changes.size > 0 && this.#changes.has(id));
  }

  begin(device: string, doubts: ValueDoubts): void {
    const entries = Object.entries(doubts);
    if (entries.length === 0) return;
    const { begun, ended } = this.#open(device);
    for (const [name, doubt] of entries) {
      begun.set(name, doubt);
      ended.delete(name);
    }
    this.write(device);
    this.onChange(device);
  }

  /**
   * Takes a value from a live message, and returns whether it proves anything. A bridge puts its whole cache into each
   * message, so a value that it has reloaded proves nothing until it changes, or unless the device was asked for it.
   */
  weigh(row: Doubted, name: string, value: Value, isAnswer = false): boolean {
    const doubt = this.of(row, name);
    if (doubt === undefined) return true;
    if (doubt.reason === "reloaded" && doubt.value === value && !isAnswer) return false;
    this.end(row.id, name, value);
    return true;
  }

  /** The log gets the end with a later write(). */
  end(device: string, name: string, by: Value): void {
    this.#open(device).ended.set(name, { by, atMs: this.#host.clock.monotonicMs() });
    this.onChange(device);
  }

  /** Returns the doubts that the row lacks, for a file that outlasts a full disk. */
  unstoredOf(device: string): ValueDoubts | undefined {
    const { begun, ended } = this.#changes.get(device) ?? {};
    const entries = [...(begun ?? [])].filter(([name]) => !ended?.has(name));
    return entries.length === 0 ? undefined : Object.fromEntries(entries);
  }

  writeAll(): void {
    for (const device of this.#changes.keys()) this.write(device);
  }

  /** Returns the offset of a record that is not applied yet. What a full log refuses waits for the next call. */
  write(device: string): number | undefined {
    const { appender, projection, clock } = this.#host;
    const changes = this.#changes.get(device);
    const row = this.#host.row(device);
    if (changes === undefined || row === undefined) return undefined;
    const { begun, ended } = changes;
    const isStored = ([name, { by, atMs }]: [string, Ending]): boolean =>
      by === row.reported.entries[name] ||
      by === row.values[name]?.value ||
      (appender.accepts && clock.monotonicMs() - atMs >= STORED_MS);
    const over = new Set([...ended].filter(isStored).map(([name]) => name));
    const wanted = [...new Map([...Object.entries(row.doubts ?? {}), ...begun])];
    const doubts = Object.fromEntries(wanted.filter(([name]) => !over.has(name)));
    const json = JSON.stringify(doubts);
    if (changes.written !== undefined && changes.written.offset <= projection.applied)
      changes.written = undefined;
    if (json !== (changes.written?.json ?? JSON.stringify(row.doubts ?? {}))) {
      const offset = unlessFull(() => appender.append({ type: "edit", edit: { doubts } }, { device }));
      if (offset !== undefined) changes.written = { json, offset };
    } else if (changes.written === undefined) {
      begun.clear();
      for (const name of over) ended.delete(name);
      if (ended.size === 0) this.#changes.delete(device);
    }
    return changes.written?.offset;
  }

  #open(device: string): Changes {
    const changes = this.#changes.get(device) ?? { begun: new Map(), ended: new Map() };
    this.#changes.set(device, changes);
    return changes;
  }
}
