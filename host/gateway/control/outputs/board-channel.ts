/**
 * Sends a board the values that it has not confirmed, in one shadow message. Each new content gets a new
 * version, and the board reports that version with its answer.
 */

import type { WholeHello } from "../../../../protocols/large-tables.ts";
import { encodeMessage } from "../../../../protocols/message.ts";
import type { Shadow } from "../../../../protocols/messages.generated.ts";
import { encodeChanges, encodeTimers, type ShadowChange } from "../../../../protocols/shadow-times.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import { isHeld } from "../../../model/arbiter/arbiter.ts";
import { DeviceUptime } from "../../data/ingest/device-uptime.ts";
import type { Session } from "../../data/ingest/session.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { TIMER_MARGIN_MS, type Unsent } from "./channel.ts";
import { REPEAT_MS } from "./delivery.ts";
import type { DesiredStore } from "./desired-store.ts";
import { mayBeMeasured } from "./device-terms.ts";
import { timerOf } from "./device-timer.ts";
import { lockedStatesOf } from "./refusals.ts";
import type { Moment } from "./reports.ts";

/** A timestamp in a message has a key, a head and 64 bits. */
const STAMP_BYTES = 10;
/** The field `changes` has a head of 3 bytes, and must leave the 33 bytes that sealing a message can add. */
const CHANGES_ROOM_BYTES = 36;
const CHANGES_SINCE_MINOR = 18;
/** So many of the longest names and texts fit into a message with their timers. The rest follows. */
const TIMED_ENTRIES_MAX = 8;
/** After a hello, the board gets this long to report what was changed at it while it was offline. */
const REPORT_MS = 2000;
/** A decision gets this long to arrive, so that a value which the app changes all the time can be set. */
const TRANSIT_MS = 2000;
const NEVER = Number.POSITIVE_INFINITY;

export class BoardChannel {
  /** Stands in for the session while the log refuses the board's hello. */
  unwelcomed: Pick<Session, "helloBoot" | "uptime" | "tables"> | undefined;
  readonly #host: GatewayHost;
  readonly #store: DesiredStore;
  /** The board has not reported since the last message. */
  isUnanswered = false;
  #report:
    | { readonly version: number; readonly boot: number | undefined; readonly keys: readonly string[] }
    | undefined;
  #sent: { readonly version: number; readonly targets: ReadonlyMap<string, string> } | undefined;
  /** The last message has left out the values that the board never reports, because the shadow was not final. */
  #wasPartial = false;
  #repeatMs = 0;
  #quietUntilMs = 0;

  constructor(host: GatewayHost, store: DesiredStore) {
    this.#host = host;
    this.#store = store;
  }

  greeted({ monotonicMs }: Moment, refused: WholeHello | undefined): void {
    this.unwelcomed = refused && {
      helloBoot: refused.boot,
      uptime: new DeviceUptime(),
      tables: refused.tables,
    };
    if (refused !== undefined) this.unwelcomed?.uptime.begin(refused.uptimeUs, monotonicMs);
    this.isUnanswered = false;
    this.#repeatMs = 0;
    this.#quietUntilMs = monotonicMs + REPORT_MS;
  }

  reported({ version, entries }: Shadow, { boot }: Moment): void {
    this.#report = { version, boot, keys: entries.map(({ key }) => key) };
    this.#quietUntilMs = 0;
    this.isUnanswered = false;
  }

  /** The board has said that it has sent everything, so no report is worth waiting for. */
  hasHeardAll(): void {
    this.#quietUntilMs = 0;
  }

  isAnswer({ version }: Shadow, state: string): boolean {
    return version === this.#sent?.version && this.#sent.targets.has(state);
  }

