/**
 * Versions of the protocol between a site's gateways. Each says the newest that it speaks, and speaks all
 * before it; the oldest gateway decides what is written. So nodes are upgraded one at a time.
 *
 *   1  copies of logs
 *   2  records of unknown types are copied as bytes; history older than the log; shadows merge by key
 *   3  nodes store without a lease, and compare their histories and their clocks
 *   4  records have the compact format; once a site writes it, no node can go back (ingest/log-format.ts)
 *   5  the node that a third-party device is connected to stores its states (host/gateway/devices/plain/stored-states.ts);
 *      closed periods of the history are files, its ranges can be replaced, and no node can go back
 *   6  the metrics of third-party devices can have long names (host/gateway/devices/plain/device-values.ts);
 *      the history's files share times, and no node can go back
 *   7  nodes serve apps with large tables, and read their records; logs are compressed, rows share their models,
 *      and no node can go back
 */
import type { StateStore } from "../../../store/state-store.ts";

export const FIRST_VERSION = 1;
export const NEWEST_VERSION = 7;
export const LARGE_TABLES_VERSION = 7;
export const LONG_NAMES_VERSION = 6;
export const STATES_AT_ENTRY_VERSION = 5;
export const HISTORY_FILES_VERSION = 5;
export const COMPACT_RECORDS_VERSION = 4;
/** The first version whose nodes keep the history of states. An older one would take it for readings. */
export const STATES_VERSION = 4;
/** The first version whose nodes read compressed pages of another node's state. */
export const PACKED_PAGES_VERSION = 4;
/** The first version whose nodes send heartbeats through the broker and compare digests. */
export const DIGESTS_VERSION = 3;
/** A node writes each format to its disk once all nodes have this version (ingest/log-format.ts). */
export const FORMAT_VERSIONS = {
  compact: COMPACT_RECORDS_VERSION,
  files: HISTORY_FILES_VERSION,
  sharedTimes: 6,
  compressed: 7,
};

const PREFIX = "gateway/peer-version/";

/** What the other gateways said last. It is stored, since a box that is away still counts. */
export class PeerVersions {
  readonly #state: StateStore;
  readonly #versions = new Map<number, number>();

  constructor(state: StateStore) {
    this.#state = state;
  }

  /** A gateway that was never heard may be of any age. */
  of(peer: number): number {
    return this.#versions.get(peer) ?? this.#state.get(PREFIX + peer)?.[0] ?? FIRST_VERSION;
  }

  hear(peer: number, version: number): void {
    if (this.#versions.get(peer) === version) return;
    this.#versions.set(peer, version);
    // A store that fails is reported by the projection.
    this.#state
      .transaction((transaction) => transaction.put(PREFIX + peer, Uint8Array.of(version)))
      .catch(() => undefined);
  }
}
/** An older node would stop at a record that it does not know. */
export const UNKNOWN_RECORDS_SINCE = 2;
