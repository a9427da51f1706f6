/**
 * A device's row has everything that the log says about it. The projection keeps it in memory, and saves it
 * in the state store. The apply functions read no clock, so a rebuilt row equals the one that was lost.
 */

import type { AppTables, WholeHello } from "../../../../protocols/large-tables.ts";
import type { Command, Telemetry, Value } from "../../../../protocols/messages.generated.ts";
import { splitVersion } from "../../../../protocols/revision.ts";
import { CAPABILITIES, LIMITS } from "../../../../protocols/table.ts";
import type { Absence, Lapses } from "../../../model/absence.ts";
import type { StoredAppData } from "../../../model/app-data/stored.ts";
import type { Outputs } from "../../../model/arbiter/decisions.ts";
import type { DeviceModel } from "../../../model/device-model.ts";
import type { Formulas } from "../../../model/service/automations.ts";
import type { Correction } from "../../../model/service/consumption.ts";
import type { DeclaredArgument } from "../../../model/service/devices.ts";
import type { DeviceResources } from "../../../model/service/health.ts";
import type { DeviceFirmware } from "../../../model/service/updates.ts";
import type { ValueDoubts } from "../../../model/value-doubts.ts";
import type { StoredVariables } from "../../../model/variable-values.ts";
import { isAdapterBoot } from "../ingest/adapter-boots.ts";
import type { StoredDevice } from "../ingest/ingest-options.ts";
import type { DeviceEdit, Gap, RecordBody } from "../ingest/record.ts";
import { chipIdOf, isAfter, newSession, rememberSession, type Session } from "../ingest/session.ts";
import { stopCodeOf } from "../ingest/stopped-apps.ts";
import { interned } from "../interned.ts";
import { isOld, noteAge } from "../old-values.ts";
import { isSameApp, type ReportedStates } from "./app-states.ts";
import { addBoot, type BootClock, originBy, withOrigin } from "./boot-clocks.ts";
import { addCorrections } from "./corrections.ts";
import type { DesiredReplica } from "./desired-replica.ts";
import type { SeriesEdits } from "./edited-series.ts";
import type { EstimatedSpan } from "./estimated-times.ts";
import { type LateData, noteLateData } from "./late-data.ts";
import { ensureLife, findLife, hasEnded, type Lives } from "./lives.ts";
import type { PastMembership } from "./past-settings.ts";
import type { StateWords } from "./state-codes.ts";
import type { StatedLoss } from "./stated-losses.ts";
import type { StatedSleep } from "./stated-sleep.ts";
import { expectNumbers, isStored, storeNumbers } from "./stored-numbers.ts";
import type { UnfitValues } from "./unfit-values.ts";
import { storedMetric, storedValue, type UnitChanges } from "./unit-changes.ts";

/** A device's clock may be ahead of the gateway's by so much. */
export const AHEAD_MS_MAX = 60_000;

/** Returns the arguments of an app's commands in their order, except those that no number could satisfy. */
export function declaredArguments(hello: WholeHello): readonly DeclaredArgument[] {
  return (hello.arguments ?? []).flatMap(({ command, name, low, high, isText }, index) => {
    const kind = isText || ((hello.textArguments ?? 0) >> index) & 1 ? { text: true } : {};
    const owner = hello.commands[command]?.name;
    return owner === undefined || !(low <= high) ? [] : [{ command: owner, name, low, high, ...kind }];
  });
}

export interface Reported {
  readonly version: number;
  readonly entries: Readonly<Record<string, Value>>;
}

