/** Follows the log entries that match a search, through outages of the gateway, until Ctrl-C. */
import { isTardigradeError } from "../../protocols/error.ts";
import { filterOf } from "../gateway/data/state/log-index.ts";
import { systemClock } from "../io/clock.ts";
import type { LogEntry } from "../model/service/log-search.ts";
import { Ending } from "../terminal/ending.ts";
import type { BridgeClient } from "./bridge-client.ts";
import { LogTail, type Search } from "./log-tail.ts";

const POLL_MS = 500;
/** Entries of one look; when more have come, it says so. */
const ENTRIES_MAX = 5000;

interface LogListener {
  onEntry(entry: LogEntry): void;
  /** Receives a sentence about skipped entries or an outage. */
  onNote(text: string): void;
}

/** Begins with the newest `earlierCount` entries. */
export async function followLogs(
  bridge: BridgeClient,
  search: Search,
  earlierCount: number,
  { onEntry, onNote }: LogListener,
  given?: Ending,
): Promise<void> {
  // What comes is filtered here: a search for rare words would go through all entries at every look.
  const tail = new LogTail(bridge, search.device === undefined ? {} : { device: search.device });
  await tail.unseen(0);
  const earlier = await new LogTail(bridge, search).unseen(earlierCount);
  for (const entry of earlier) onEntry(entry);
  const [fits, shown] = [filterOf(search), new Set(earlier.map(({ id }) => id))];
  const isWanted = (entry: LogEntry): boolean =>
    fits(entry) && entry.timeMs >= (search.fromMs ?? 0) && !shown.has(entry.id);
  const ending = given ?? new Ending();
  for (let isAway = false; !ending.isOver;) {
    try {
      const entries = await tail.unseen(ENTRIES_MAX);
      if (entries.length === ENTRIES_MAX)
        onNote(`Only the newest ${ENTRIES_MAX} entries are shown; the dashboard has the earlier ones.`);
      for (const entry of entries.filter(isWanted)) onEntry(entry);
      isAway = false;
    } catch (error) {
      if (!isTardigradeError(error) || error.code !== "GATEWAY_UNREACHABLE") throw error;
      if (!isAway) onNote("The gateway does not answer; waiting for it.");
      isAway = true;
    }
    await new Promise<void>((resolve) => systemClock().alarm(POLL_MS, resolve));
  }
}
