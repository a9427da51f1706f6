/** Checks and lists notes, and puts a period's report together. */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import type { Store } from "../../../cluster/records/store.ts";
import {
  NOTES_MAX,
  type Note,
  type NoteInput,
  type NoteQuery,
  type NoteService,
  type OfNote,
  type PeriodAlert,
  type PeriodReport,
  type TimeField,
} from "../../../model/schemas/notes.ts";
import type { AlertView } from "../../../model/service/alerts.ts";
import { ucumOf } from "../../../model/units.ts";
import { EVERYTHING } from "../../../model/visible.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { isInside } from "../../data/state/places.ts";
import type { Serving } from "../../feature-api/declaration.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { type Entry, RecordBook } from "../../feature-api/record-book.ts";
import { periodFigures } from "../reports/gateway-report.ts";
import { OwnTimes } from "./own-times.ts";

const UPKEEP_MS = 60_000;
const ALERT_CHARS_MAX = 500;
/** A period keeps this many alerts. */
const ALERTS_MAX = 200;
const INSIDE_MAX = 8;
const NEVER = Number.POSITIVE_INFINITY;

export function openNotes(shared: Store | undefined): Serving<NoteService> {
  return (host) => {
    const book = new RecordBook("notes", host, shared);
    const service = new Notes(host, book);
    let dueMs = 0;
    return {
      name: "notes",
      service,
      dueMs: () => (service.hasUpkeep ? dueMs : NEVER),
      tick: () => {
        if (host.clock.monotonicMs() < dueMs) return;
        dueMs = NEVER;
        // A failing disk or store has an alert of its own.
        void book
          .followStore()
          .then(() => service.followClock())
          .then(() => service.keepAlerts())
          .catch(ignoring(OUTAGES, DISK_FAILURES))
          .then(() => {
            dueMs = host.clock.monotonicMs() + UPKEEP_MS;
          });
      },
      close: () => book.close(),
    };
  };
}

class Notes implements NoteService {
  readonly #host: GatewayHost;
  readonly #book: RecordBook;
  readonly #ownTimes: OwnTimes;
  /** The periods among all notes, as of this revision of the book. */
  #known: { readonly revision: number; readonly periods: readonly Note[] } | undefined;

  constructor(host: GatewayHost, book: RecordBook) {
    this.#host = host;
    this.#book = book;
    this.#ownTimes = new OwnTimes(host);
  }

