/**
 * Fills the holes of copied runs from another gateway's state, in the background: for a node that is new, or
 * was away for longer than the logs reach back. It goes through all of that state, a page at a time, and
 * stores what it lacks; so nobody has to know what the missing records said.
 *
 * Logs come first. A page is merged only when this gateway has applied all records that the page was made
 * of, since one that came later would count twice.
 */

import type { Clock } from "../../../io/seams.ts";
import { mergeSlice } from "../../../store/history/exchange.ts";
import type { Resolution } from "../../../store/history/history.ts";
import { newsIn, replacedOf } from "../../../store/history/replaced.ts";
import type { Series } from "../../../store/history/series.ts";
import { seriesKey } from "../../../store/history/streams.ts";
import type { StateStore, StateTransaction } from "../../../store/state-store.ts";
import { adoptReplaced, refreshNewest } from "../state/apply-history.ts";
import type { DeviceRow } from "../state/device-row.ts";
import type { BackfillProgress } from "../state/holes.ts";
import type { Meanings } from "../state/meanings.ts";
import { mergeRow } from "../state/merge-row.ts";
import type { Projection } from "../state/projection.ts";
import { FIRST_CURSOR, readStatePage, type StateCursor } from "../state/state-pages.ts";
import { upgradeRow } from "../state/upgrade-row.ts";
import { BEGINNING, type FrameOf } from "./frames.ts";
import type { CopyPeer } from "./peer.ts";

/** A page that has not come after so long is asked for again. */
const ANSWER_MS = 5_000;
/** Between two pages, which leaves the processor to the devices. */
const PAUSE_MS = 20;
/** A gateway that is silent for so long is given up, and another's state is gone through from its start. */
const GIVE_UP_MS = 60_000;

export interface BackfillParts {
  readonly clock: Clock;
  readonly state: StateStore;
  readonly projection: Projection;
  readonly meanings: Meanings;
  readonly retentionMs: Readonly<Record<Resolution, number>>;
  /** All other gateways of the site. */
  readonly peers: () => readonly CopyPeer[];
  readonly onError: (error: unknown) => void;
}

export class Backfill {
  readonly #parts: BackfillParts;
  readonly #answering = new Set<CopyPeer>();
  #onPage: ((peer: CopyPeer, page: FrameOf<"state">) => void) | undefined;
  #isRunning = false;
  #isClosed = false;

  constructor(parts: BackfillParts) {
    this.#parts = parts;
  }

