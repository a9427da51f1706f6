/** Keeps the totals that boards report, so that a replacement can go on from them. */
import { encodeTotalQuestion, type readTotal, type Total } from "../../../../protocols/app-data.ts";
import type { StoredTotals } from "../../../model/app-data/stored.ts";
import { unlessFull } from "../../../model/ports.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { AppDataStore } from "./app-data-store.ts";

/** A board that counts reports each minute. The log gets that only this often, and when the board goes. */
const WRITE_MS = 300_000;

export class Totals {
  readonly #host: GatewayHost;
  readonly #store: AppDataStore;
  /** The reports that are not in the log yet, and the monotonic time at which each is due there. */
  readonly #unwritten = new Map<string, { readonly totals: StoredTotals; readonly dueMs: number }>();

  /** What each board has reported since its hello, by index. It counts only when it is complete. */
  readonly #pieces = new Map<string, readonly (Total | undefined)[]>();

  constructor(host: GatewayHost, store: AppDataStore) {
    this.#host = host;
    this.#store = store;
  }

  /** Returns the last totals of the board that has this life. */
  of(device: string, life: number): StoredTotals | undefined {
    const totals = this.#unwritten.get(device)?.totals ?? this.#store.get(device, "totals");
    return totals?.life === life ? totals : undefined;
  }

  /** Another app may run from now on. */
  forget(device: string): void {
    this.#pieces.delete(device);
    this.write(device);
  }

  take(device: string, { index, count, total }: NonNullable<ReturnType<typeof readTotal>>): void {
    const known = this.#pieces.get(device);
    const pieces = Array.from({ length: count }, (_, at) => (at === index ? total : known?.[at]));
    this.#pieces.set(device, pieces);
    if (pieces.includes(undefined)) return this.ask(device);
    // JSON cannot hold the other numbers.
    this.#keep(
      device,
      pieces.flatMap((one) => (one && Number.isFinite(one.value - one.initial) ? one : [])),
    );
  }

  #keep(device: string, reported: readonly Total[]): void {
    const { clock, session, row } = this.#host;
    const { life } = session(device) ?? {};
    if (life === undefined) return;
    const before = this.of(device, life);
    // A board forgets at each start how its app has used a number.
    const list = reported.map((total) => {
      const known = before?.list.find(({ name }) => name === total.name);
      return {
        ...total,
        wasAddedTo: total.wasAddedTo || !!known?.wasAddedTo,
        wasSet: total.wasSet || !!known?.wasSet,
      };
    });
    const version = row(device)?.version ?? "";
    const outline = (all: readonly Total[] = []): string =>
      JSON.stringify(all.map((one) => ({ ...one, value: 0 })));
    const isSameOutline = before?.version === version && outline(before.list) === outline(list);
    if (isSameOutline && list.every(({ value }, at) => value === before.list[at]?.value)) return;
    const revision = Math.max(
      Math.floor(clock.wallMs()),
      (this.#store.get(device, "totals")?.revision ?? 0) + 1,
    );
    const dueMs = this.#unwritten.get(device)?.dueMs ?? clock.monotonicMs() + WRITE_MS;
    this.#unwritten.set(device, { totals: { life, version, revision, list }, dueMs });
    if (!isSameOutline) this.write(device);
  }

  /** An app without totals would take the request for a change of its settings, so only those with totals get it. */
  askIfKnown(device: string): void {
    const totals = this.of(device, this.#host.session(device)?.life ?? -1);
    if (totals !== undefined && totals.version === this.#host.row(device)?.version) this.ask(device);
  }

  ask(device: string): void {
    const index = Math.max(this.#pieces.get(device)?.indexOf(undefined) ?? 0, 0);
    this.#host.send(device, { kind: "appData", bytes: encodeTotalQuestion(index) });
  }

  write(device: string): void {
    const { totals } = this.#unwritten.get(device) ?? {};
    if (totals && unlessFull(() => this.#store.write(device, { totals })) !== undefined)
      this.#unwritten.delete(device);
  }

  /** Asks again for the totals whose report or question was lost. */
  repeat(): void {
    for (const [device, pieces] of this.#pieces)
      if (pieces.includes(undefined) && this.#host.session(device) !== undefined) this.ask(device);
  }

  /** Writes the reports that are due by this monotonic time. */
  writeDue(nowMs: number): void {
    for (const [device, { dueMs }] of this.#unwritten) if (dueMs <= nowMs) this.write(device);
  }

  get isBusy(): boolean {
    return this.#pieces.size + this.#unwritten.size > 0;
  }
}
