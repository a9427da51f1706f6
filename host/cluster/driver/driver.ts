/**
 * Runs one node, of Raft or another protocol (consensus.ts): its machine, its durable log, the transport to
 * its peers and the machine that the log is applied to. Nothing here decides; it carries:
 *
 *   messages ──► step ─┐                      ┌─► log.save ── synced ──► saved
 *   proposals ─────────┼─► node ─► a round ───┼─► transport.send
 *   time ──► tick ─────┘                      └─► applier.ts ──► results, reads
 *
 * A round comes once a turn of the event loop, after all that came in it, so that what came together is saved
 * by one sync and sent in one message (group commit). While the disk works, a leader holds the entries that
 * come for a millisecond at most, so that its peers get fewer messages and sync them together; what is
 * committed is told with them. Saving, sending and applying overlap: Raft holds back the messages that say
 * what is not durable yet.
 */

import type { RaftMember } from "../../core/raft.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import type { PeerAddress } from "../transport/peer-transport.ts";
import { Applier } from "./applier.ts";
import type { Consensus, ConsensusNode } from "./consensus.ts";
import { ElectionTimeout } from "./election-timeout.ts";
import { Fitness } from "./fitness.ts";
import { DRIVER_DEFAULTS, type DriverOptions, type DriverStatus } from "./options.ts";
import { Outbox } from "./outbox.ts";
import { type ProposalListener, Proposals, refusal } from "./proposals.ts";
import { openRaft } from "./raft.ts";
import { ReadQueue } from "./reads.ts";
import type { ReplicatedMachine } from "./replicated-machine.ts";

/** Peers learn that entries are committed with the next entries, or after so long. */
const NEWS_MS = 1;
/** A follower that hears its leader sleeps for this many heartbeats. An election takes at least three. */
const RESTING_HEARTBEATS = 2;
/** A timer may ring this much too early. */
const EARLY_MS = 1;

export class ConsensusDriver<Results> {
  readonly id: number;
  readonly #node: ConsensusNode;
  readonly #options: DriverOptions<Results>;
  readonly #machine: ReplicatedMachine<Results>;
  readonly #clock: Clock;
  readonly #electionMs: number;
  readonly #timeout: ElectionTimeout | undefined;
  readonly #tickMs: number;
  readonly #heartbeatMs: number;
  readonly #proposals = new Proposals<Results>();
  readonly #reads: ReadQueue;
  readonly #fitness: Fitness;
  readonly #consensus: Consensus;
  readonly #outbox: Outbox;
  readonly #applier: Applier<Results>;
  readonly #leaderListeners = new Set<(leading: boolean, term: number) => void>();
  readonly #newLeaderListeners = new Set<() => void>();
  readonly #memberListeners = new Set<(members: readonly RaftMember[]) => void>();
  readonly #fatalListeners = new Set<(error: Error) => void>();
  readonly #disposers: Dispose[] = [];
  #tickAlarm: Dispose = () => undefined;
  #tickedMs = 0;
  /** The last tick came with a message of the leader, and the alarm is set for RESTING_HEARTBEATS. */
  #isResting = false;
  #knownLeader = 0;
  #awake = false;
  /** Something came for which messages may be due at once. */
  #flushDue = true;
  /** Proposals are not sent yet. */
  #areHeld = false;
  /** A leader's peers could be told of commits, or sent what is held. */
  #newsDue = false;
  #newsAlarm: Dispose | undefined;
  #stopped = false;
  /** Term in which this node leads, as far as it was told; 0. */
  #leads = 0;
  #proposalEpoch = 0;