  /** To be called now and then. */
  look(): void {
    if (this.#isRunning || this.#parts.projection.holes.progress === undefined) return;
    this.#isRunning = true;
    this.#run()
      .catch(this.#parts.onError)
      .finally(() => {
        this.#isRunning = false;
      });
  }

  receive(peer: CopyPeer, frame: FrameOf<"state" | "pullState">): void {
    if (frame.kind === "state") this.#onPage?.(peer, frame);
    else if (!this.#answering.has(peer)) {
      this.#answering.add(peer);
      this.#answer(peer, frame)
        .catch(this.#parts.onError)
        .finally(() => this.#answering.delete(peer));
    }
  }

  close(): void {
    this.#isClosed = true;
  }

  async #answer(peer: CopyPeer, request: FrameOf<"pullState">): Promise<void> {
    const { state, projection, meanings } = this.#parts;
    await peer.budget.ready();
    if (this.#isClosed) return;
    const page = readStatePage({ state, rows: projection.rows, meanings }, request);
    const places = [...projection.runs.all].map(({ run, place }) => [run, place] as const);
    peer.budget.spend(peer.say({ kind: "state", cursor: request.cursor, places, ...page }));
  }

  async #run(): Promise<void> {
    const { projection } = this.#parts;
    while (!this.#isClosed) {
      const { progress } = projection.holes;
      const peer = progress && this.#sourceFor(progress);
      if (progress === undefined || peer === undefined) return;
      const begun = { peer: peer.id, isWhole: !peer.hasHoles, cursor: FIRST_CURSOR };
      const pass = progress.pass?.peer === peer.id ? progress.pass : begun;
      const page = await this.#ask(peer, pass.cursor);
      if (page === undefined || !(await this.#applied(peer, page))) return;
      await this.#adoptReplaced(page);
      await projection.amend((transaction, rowOf) => {
        for (const row of page.rows) mergeRow(rowOf(row.id), upgradeRow({ heardBy: peer.gateway, ...row }));
        mergeHistory(transaction, page, rowOf);
        // Another hole has come meanwhile, and all begins anew.
        if (projection.holes.progress !== progress) return;
        const isWhole = pass.isWhole && !peer.hasHoles;
        projection.holes.save(
          transaction,
          this.#after({ ...progress, pass: { ...pass, isWhole } }, page.next),
        );
      });
    }
  }

  /** It needs its own transaction, because a rollback would lose the readings that it moves. */
  async #adoptReplaced({ replaced = [] }: FrameOf<"state">): Promise<void> {
    const { state, projection } = this.#parts;
    for (const { device, metric, ranges } of replaced)
      if (newsIn(ranges, replacedOf(state, seriesKey(device, metric))).length > 0)
        await projection.amend((transaction, rowOf, recent) =>
          adoptReplaced({ transaction, recent, row: rowOf(device) }, metric, ranges),
        );
  }

  /** One whole state is enough; where all have holes, each may have what the others lack. */
  #after(
    { passed, pass }: Required<BackfillProgress>,
    cursor: StateCursor | undefined,
  ): BackfillProgress | undefined {
    if (cursor !== undefined) return { passed, pass: { ...pass, cursor } };
    const all = [...passed, pass.peer];
    return pass.isWhole || this.#parts.peers().every(({ id }) => all.includes(id))
      ? undefined
      : { passed: all };
  }

  #sourceFor({ passed, pass }: BackfillProgress): CopyPeer | undefined {
    const peers = this.#parts.peers().filter(({ isJoined }) => isJoined);
    const current = peers.find(({ id, silentMs }) => id === pass?.peer && silentMs < GIVE_UP_MS);
    if (current !== undefined) return current;
    const heard = peers.filter(({ isHeard }) => isHeard);
    const isLastLeft = this.#parts.peers().every(({ id }) => passed.includes(id));
    return (
      heard.find(({ hasHoles }) => !hasHoles) ?? heard.find(({ id }) => isLastLeft || !passed.includes(id))
    );
  }

  #ask(peer: CopyPeer, cursor: StateCursor): Promise<FrameOf<"state"> | undefined> {
    const { clock, retentionMs } = this.#parts;
    const since = (resolution: Resolution): number => Math.max(0, clock.wallMs() - retentionMs[resolution]);
    return new Promise((resolve) => {
      const stop = clock.alarm(ANSWER_MS, () => resolve(undefined), { background: true });
      this.#onPage = (from, page) => {
        if (from !== peer || JSON.stringify(page.cursor) !== JSON.stringify(cursor)) return;
        stop();
        resolve(page);
      };
      peer.say({
        kind: "pullState",
        cursor,
        sinceMs: { raw: since("raw"), minute: since("minute"), hour: since("hour") },
      });
    });
  }

  /** Waits for the records that the page was made of. False when they may never come. */
  async #applied(peer: CopyPeer, { places }: FrameOf<"state">): Promise<boolean> {
    const { clock, projection } = this.#parts;
    const { run: life } = peer;
    for (;;) {
      await new Promise<void>((resolve) => clock.alarm(PAUSE_MS, resolve, { background: true }));
      if (this.#isClosed || !peer.isHeard || peer.run !== life) return false;
      if (places.every(([run, place]) => (projection.runs.get(run)?.place ?? BEGINNING) >= place))
        return true;
    }
  }
}

function mergeHistory(
  transaction: StateTransaction,
  { slices, replaced = [], cursor, next }: FrameOf<"state">,
  rowOf: (device: string) => DeviceRow,
): void {
  const all = new Map([...slices, ...replaced].map((one) => [seriesKey(one.device, one.metric), one]));
  for (const [series, told] of all) {
    const isOfSeries = ({ device, metric }: Series): boolean =>
      device === told.device && metric === told.metric;
    const own = replacedOf(transaction, series);
    const outdated = newsIn(own, "ranges" in told ? told.ranges : []);
    for (const slice of slices.filter(isOfSeries)) mergeSlice(transaction, slice, outdated);
    const isComplete = cursor.part === "raw" && !(next && isOfSeries(next));
    if (own.length > 0 && isComplete) refreshNewest(transaction, rowOf(told.device), told.metric);
  }
}
