/**
 * Keeps ended alerts for the logs of reports, because the list of alerts has only the last 200. Each node copies
 * them from that list into a folder of its own. If the list has moved on further than the copy, the archive notes
 * up to when it lacks alerts, so that a log never passes for complete.
 */

import { handledElsewhere } from "../../../../protocols/dropped-errors.ts";
import { FolderStore } from "../../../cluster/records/folder-store.ts";
import { below, entriesOf } from "../../../cluster/records/store.ts";
import { headlineOf } from "../../../model/alerts/headline.ts";
import { isNotice, isOpen } from "../../../model/alerts/records.ts";
import type { AlertView } from "../../../model/service/alerts.ts";
import { EVERYTHING, type Visible } from "../../../model/visible.ts";
import { mayRead } from "../../alerts/alert-filter.ts";
import { RESOLVED_MAX } from "../../alerts/alert-manager.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

const FOLDER = "alert-archive";
const PREFIX = "alerts/";
const LACKS_KEY = "lacks-until";
/** Beyond this, the oldest alerts are dropped. The folder's content is also held in memory. */
export const ARCHIVED_MAX = 5000;
const TEXT_CHARS_MAX = 300;

export interface PastAlert extends Pick<AlertView, "severity" | "reads"> {
  readonly text: string;
  readonly devices: readonly string[];
  readonly fromMs: number;
  readonly toMs?: number | undefined;
  readonly by?: string | undefined;
}

type Parts = Pick<GatewayHost, "disk" | "clock" | "random"> & {
  readonly queries: Pick<GatewayHost["queries"], "alerts" | "alertFor">;
};

export class AlertArchive {
  readonly #host: Parts;
  #folder: Promise<FolderStore> | undefined;
  #isClosed = false;

  constructor(host: Parts) {
    this.#host = host;
  }

  /** Copies the alerts that have ended since the last call. */
  async keep(): Promise<void> {
    const ended = this.#listed().filter((alert) => !isOpen(alert));
    if (ended.length === 0) return;
    const folder = await this.#open();
    const noteLack = async (untilMs: number): Promise<void> => {
      const before = await folder.get(LACKS_KEY);
      if (untilMs > Number(before ?? 0)) await folder.swap(LACKS_KEY, before, String(untilMs));
    };
    await noteLack(await this.#lacksUntilMs(folder, ended));
    const added = await Promise.all(
      ended.map(async (alert) => {
        if ((await folder.get(keyOf(alert))) !== undefined) return false;
        return folder.swap(keyOf(alert), undefined, JSON.stringify(pastOf(alert)));
      }),
    );
    if (!added.includes(true)) return;
    const all = await folder.range({ ...below(PREFIX), limit: Number.MAX_SAFE_INTEGER });
    for (const [key, text] of all.slice(0, -ARCHIVED_MAX)) {
      await noteLack(JSON.parse(text).toMs);
      await folder.swap(key, text, undefined);
    }
  }

  /** Returns the kept, the listed and the open alerts. Those that ended before `lacksUntilMs` may be missing. */
  async read(
    visible = EVERYTHING,
  ): Promise<{ readonly alerts: readonly PastAlert[]; readonly lacksUntilMs: number }> {
    const isAbsent = this.#folder === undefined && (await this.#host.disk.list(FOLDER)).length === 0;
    const folder = isAbsent ? undefined : await this.#open();
    const alerts = new Map<string, PastAlert>();
    if (folder)
      for await (const [key, text] of entriesOf(folder, below(PREFIX))) {
        const past = pastFor(visible, JSON.parse(text));
        if (past !== undefined) alerts.set(key, past);
      }
    const listed = this.#listed();
    for (const alert of listed) {
      const shown = this.#host.queries.alertFor(alert, visible);
      if (shown !== undefined) alerts.set(keyOf(alert), pastOf(shown));
    }
    const lacksUntilMs = await this.#lacksUntilMs(
      folder,
      listed.filter((alert) => !isOpen(alert)),
    );
    return { alerts: [...alerts.values()], lacksUntilMs };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await (await this.#folder?.catch(handledElsewhere))?.close();
  }

  #listed(): AlertView[] {
    return this.#host.queries.alerts().filter((alert) => !isNotice(alert));
  }

  /** A full list whose oldest alert was never copied may have lost older ones that were not copied either. */
  async #lacksUntilMs(folder: FolderStore | undefined, ended: readonly AlertView[]): Promise<number> {
    const oldest = ended.length >= RESOLVED_MAX ? ended.at(-1) : undefined;
    const isMissed = oldest !== undefined && (await folder?.get(keyOf(oldest))) === undefined;
    return Math.max(Number((await folder?.get(LACKS_KEY)) ?? 0), isMissed ? (oldest.clearedMs ?? 0) : 0);
  }

  #open(): Promise<FolderStore> {
    if (this.#isClosed) throw new Error("The gateway is shutting down.");
    const { disk, clock, random } = this.#host;
    this.#folder ??= FolderStore.open({ disk, clock, random, folder: FOLDER }).catch((error: unknown) => {
      this.#folder = undefined;
      throw error;
    });
    return this.#folder;
  }
}

/** The keys are in the order of time. */
function keyOf({ id, raisedMs }: AlertView): string {
  return `${PREFIX}${String(Math.round(raisedMs)).padStart(14, "0")} ${encodeURIComponent(id.toWellFormed()).slice(0, 120)}`;
}

/** The archive has only an alert's headline, which cannot be worded again for some of its devices. */
function pastFor(visible: Visible, past: PastAlert): PastAlert | undefined {
  if (visible.tags === undefined) return past;
  const devices = past.devices.filter(visible.has);
  if (devices.length === 0) return undefined;
  const isOwn = devices.length === past.devices.length && mayRead(past, visible.has);
  return isOwn ? past : { ...past, devices, text: "An alert was open.", by: undefined };
}

function pastOf(alert: AlertView): PastAlert {
  // An alert lists only its first hundred devices. One with more counts as one about the whole site.
  const devices = (alert.deviceCount ?? 0) > (alert.devices?.length ?? 0) ? [] : (alert.devices ?? []);
  const { severity, sinceMs, raisedMs, clearedMs, history } = alert;
  // An answer after the end is only a note.
  const by = history?.findLast(
    ({ step, timeMs }) => step === "acknowledged" && timeMs <= (clearedMs ?? timeMs),
  )?.by;
  const text = headlineOf(alert).slice(0, TEXT_CHARS_MAX).toWellFormed();
  return {
    severity,
    text,
    devices,
    reads: alert.reads,
    fromMs: sinceMs ?? raisedMs,
    toMs: clearedMs && (alert.endedMs ?? clearedMs),
    by,
  };
}
