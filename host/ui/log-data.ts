/** Searches the gateway's log index, and follows what is added to it. */
import { useEffect, useState } from "preact/hooks";
import type { LogEntry, LogResults } from "../model/service/log-search.ts";
import { messageOf } from "./action.ts";
import { after, every, nowMs } from "./clock.ts";
import { numberText } from "./format.ts";
import { type Params, withQuery } from "./route.ts";
import { ask, store } from "./store.ts";
import { spanOf, type TimeRange } from "./time-range.ts";

const PAGE_MAX = 1000;
/** Enough for all that a gateway keeps. */
const REQUESTS_MAX = 100;
const TYPING_MS = 200;
const FOLLOW_MS = 2000;

export function entryText({ type, name, text, value }: LogEntry): string {
  if (type === "log") return text ?? "";
  const shown = typeof value === "number" ? numberText(value) : value;
  return `${name}${shown === undefined ? "" : ` ${shown}`}${text ? `: ${text}` : ""}`;
}

/** Asks page after page, until there are `count` entries. */
export async function findLogs(
  query: Params,
  options: { readonly count: number; readonly requestsMax?: number; readonly signal?: AbortSignal },
): Promise<LogResults> {
  const { count, requestsMax = REQUESTS_MAX, ...asking } = options;
  const entries: LogEntry[] = [];
  let cursor: Params = {};
  for (let requests = 1; ; requests += 1) {
    const limit = Math.min(PAGE_MAX, count - entries.length);
    const page: LogResults = await ask(withQuery("api/logs", { ...query, ...cursor, limit }), asking);
    entries.push(...page.entries);
    if (page.next === undefined || entries.length >= count || requests === requestsMax)
      return { ...page, entries };
    cursor = { before: page.next };
  }
}

export function timeQuery(range: TimeRange): Params {
  return { from: spanOf(range, nowMs()).fromMs, to: range.to };
}

export interface Found extends LogResults {
  readonly failure: string;
  readonly isLoading: boolean;
}

export function useLogs(
  query: Params,
  { range, count }: { readonly range: TimeRange; readonly count: number },
): Found {
  const [found, setFound] = useState<Omit<Found, "isLoading"> & { key: string }>({
    key: "",
    entries: [],
    failure: "",
  });
  const key = JSON.stringify([query, range, count]);
  const isConnected = store.connection === "live";
  useEffect(() => {
    if (!isConnected) return;
    const asking = new AbortController();
    const { signal } = asking;
    let known: LogResults | undefined;
    let heard = 0;
    const search = async (): Promise<void> => {
      const news = store.model.logCount - heard;
      heard += news;
      // What is new is among the newest: the whole index is searched only once.
      const bound = known === undefined ? {} : { requestsMax: Math.ceil(news / PAGE_MAX) };
      let thrown: unknown;
      try {
        const page = await findLogs({ ...query, ...timeQuery(range) }, { count, signal, ...bound });
        known = known === undefined ? page : joined(known, page.entries, count);
      } catch (error) {
        thrown = error;
      }
      if (signal.aborted) return;
      setFound({ entries: [], ...known, key, failure: thrown === undefined ? "" : messageOf(thrown) });
      store.noteLoad(search, thrown);
    };
    const stops = [
      () => asking.abort(),
      () => store.noteLoad(search),
      after(found.key === "" ? 0 : TYPING_MS, () => void search()),
      every(FOLLOW_MS, () => {
        if (known !== undefined && range.to === "" && heard !== store.model.logCount) void search();
      }),
    ];
    return () => {
      for (const stop of stops) stop();
    };
  }, [key, isConnected]);
  return { ...found, isLoading: found.key !== key };
}

function joined(known: LogResults, more: readonly LogEntry[], count: number): LogResults {
  const byId = new Map([...known.entries, ...more].map((entry) => [entry.id, entry]));
  const entries = [...byId.values()].sort((a, b) => (a.id < b.id ? 1 : -1)).slice(0, count);
  const last = entries.at(-1);
  return byId.size > count && last !== undefined ? { entries, next: last.id } : { ...known, entries };
}