export interface DeviceRow extends Lives, UnitChanges {
  readonly id: string;
  board: string;
  app: string;
  version: string;
  /** Boot of the newest hello. */
  helloBoot: number;
  uptimeUs: number;
  reason: number;
  commands: readonly string[];
  arguments: readonly DeclaredArgument[];
  /** Number of the code for which the device leaves its app stopped, 0 while it runs. */
  stopped: number;
  /** It is absent unless the app has large tables. */
  tables?: AppTables | undefined;
  /** The firmware has room for an app with large tables. */
  takesLargeTables?: true | undefined;
  checksSavedValues?: true | undefined;
  /** Only a component has this field of the hello. It is in hexadecimal. */
  programCalls?: string | undefined;
  /** The app lacks the capability `events`. */
  sendsNoEvents?: true | undefined;
  /** The hardware revision, if the app has any. */
  revision?: string | undefined;
  /** The label that the device itself reports. It may be empty. */
  label: string;
  /** What the values of a third-party device mean. */
  model?: DeviceModel;
  /** The label that a user has given it, which overrides its own. */
  givenLabel?: string;
  /** The tags and the place that a user has given it. */
  tags?: readonly string[];
  place?: string;
  /** The only tags through which a limited log-in sees it (model/customers.ts). It has the stamp of the tags. */
  openTo?: readonly string[];
  /** A user has said that it is idle on purpose. */
  isOutOfService?: boolean;
  /** The labels that users have given to metrics, states and events, by their names. */
  valueLabels?: Readonly<Record<string, string>>;
  corrections?: readonly Correction[];
  /** A removed device returns when it sends a message. */
  isRemoved?: boolean;
  /** As chipIdOf() has it. */
  chipId: string;
  /** It is 0 if the newest hello had none. */
  journalId: number;
  boots: BootClock[];
  recentSessions: number[];
  /** Watermark on disk. */
  boot: number;
  seq: number;
  /** What a site's gateways have stated of its last power cuts. */
  losses?: readonly StatedLoss[];
  lastSeenMs: number;
  /** It is absent unless the board has said for how long it sleeps. */
  sleep?: StatedSleep;
  /** The site's other gateway that heard it last; absent where it was this one. */
  heardBy?: string;
  /** The newest timestamp of each kind of record that can arrive out of order, in hexadecimal. */
  stamps?: Partial<Record<Stamped, string>>;
  /** Newest reading by metric. The entries are changed in place, which spares the garbage collector. */
  values: Record<string, { value: number; timeMs: number; unit: string }>;
  /** The metrics whose newest reading has a time that no gateway can correct. */
  fixedValues?: readonly string[];
  /** The metrics and states whose present value was old when it arrived. */
  oldValues?: readonly string[];
  /** It is absent while no value is in doubt. */
  doubts?: ValueDoubts;
  /** The last times in which it could not be heard, the oldest first. */
  absences?: readonly Absence[];
  lapses?: Lapses;
  estimated?: readonly EstimatedSpan[];
  late?: readonly LateData[];
  /** When data was last stored that was at least a few seconds old. */
  laggedMs?: number;
  edited?: readonly SeriesEdits[];
  formulas?: readonly Formulas[];
  memberships?: readonly PastMembership[];
  desired: Reported;
  /** The writer of each desired key, with which a site's nodes merge their changes. */
  replica?: DesiredReplica;
  /** Highest version of a desired shadow that lost to one whose version was not above it. */
  rivalVersion?: number;
  outputs?: Outputs;
  variables?: StoredVariables;
  appData?: StoredAppData;
  unfit?: UnfitValues;
  reported: ReportedStates;
  stateWords?: StateWords;
  /** The history has losses of its states (state-losses.ts). */
  hasStateLosses?: true;
  /** It has booted since, and may have forgotten its shadow. */
  isReportStale?: true;
  pins: readonly { readonly pin: number; readonly mode: number; readonly value: number }[];
  resources?: DeviceResources;
  /** It is absent until a hello has said it. `firmware` counts only while this is true. */
  takesUpdates?: boolean;
  firmware?: DeviceFirmware;
  lastCommandId: number;
  counts: {
    readings: number;
    messages: number;
    duplicates: number;
    dropped: number;
    possibleGaps: number;
    errors: number;
  };
}

export type Stamped =
  | "hello"
  | "model"
  | "desired"
  | "reported"
  | "pins"
  | "resources"
  | "sleep"
  | "firmware"
  | "edit"
  | "doubts"
  | "absences"
  | "lapses"
  | "tags"
  | "place"
  | "isOutOfService"
  | "valueLabels";

/** Notes the timestamp, and returns false if a newer record of its kind has been applied. */
export function isNewest(row: DeviceRow, kind: Stamped, stamp: bigint): boolean {
  const text = stampText(stamp);
  if ((row.stamps?.[kind] ?? "") > text) return false;
  row.stamps = { ...row.stamps, [kind]: text };
  return true;
}

