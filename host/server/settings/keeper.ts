/**
 * The settings' side of a gateway's life. A version is marked on the disk before it is tried; it is confirmed
 * once the gateway has run well with it, and else taken back, whichever way it went wrong: the start fails,
 * what could be reached cannot be any more, or the process dies and a later start finds the mark.
 */

import { resolve } from "node:path";
import { isTardigradeError, messageOf } from "../../../protocols/error.ts";
import type { ConfigFile, ConfigPlace } from "../../config/config-file.ts";
import type { Place } from "../../config/items.ts";
import type { Config } from "../../config/load.ts";
import { withAgreements } from "../../config/merge.ts";
import {
  confirmed,
  effective,
  inForce,
  interrupted,
  onTrial,
  type Reason,
  refused,
  takenBack,
  type Version,
  type Versions,
  waiting,
  withoutOrphans,
} from "../../config/versions.ts";
import { changeVersions, readVersions, stampOf } from "../../config/versions-file.ts";
import type { Gateway } from "../../gateway/assembly/options.ts";
import { conflictAlert, someOf } from "../../gateway/services/declared/items.ts";
import { LOOK_MS } from "../../io/access-store.ts";
import { onBeat } from "../../io/beat.ts";
import { heartbeatClock } from "../../io/heartbeat-clock.ts";
import { isDiskFull } from "../../io/machine/system-errors.ts";
import { mendSmallFiles } from "../data/small-files.ts";
import { type Machine, systemMachine } from "../machine/machine.ts";
import { changesBetween, filledWith } from "./edit.ts";
import { differencesIn, hiddenEdits, mergedForStart, recordAgreements, sidesOf } from "./file-edits.ts";
import { isLive } from "./live.ts";
import { unwell, wellNow } from "./reachability.ts";

const ALERT = "settings";
const FILE_ALERT = "settings file";
/** How long a trial takes. */
export interface TrialTimes {
  /** It has to be well for so long. */
  readonly settledMs: number;
  /** And by then. */
  readonly decidedMs: number;
  /** A start that takes longer is given up, unless the one before took a good part of it. */
  readonly startedMs: number;
}
const TIMES: TrialTimes = { settledMs: 5000, decidedMs: 25_000, startedMs: 25_000 };
/** A long log is read at each start; where nobody knows how long that takes, it gets more time. */
const START_SHARE = 5;

/** What the keeper needs of a gateway that runs. */
export interface Followed {
  readonly gateway: Pick<Gateway, "errorMonitor" | "health" | "info">;
  apply(config: Config): void;
}

export class SettingsKeeper {
  readonly #place: ConfigPlace;
  readonly #machine: Machine;
  readonly #times: TrialTimes;
  #trial: Version | undefined;
  #file: ConfigFile | undefined;
  /** tardigrade.yaml as a gateway ran with it: it may have been changed since, and be what is wrong. */
  #proven: ConfigFile | undefined;
  /** The settings with which the gateway has started. */
  #filled: unknown;
  #isBack = false;
  #toldKeys = "";
  #hidden: readonly string[] = [];
  #begunMs = 0;
  #startMs: number | undefined;
  #started: () => void = () => undefined;
  #unguard: () => void = () => undefined;

  constructor(place: ConfigPlace, times: TrialTimes = TIMES, machine: Machine = systemMachine()) {
    this.#machine = machine;
    this.#place = place;
    this.#times = times;
  }

  get isTrying(): boolean {
    return this.#trial !== undefined;
  }

