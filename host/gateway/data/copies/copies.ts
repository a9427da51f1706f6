/**
 * Gateways of one site copy each other's logs, so that the death of a node costs nothing that a device was
 * told is durable: that is said when two disks have it.
 *
 * ```
 *   board ──► attic: log ──► own disk ───────────────┐
 *                     └────► barn: log ──► its disk ──┴──► "durable"
 * ```
 *
 * Records merge as a set: each is known by the run of the gateway that wrote it and its place there, a
 * device's message also by its number. So no log is ever cut back, and it does not matter whom a copy comes
 * from. A gateway sends what it writes to all others; what one lacks it pulls from whoever has it. Messages
 * between them may be lost, doubled or overtaken.
 *
 * Without a second disk for ALONE_MS, devices are told with one copy, and people are told so (ONE_COPY).
 */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { isTardigradeError } from "../../../../protocols/error.ts";
import type { PeerTransport } from "../../../cluster/transport/peer-transport.ts";
import { untilBeatMs } from "../../../io/beat.ts";
import { guarded } from "../../../io/boundary.ts";
import { heartbeatClock } from "../../../io/heartbeat-clock.ts";
import type { Dispose, Random } from "../../../io/seams.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import type { ErrorMonitor } from "../errors/error-monitor.ts";
import type { Cover, Entry, LogAppender } from "../ingest/log-appender.ts";
import { originOf, type RecordBody } from "../ingest/record.ts";
import { isWaitedFor } from "../state/gathering.ts";
import { pastOf, type SiteRuns } from "../state/site-runs.ts";
import type { SiteClock } from "../time/site-clock.ts";
import { Backfill, type BackfillParts } from "./backfill.ts";
import { CATCH_UP_BYTES_PER_SECOND } from "./budget.ts";
import { Comparison, type ComparisonParts } from "./comparison.ts";
import { Fanout } from "./fanout.ts";
import { BEGINNING, decodeFrame, type FrameOf } from "./frames.ts";
import { Lag } from "./lag.ts";
import { Mirrors } from "./mirrors.ts";
import { NO_REPLICA, ONE_COPY_ALERT, STILL_COPYING } from "./one-copy-alert.ts";
import { CopyPeer } from "./peer.ts";
import { Pulls } from "./pulls.ts";
import { QuietTicks } from "./quiet-ticks.ts";
import { NEWEST_VERSION, OLDEST_VERSION, refusalOf } from "./versions.ts";

/** Without a second disk for so long, one is enough. */
export const ALONE_MS = 5_000;
const TICK_MS = 500;
const LOOK_MS = 10;
/** A new gateway whose others are not heard for so long begins without them. */
const JOIN_MS = 60_000;

export interface CopiesOptions {
  /** Name of this gateway; no other of the site has it. */
  readonly gateway: string;
  readonly transport: PeerTransport;
  /** Numbers of the site's other gateways on the transport; undefined until they are known. */
  readonly peers: () => readonly number[] | undefined;
  /** A number from 1 to 63 that no other node of the site has (ingest/adapter-boots.ts). */
  readonly slot?: () => number;
  /** The version that this gateway speaks (versions.ts); the newest by default. */
  readonly version?: number;
  /** What this gateway reads and sends at most for each other one that catches up. */
  readonly catchUpBytesPerSecond?: number;
  /** While the nodes agree, the pause between two comparisons grows by up to this factor. */
  readonly calmFactorMax?: number;
}

export interface CopiesParts extends Omit<BackfillParts & ComparisonParts, "peers"> {
  readonly clock: SiteClock;
  readonly random: Random;
  readonly log: SegmentLog;
  readonly appender: LogAppender;
  readonly runs: SiteRuns;
  readonly monitor: ErrorMonitor;
}

/** A gateway of the site, as another sees it. */
export interface CopyPeerView {
  readonly gateway: string;
  readonly isHeard: boolean;
  /** Bytes of this gateway's log that it lacks. */
  readonly behindBytes: number;
  /** It still fetches what is older than the logs. */
  readonly lacksHistory?: true;
  /** Its history differs from another node's, and that could not be repaired. */
  readonly differs?: true;
  /** When this node last finished comparing the two histories. */
  readonly comparedMs?: number;
}

