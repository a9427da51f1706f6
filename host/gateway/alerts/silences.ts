/** Silences and maintenance windows, as people ask for them. */

import { requestError, TardigradeError } from "../../../protocols/error.ts";
import { nearest } from "../../../protocols/nearest.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { KINDS } from "../../model/alerts/kinds.ts";
import { isOpen, type Records } from "../../model/alerts/records.ts";
import {
  type Acknowledgement,
  type AlertMatch,
  type AlertView,
  COMMENT_CHARS_MAX,
  type Remark,
  SILENCE_MS_MAX,
  type Silence,
  type SilenceRequest,
} from "../../model/service/alerts.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { tagOf } from "../../model/tags.ts";
import type { GatewayHost } from "../feature-api/feature.ts";

export const SILENCES_MAX = 200;
/** An ended one is kept until the alerts have noted who ended it. */
const ENDED_KEPT_MS = 600_000;

export interface SilenceParts extends Pick<GatewayHost, "clock" | "random"> {
  readonly queries: {
    devices(choice: {
      readonly withoutMetrics: true;
    }): readonly Pick<DeviceSummary, "id" | "tags" | "place">[];
    alerts(): readonly { readonly id: string }[];
  };
  /** A fleet server has sites, and alerts of its own. */
  readonly fleet?: { readonly sites: readonly string[]; readonly codes: readonly string[] };
}

type SilenceRecords = Pick<Records, "all" | "write" | "flush">;

export class Silences {
  readonly #records: SilenceRecords;
  readonly #host: SilenceParts;
  readonly #recurring: () => readonly Silence[];

  constructor(records: SilenceRecords, host: SilenceParts, recurring: () => readonly Silence[]) {
    this.#recurring = recurring;
    this.#records = records;
    this.#host = host;
  }

  list(): readonly Silence[] {
    const nowMs = this.#host.clock.wallMs();
    return [...this.#records.all("silences").values()]
      .filter(({ untilMs, endedBy }) => endedBy === undefined && untilMs > nowMs)
      .concat(this.#recurring())
      .sort((a, b) => a.fromMs - b.fromMs);
  }

  async add(request: SilenceRequest): Promise<Silence> {
    const { clock, random } = this.#host;
    const createdMs = clock.wallMs();
    const { kind, fromMs = createdMs, forMs } = request;
    if (!(forMs >= 1000 && forMs <= SILENCE_MS_MAX))
      throw requestError(
        "A silence must last between a second and a year. To ignore an alert permanently, use the setting alerts.ignore.",
      );
    if (!(fromMs + forMs > createdMs && fromMs <= createdMs + SILENCE_MS_MAX))
      throw requestError(
        `A silence must end in the future, and begin within a year. This one would begin in the year ${new Date(fromMs).getUTCFullYear()}.`,
      );
    if (this.list().length >= SILENCES_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `The limit of ${SILENCES_MAX} silences is reached. End some, or silence a tag instead of single devices.`,
      );
    const id = random.u32().toString(16).padStart(8, "0");
    const match = this.#checked(request.match);
    const silence = {
      id,
      kind,
      match,
      ...checkedRemark(request),
      createdMs,
      fromMs,
      untilMs: fromMs + forMs,
    };
    await this.#records.write("silences", id, silence);
    for (const old of [...this.#records.all("silences").values()])
      if (old.untilMs < createdMs - ENDED_KEPT_MS) await this.#records.write("silences", old.id, undefined);
    await this.#records.flush();
    return silence;
  }

  async end(id: string, { by }: Remark): Promise<void> {
    if (this.#recurring().some((one) => one.id === id))
      throw requestError("This maintenance window recurs. To end it, change the setting alerts.maintenance.");
    const silence = this.list().find((one) => one.id === id);
    if (silence === undefined)
      throw new TardigradeError("NOT_FOUND", `There is no silence "${id.slice(0, 40)}"; it may have ended.`);
    await this.#records.write("silences", id, {
      ...silence,
      untilMs: this.#host.clock.wallMs(),
      endedBy: by,
    });
    await this.#records.flush();
  }

  /** A misspelt name would silence nothing, and an unknown key everything. */
  #checked(match: AlertMatch): AlertMatch {
    const { queries, fleet } = this.#host;
    const devices = queries.devices({ withoutMetrics: true });
    const known: Readonly<Record<string, (text: string) => string>> = {
      alert: (text) =>
        among(
          "alert",
          text,
          queries.alerts().map(({ id }) => id),
        ),
      code: (text) => among("code", text, [...Object.keys({ ...ERRORS, ...KINDS }), ...(fleet?.codes ?? [])]),
      device: (text) =>
        among(
          "device",
          text,
          devices.map(({ id }) => id),
        ),
      tag: (text) =>
        among(
          "tag",
          tagOf(text),
          devices.flatMap(({ tags }) => tags ?? []),
        ),
      place: (text) =>
        among(
          "place",
          text,
          devices.flatMap(({ place }) => place ?? []),
        ),
      // One that is gone is not among those that this node knows.
      gateway: (text) => text.trim().slice(0, 64),
      ...(fleet && { site: (text: string) => among("site", text, fleet.sites) }),
    };
    return Object.fromEntries(
      Object.entries(match).map(([key, text]) => {
        if (Object.hasOwn(known, key) && typeof text === "string") return [key, known[key]?.(text)];
        throw requestError(
          `"match" accepts strings for the keys ${Object.keys(known).join(", ")}; the entry "${key.slice(0, 40)}" is not valid.`,
        );
      }),
    );
  }
}

/** Throws REQUEST_INVALID. */
export function checkedRemark({ by, comment = "" }: Remark): Remark {
  if (comment.length > COMMENT_CHARS_MAX)
    throw requestError(`A comment can have at most ${COMMENT_CHARS_MAX} characters.`);
  return { by: by.slice(0, 100), ...(comment.trim() && { comment: comment.trim() }) };
}

/** Throws REQUEST_INVALID. */
export function checkedAcknowledgement({ forMs, tags, seen, ...remark }: Acknowledgement): Acknowledgement {
  if (forMs !== undefined && !(forMs >= 1000 && forMs <= SILENCE_MS_MAX))
    throw requestError("An acknowledgement must last between a second and a year.");
  return {
    ...checkedRemark(remark),
    ...(forMs !== undefined && { forMs }),
    ...(tags && { tags }),
    ...(seen && { seen }),
  };
}

/**
 * Alerts have the same id one after another. An answer is for the one that was seen, and an ended one takes a
 * note.
 */
export function isMeant(
  alert: AlertView,
  { seen, comment }: Pick<Acknowledgement, "seen" | "comment">,
): boolean {
  if (seen === undefined) return isOpen(alert);
  // A fleet server's database rounds the time.
  return Math.abs(seen.raisedMs - alert.raisedMs) < 1 && (isOpen(alert) || Boolean(comment?.trim()));
}

function among(what: string, text: string, names: readonly string[]): string {
  const found = names.find((name) => name.toLowerCase() === text.trim().toLowerCase());
  if (found !== undefined) return found;
  const near = nearest(text, names);
  throw requestError(`There is no ${what} "${text.slice(0, 40)}"${near ? `; did you mean "${near}"?` : "."}`);
}
