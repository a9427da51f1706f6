/**
 * Sends raw readings to InfluxDB or VictoriaMetrics.
 *
 * VictoriaMetrics acknowledges a write some seconds before it saves it. So its lines are also committed to
 * fleet.unsaved_lines, and stay there until the store has outlived them. If it restarts before that, they are
 * written again.
 */

import { post, readText } from "../../io/http/request.ts";
import { tagValue } from "../../observe/history-text.ts";
import { REDACTED } from "../../observe/logger.ts";
import type { FleetConfig } from "../settings/config.ts";
import type { Database, Query } from "../storage/database.ts";
import type { RawSink, Reading } from "../storage/write-readings.ts";

/** InfluxDB's nanoseconds end in the year 2262. */
const TIME_MS_MAX = 9e12;
const TIMEOUT_MS = 15_000;
const ERROR_CHARS_MAX = 200;
/** These may be about some of the lines, or about every request. */
const REFUSALS = [400, 413, 422];
/** The search for the refused lines of one write ends after so many requests. The rest count as refused. */
const REQUESTS_MAX = 64;
const SAVED_SECONDS = 60;
/** VictoriaMetrics sends this header with every response. */
const VICTORIA_HEADER = "x-server-hostname";

export class LineStore {
  /** The last write has failed for a reason that does not lie in its readings. */
  isFailing = false;
  readonly #url: URL;
  readonly #secrets: readonly string[];
  readonly #headers: Readonly<Record<string, string>>;
  readonly #nowMs: () => number;

  constructor({ url, token }: NonNullable<FleetConfig["readings"]>, nowMs: () => number) {
    this.#url = new URL(url);
    const { password, searchParams, pathname } = this.#url;
    this.#secrets = [token, password, searchParams.get("p"), pathname.replace(/\/(write)?$/, "")].flatMap(
      (one) => one || [],
    );
    this.#nowMs = nowMs;
    this.#headers = {
      "content-type": "text/plain; charset=utf-8",
      "user-agent": "tardigrade",
      ...(token && { authorization: `Token ${token}` }),
    };
  }

  readonly sink: RawSink = async (readings, query) => {
    const { fitting = [], beyond = [] } = Object.groupBy(
      readings.filter(({ value }) => value !== null),
      ({ timeMs }) => (Math.abs(timeMs) < TIME_MS_MAX ? "fitting" : "beyond"),
    );
    const refusals = new Map(beyond.map((reading) => [reading, "Its time is out of range."]));
    const parts = fitting.length > 0 ? [fitting] : [];
    for (const part of parts) {
      const refusal = await this.#write(part.map(lineOf).join(""), query);
      if (refusal === undefined) continue;
      if (part === fitting) await this.#mustTakeProbe(query);
      const half = Math.ceil(part.length / 2);
      if (part.length > 1 && parts.length < REQUESTS_MAX) parts.push(part.slice(0, half), part.slice(half));
      else for (const reading of part) refusals.set(reading, refusal);
    }
    return refusals;
  };

  /** Forgets the lines that the store has saved, and writes those again that a restart may have taken. */
  async settle(database: Database): Promise<void> {
    const [before] = await database.query("select now()::text as time from fleet.unsaved_lines limit 1");
    if (before === undefined) return;
    const seconds = await this.#uptimeSeconds();
    // The store has started at this time at the latest.
    const [start] = await database.query("select (now() - make_interval(secs => $1))::text as time", [
      seconds ?? 1e9,
    ]);
    await database.query(
      `delete from fleet.unsaved_lines
       where written between $1::text::timestamptz and $2::text::timestamptz - interval '${SAVED_SECONDS} seconds'`,
      [start?.time, before.time],
    );
    if (seconds === undefined)
      throw new Error(
        `${this.#url.host} does not show its uptime, so a crash of it can lose readings. Let the fleet server read its /metrics.`,
      );
    const writeOne = async (query: Query): Promise<boolean> => {
      const [row] = await query<{ lines: string }>(
        `delete from fleet.unsaved_lines where number = (select number from fleet.unsaved_lines
           where written < $1::text::timestamptz order by number limit 1 for update skip locked) returning lines`,
        [start?.time],
      );
      const refusal = row && (await this.#write(row.lines, query));
      if (refusal !== undefined) this.#fail(refusal);
      return row !== undefined;
    };
    while (await database.transaction(writeOne));
  }

  /** Resolves with undefined if the store answers, but does not show its uptime. */
  async #uptimeSeconds(): Promise<number | undefined> {
    const url = new URL(this.#url);
    url.pathname = url.pathname.replace(/(\/insert\/[^/]+)?(\/influx)?(\/api\/v2)?\/write$/, "/metrics");
    const response = await this.#post(url, "");
    const seconds = /^vm_app_uptime_seconds (\d+)/m.exec(await readText(response, 2 ** 24))?.[1];
    if ((response.statusCode ?? 0) >= 500) this.#fail(`${url.host} answered ${response.statusCode}.`);
    return seconds === undefined ? undefined : Number(seconds);
  }

  /**
   * A store that refuses even this line refuses everything, for example because the URL names no database.
   */
  async #mustTakeProbe(query: Query): Promise<void> {
    const refusal = await this.#write(`tardigrade_probe value=1 ${Math.round(this.#nowMs())}000000\n`, query);
    if (refusal !== undefined) this.#fail(refusal);
  }

  /** Resolves with the store's words if it has refused the lines. */
  async #write(lines: string, query: Query): Promise<string | undefined> {
    const response = await this.#post(this.#url, lines);
    const { statusCode = 0, headers } = response;
    const text = await readText(response, 2 ** 20).catch(() => "");
    if (statusCode >= 200 && statusCode < 300) {
      this.isFailing = false;
      if (VICTORIA_HEADER in headers)
        await query("insert into fleet.unsaved_lines (lines) values ($1)", [
          lines.replaceAll("\0", "\ufffd"),
        ]);
      return undefined;
    }
    // An answer may quote the request, whose URL and headers can hold a password.
    const words = this.#secrets
      .reduce((rest, one) => rest.replaceAll(one, REDACTED), text)
      .replace(/\?\S*|Basic \S+/g, "")
      .trim()
      .slice(0, ERROR_CHARS_MAX);
    const said = `${this.#url.host} answered ${statusCode}${words && ` (${words})`}.`;
    return REFUSALS.includes(statusCode) ? said : this.#fail(said);
  }

  #post(url: URL, body: string): ReturnType<typeof post> {
    return post(url, body, {
      headers: this.#headers,
      agent: false,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }).catch(({ code, message }: NodeJS.ErrnoException) =>
      this.#fail(`${url.host} cannot be reached: ${code ?? message}.`),
    );
  }

  #fail(why: string): never {
    this.isFailing = true;
    throw new Error(
      `The store for raw readings takes nothing: ${why} Check that store, and the key readings.url.`,
    );
  }
}

function lineOf({ of: { site, device, metric }, timeMs, value, nonce }: Reading): string {
  // A repetition overwrites its own point, and other readings of that millisecond keep theirs.
  const time = `${Math.round(timeMs)}${String(nonce % 1e6).padStart(6, "0")}`;
  return `reading,device=${device},metric=${tagValue(metric) || "_"},site=${site} value=${value} ${time}\n`;
}