/** Returns when the newest record of this kind was written. */
export function stampedMs(row: DeviceRow | undefined, kind: Stamped): number | undefined {
  const text = row?.stamps?.[kind];
  return text === undefined ? undefined : Number(BigInt(`0x${text}`) >> 16n);
}

/** Returns a string that sorts as the timestamp does. */
export function stampText(stamp: bigint): string {
  return stamp.toString(16).padStart(16, "0");
}

const EMPTY: Reported = { version: 0, entries: {} };

export function newRow(id: string): DeviceRow {
  return {
    id,
    board: "",
    app: "",
    version: "",
    helloBoot: 0,
    uptimeUs: 0,
    reason: 0,
    commands: [],
    arguments: [],
    stopped: 0,
    label: "",
    chipId: "",
    journalId: 0,
    life: 0,
    lifeJournalId: 0,
    boots: [],
    recentSessions: [],
    boot: 0,
    seq: 0,
    numbers: [],
    lastSeenMs: 0,
    values: {},
    desired: EMPTY,
    reported: EMPTY,
    pins: [],
    lastCommandId: 0,
    counts: { readings: 0, messages: 0, duplicates: 0, dropped: 0, possibleGaps: 0, errors: 0 },
  };
}

export function internedModel(model: DeviceModel): DeviceModel {
  const { metrics, states } = model;
  return { ...model, metrics: interned(metrics), ...(states && { states: interned(states) }) };
}

/** Returns the session with which a gateway starts. It is closed, and has nothing pending. */
export function sessionOf(row: DeviceRow): Session {
  const session = newSession(row.id);
  session.known = row.helloBoot > 0 || row.boot > 0;
  session.boot = row.boot;
  session.seq = row.seq;
  session.durableBoot = row.boot;
  session.durableSeq = row.seq;
  session.helloBoot = row.helloBoot;
  session.uptimeUs = row.uptimeUs;
  session.originMs = row.boots.find(({ boot }) => boot === row.helloBoot)?.originMs ?? 0;
  session.recentSessions.push(...row.recentSessions);
  session.chipId = row.chipId;
  session.journalId = row.journalId;
  session.life = row.life;
  return session;
}

export function storedDevice(row: DeviceRow | undefined, life: number): StoredDevice | undefined {
  if (row === undefined) return undefined;
  return {
    hasEnded: hasEnded(row, life),
    hasHello: (session) => row.recentSessions.includes(session),
    has: (message) => isStored(findLife(row, life)?.numbers ?? [], message),
    boot: (boot) => (life === row.life ? row.boots.find((known) => known.boot === boot) : undefined),
    newest: { boot: life === row.life ? row.helloBoot : 0, uptimeUs: row.uptimeUs },
  };
}

/** When and by whom a record was stored. */
export interface Heard {
  readonly wallMs: number;
  /** The run of a site's gateway that wrote it. */
  readonly source?: string | undefined;
}

export function applyHelloRecord(
  row: DeviceRow,
  record: Extract<RecordBody, { type: "hello" }>,
  { wallMs, source }: Heard,
): void {
  const { hello } = record;
  if (stopCodeOf(hello) !== 0 && !isSameApp(row, hello)) row.reported = { ...row.reported, states: [] };
  row.board = hello.board;
  row.app = hello.app;
  const { version, revision } = splitVersion(hello.version);
  row.version = version;
  row.revision = revision;
  row.reason = hello.reason;
  row.commands = hello.commands.map((command) => command.name);
  row.arguments = declaredArguments(hello);
  row.stopped = stopCodeOf(hello);
  row.tables = hello.tables;
  row.takesLargeTables = (hello.capabilities & (1 << LIMITS.HAS_LARGE_TABLES_BIT)) !== 0 || undefined;
  row.checksSavedValues = (hello.capabilities & (1 << LIMITS.CHECKS_SAVED_VALUES_BIT)) !== 0 || undefined;
  row.programCalls = hello.programCalls?.toHex();
  row.sendsNoEvents = (hello.capabilities & (1 << CAPABILITIES.events)) === 0 || undefined;
  row.chipId = chipIdOf(hello);
  row.journalId = hello.journalId ?? 0;
  row.lifeJournalId = row.journalId;
  row.takesUpdates = (hello.capabilities & (1 << LIMITS.TAKES_UPDATES_BIT)) !== 0;
  row.label = hello.label ?? "";
  row.uptimeUs =
    hello.boot === row.helloBoot && !record.replaced
      ? Math.max(row.uptimeUs, hello.uptimeUs)
      : hello.uptimeUs;
  if (row.reported.version > 0 && (hello.boot !== row.helloBoot || record.replaced)) row.isReportStale = true;
  row.helloBoot = hello.boot;
  row.boot = record.boot;
  row.seq = record.seq;
  mapBoot(row, record, { wallMs, source });
}