  /**
   * Returns when to call it again. `isComplete` says that nothing is held back, so the board may get the
   * desired version even without a value. With `needsReport` it gets that in any case, because it answers with a report.
   */
  send(
    row: DeviceRow,
    all: readonly Unsent[],
    isComplete: boolean,
    now: Moment,
    needsReport: boolean,
  ): number {
    const { copies, appender } = this.#host;
    if ((this.#host.openSession(row.id) ?? this.unwelcomed) === undefined) return NEVER;
    if (this.#host.isAsleep(row.id)) return NEVER;
    if (this.#host.isGone(row.id) && !all.some(({ isSafe }) => isSafe)) return NEVER;
    // Its welcome waits for a second disk, and its report will follow that.
    if (this.#host.openSession(row.id)?.greeting !== undefined && appender.accepts)
      return now.monotonicMs + REPORT_MS;
    const reported = this.#reportedVersion(row, now);
    // The board may have got the final version with that message, so the rest needs a new one.
    if (isComplete && this.#wasPartial) {
      const isUsed = this.#store.current(row).version <= (this.#sent?.version ?? 0);
      if (isUsed && this.#unreported(row, all).length > 0) this.#store.renew(row, reported);
      this.#wasPartial = false;
    }
    const stored = this.#store.current(row);
    // A node that is not heard may know the board's later version.
    const isBehind =
      isComplete &&
      (stored.version > reported ||
        (stored.version > 0 && stored.version < reported && copies?.hearsAll !== false));
    const reportDueMs = Math.max(this.#repeatMs, this.#quietUntilMs);
    const versionDueMs = !isBehind ? NEVER : stored.version === this.#sent?.version ? this.#repeatMs : 0;
    const mayBeChanged = all.some(({ state }) => Object.hasOwn(row.reported.entries, state));
    const dueMs = Math.max(
      Math.min(needsReport ? reportDueMs : versionDueMs, ...all.map((one) => one.dueMs)),
      mayBeChanged ? this.#quietUntilMs : 0,
    );
    if (dueMs > now.monotonicMs) return dueMs;

    const hasTimers = all.some(({ output }) => timerOf(output, now.wallMs));
    const most = hasTimers ? TIMED_ENTRIES_MAX : LIMITS.SHADOW_ENTRIES_MAX;
    const unsent = all.filter((one) => one.dueMs <= now.monotonicMs + REPEAT_MS).slice(0, most);
    const version = this.#versionFor(row, unsent, reported);
    const entries = [
      ...unsent.map(({ state, value }) => ({ key: state, value })),
      ...(isComplete ? this.#unreported(row, unsent) : []),
    ];
    const timers = unsent.flatMap(({ output }, index) => {
      const { value, atMs = 0, yields = false } = timerOf(output, now.wallMs) ?? {};
      return value === undefined || typeof value === "string"
        ? []
        : { index, value, yields, inMs: atMs - now.wallMs + TIMER_MARGIN_MS };
    });
    const shadow: Shadow = {
      kind: "shadow",
      role: 0,
      version,
      entries: entries.slice(0, most),
      ...(timers.length > 0 && { timers: encodeTimers(timers) }),
    };
    for (const { delivery, value } of unsent) delivery.sent(value, now);
    this.#sent = { version, targets: new Map(unsent.map(({ state, delivery }) => [state, delivery.target])) };
    this.#wasPartial = !isComplete;
    this.isUnanswered = true;
    this.#repeatMs = now.monotonicMs + REPEAT_MS;
    const changes = this.#decisionTimes(row, unsent, now);
    const dated = changes.length > 0 ? { ...shadow, changes: encodeChanges(changes) } : shadow;
    const spareBytes = LIMITS.MESSAGE_BYTES_MAX - encodeMessage(shadow).length - STAMP_BYTES;
    const fitting = spareBytes >= CHANGES_ROOM_BYTES + (dated.changes?.length ?? 0) ? dated : shadow;
    this.#host.send(row.id, spareBytes >= 0 ? { ...fitting, hlc: appender.lastStamp } : shadow);
    return this.#repeatMs;
  }

  /**
   * Returns the uptime at which each decision was made, so that the board keeps a later change. If a wrong
   * clock makes it keep an earlier one, it reports that, and the next message names the time of that change.
   */
  #decisionTimes(row: DeviceRow, unsent: readonly Unsent[], now: Moment): ShadowChange[] {
    const session = this.#host.openSession(row.id);
    if (session === undefined || session.minor < CHANGES_SINCE_MINOR) return [];
    const nowUptimeMs = session.uptime.atLeastUs(now.monotonicMs) / 1000;
    return unsent.flatMap(({ state, decision, output }, index) => {
      if (isHeld(decision) || mayBeMeasured(this.#host, row, state)) return [];
      const decidedMs = nowUptimeMs - Math.max(now.wallMs - decision.atMs, 0);
      return { index, uptimeMs: Math.max(decidedMs, output.seen?.changeUptimeMs ?? 0) + TRANSIT_MS };
    });
  }

  #reportedVersion(row: DeviceRow, { boot }: Moment): number {
    if (this.#report !== undefined) return this.#report.boot === boot ? this.#report.version : 0;
    return row.isReportStale || row.helloBoot !== boot ? 0 : row.reported.version;
  }

  #versionFor(row: DeviceRow, unsent: readonly Unsent[], reported: number): number {
    const { version } = this.#store.current(row);
    if (unsent.length === 0) return version;
    const isRepeated = unsent.every(
      ({ state, delivery }) => this.#sent?.targets.get(state) === delivery.target,
    );
    const sent = this.#sent?.version ?? 0;
    // A board that has restarted can get the same version again.
    const isUnused = version > sent || (reported === 0 && this.#repeatMs === 0);
    if (version > reported && isUnused) return version;
    if (isRepeated && sent > reported) return sent;
    return this.#store.renew(row, Math.max(sent, reported));
  }

  /** Firmware of other makers may take settings that it never reports, and expect all of them each time. */
  #unreported(row: DeviceRow, unsent: readonly Unsent[]): Shadow["entries"] {
    const known = [
      ...(this.#report?.keys ?? Object.keys(row.reported.entries)),
      ...unsent.map(({ state }) => state),
      ...lockedStatesOf(this.#host.meanings, row),
      // An app that has the state again may count in another unit than the stored number does.
      ...Object.keys(row.stateUnits ?? {}),
      ...Object.entries(row.outputs ?? {}).flatMap(([state, { seen }]) =>
        seen?.value === undefined ? [] : state,
      ),
    ];
    return Object.entries(this.#store.current(row).entries).flatMap(([key, value]) =>
      known.includes(key) ? [] : { key, value },
    );
  }
}