  /** Throws RAFT_STATE_LOST, or ARGUMENT for sizes and times that Raft does not take. */
  constructor(options: DriverOptions<Results>) {
    const { id, core, log, machine, clock, random, transport, members, protocol = openRaft } = options;
    const { electionMs = DRIVER_DEFAULTS.electionMs, heartbeatMs = DRIVER_DEFAULTS.heartbeatMs } =
      options.raft ?? {};
    this.id = id;
    this.#options = options;
    this.#machine = machine;
    this.#clock = clock;
    this.#electionMs = electionMs;
    const { quickElectionMs } = options;
    this.#timeout =
      quickElectionMs === undefined ? undefined : new ElectionTimeout(electionMs, quickElectionMs);
    this.#tickMs = options.tickMs ?? heartbeatMs / 3;
    this.#heartbeatMs = heartbeatMs;
    this.#reads = new ReadQueue(random);
    this.#fitness = new Fitness({ id, log, electionMs });
    const sizes = { ...options.raft, id, electionMs, heartbeatMs };
    this.#consensus = protocol({ core, log, machine, members, options: sizes });
    this.#node = this.#consensus.node;
    log.releaseRecovered();
    const { canWait = () => false } = this.#consensus;
    this.#outbox = new Outbox({
      ...{ clock, heartbeatMs, canWait },
      send: (to, message) => transport.send(to, message),
    });
    this.#applier = new Applier({
      ...{ consensus: this.#consensus, options, electionMs },
      ...{ proposals: this.#proposals, reads: this.#reads, fitness: this.#fitness },
      isStopped: () => this.#stopped,
      wake: () => this.#wake(),
      onMembers: () => {
        for (const listener of this.#memberListeners) listener(this.#node.members);
      },
      onFatal: (error) => this.#fail(error),
    });
    this.#consensus.begin(clock.monotonicMs(), random);
    this.#disposers.push(
      transport.onMessage((from, message) => this.#receive(from, message)),
      log.onDurable((token) => this.#durable(token)),
      log.onFatal((error) => this.#fail(error)),
    );
    this.#armTick(this.#tickMs);
    this.#wake();
  }

  /**
   * Takes a command, and tells the listener how it ended. Throws, with nothing taken: RAFT_NOT_LEADER
   * (`context.leader`: who leads, 0 when nobody is known), RAFT_LOG_FULL, RAFT_TRANSFERRING, RAFT_STOPPED,
   * ARGUMENT for one that is longer than a message.
   */
  propose(command: Uint8Array, listener: ProposalListener<Results>): void {
    this.#mustRun();
    const node = this.#node;
    if (!this.#consensus.takesProposals) throw refusal("RAFT_NOT_LEADER", { leader: node.leader });
    this.#watchProposals();
    node.propose(command);
    this.#proposals.add(node.last, node.termAt(node.last), listener);
    // While the disk works on those before, more may come: they are sent together when it is done.
    if (this.#consensus.isIdle) this.#wakeToSend();
    else {
      this.#areHeld = true;
      this.#wake();
    }
  }

  /**
   * Resolves when the machine's state may be read: it has everything that was acknowledged before the call,
   * by whomever. Rejects with RAFT_NO_LEADER when nobody answered for an election time, or RAFT_STOPPED: ask
   * again. If `patienceMs` allows it, the read goes with the next heartbeat and costs no message.
   */
  read(patienceMs = 0): Promise<void> {
    this.#mustRun();
    const isPatient = patienceMs >= this.#heartbeatMs;
    const waiting = this.#reads.add(this.#clock.monotonicMs(), isPatient);
    if (!isPatient) this.#wakeToSend();
    return waiting;
  }

  /**
   * Makes these the members; resolves when the change has been proposed. Throws RAFT_NOT_LEADER,
   * RAFT_CHANGE_PENDING, RAFT_NOT_READY, RAFT_LOG_FULL, ARGUMENT.
   */
  change(members: readonly RaftMember[]): void {
    this.#mustRun();
    if (this.#node.role !== "leader") throw refusal("RAFT_NOT_LEADER", { leader: this.#node.leader });
    this.#node.change(members);
    this.#wakeToSend();
  }

  /** Hands leadership to a voter. Throws RAFT_NOT_LEADER, RAFT_TRANSFERRING, ARGUMENT. */
  transfer(to: number): void {
    this.#mustRun();
    if (this.#node.role !== "leader") throw refusal("RAFT_NOT_LEADER", { leader: this.#node.leader });
    this.#node.transfer(to);
    this.#wakeToSend();
  }

  /** The protocol was given something past the driver. */
  wake(): void {
    this.#wakeToSend();
  }

  setPeers(peers: ReadonlyMap<number, PeerAddress>): void {
    this.#options.transport.setPeers(peers);
  }

  get machine(): ReplicatedMachine<Results> {
    return this.#machine;
  }
  get status(): DriverStatus {
    const { members } = this.#node;
    return { ...this.#node.status, id: this.id, members, pending: this.#proposals.count };
  }
  get isLeader(): boolean {
    return !this.#stopped && this.#node.role === "leader";
  }
  get hasSoleProposer(): boolean {
    return this.#consensus.hasSoleProposer === true;
  }
  get leader(): number {
    return this.#node.leader;
  }
  /** Term of an entry that is held, or of the one before the first; 0 for others. */
  termAt(index: number): number {
    return this.#node.termAt(index);
  }
  get isStopped(): boolean {
    return this.#stopped;
  }

  /** This node begins to lead (in which term), or ceases to. */
  onLeading(listener: (leading: boolean, term: number) => void): Dispose {
    this.#leaderListeners.add(listener);
    return () => this.#leaderListeners.delete(listener);
  }
  /** The value of `leader` has changed. */
  onLeader(listener: () => void): Dispose {
    this.#newLeaderListeners.add(listener);
    return () => this.#newLeaderListeners.delete(listener);
  }
  /** A change of the members was applied here. */
  onMembers(listener: (members: readonly RaftMember[]) => void): Dispose {
    this.#memberListeners.add(listener);
    return () => this.#memberListeners.delete(listener);
  }
  /** The node has stopped by an error; the process should end. */
  onFatal(listener: (error: Error) => void): Dispose {
    this.#fatalListeners.add(listener);
    return () => this.#fatalListeners.delete(listener);
  }

  /** Stops at once by an error, which the listeners of onFatal() hear. */
  fail(error: Error): void {
    this.#fail(error);
  }

  /** Stops; resolves when nothing runs. Transport, log and machine are the caller's to close. */
  async stop(): Promise<void> {
    this.#end();
    await this.#applier.working;
    this.#node[Symbol.dispose]();
  }

  // ---- inputs

  #receive(from: number, message: Uint8Array): void {
    const kind = this.#consensus.kindOf(message);
    if (this.#stopped || (kind === "campaign" && !this.#fitness.isFit)) return;
    if (kind === "read") this.#outbox.hurry(from);
    try {
      if (this.#node.step(message, this.#clock.monotonicMs(), from) === "chunk")
        this.#applier.snapshots.take(message);
    } catch (error) {
      // Counted by Raft; what one peer sends must not stop what the others do.
      this.#options.logger?.debug("a peer sent an invalid Raft message", { peer: from, error });
    }
    if (from === this.#node.leader) this.#heardLeader();
    if (kind === "answer") this.#wake();
    else this.#wakeToSend();
  }

  /** A follower ticks when its leader's messages wake it, so its own alarm rings only if they stop. */
  #heardLeader(): void {
    if (this.#node.heartbeatDueMs === undefined) return;
    // While its own alarm rings, a tick is never due when a message comes. It would never begin to rest.
    if (this.#isResting && this.#clock.monotonicMs() - this.#tickedMs < this.#tickMs) return;
    // All followers hear the same last heartbeat. If they then ticked in step, they would often split the vote.
    const offsetMs = Math.floor((this.#options.random.u32() / 2 ** 32) * this.#tickMs);
    this.#tick(RESTING_HEARTBEATS * this.#heartbeatMs + offsetMs);
    this.#isResting = true;
  }

  /** Returns undefined unless this node leads, and may sleep until its next heartbeat. */
  #untilHeartbeatMs(nowMs: number): number | undefined {
    const { role, heartbeatDueMs } = this.#node;
    if (role !== "leader" || heartbeatDueMs === undefined) return undefined;
    return (heartbeatDueMs > nowMs ? heartbeatDueMs - nowMs : this.#heartbeatMs) + EARLY_MS;
  }

  #armTick(inMs: number): void {
    this.#tickAlarm();
    this.#tickAlarm = this.#clock.alarm(inMs, () => this.#tick(this.#tickMs));
  }

  #tick(nextInMs: number): void {
    if (this.#stopped) return;
    const nowMs = this.#clock.monotonicMs();
    this.#tickedMs = nowMs;
    this.#isResting = false;
    const { isFit } = this.#fitness;
    const isLeading = this.#node.role === "leader";
    if (isLeading && !isFit) this.#handOver(nowMs);
    if (this.#timeout !== undefined) this.#node.setElectionMs?.(this.#timeout.tick(nowMs, this.#node));
    // Time alone makes others than a leader campaign.
    if (isLeading || isFit) this.#node.tick(nowMs, this.#options.random.u32());
    this.#reads.expire(nowMs - this.#electionMs, nowMs - this.#electionMs / 4);
    this.#applier.tick(nowMs);
    this.#armTick(this.#untilHeartbeatMs(nowMs) ?? nextInMs);
    this.#wakeToSend();
  }

  #handOver(nowMs: number): void {
    const to = this.#fitness.successor(this.#node.members, nowMs);
    if (to === undefined) return;
    try {
      this.#node.transfer(to);
    } catch {
      // Somebody was asked by a person, and has time left.
      return;
    }
    this.#fitness.asked(to, nowMs);
    this.#options.logger?.warn(
      "this node is the leader but cannot write to its disk, so it hands the leadership to another node",
      {
        ...{ node: this.id, to, log: this.#options.log.state },
      },
    );
  }

  #durable(token: number): void {
    if (this.#stopped) return;
    this.#consensus.durable(token);
    if (this.#areHeld) this.#wakeToSend();
    else this.#wake();
  }

  // ---- the round

  #wakeToSend(): void {
    this.#flushDue = true;
    this.#wake();
  }

  #wake(): void {
    if (this.#awake || this.#stopped) return;
    this.#awake = true;
    queueMicrotask(() => {
      this.#awake = false;
      if (this.#stopped) return;
      try {
        this.#round();
      } catch (error) {
        this.#fail(error as Error);
      }
    });
  }

  #round(): void {
    const node = this.#node;
    const nowMs = this.#clock.monotonicMs();
    // Nobody else can be asked.
    if (node.leader !== 0) this.#reads.ask(nowMs, (context) => node.read(context, nowMs));
    if (this.#flushDue || node.role !== "leader") this.#flush();
    else if (this.#areHeld || !this.#consensus.peersLearnAlone) this.#flushLater();
    this.#applier.snapshots.send(nowMs);
    this.#consensus.feed();
    node.takeMessages(this.#outbox.put);
    // A node that hears itself may have voted on it.
    this.#consensus.feed();
    for (const { context, index } of node.takeReads()) this.#reads.answered(context, index);
    this.#reads.applied(this.#machine.appliedIndex);
    this.#watchProposals();
    this.#watchLeadership();
    this.#applier.applyMore();
  }

  #flush(): void {
    this.#flushDue = false;
    this.#newsDue = false;
    this.#areHeld = false;
    this.#node.flush();
  }

  /**
   * Each message costs a system call on either side and an answer; proposals that come meanwhile carry the
   * news.
   */
  #flushLater(): void {
    this.#newsDue = true;
    this.#newsAlarm ??= this.#clock.alarm(NEWS_MS, () => {
      this.#newsAlarm = undefined;
      if (this.#newsDue) this.#wakeToSend();
    });
  }

  #watchProposals(): void {
    const { proposalEpoch } = this.#consensus;
    if (proposalEpoch === this.#proposalEpoch) return;
    this.#proposalEpoch = proposalEpoch;
    // Another leader may have committed them, or may yet.
    this.#proposals.failAll("RAFT_OUTCOME_UNKNOWN");
  }

  #watchLeadership(): void {
    if (this.#node.leader !== this.#knownLeader) {
      this.#knownLeader = this.#node.leader;
      for (const listener of this.#newLeaderListeners) listener();
    }
    const leads = this.#node.role === "leader" ? this.#node.term : 0;
    if (leads === this.#leads) return;
    const before = this.#leads;
    this.#leads = leads;
    if (before !== 0) for (const listener of this.#leaderListeners) listener(false, before);
    if (leads === 0) return;
    this.#options.meter?.count("tardigrade_raft_elections_won_total");
    this.#options.logger?.info("this node leads the cluster", { node: this.id, term: leads });
    for (const listener of this.#leaderListeners) listener(true, leads);
  }

  // ---- the end

  #mustRun(): void {
    if (this.#stopped) throw refusal("RAFT_STOPPED");
  }

  #fail(error: Error): void {
    if (this.#stopped) return;
    this.#options.logger?.error("the Raft node stops", { node: this.id, error });
    this.#end();
    for (const listener of this.#fatalListeners) listener(error);
  }

  #end(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#tickAlarm();
    this.#newsAlarm?.();
    this.#outbox.close();
    for (const dispose of this.#disposers) dispose();
    this.#proposals.failAll("RAFT_STOPPED");
    this.#reads.stop();
  }
}