  async list({ device, ...range }: NoteQuery): Promise<Note[]> {
    await this.#book.compare(`note/${device}`).catch(ignoring(OUTAGES, DISK_FAILURES));
    return contentsOf(await this.#book.read<Note>(`note/${device}`))
      .filter((note) => overlaps(note.isPeriod ? note : { ...note, toMs: note.fromMs }, range))
      .sort((a, b) => b.fromMs - a.fromMs);
  }

  async all(): Promise<Note[]> {
    return contentsOf(await this.#book.read<Note>("note"));
  }

  async current(device: string): Promise<Note[]> {
    return contentsOf(await this.#current(device));
  }

  async save(input: NoteInput, by: string, ownTime?: TimeField): Promise<Note> {
    const { clock, random, time } = this.#host;
    const {
      device,
      version = 0,
      note: id = `${random.u32().toString(36)}-${random.u32().toString(36)}`,
    } = input;
    const row = this.#rowOf(device);
    const all = await this.#current(device);
    const before = all.get(id)?.content;
    if (before !== undefined && version === 0) throw requestError("This note is saved already.");
    if (before === undefined && contentsOf(all).length >= NOTES_MAX)
      throw requestError(`${device} has ${NOTES_MAX} notes already. Remove old ones first.`);
    const givenMs = input.fromMs ?? before?.fromMs;
    if (givenMs === undefined && !time.isSet)
      throw requestError("The gateway's clock is not set, so give the note's time.");
    const fromMs = givenMs ?? Math.floor(clock.wallMs());
    const authors = before === undefined ? { by } : { by: before.by, changedBy: by };
    const note = checked({ ...input, ...authors, note: id, version: version + 1, fromMs }, row);
    if (note.isPeriod) note.inside = before?.inside ?? this.#devicesInside(row);
    await this.#write(note, { version: note.version, content: note });
    if (ownTime !== undefined || givenMs === undefined) this.#ownTimes.add(note, ownTime ?? "fromMs");
    return note;
  }

  /** Returns false if the last upkeep found no period, and no note has changed since. */
  get hasUpkeep(): boolean {
    return (
      this.#known?.revision !== this.#book.revision ||
      this.#known.periods.length > 0 ||
      !this.#ownTimes.isEmpty
    );
  }

  followClock(): Promise<void> {
    return this.#ownTimes.correct(async (which, change) => {
      const note = (await this.#current(which.device)).get(which.note)?.content;
      if (note === undefined) return;
      const version = note.version + 1;
      await this.#write(which, { version, content: { ...change(note), version } });
    });
  }

  async remove(which: OfNote): Promise<void> {
    const entry = (await this.#current(which.device)).get(which.note);
    if (entry?.content === undefined) throw missing(which, "note");
    await this.#write(which, { version: entry.version + 1 });
    for (const [key, { version }] of await this.#book.read(alertsOf(which)))
      await this.#book.write(`${alertsOf(which)}/${key}`, { version: version + 1 });
  }

  async report(which: OfNote, signal?: AbortSignal, visible = EVERYTHING): Promise<PeriodReport> {
    const { clock, longReads, queries } = this.#host;
    const { device } = which;
    const period = (await this.list({ device })).find(({ note }) => note === which.note);
    if (!period?.isPeriod) throw missing(which, "period");
    const { fromMs, toMs = Math.max(fromMs + 1, Math.ceil(clock.wallMs())), text: name = "" } = period;
    const kept = await this.#book.read<PeriodAlert>(alertsOf(period));
    const listed = new Map(queries.alerts().map((alert) => [keyOf(alert), queries.alertFor(alert, visible)]));
    // A kept alert does not say which devices its text names, so a limited caller gets only the listed ones.
    const alerts = new Map(visible.tags === undefined ? kept : []);
    const mayLackAlerts =
      kept.size >= ALERTS_MAX || [...kept.keys()].some((key) => !alerts.has(key) && !listed.has(key));
    for (const [key, alert] of listed)
      if (alert && isOfPeriod(alert, period)) alerts.set(key, entryOf(alert));
    const rows = [device, ...(period.inside ?? [])]
      .filter(visible.has)
      .flatMap((id) => this.#host.row(id) ?? []);
    return {
      period,
      mayLackAlerts,
      notes: (await this.list({ device, fromMs, toMs })).filter(({ note }) => note !== period.note).reverse(),
      series: await longReads.run(periodFigures(this.#host, rows, { name, fromMs, toMs }), {
        signal,
      }),
      alerts: contentsOf(alerts)
        .filter((one) => overlaps(one, period))
        .sort((a, b) => a.fromMs - b.fromMs),
    };
  }

  /** The gateway remembers only its last ended alerts, so those within a period are copied. */
  async keepAlerts(): Promise<void> {
    const { revision } = this.#book;
    if (this.#known?.revision !== revision)
      this.#known = { revision, periods: (await this.all()).filter(({ isPeriod }) => isPeriod) };
    const { periods } = this.#known;
    if (periods.length === 0) return;
    const ended = this.#host.queries.alerts().filter(({ clearedMs }) => clearedMs !== undefined);
    for (const period of periods) {
      const wanted = ended.filter((alert) => isOfPeriod(alert, period));
      if (wanted.length === 0) continue;
      const kept = await this.#book.read(alertsOf(period));
      for (const alert of wanted
        .filter((one) => !kept.has(keyOf(one)))
        .slice(0, Math.max(0, ALERTS_MAX - kept.size)))
        await this.#book.write(`${alertsOf(period)}/${keyOf(alert)}`, entryOf(alert));
    }
  }

  /** A hydrometer moves on to another tank, so a period remembers it. */
  #devicesInside(outer: DeviceRow): string[] {
    return [...this.#host.projection.rows.values()]
      .filter((row) => !row.isRemoved && isInside(row, outer))
      .slice(0, INSIDE_MAX)
      .map(({ id }) => id);
  }

  async #current(device: string): Promise<Map<string, Entry<Note>>> {
    await this.#book.compare(`note/${device}`);
    return this.#book.read(`note/${device}`);
  }

  async #write({ device, note }: OfNote, entry: Entry<Note>): Promise<void> {
    if (!(await this.#book.write(`note/${device}/${note}`, entry)))
      throw requestError(
        "Somebody else has changed or removed this note. Look at it again, and repeat your change.",
      );
  }

  #rowOf(device: string): DeviceRow {
    const row = this.#host.row(device);
    if (row !== undefined) return row;
    throw new TardigradeError(
      "DEVICE_UNKNOWN",
      `No device ${device} has connected. Take an id from \`tardi devices\`.`,
    );
  }
}

function checked(note: Note, { values }: DeviceRow): Note {
  const { text = "", fromMs, toMs, metric, value } = note;
  const isPeriod = note.isPeriod === true || toMs !== undefined;
  if ((metric === undefined) !== (value === undefined))
    throw requestError("A reading by hand needs a metric and a value.");
  if (metric === undefined && text.trim() === "") throw requestError("A note needs a text.");
  if (metric !== undefined && isPeriod)
    throw requestError("A reading by hand has one time, and cannot be a period.");
  if (toMs !== undefined && toMs <= fromMs) throw requestError("A period must end after it begins.");
  if (metric === undefined) return isPeriod ? { ...note, isPeriod } : note;
  return { ...note, unit: ucumOf(note.unit ?? values[metric]?.unit ?? "") };
}

function isOfPeriod(alert: AlertView, period: Note): boolean {
  const { device, inside = [] } = period;
  return (
    [device, ...inside].some((id) => alert.devices?.includes(id)) && overlaps(period, entryOf(alert).content)
  );
}

/** Returns the group under which a period's alerts are kept. */
function alertsOf({ device, note }: OfNote): string {
  return `alert/${device}/${note}`;
}

function overlaps(a: Omit<NoteQuery, "device">, b: Omit<NoteQuery, "device">): boolean {
  return (a.fromMs ?? 0) <= (b.toMs ?? NEVER) && (b.fromMs ?? 0) <= (a.toMs ?? NEVER);
}

function contentsOf<Content>(entries: ReadonlyMap<string, Entry<Content>>): Content[] {
  return [...entries.values()].flatMap(({ content }) => content ?? []);
}

function keyOf({ id, raisedMs }: AlertView): string {
  return `${raisedMs} ${encodeURIComponent(id.toWellFormed()).slice(0, 120)}`;
}

function entryOf({ severity, summary, message, sinceMs, raisedMs, clearedMs }: AlertView): {
  version: number;
  content: PeriodAlert;
} {
  const text = (summary ?? message).slice(0, ALERT_CHARS_MAX);
  return {
    version: 1,
    content: {
      severity,
      text,
      fromMs: sinceMs ?? raisedMs,
      ...(clearedMs !== undefined && { toMs: clearedMs }),
    },
  };
}

function missing({ device, note }: OfNote, what: string): TardigradeError {
  return new TardigradeError("NOT_FOUND", `${device} has no ${what} ${note}. Somebody may have removed it.`);
}
