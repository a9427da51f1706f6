/**
 * Sends what this gateway writes to the others. Devices wait for one more disk, so one gateway gets each
 * record at once, and the rest get many together: fewer packets, and fewer syncs of their disks. When the
 * first falls behind, the one that overtakes it has its place, and devices have waited BATCH_MS once.
 */
import type { Clock, Dispose } from "../../../io/seams.ts";
import { copyOf } from "../ingest/record.ts";
import { BEGINNING } from "./frames.ts";
import type { CopyPeer } from "./peer.ts";
import { RecentRecords } from "./recent.ts";

const BATCH_MS = 25;
const RECENT_BYTES = 8 * 1024 * 1024;

export class Fanout {
  readonly recent = new RecentRecords(RECENT_BYTES, BEGINNING);
  readonly #clock: Clock;
  readonly #run: number;
  readonly #peers: ReadonlyMap<number, CopyPeer>;
  /** Records that wait for a shared sync. Another node would sync each as it arrives. */
  readonly #staged: Parameters<RecentRecords["add"]>[0][] = [];
  #first: CopyPeer | undefined;
  #isFlushing = false;
  #stopBatch: Dispose | undefined;

  constructor(clock: Clock, run: number, peers: ReadonlyMap<number, CopyPeer>) {
    this.#clock = clock;
    this.#run = run;
    this.#peers = peers;
  }

  add(place: number, record: Uint8Array, continues: boolean): void {
    this.#staged.push({ place, record: copyOf(record, { run: this.#run, place }), continues });
  }

  send(): void {
    this.#release();
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    queueMicrotask(() => {
      this.#isFlushing = false;
      this.#first?.flush();
    });
    this.#stopBatch ??= this.#clock.alarm(BATCH_MS, () => this.#flush(), { background: true });
  }

  /** It has said what it has. */
  heard(peer: CopyPeer): void {
    if (this.#first?.isHeard !== true || peer.placeOf(this.#run) > this.#first.placeOf(this.#run))
      this.#first = peer;
    if (peer === this.#first || this.#stopBatch === undefined) peer.flush();
  }

  sendToAll(): void {
    this.#release();
    this.#flush();
  }

  #release(): void {
    for (const written of this.#staged) this.recent.add(written);
    this.#staged.length = 0;
  }

  #flush(): void {
    this.#stopBatch?.();
    this.#stopBatch = undefined;
    const peers = [...this.#peers.values()];
    for (const peer of peers) peer.flush();
    // Who is away gets its records from the log, within its budget.
    const places = peers.filter(({ isHeard }) => isHeard).map((peer) => peer.placeOf(this.#run));
    if (places.length > 0) this.recent.forgetThrough(Math.min(...places));
  }
}
