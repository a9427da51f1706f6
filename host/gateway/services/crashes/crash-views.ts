/** Answers the questions about crashes from the records and sums of each board. */
import { exactPlace } from "../../../../protocols/crash-note.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { groupIds, groupsOf, type Occurrences } from "../../../model/crashes/grouping.ts";
import { type ReleaseShare, releaseHealthOf } from "../../../model/crashes/release-health.ts";
import {
  type CrashFacts,
  type CrashReport,
  isCrash,
  type ReleaseHealth,
  type Restart,
  type RestartQuery,
} from "../../../model/service/crashes.ts";
import { addressOf, placeOf, restartText } from "../../../model/wording/crashes.ts";
import {
  type BoardPast,
  type Firmware,
  isCrashAt,
  isSameFirmware,
  type RawCrash,
  type StoredRestart,
} from "../../data/state/board-past.ts";
import { uptimeMsOf } from "../../data/state/board-restarts.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { Recordings } from "../recordings/recordings.ts";
import type { SourceFrames } from "./source-frames.ts";

const RESTARTS = 50;

type IsCounted = (device: string) => boolean;
type Host = Pick<GatewayHost, "projection" | "state" | "clock" | "row" | "presence" | "serviceOf">;

const ALL: IsCounted = () => true;

export class CrashViews {
  readonly #host: Host;
  readonly #frames: SourceFrames;

  constructor(host: Host, frames: SourceFrames) {
    this.#host = host;
    this.#frames = frames;
  }