  /**
   * For as long as the version is on trial: takes it back and leaves when the process is about to die, or the
   * start never ends.
   */
  guard(leave: () => void): void {
    const trial = this.#trial;
    if (trial === undefined) return;
    const giveUp = (error: unknown): void => {
      this.#takeBack(trial, reasonOf(error)).finally(leave);
    };
    const { startedMs } = this.#times;
    const limitMs = Math.max(startedMs, START_SHARE * (this.#startMs ?? startedMs));
    const late = setTimeout(giveUp, limitMs, new Error("the gateway did not start in time"));
    process.once("uncaughtException", giveUp);
    this.#unguard = () => {
      clearTimeout(late);
      process.off("uncaughtException", giveUp);
    };
    this.#started = () => clearTimeout(late);
  }

  /**
   * What to start with. Rejects with CONFIG_INVALID, AUTH_REQUIRED, FILE_UNREADABLE, and LOG_LOCKED when a
   * trial would meet a gateway that runs.
   */
  async begin(): Promise<{ readonly config: Config; readonly source: string }> {
    const file = (this.#isBack ? this.#proven : undefined) ?? this.#machine.openConfig(this.#place);
    const isMerging = file.isTracked && !this.#isBack;
    this.#isBack = false;
    this.#begunMs = this.#machine.clock.monotonicMs();
    this.#file = file;
    await mendSmallFiles(file.data);
    const all = await this.#mark(file, isMerging);
    const overrides = effective(this.#trial ?? inForce(all));
    try {
      const { config, filled } = file.load(overrides);
      this.#filled = filled;
      return { config, source: file.warning ?? file.source };
    } catch (error) {
      if (await this.failed(error)) return this.begin();
      throw error;
    }
  }

  async #mark(file: ConfigFile, isMerging: boolean): Promise<Versions> {
    const { data } = file;
    const all = readVersions(data);
    this.#trial = undefined;
    const isUndecided = all.versions.some(({ state }) => state === "waiting" || state === "trial");
    if (!isUndecided && !(isMerging && this.#merged(file, all) !== all)) return all;
    // The marks are those of the gateway that has the folder.
    const lock = await this.#machine.disk(resolve(data)).lock("lock");
    try {
      return await changeVersions(data, (found) => {
        const rest = isMerging ? this.#merged(file, withoutOrphans(found)) : withoutOrphans(found);
        const next = waiting(rest);
        if (next === undefined) return rest;
        const marked = onTrial(rest, next.number);
        this.#trial = marked.versions.at(-1);
        return marked;
      });
    } catch (error) {
      // On a full disk the gateway starts with the version in force, and its alert names the file's edits.
      if (isUndecided && !isDiskFull(error)) throw error;
      this.#trial = undefined;
      return all;
    } finally {
      await lock.release();
    }
  }

  #merged(file: ConfigFile, all: Versions): Versions {
    try {
      return mergedForStart(file, all, this.#machine.clock.wallMs());
    } catch (error) {
      this.#machine.terminal.note(`The edits of ${file.source} cannot be merged: ${reasonOf(error).message}`);
      return all;
    }
  }

  /** Records what the gateway has read in the file. After a failure, a later edit counts as a conflict. */
  async #record(file: ConfigFile | undefined): Promise<void> {
    if (file === undefined) return;
    await recordAgreements(file, () => true, inForce).catch((error: Error) =>
      this.#machine.terminal.note(`Could not record the file's settings: ${error.message}`),
    );
  }

  /** Says what of the file is not in force. */
  #compare({ gateway }: Followed, file: ConfigFile | undefined): void {
    if (!file?.isTracked) return;
    const all = readVersions(file.data);
    // An edit that the gateway has not been asked to read yet is no cause for an alert.
    const hidden = hiddenEdits(file, all)
      .filter(({ key, changed }) => changed === "both" || file === this.#file || this.#hidden.includes(key))
      .map(({ key }) => key);
    this.#hidden = hidden;
    if (hidden.length > 0) gateway.errorMonitor.raise(FILE_ALERT, conflictAlert(hidden));
    else gateway.errorMonitor.clear(FILE_ALERT);
    const keys = someOf(
      differencesIn(file, all).flatMap(({ key, changed }) =>
        changed === "file" && !hidden.includes(key) ? [] : key,
      ),
    );
    if (keys !== "" && keys !== this.#toldKeys)
      this.#machine.terminal.note(
        `The gateway differs from ${file.source} in ${keys}. Run \`tardi config diff\` to see how.`,
      );
    this.#toldKeys = keys;
  }

  /** Takes back the version on trial; false when there is none, so that the error is somebody else's. */
  async failed(error: unknown): Promise<boolean> {
    const trial = this.#trial;
    // Another gateway has the folder, and no setting changes that.
    if (trial === undefined || (isTardigradeError(error) && error.code === "LOG_LOCKED")) return false;
    await this.#takeBack(trial, reasonOf(error));
    return true;
  }

  /** The gateway was told to end. */
  async interrupted(): Promise<void> {
    const trial = this.#trial;
    if (trial === undefined) return;
    this.#end();
    await this.#change((all) => interrupted(all, trial.number));
  }

  /** Resolves when the gateway has to begin anew. */
  follow(running: Followed): { readonly promise: Promise<"settings">; stop(): void } {
    const { promise, resolve: begin } = Promise.withResolvers<"settings">();
    const began = this.#machine.clock.monotonicMs();
    this.#startMs = began - this.#begunMs;
    let wellSince = began;
    let seen: string | undefined;
    let isBusy = false;
    this.#started();
    this.#alert(running);
    if (this.#trial === undefined) this.#proven = this.#file;
    this.#compare(running, this.#file);
    const recorded = this.#record(this.#trial === undefined ? this.#file : undefined);
    const look = async (): Promise<void> => {
      await recorded;
      if (this.#trial !== undefined) {
        const nowMs = this.#machine.clock.monotonicMs();
        const problem = unwell(running.gateway, this.#trial);
        if (problem !== undefined) wellSince = nowMs;
        if (nowMs - wellSince >= this.#times.settledMs) await this.#confirm(this.#trial, running);
        else if (nowMs - began >= this.#times.decidedMs) {
          await this.#takeBack(this.#trial, { message: problem ?? "the gateway did not stay healthy" });
          begin("settings");
        }
        return;
      }
      const stamp = stampOf(this.#data);
      if (stamp === seen) return;
      seen = stamp;
      if (await this.#takeUp(running)) begin("settings");
      else if (this.#file?.isTracked) this.#compare(running, this.#machine.openConfig(this.#place));
    };
    const stop = onBeat(Math.min(LOOK_MS, this.#times.settledMs), heartbeatClock(this.#machine.clock), () => {
      if (isBusy) return;
      isBusy = true;
      look()
        .catch((error: Error) => {
          this.#machine.terminal.note(`Could not check for new settings: ${error.message}`);
        })
        .finally(() => {
          isBusy = false;
        });
    });
    return { promise, stop };
  }

  /** True when what waits needs a new start. */
  async #takeUp(running: Followed): Promise<boolean> {
    const all = readVersions(this.#data);
    const next = waiting(all);
    if (next === undefined) return false;
    try {
      const file = this.#machine.openConfig(this.#place);
      const after = file.load(effective(next));
      const isWhole = isLive(changesBetween(this.#filled, after.filled));
      // Edits of the file restart the gateway only if somebody has applied them.
      const isRestart =
        !isWhole &&
        (next.readsFile || !isLive(changesBetween(filledWith(file, effective(inForce(all))), after.filled)));
      if (isRestart) {
        const wellBefore = wellNow(running.gateway);
        await this.#change((found) => withWell(found, next.number, wellBefore));
        return true;
      }
      running.apply(after.config);
      if (isWhole) this.#file = file;
      await this.#confirm(next, running, file);
    } catch (error) {
      await this.#takeBack(next, reasonOf(error));
      this.#alert(running);
    }
    return false;
  }

  async #confirm({ number }: Version, running: Followed, file = this.#file): Promise<void> {
    const isRead = ({ path }: Place): boolean => file === this.#file || isLive([{ key: path.join(".") }]);
    await this.#change((found) => {
      const all = confirmed(found, number);
      if (!file?.isTracked) return all;
      return { ...all, baseline: withAgreements(sidesOf(file, all, inForce(all)), isRead) };
    });
    this.#end();
    this.#proven = this.#file;
    running.gateway.errorMonitor.clear(ALERT);
  }

  async #takeBack({ number }: Version, reason: Reason): Promise<void> {
    this.#isBack = this.#trial !== undefined;
    this.#end();
    this.#machine.terminal.note(`Version ${number} of the settings is being rolled back: ${reason.message}`);
    await this.#change((all) => takenBack(all, number, reason));
  }

  #end(): void {
    this.#trial = undefined;
    this.#unguard();
  }

  #alert({ gateway }: Followed): void {
    const all = readVersions(this.#data);
    const version = refused(all);
    if (version === undefined) return;
    const changed = version.changes.map(({ key }) => key).join(", ");
    gateway.errorMonitor.raise(ALERT, {
      code: "CONFIG_TAKEN_BACK",
      message:
        `Version ${version.number} of the settings (${changed}) was rolled back, and version ` +
        `${inForce(all).number} is active: ${version.reason?.message}`,
      advice: "Run `tardi config history` to see the change. Correct it, and set it again.",
    });
  }

  get #data(): string {
    return this.#file?.data ?? "";
  }

  #change(change: (all: Versions) => Versions): Promise<Versions> {
    return changeVersions(this.#data, change);
  }
}

function withWell(all: Versions, number: number, wellBefore: readonly string[]): Versions {
  return {
    ...all,
    versions: all.versions.map((one) => (one.number === number ? { ...one, wellBefore } : one)),
  };
}

function reasonOf(error: unknown): Reason {
  const message = messageOf(error);
  return isTardigradeError(error) ? { code: error.code, message: `${error.code} ${message}` } : { message };
}
