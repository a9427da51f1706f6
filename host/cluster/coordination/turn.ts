/**
 * Turns under one name: whoever wants one puts a key under a lease of its own, and has it when no key is
 * older. Each waits for the one before it alone, so that a turn's end wakes one and not all (as in etcd's
 * client/v3/concurrency/key.go). The key's create revision is the fencing token.
 *
 * ```
 *   …/locks/press/1207   created at 1208   holds, token 1208
 *   …/locks/press/1209   created at 1211   waits for 1207's key to go
 *   …/locks/press/1210   created at 1212   waits for 1209's
 * ```
 * As many wait at a time as the store has leases; more are refused with KV_REFUSED.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { ErrorCode } from "../../../protocols/table.ts";
import type { Backoff } from "../../core/policy/backoff.ts";
import type { Clock } from "../../io/seams.ts";
import type { EtcdStore } from "../client/etcd-store.ts";
import type { KvClient } from "../client/kv-client.ts";
import type { KvItem } from "../kv/read.ts";
import type { Change, Lock } from "./coordination.ts";
import type { Feed } from "./feed.ts";
import { type KeptLease, leaseEnded } from "./kept-lease.ts";
import { rangeOf } from "./layout.ts";

export interface TurnParts {
  readonly kv: Pick<KvClient, "put" | "range"> & Partial<Pick<EtcdStore, "putAndCount">>;
  readonly clock: Clock;
  readonly backoff: Backoff;
  readonly feed: Feed;
}

export interface TurnOptions {
  /** Before the keys of all who wait under this name; ends in a slash. */
  readonly prefix: string;
  readonly value: Uint8Array;
  readonly lease: KeptLease;
  readonly signal: AbortSignal;
  readonly onBusy?: (() => void) | undefined;
}

/** What a command or read may end with that is worth another try, as long as the lease is held. */
const AGAIN: ReadonlySet<ErrorCode> = new Set(["TIMED_OUT", "KV_SESSION_EXPIRED", "RAFT_OUTCOME_UNKNOWN"]);

export async function takeTurn(parts: TurnParts, options: TurnOptions): Promise<Lock> {
  const { lease, prefix, value } = options;
  const key = `${prefix}${lease.id}`;
  const put = await insist(
    parts,
    options,
    () =>
      parts.kv.putAndCount?.(key, value, { lease: lease.id, ...rangeOf(prefix) }) ??
      parts.kv.put(key, value, { lease: lease.id, when: { revision: 0 } }),
  );
  // An earlier try whose answer was lost may have put it.
  const token = put.done ? put.revision : put.previousRevision;
  const isAlone = "count" in put && put.count === 1;
  if (!isAlone) await waitFor(parts, options, token);
  return {
    token,
    get isHeld() {
      return lease.isHeld;
    },
    onLost: (listener) => lease.onLost(listener),
    close: () => lease.close(),
  };
}

/** All entries under a prefix, a page after the other. */
export async function readAll(kv: Pick<KvClient, "range">, prefix: string): Promise<KvItem[]> {
  const items: KvItem[] = [];
  const { to } = rangeOf(prefix);
  for (let from = prefix; ;) {
    const page = await kv.range({ from, to });
    items.push(...page.items);
    const last = page.items.at(-1);
    if (!page.more || last === undefined) return items;
    // The least text behind it.
    from = `${last.key}\u0000`;
  }
}

async function waitFor(parts: TurnParts, options: TurnOptions, token: number): Promise<void> {
  const { lease, prefix, signal } = options;
  /** The key before this one; undefined when this one has the turn. */
  const before = async (): Promise<string | undefined> => {
    const items = await insist(parts, options, () => readAll(parts.kv, prefix));
    if (!items.some(({ createRevision }) => createRevision === token)) throw leaseEnded();
    const older = items.filter(({ createRevision }) => createRevision < token);
    return older.reduce<KvItem | undefined>(
      (latest, item) => (latest === undefined || item.createRevision > latest.createRevision ? item : latest),
      undefined,
    )?.key;
  };
  let awaited = await before();
  if (awaited === undefined) return;
  options.onBusy?.();
  signal.throwIfAborted();
  /** Keys that went while it was read which one comes before; then that one alone. */
  const gone = new Set<string>();
  let isReading = false;
  let hasMissed = false;
  let wake: () => void = () => undefined;
  const goesOn = (): boolean => hasMissed || gone.has(awaited as string) || !lease.isHeld || signal.aborted;
  const heard = (change: Change): void => {
    if (change.type === "missed") hasMissed = true;
    else if (change.type === "delete" && (isReading || change.key === awaited)) gone.add(change.key);
    if (goesOn()) wake();
  };
  const abort = (): void => wake();
  const disposers = [parts.feed.listen(prefix, heard), lease.onLost(() => wake())];
  signal.addEventListener("abort", abort);
  try {
    while (awaited !== undefined) {
      if (!goesOn()) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
      hasMissed = false;
      gone.clear();
      isReading = true;
      awaited = await before();
      isReading = false;
    }
  } finally {
    for (const dispose of disposers) dispose();
    signal.removeEventListener("abort", abort);
  }
}

/** Asks again while the lease is held and the wait is wanted. */
async function insist<T>(
  { clock, backoff }: TurnParts,
  { lease, signal }: TurnOptions,
  ask: () => Promise<T>,
): Promise<T> {
  for (let failures = 1; ; failures += 1) {
    signal.throwIfAborted();
    if (!lease.isHeld) throw leaseEnded();
    try {
      const answer = await ask();
      signal.throwIfAborted();
      // Whoever does not believe in its lease has no turn, whatever the store says.
      if (lease.isHeld) return answer;
    } catch (error) {
      if (!(error instanceof TardigradeError && AGAIN.has(error.code))) throw error;
      await new Promise<void>((resolve) => clock.alarm(backoff(failures), resolve, { background: true }));
    }
  }
}