  report(isCounted = ALL): CrashReport {
    const releases = this.releases(isCounted);
    return { crashes: groupsOf(this.#occurrences(isCounted), releases), releases };
  }

  releases(isCounted = ALL): readonly ReleaseHealth[] {
    return releaseHealthOf(this.#boards(isCounted).flatMap(([row, past]) => this.#sharesOf(row, past)));
  }

  restarts(
    { device, crash, limit = RESTARTS, withoutGroups }: RestartQuery,
    isCounted = ALL,
  ): readonly Restart[] {
    const { projection, state, row } = this.#host;
    if (device !== undefined && (row(device) === undefined || !isCounted(device)))
      throw new TardigradeError("DEVICE_UNKNOWN", `No device has the id "${device.slice(0, 40)}".`);
    const all = withoutGroups ? [] : this.#occurrences(isCounted);
    const idOf = withoutGroups ? undefined : groupIds(all);
    // Each candidate has the time of its newest record, so the search can end before it reads the older ones.
    const candidates =
      crash === undefined
        ? this.#boards(isCounted, device).map(([{ id }, past]) => ({ id, lastMs: past.lastMs ?? 0 }))
        : all.flatMap((one) =>
            idOf?.(one) === crash ? { id: one.devices[0] as string, lastMs: one.lastMs } : [],
          );
    if (crash !== undefined && candidates.length === 0)
      throw new TardigradeError(
        "NOT_FOUND",
        `No crash has the id "${crash.slice(0, 40)}". \`tardi crashes\` lists them.`,
      );
    let found: Restart[] = [];
    const read = new Set<string>();
    for (const { id, lastMs } of candidates.sort((a, b) => b.lastMs - a.lastMs)) {
      if (found.length === limit && lastMs <= (found.at(-1)?.timeMs ?? 0)) break;
      if (read.has(id) || id !== (device ?? id)) continue;
      read.add(id);
      const views = projection.restarts.all(state, id).map((record) => this.viewOf(id, record, idOf));
      found = [...found, ...views.filter((one) => one.crash === (crash ?? one.crash))]
        .sort((a, b) => b.timeMs - a.timeMs)
        .slice(0, limit);
    }
    return found;
  }

  /** Returns the function that gives a crash the id of its group. */
  groupIds(): ReturnType<typeof groupIds> {
    return groupIds(this.#occurrences(ALL));
  }

  viewOf(device: string, record: StoredRestart, idOf?: ReturnType<typeof groupIds>): Restart {
    const { timeMs, reason, former, boot, uptimeMs, times, before } = record;
    const { app, version } = this.#ownerOf(record);
    const facts = isCrash(reason) ? this.#factsOf(record) : {};
    const isChange = reason === "update" || reason === "rollback" || reason === "flash";
    const recording = (this.#host.serviceOf("recordings") as Recordings).ofCrash(device, record);
    const { unrecorded = [] } = this.#host.projection.restarts.boards.get(device) ?? {};
    const isRecordingDropped = !recording && unrecorded.some((crash) => isCrashAt(record, crash));
    return {
      ...{ device, timeMs, reason, text: restartText(reason, facts), ...facts },
      ...{ app, version, boot, before },
      ...(isChange && former && { formerVersion: former.version }),
      ...(uptimeMs !== undefined && { uptimeMs }),
      ...(times !== undefined && { times }),
      ...(recording && { recording: recording.id }),
      ...(isRecordingDropped && { isRecordingDropped }),
      ...(isCrash(reason) &&
        idOf && { crash: idOf({ app, version, reason, callerSite: record.callerSite, ...facts }) }),
    };
  }

  #boards(isCounted: IsCounted, only?: string): readonly (readonly [DeviceRow, BoardPast])[] {
    const { boards } = this.#host.projection.restarts;
    return (only === undefined ? [...boards.keys()] : [only]).flatMap((id) => {
      const [row, past] = [this.#host.row(id), boards.get(id)];
      return row === undefined || past === undefined || row.isRemoved || !isCounted(id)
        ? []
        : [[row, past] as const];
    });
  }

  #occurrences(isCounted: IsCounted): readonly Occurrences[] {
    return this.#boards(isCounted).flatMap(([{ id }, { crashes }]) =>
      crashes.map((crash) => {
        const { reason, count, firstMs, lastMs, callerSite } = crash;
        return {
          ...this.#ownerOf(crash),
          reason,
          devices: [id],
          count,
          firstMs,
          lastMs,
          callerSite,
          ...this.#factsOf(crash),
        };
      }),
    );
  }

  #ownerOf({
    reason,
    firmware,
    program,
  }: Pick<StoredRestart, "reason" | "firmware" | "program">): Pick<Restart, "app" | "version"> {
    if (reason !== "program") return { app: firmware.app, version: this.#frames.versionOf(firmware) };
    // The hello comes before the record that names the program.
    return { app: program?.name ?? firmware.board, version: this.#frames.programVersionOf(program) };
  }

  #factsOf(crash: RawCrash & { readonly firmware: Firmware }): CrashFacts {
    const { message, callback, program } = crash;
    const frames = this.#frames.of(crash);
    const place = exactPlace(crash.place) ?? placeOf(frames?.[0]) ?? addressOf(program);
    const calledAt = crash.callerSite === undefined ? undefined : placeOf(frames?.[1]);
    return {
      ...(place && { place }),
      ...(calledAt && { calledAt }),
      ...(message && { message }),
      ...(callback && { callback }),
      ...(frames && { frames }),
      ...(program && { program }),
    };
  }

  #sharesOf(row: DeviceRow, { present, releases }: BoardPast): readonly ReleaseShare[] {
    const { clock, presence } = this.#host;
    const uptimeMs = uptimeMsOf(row, presence(row.id) === "online" ? clock.wallMs() : undefined);
    const sinceHelloMs =
      present === undefined || present.isStopped ? 0 : Math.max(0, uptimeMs - present.countedMs);
    return releases.map((sums) => {
      const { app, sinceMs, crashes, restarts, leastFreeHeapBytes: heap, leastFreeStackBytes: stack } = sums;
      const isRunning = present !== undefined && isSameFirmware(sums, present.firmware);
      return {
        ...{ app, version: this.#frames.versionOf(sums), sinceMs, crashes, restarts },
        units: Number(isRunning),
        unitsEver: 1,
        runningMs: sums.runningMs + (isRunning ? sinceHelloMs : 0),
        ...(heap !== undefined && { leastFreeHeapBytes: heap }),
        ...(stack !== undefined && { leastFreeStackBytes: stack }),
      };
    });
  }
}