export class Copies implements Cover {
  readonly #options: CopiesOptions;
  readonly #parts: CopiesParts;
  /** This life of the gateway. */
  readonly #run: number;
  readonly #fanout: Fanout;
  readonly #peers = new Map<number, CopyPeer>();
  /** Place of the last record of each run in this log, and on this disk. */
  readonly #held = new Map<number, number>();
  readonly #synced = new Map<number, number>();
  /** Who has sent records of a run that is not its own, and waits until they are on this disk. */
  readonly #relays = new Set<CopyPeer>();
  readonly #quiet = new QuietTicks();
  readonly #pulls: Pulls;
  readonly #lag: Lag;
  readonly #backfill: Backfill;
  readonly #comparison: Comparison;
  readonly #mirrors: Mirrors;
  readonly #version: number;
  readonly #joined = Promise.withResolvers<void>();
  readonly #disposers: Dispose[] = [];
  /** Offset of the last copy. */
  #lastOffset = -1;
  #relayedOffset = -1;
  #isAlone = false;
  #isClosed = false;
  /** Since when nothing more was covered although something waits. */
  #stalledMs: number | undefined;
  #coveredBefore = 0;
  /** Places that somebody waits for and that no other node has, although some are heard; and since when. */
  #lacked: { readonly places: ReadonlyMap<number, number>; readonly sinceMs: number } | undefined;
  #stopTick: Dispose = () => undefined;

  constructor(options: CopiesOptions, parts: CopiesParts) {
    const { random, clock } = parts;
    this.#options = options;
    this.#parts = parts;
    this.#version = options.version ?? NEWEST_VERSION;
    this.#run = random.u32() * 2 ** 16 + (random.u32() & 0xffff);
    this.#fanout = new Fanout(clock, this.#run, this.#peers);
    this.#pulls = new Pulls({ clock, run: this.#run, held: this.#held, heard: () => this.#heard() });
    this.#lag = new Lag(parts.runs, parts.state);
    const peers = (): readonly CopyPeer[] => (options.peers() ?? []).map((id) => this.#peerOf(id));
    this.#backfill = new Backfill({ ...parts, peers });
    this.#comparison = new Comparison({ ...parts, peers, calmFactorMax: options.calmFactorMax });
    this.#mirrors = new Mirrors({
      clock,
      ask: () => this.#sayAll(true),
      isMirrored: (places) => isLevel(this.#synced, places) && (this.#isAlone || this.#isElsewhere(places)),
    });
  }

