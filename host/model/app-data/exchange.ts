/**
 * Brings one app and its gateway into agreement about forms, tables and the time zone. Each report says what the app
 * has. One request is under way at a time, so that a serial line is not flooded, and it is repeated until it has worked.
 */
import {
  APP_DATA,
  digestOf,
  encodeOffsets,
  type Form,
  factsIn,
  RECEIVING,
  type Refusal,
  readAppAnswer,
} from "../../../protocols/app-data.ts";
import type { Shadow } from "../../../protocols/messages.generated.ts";
import { zoneOffsetMs } from "../../core/time-zone.ts";

export interface Forms {
  readonly digest: number;
  readonly list: readonly Form[];
}

/** What the exchange needs of its gateway. What is kept must be found at once. */
export interface ExchangeParts {
  forms(): Forms | undefined;
  keepForms(forms: Forms): void;
  /** Returns the JSON of the table that this text names. */
  table(text: string): string | undefined;
  /** Returns the JSON that the app waits for. The default is that of table(). */
  tableToSend?(name: string, text: string): string | undefined;
  keepTable(text: string, json: string, name: string): void;
  /** Returns the offsets of the site's zone, or undefined while the gateway does not know the time. */
  offsets(): Uint8Array | undefined;
  send(bytes: Uint8Array): void;
}

const MINUTE_MS = 60_000;
const WEEK_MINUTES = 7 * 1440;
const YEARS = 10;
let lastOffsets: { readonly key: string; readonly bytes: Uint8Array } | undefined;

export class Exchange {
  readonly #parts: ExchangeParts;
  #report: Shadow | undefined;
  /** The forms that have arrived so far, and their digest. */
  #partial: { readonly digest: number; readonly list: Form[] } | undefined;
  #asked = "";

  constructor(parts: ExchangeParts) {
    this.#parts = parts;
  }

  /** The gateway has the forms of the app that has reported last. */
  get hasForms(): boolean {
    const { formsDigest = 0 } = (this.#report && factsIn(this.#report)) ?? {};
    return formsDigest === (this.#parts.forms()?.digest ?? 0);
  }

  takeReport(report: Shadow): void {
    this.#report = report;
    this.#step();
  }

  /** Takes a message of the app, and returns it if it is a refusal. */
  take(bytes: Uint8Array): Refusal | undefined {
    const answer = readAppAnswer(bytes);
    const partial = this.#partial;
    if (answer?.type === "refusal") return answer;
    // A table that no report names was not asked for.
    const named =
      answer?.type === "table" && this.#report?.entries.find(({ value }) => value === answer.text);
    if (answer?.type === "table" && named) this.#parts.keepTable(answer.text, answer.json, named.key);
    if (answer?.type === "form" && answer.index === partial?.list.length) {
      partial.list.push(answer.form);
      if (partial.list.length >= answer.count) {
        this.#partial = undefined;
        this.#parts.keepForms(partial);
      }
    }
    this.#step();
    return undefined;
  }

  /** Repeats the request that has not been answered. */
  repeat(): void {
    this.#asked = "";
    this.#step();
  }

  #step(): void {
    const request = this.#report && this.#requestFor(this.#report);
    const asked = request?.join() ?? "";
    if (asked === this.#asked) return;
    this.#asked = asked;
    if (request !== undefined) this.#parts.send(request);
  }

  #requestFor(report: Shadow): Uint8Array | undefined {
    const parts = this.#parts;
    const { formsDigest: digest = 0, zoneDigest = 0, waiting } = factsIn(report) ?? {};
    // Another version of the app may have other units in its tables, and only its forms say so.
    for (const [index, { key, value }] of report.entries.entries()) {
      if (!waiting?.has(key) || !this.hasForms) continue;
      const text = String(value).slice(RECEIVING.length);
      const json = parts.tableToSend ? parts.tableToSend(key, text) : parts.table(text);
      if (json !== undefined) return Uint8Array.of(APP_DATA.table, index, ...new TextEncoder().encode(json));
    }
    const offsets = zoneDigest === 0 ? undefined : parts.offsets();
    if (offsets !== undefined && (digestOf(offsets) || 1) !== zoneDigest)
      return Uint8Array.of(APP_DATA.zone, 0, ...offsets);
    if (digest !== (parts.forms()?.digest ?? 0)) {
      if (digest === 0) return void parts.keepForms({ digest, list: [] });
      if (this.#partial?.digest !== digest) this.#partial = { digest, list: [] };
      return Uint8Array.of(APP_DATA.form, this.#partial.list.length);
    }
    const index = report.entries.findIndex(
      ({ key, value }) =>
        !waiting?.has(key) && tableFormOf(parts.forms(), key) && parts.table(String(value)) === undefined,
    );
    return index < 0 ? undefined : Uint8Array.of(APP_DATA.tableRequest, index);
  }
}

export function tableFormOf(forms: Forms | undefined, name: string): Form | undefined {
  return forms?.list.find((form) => form.kind !== "command" && form.name === name);
}

/** Returns a zone's offsets for ten years from the start of this one. They change only once a year, or with the zone. */
export function offsetsOf(zone: string | undefined, nowMs: number): Uint8Array {
  const year = new Date(nowMs).getUTCFullYear();
  const key = `${zone} ${year}`;
  if (lastOffsets?.key === key) return lastOffsets.bytes;
  const offsetAt = (minute: number): number => Math.round(zoneOffsetMs(zone, minute * MINUTE_MS) / MINUTE_MS);
  const [first, end] = [Date.UTC(year, 0) / MINUTE_MS, Date.UTC(year + YEARS, 0) / MINUTE_MS];
  let offset = offsetAt(first);
  const offsets: [number, number][] = [[0, offset]];
  for (let minute = first; minute < end; minute += WEEK_MINUTES) {
    if (offsetAt(minute + WEEK_MINUTES) === offset) continue;
    let [before, after] = [minute, minute + WEEK_MINUTES];
    while (after - before > 1) {
      const middle = Math.floor((before + after) / 2);
      if (offsetAt(middle) === offset) before = middle;
      else after = middle;
    }
    offset = offsetAt(after);
    offsets.push([after, offset]);
  }
  lastOffsets = { key, bytes: encodeOffsets(offsets) };
  return lastOffsets.bytes;
}