/** Applies what a hello says about its boot and the earlier ones, even if a newer hello is known. */
export function mapBoot(
  row: DeviceRow,
  record: Extract<RecordBody, { type: "hello" }>,
  { wallMs, source }: Heard,
  { isSuperseded = false } = {},
): void {
  const { hello } = record;
  expectNumbers(row.numbers, record);
  // A later hello of the same boot maps better: it knows how far the device's crystal has strayed since.
  const originMs = record.origins?.[0]?.originMs ?? wallMs - hello.uptimeUs / 1000;
  const known = row.boots.find((boot) => boot.boot === hello.boot);
  const { app } = hello;
  const { version } = splitVersion(hello.version);
  const metrics = interned(hello.metrics);
  // Each node must go on from the same origin, in whatever order the hellos were copied to it.
  const isOutdated = isSuperseded && (known?.mappedMs ?? 0) > wallMs;
  const mapped = {
    metrics,
    app,
    version,
    ...(isOutdated ? {} : { originMs, mappedMs: wallMs }),
    ...(source === undefined ? {} : { origins: withOrigin(known?.origins, source, originMs) }),
  };
  if (known === undefined) addBoot(row, { boot: hello.boot, originMs, ...mapped });
  else Object.assign(known, mapped);
  if (source !== undefined)
    for (const { boot, originMs: toldMs } of record.origins?.slice(1) ?? [])
      originBy(row, { boot, originMs: toldMs, metrics }, source);
  rememberSession(row.recentSessions, hello.session);
}

export function applyGap(row: DeviceRow, gap: Gap): void {
  // Of several boots only the last one's bound is known. What another gateway of the site stored is no loss.
  if (gap.reason !== "elsewhere")
    row.counts.possibleGaps += gap.boot === gap.toBoot ? gap.to - gap.from + 1 : gap.to;
  expectNumbers(row.numbers, { boot: gap.toBoot, seq: gap.to });
  if (gap.toBoot === row.boot && gap.to > row.seq) row.seq = gap.to;
}

/** Moves the watermark. False for a message that is stored already. */
export function applySequence(
  row: DeviceRow,
  message: {
    readonly boot: number;
    readonly seq: number;
    readonly uptimeUs: number;
    /** The first number that it stands for, where there are several. */
    readonly from?: number;
  },
  life?: number,
): boolean {
  const { boot, seq, from = seq } = message;
  const { numbers } = ensureLife(row, life);
  const isPresent = numbers === row.numbers;
  if (isPresent && isAfter(message, row)) {
    row.boot = boot;
    row.seq = seq;
  }
  if (!storeNumbers(numbers, boot, [from, seq])) return false;
  row.counts.messages += 1;
  if (isPresent && boot === row.helloBoot && message.uptimeUs > row.uptimeUs) row.uptimeUs = message.uptimeUs;
  return true;
}

export interface TimedReading {
  readonly metric: string;
  readonly unit: string;
  readonly timeMs: number;
  readonly value: number;
}

/** Returns a message's readings with their names and times. An unlisted metric is named by its number. */
export function readingsOf(row: DeviceRow, clock: BootClock, message: Telemetry): TimedReading[] {
  const isOfBoard = !isAdapterBoot(message.boot);
  return message.readings.map((reading) => {
    const declared = clock.metrics[reading.metric] ?? { name: `metric-${reading.metric}`, unit: "" };
    const stored = isOfBoard ? storedMetric(row, declared) : declared;
    return {
      metric: stored.name,
      unit: stored.unit,
      timeMs: Math.round(clock.originMs + (message.uptimeUs + reading.offsetUs) / 1000),
      value: storedValue(reading.value, declared, stored),
    };
  });
}

