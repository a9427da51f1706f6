/** How watches say what they see. Saying the same again changes nothing. */
import { ERRORS, type ErrorCode } from "../../../../../protocols/table.ts";
import type { DeviceRow } from "../../../state/device-row.ts";
import type { GatewayHost } from "../../feature.ts";
import { suspectOf } from "../../insight/causes.ts";
import { KINDS } from "../kinds.ts";
import { rankOf } from "../match.ts";
import type { Condition } from "../records.ts";
import type { LastValue } from "../types.ts";
import type { WriteBehind } from "../write-behind.ts";

const VALUES_MAX = 6;
/** Searches for a suspect in ten seconds: a fleet that breaks at once has one. */
const SEARCHES_MAX = 20;
const CODES = { ...ERRORS, ...KINDS };

export interface Finding extends Partial<Omit<Condition, "id">> {
  readonly code: keyof typeof KINDS | ErrorCode;
  readonly summary: string;
}

export class Findings {
  readonly conditions: WriteBehind<"conditions">;
  readonly #host: GatewayHost;
  readonly #gateway: string | undefined;
  #searchesMs: readonly number[] = [];

  constructor(host: GatewayHost, conditions: WriteBehind<"conditions">, gateway: string | undefined) {
    this.#host = host;
    this.conditions = conditions;
    this.#gateway = gateway;
  }

  /** The key of a condition that each box has for itself. */
  own(id: string): string {
    return `${id}@${this.#gateway ?? ""}`;
  }

  has(key: string): boolean {
    return this.conditions.get(key) !== undefined;
  }

  /** Returns the devices that have a condition. Nothing needs to be cleared for the others. */
  devices(): ReadonlySet<string | undefined> {
    return new Set(Array.from(this.conditions.all(), ([, { device }]) => device));
  }

  ofBox(id: string, finding: Finding): void {
    this.#set(this.own(id), id, { ...finding, ...(this.#gateway && { gateway: this.#gateway }) });
  }

  ofDevice(id: string, row: DeviceRow, finding: Finding): void {
    if (isNews(finding, this.conditions.get(id)))
      this.#set(id, id, { device: row.id, values: valuesOf(row), ...finding });
  }

  ofSite(id: string, finding: Finding): void {
    this.#set(id, id, finding);
  }

  clear(key: string): void {
    this.conditions.set(key, undefined);
  }

  /** A removed device has no conditions, and silences find the others by their tags and place of today. */
  followDevices(): void {
    const { row: rowOf, ownership } = this.#host;
    for (const [key, { tags, place, ...condition }] of this.conditions.all()) {
      const row = rowOf(condition.device ?? "");
      if (row === undefined || !ownership.serves(row.id)) continue;
      if (row.isRemoved && key === condition.id) this.clear(key);
      else if (JSON.stringify({ tags, place }) !== JSON.stringify(notesOf(row)))
        this.conditions.set(key, { ...condition, ...notesOf(row) });
    }
  }

  #set(key: string, id: string, finding: Finding): void {
    const known = this.conditions.get(key);
    if (!isNews(finding, known) && known?.message === finding.message) return;
    const nowMs = this.#host.clock.wallMs();
    const suspect = known === undefined ? this.#suspectOf({ sinceMs: nowMs, ...finding }) : known.suspect;
    this.conditions.set(key, {
      ...(suspect && { suspect }),
      ...{ id, group: id, severity: CODES[finding.code].severity, sinceMs: nowMs, foundMs: nowMs },
      ...notesOf(this.#host.row(finding.device ?? "")),
      ...finding,
      ...(known && { sinceMs: known.sinceMs, foundMs: known.foundMs }),
    });
  }

  #suspectOf({ device, ...finding }: Finding & { readonly sinceMs: number }): string | undefined {
    const nowMs = this.#host.clock.monotonicMs();
    this.#searchesMs = this.#searchesMs.filter((ms) => nowMs - ms < 10_000);
    if (device === undefined || this.#searchesMs.length >= SEARCHES_MAX) return undefined;
    this.#searchesMs = [...this.#searchesMs, nowMs];
    return suspectOf(this.#host, { ...finding, devices: [device] });
  }
}

function isNews(finding: Finding, known: Condition | undefined): boolean {
  const { code, severity = CODES[code].severity, occurrences } = finding;
  return (
    known?.code !== code || rankOf(severity) > rankOf(known.severity) || occurrences !== known.occurrences
  );
}

function notesOf(row: DeviceRow | undefined): Pick<Condition, "tags" | "place"> {
  return { ...(row?.tags && { tags: row.tags }), ...(row?.place && { place: row.place }) };
}

export function valuesOf({ id, values }: DeviceRow, only?: string): readonly LastValue[] {
  return Object.entries(values)
    .filter(([metric, { value }]) => (only ?? metric) === metric && Number.isFinite(value))
    .slice(0, VALUES_MAX)
    .map(([metric, { value, unit, timeMs }]) => ({ device: id, metric, value, unit, timeMs }));
}

export function nameOf({ id, givenLabel, label }: DeviceRow): string {
  const called = givenLabel || label;
  return called && !id.endsWith(called) ? `${called} (${id})` : id;
}