  /**
   * To be called when the state is restored, before anything is written. `last`: offset of the log's last
   * record, -1 without.
   */
  begin(last: number): void {
    const { runs, appender } = this.#parts;
    const { transport, gateway } = this.#options;
    for (const { run, place } of runs.all) {
      this.#held.set(run, place);
      this.#synced.set(run, place);
    }
    appender.coverWith(this);
    appender.onDurable(() => this.#mirrors.look());
    const isNew = runs.isNew;
    appender.beginWith({ type: "run", run: this.#run, gateway });
    if (isNew && last >= 0)
      for (const places of [this.#held, this.#synced]) places.set(pastOf(this.#run), last);
    const receive = guarded((from: number, message: Uint8Array) => this.#receive(from, message), {
      reports: this.#parts.monitor,
      component: "copies",
      senderOf: (from) => `the node ${this.#peerOf(from).gateway || from}`,
    });
    this.#disposers.push(transport.onMessage(receive));
    this.#tick();
    if (runs.isJoined) this.#joined.resolve();
    else this.#join();
  }

  /** Resolves when this log has once had all that the others had, after JOIN_MS at the latest. */
  get joined(): Promise<void> {
    return this.#joined.promise;
  }

  /** A new log counts for the others as soon as it has what they have, each of them. */
  async #join(): Promise<void> {
    // Boards at this machine do not wait for a long copy.
    while ((await this.level(JOIN_MS)).isBehind && !this.#isClosed) this.#joined.resolve();
    try {
      if (!this.#isClosed) this.#parts.appender.append({ type: "joined" }, { device: "" });
      this.#joined.resolve();
    } catch {
      this.#disposers.push(this.#parts.clock.alarm(TICK_MS, () => this.#join(), { background: true }));
    }
  }

  /** Own records below this offset are on another disk, or nobody waits for that. */
  get end(): number {
    if (this.#isAlone) return Number.POSITIVE_INFINITY;
    let end = 0;
    for (const peer of this.#peers.values()) end = Math.max(end, peer.placeOf(this.#run) + 1);
    return end;
  }

  get hearsAll(): boolean {
    return this.#options.peers()?.every((id) => this.#peers.get(id)?.isHeard) ?? false;
  }

  /** This node's state is older than another node's, by more than the usual delay of replication. */
  get isCatchingUp(): boolean {
    return this.#lag.isCatchingUp;
  }

  /** A decision from before this time may have been replaced by one that this node lacks (lag.ts). */
  get incompleteBeforeMs(): number {
    return this.#lag.incompleteBeforeMs;
  }

  /** This node reaches all others and has what they have, and another node has what it acknowledges. */
  get isInSync(): boolean {
    const { runs, projection } = this.#parts;
    const isComplete = runs.isJoined && !this.isCatchingUp && projection.holes.progress === undefined;
    return isComplete && this.hearsAll && !this.#isAlone;
  }

  /** Says what is wrong with this machine's clock; undefined if it agrees with the other nodes. */
  get clockProblem(): string | undefined {
    return this.#parts.clock.problem;
  }

  /** No other gateway keeps copies now. */
  get isAlone(): boolean {
    return this.#isAlone;
  }

  /** A node that the site no longer lists is shown only while it is heard. */
  get peers(): readonly CopyPeerView[] {
    const listed = this.#options.peers();
    return [...this.#peers.values()]
      .filter(({ id, gateway, isHeard }) => gateway !== "" && (isHeard || listed?.includes(id) !== false))
      .map((peer) => ({
        gateway: peer.gateway,
        isHeard: peer.isHeard,
        behindBytes: this.#behindBytes(peer),
        ...(peer.hasHoles ? { lacksHistory: true } : {}),
        ...(peer.differs ? { differs: true } : {}),
        ...(peer.comparedMs === undefined ? {} : { comparedMs: peer.comparedMs }),
      }));
  }

  /**
   * Returns how many bytes of this log each other node lacks, the least first. Copies of third nodes count.
   */
  get uncopiedBytes(): readonly number[] {
    const lackedBy = (peer: CopyPeer): number => {
      let bytes = 0;
      // A node that is not heard may have lost its disk.
      for (const [run, place] of this.#held)
        bytes += Math.max(0, place - (peer.isHeard ? peer.placeOf(run) : BEGINNING));
      return bytes;
    };
    const ids = this.#options.peers() ?? [...this.#peers.keys()];
    return ids.map((id) => lackedBy(this.#peerOf(id))).sort((a, b) => a - b);
  }

  /** In the runs that this gateway wrote, as far as its log has them. */
  #behindBytes(peer: CopyPeer): number {
    const { runs, log } = this.#parts;
    const others = [...runs.all].filter(({ run, isOwn }) => isOwn && run !== this.#run).map(({ run }) => run);
    return [...others, this.#run].reduce((sum, run) => {
      const [last, has] = [this.#synced.get(run) ?? BEGINNING, peer.placeOf(run)];
      const first = Math.max(log.start, runs.get(run)?.marks[0]?.[1] ?? 0);
      return has >= last ? sum : sum + Math.max(1, last - Math.max(has, first));
    }, 0);
  }

  appended(offset: number, record: Uint8Array, body: RecordBody, continues = false): void {
    this.#held.set(this.#run, offset);
    this.#fanout.add(offset, record, continues);
    if (isWaitedFor({ body })) this.#fanout.sendToAll();
  }

  committed(): void {
    this.#fanout.send();
  }

  synced(entries: readonly Entry[]): void {
    const changed = new Map<number, number>();
    for (const { origin, offset } of entries)
      if (origin === undefined) this.#synced.set(this.#run, offset);
      else changed.set(origin.run, origin.place);
    for (const [run, place] of changed) this.#synced.set(run, place);
    // Who sent them waits for that; the others hear it with the next tick.
    for (const peer of this.#peers.values())
      if (changed.has(peer.run) || this.#relays.has(peer)) this.#say(peer, false, changed);
    if (this.#relayedOffset < this.#parts.log.syncedEnd) this.#relays.clear();
  }

  /** Calls when all that is in this log now is on two disks, or on this one where there is no other. */
  whenMirrored(call: () => void): void {
    this.#mirrors.add(this.#held, call);
  }

  /**
   * Resolves when this disk has all that two disks have: the others are heard, but for one at most, and those
   * that have only just begun do not count; nor does this one, which then has to hear all. After `limitMs` at
   * the latest: `isBehind` says that a gateway that is heard still has more.
   */
  async level(limitMs = ALONE_MS): Promise<{ readonly isBehind: boolean }> {
    const isBehind = !(await this.#untilLevel(limitMs));
    if (this.#lastOffset >= 0)
      await this.#parts.log.durable(this.#lastOffset).catch(ignoring(OUTAGES, DISK_FAILURES));
    return { isBehind };
  }

  async #untilLevel(limitMs: number): Promise<boolean> {
    const { clock, runs } = this.#parts;
    const fromMs = heartbeatClock(clock).monotonicMs();
    const untilMs = clock.monotonicMs() + limitMs;
    this.#sayAll(true);
    for (;;) {
      const heard = this.#heard().filter(({ toldAllMs }) => toldAllMs > fromMs);
      const { length: count = Number.POSITIVE_INFINITY } = this.#options.peers() ?? {};
      const isWhole = heard.every(({ have }) => isLevel(this.#held, have));
      const joined = heard.filter(({ isJoined }) => isJoined).length;
      const isEnough = joined >= count - (runs.isJoined ? 1 : 0) || heard.length === count;
      if ((isEnough && isWhole) || clock.monotonicMs() >= untilMs || this.#isClosed) return isWhole;
      for (const peer of heard) this.#pulls.from(peer, true);
      await new Promise<void>((resolve) => clock.alarm(LOOK_MS, resolve));
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#stopTick();
    this.#fanout.sendToAll();
    for (const dispose of this.#disposers) dispose();
    this.#mirrors.close();
    this.#backfill.close();
    this.#comparison.close();
    this.#parts.monitor.clear(ONE_COPY_ALERT);
  }

  // ---- what others say

  #receive(from: number, message: Uint8Array): void {
    const frame = decodeFrame(message);
    if (frame === undefined) return;
    const peer = this.#peerOf(from);
    if (frame.kind === "have") this.#checkVersion(peer, frame);
    if (peer.isRefused) return;
    if (frame.kind === "pull") return peer.want(frame.run, frame.after);
    if (frame.kind === "records") return this.#take(peer, frame);
    if (frame.kind === "state" || frame.kind === "pullState") return this.#backfill.receive(peer, frame);
    const { clock } = this.#parts;
    if (frame.kind === "time") return clock.hear(peer.gateway, frame);
    if (frame.kind === "pullTime")
      return void peer.say({ kind: "time", askedMs: frame.askedMs, wallMs: clock.machineWallMs() });
    if (frame.kind !== "have") return this.#comparison.receive(peer, frame);
    peer.hear(frame);
    if (peer.toldAllMs === peer.heardMs) this.#lag.hear(peer);
    this.#fanout.heard(peer);
    if (frame.isAsking) this.#say(peer, false);
    this.#parts.appender.covered();
    this.#mirrors.look();
    this.#pulls.from(peer, false);
  }

  /** Nothing is taken from a node that is too old, and nothing is sent to it, so each takes the other as away. */
  #checkVersion(peer: CopyPeer, { gateway, version }: FrameOf<"have">): void {
    const { monitor } = this.#parts;
    const isRefused = version < OLDEST_VERSION;
    if (isRefused === peer.isRefused) return;
    peer.isRefused = isRefused;
    if (isRefused) monitor.raise(`version ${peer.id}`, refusalOf(gateway));
    else monitor.clear(`version ${peer.id}`);
  }

  /** A refused node that has been removed from the site never states a newer version. */
  #forgetRefused(): void {
    for (const peer of this.#peers.values()) {
      if (!peer.isRefused || this.#options.peers()?.includes(peer.id) !== false) continue;
      peer.isRefused = false;
      this.#parts.monitor.clear(`version ${peer.id}`);
    }
  }

  #take(peer: CopyPeer, { run, after, records }: FrameOf<"records">): void {
    // It began anew here and does not know it yet.
    if (run === this.#run) return;
    let held = this.#held.get(run) ?? BEGINNING;
    if (after > held) return this.#pulls.gap(peer, run, held);
    for (const record of records) {
      const place = originOf(record)?.place ?? BEGINNING;
      if (place <= held) continue;
      try {
        this.#lastOffset = this.#parts.appender.appendCopy(record, record !== records[0]);
      } catch (error) {
        // The disk or the state is behind: it is pulled when there is room.
        if (isTardigradeError(error) && error.code === "QUEUE_FULL") return;
        this.#parts.monitor.report("LOG_CORRUPT", {
          component: "copies",
          message: `Node ${peer.gateway} sent a log record that cannot be read: ${error instanceof Error ? error.message : error}`,
        });
        return;
      }
      held = place;
      this.#held.set(run, held);
    }
    if (run === peer.run) return;
    this.#relays.add(peer);
    this.#relayedOffset = this.#lastOffset;
  }

  // ---- what this gateway says

  #say(peer: CopyPeer, isAsking: boolean, places: ReadonlyMap<number, number> = this.#synced): void {
    const { isJoined } = this.#parts.runs;
    const { gateway } = this.#options;
    const hasHoles = this.#parts.projection.holes.progress !== undefined;
    peer.say({
      kind: "have",
      gateway,
      run: this.#run,
      version: this.#version,
      isAsking,
      isJoined,
      hasHoles,
      differs: this.#comparison.differs,
      places,
    });
  }

  #sayAll(isAsking: boolean): void {
    for (const id of this.#options.peers() ?? []) this.#say(this.#peerOf(id), isAsking);
  }

  #tick(): void {
    const { runs, projection } = this.#parts;
    const flags = [runs.isJoined, projection.holes.progress !== undefined, this.#comparison.differs];
    const isSpeaking = this.#quiet.isDue(this.#synced, flags, this.#heard());
    if (isSpeaking) this.#sayAll(false);
    this.#forgetRefused();
    this.#lookAtCover();
    this.#lag.tick(this.#parts.clock.wallMs()).catch(this.#parts.onError);
    this.#backfill.look();
    this.#comparison.tick();
    this.#compareClocks(isSpeaking);
    const beats = heartbeatClock(this.#parts.clock);
    this.#stopTick = beats.alarm(untilBeatMs(beats, TICK_MS), () => this.#tick(), { background: true });
  }

  #compareClocks(isAsking: boolean): void {
    const { clock } = this.#parts;
    if (isAsking)
      for (const peer of this.#heard()) peer.say({ kind: "pullTime", askedMs: clock.monotonicMs() });
    const others = this.#options.peers()?.length ?? this.#peers.size;
    clock.judge(this.#options.gateway, others + 1);
  }

  /** Whether a second disk keeps up. */
  #lookAtCover(): void {
    const { clock, appender, monitor } = this.#parts;
    const nowMs = heartbeatClock(clock).monotonicMs();
    const covered = Math.max(0, ...this.#heard().map((peer) => peer.placeOf(this.#run)));
    if (this.#isAlone) {
      if (this.#heard().length === 0) monitor.raise(ONE_COPY_ALERT, NO_REPLICA);
      if (this.#lacked !== undefined && this.#isElsewhere(this.#lacked.places)) this.#lacked = undefined;
      // Level with what was here a tick ago.
      if (covered === 0 || covered < this.#coveredBefore || this.#lacked !== undefined)
        this.#coveredBefore = this.#synced.get(this.#run) ?? 0;
      else {
        this.#isAlone = false;
        this.#stalledMs = undefined;
        monitor.clear(ONE_COPY_ALERT);
      }
      return;
    }
    if (!appender.isUncovered || covered > this.#coveredBefore) this.#stalledMs = undefined;
    else this.#stalledMs ??= nowMs;
    this.#coveredBefore = covered;
    this.#lookAtLacked(nowMs);
    const isStalled = nowMs - (this.#stalledMs ?? nowMs) >= ALONE_MS;
    if (!isStalled && nowMs - (this.#lacked?.sinceMs ?? nowMs) < ALONE_MS) return;
    this.#isAlone = true;
    this.#coveredBefore = this.#synced.get(this.#run) ?? 0;
    monitor.raise(ONE_COPY_ALERT, isStalled ? NO_REPLICA : STILL_COPYING);
    appender.covered();
    this.#mirrors.look();
  }

  /**
   * A new node gets each new record at once, but may need minutes for the older logs. A device's welcome
   * waits for all of them, so without a limit no device could connect until a node has caught up.
   */
  #lookAtLacked(nowMs: number): void {
    const places = this.#mirrors.oldest;
    if (places === undefined || this.#heard().length === 0 || !isLevel(this.#synced, places))
      this.#lacked = undefined;
    else if (this.#lacked?.places !== places) this.#lacked = { places, sinceMs: nowMs };
  }

  #isElsewhere(places: ReadonlyMap<number, number>): boolean {
    return this.#heard().some(({ have }) => isLevel(have, places));
  }

  #peerOf(id: number): CopyPeer {
    let peer = this.#peers.get(id);
    if (peer === undefined) {
      const { clock, log, runs } = this.#parts;
      const { transport, catchUpBytesPerSecond = CATCH_UP_BYTES_PER_SECOND } = this.#options;
      peer = new CopyPeer(id, {
        ...{ transport, clock, log, runs, catchUpBytesPerSecond },
        run: this.#run,
        recent: this.#fanout.recent,
      });
      this.#peers.set(id, peer);
    }
    return peer;
  }

  #heard(): readonly CopyPeer[] {
    return [...this.#peers.values()].filter(({ isHeard }) => isHeard);
  }
}

/** Whether `places` are all in `have`. */
function isLevel(have: ReadonlyMap<number, number>, places: ReadonlyMap<number, number>): boolean {
  for (const [run, place] of places) if ((have.get(run) ?? BEGINNING) < place) return false;
  return true;
}