/** The metric, the firmware and the time of a histogram that a device has reported. */
export interface ReportOrigin {
  readonly metric: string;
  readonly unit: string;
  readonly app: string;
  readonly version: string;
  readonly timeMs: number;
  /** When that boot began. */
  readonly bootMs: number;
}

export function reportOriginOf(
  row: DeviceRow,
  message: Telemetry,
  { metric, clock }: { readonly metric: number; readonly clock: BootClock },
): ReportOrigin {
  const known = row.boots.find(({ boot }) => boot >= message.boot);
  const named = clock.metrics[metric];
  return {
    metric: named?.name ?? `metric-${metric}`,
    unit: named?.unit ?? "",
    app: known?.app ?? row.app,
    version: known?.version ?? row.version,
    timeMs: Math.round(clock.originMs + message.uptimeUs / 1000),
    bootMs: Math.round(clock.originMs),
  };
}

export interface Arrival {
  /** When the readings were first stored. */
  readonly wallMs: number;
  /** No gateway can correct the readings' times. */
  readonly isFixed: boolean;
  readonly isBacklog: boolean;
  /** Returns whether the readings were stored after a known value that has this time. */
  readonly follows: (timeMs: number) => boolean;
}

/**
 * Updates the newest values. A known value from after the arrival shows that the clock has been set back
 * since, so it is replaced. That does not hold for a record that was copied late.
 */
export function applyReadings(
  row: DeviceRow,
  readings: readonly TimedReading[],
  { wallMs, isFixed, isBacklog, follows }: Arrival,
): void {
  row.counts.readings += readings.length;
  for (const { metric, unit, timeMs, value } of readings) {
    if (metric === "__proto__") continue;
    noteLateData(row, timeMs, wallMs);
    const known = row.values[metric];
    if (typeof known !== "object") row.values[metric] = { value, timeMs, unit };
    else if (timeMs >= known.timeMs || (known.timeMs > wallMs + AHEAD_MS_MAX && follows(known.timeMs))) {
      known.value = value;
      known.timeMs = timeMs;
      known.unit = unit;
    } else continue;
    noteAge(row, metric, isOld(wallMs - timeMs, isBacklog));
    if (isFixed === (row.fixedValues?.includes(metric) ?? false)) continue;
    const others = row.fixedValues?.filter((name) => name !== metric) ?? [];
    row.fixedValues = isFixed ? [...others, metric] : others;
  }
}

export function entriesOf(
  list: readonly { readonly key: string; readonly value: Value }[],
): Record<string, Value> {
  const entries: Record<string, Value> = {};
  for (const { key, value } of list) if (key !== "__proto__") entries[key] = value;
  return entries;
}

/** Applies those parts of an edit that no newer edit has changed. */
export function applyEdit(row: DeviceRow, edit: DeviceEdit, isNews: (kind: Stamped) => boolean): void {
  const { label, tags, place, valueLabels, isOutOfService, isRemoved } = edit;
  if ((label !== undefined || isRemoved !== undefined) && isNews("edit")) {
    if (label !== undefined) row.givenLabel = label;
    if (isRemoved !== undefined) row.isRemoved = isRemoved;
  }
  if (tags !== undefined && isNews("tags")) {
    row.tags = tags;
    if (edit.openTo !== undefined) row.openTo = edit.openTo;
  }
  if (place !== undefined && isNews("place")) row.place = place;
  if (isOutOfService !== undefined && isNews("isOutOfService")) row.isOutOfService = isOutOfService;
  if (valueLabels !== undefined && isNews("valueLabels")) row.valueLabels = valueLabels;
  addCorrections(row, edit.correction && [edit.correction]);
}

export function setDoubts(row: DeviceRow, doubts: ValueDoubts = {}): void {
  if (Object.keys(doubts).length > 0) row.doubts = doubts;
  else delete row.doubts;
}

export function applyCommand(row: DeviceRow, command: Command): void {
  if (command.id > row.lastCommandId) row.lastCommandId = command.id;
}
