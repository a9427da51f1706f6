/**
 * Single-decree Paxos (Lamport, "Paxos Made Simple", 2001, section 2) for boards: up to 16 members agree on
 * one number, once. Every message is for all, as on a bus. A member answers a ballot that is too low with its
 * present promise, so that a proposer who has missed many ballots catches up in one try.
 *
 *   message   +0 kind u8   +1 sender u8   +2 zero u16   +4 ballot u32   +8 vote's ballot u32   +12 value u32
 */
import { ARGUMENT } from "../errors/codes.generated";

const MESSAGE_BYTES: i32 = 16;
const MEMBERS_MAX: u32 = 16;
const PREPARE: u32 = 1;
const PROMISE: u32 = 2;
const ACCEPT: u32 = 3;
const VOTED: u32 = 4;

/**
 * Member `self`, from 0, of `members` that agree on one number by Paxos: which board drives the pump. `send`
 * brings 16 bytes to all others, or loses them; checking them is the line's job. `keep` must put `promised`,
 * `votedBallot` and `votedValue` where a power cut leaves them, and say whether it did; set them again at the
 * next start. `status`: 0, or -ARGUMENT.
 */
export class Synod {
  readonly status: i32;
  promised: u32 = 0;
  votedBallot: u32 = 0;
  votedValue: u32 = 0;
  /** Whether this member knows the outcome, which is `value` and never changes. */
  isChosen: bool = false;
  value: u32 = 0;
  private readonly message: StaticArray<u8> = new StaticArray<u8>(MESSAGE_BYTES);
  /** The highest ballot in any message that it has heard. */
  private heardBallot: u32 = 0;
  /** As proposer: its ballot, who has promised, and the vote of the highest ballot among them. */
  private ballot: u32 = 0;
  private promisers: u32 = 0;
  private candidateBallot: u32 = 0;
  private candidate: u32 = 0;
  /** As learner: the highest ballot in which votes were heard, and whose. */
  private countedBallot: u32 = 0;
  private voters: u32 = 0;

  constructor(
    readonly self: u32,
    private readonly members: u32,
    private readonly send: (message: StaticArray<u8>) => void,
    private readonly keep: (synod: Synod) => bool,
  ) {
    this.status = self < members && members <= MEMBERS_MAX ? 0 : -ARGUMENT;
  }

  /**
   * Tries to have this value chosen, or learns the one that is. Call it again, after a random wait, until
   * then.
   */
  propose(value: u32): void {
    const highest = max(this.promised, this.heardBallot);
    const ballot = (highest / MEMBERS_MAX + 1) * MEMBERS_MAX + this.self;
    if (this.status < 0 || this.isChosen || ballot <= highest) return;
    // Kept first: a ballot that is used again after a power cut could have two values.
    if (!this.remember(ballot, this.votedBallot, this.votedValue)) return;
    this.ballot = ballot;
    this.promisers = 0;
    this.candidateBallot = 0;
    this.candidate = value;
    this.tell(PREPARE, ballot, 0, 0);
  }

  /** Takes what another member has sent. */
  receive(message: StaticArray<u8>): void {
    if (this.status < 0 || message.length < MESSAGE_BYTES) return;
    const at = changetype<usize>(message);
    const from = <u32>load<u8>(at, 1);
    if (from < this.members)
      this.take(load<u8>(at), from, load<u32>(at, 4), load<u32>(at, 8), load<u32>(at, 12));
  }

  private take(kind: u32, from: u32, ballot: u32, votedBallot: u32, value: u32): void {
    this.heardBallot = max(this.heardBallot, ballot);
    if (kind == PROMISE) this.promisedBy(from, ballot, votedBallot, value);
    else if (kind == VOTED) this.votedBy(from, ballot, value);
    else if (kind == PREPARE) {
      if (this.remember(max(ballot, this.promised), this.votedBallot, this.votedValue))
        this.tell(PROMISE, this.promised, this.votedBallot, this.votedValue);
    } else if (kind == ACCEPT && ballot >= this.promised && this.remember(ballot, ballot, value))
      this.tell(VOTED, ballot, 0, value);
  }

  private promisedBy(from: u32, ballot: u32, votedBallot: u32, value: u32): void {
    if (ballot != this.ballot || this.isMajority(this.promisers)) return;
    this.promisers |= 1 << from;
    if (votedBallot > this.candidateBallot) {
      this.candidateBallot = votedBallot;
      this.candidate = value;
    }
    if (this.isMajority(this.promisers)) this.tell(ACCEPT, ballot, 0, this.candidate);
  }

  private votedBy(from: u32, ballot: u32, value: u32): void {
    if (ballot < this.countedBallot) return;
    this.voters = (ballot > this.countedBallot ? 0 : this.voters) | (1 << from);
    this.countedBallot = ballot;
    if (!this.isMajority(this.voters)) return;
    this.isChosen = true;
    this.value = value;
  }

  /** False when it could not be kept: then it has not happened. */
  private remember(promised: u32, votedBallot: u32, votedValue: u32): bool {
    const oldPromised = this.promised;
    const oldBallot = this.votedBallot;
    const oldValue = this.votedValue;
    if (promised == oldPromised && votedBallot == oldBallot) return true;
    this.set(promised, votedBallot, votedValue);
    if (this.keep(this)) return true;
    this.set(oldPromised, oldBallot, oldValue);
    return false;
  }

  private set(promised: u32, votedBallot: u32, votedValue: u32): void {
    this.promised = promised;
    this.votedBallot = votedBallot;
    this.votedValue = votedValue;
  }

  /** To the others, and to itself. */
  private tell(kind: u32, ballot: u32, votedBallot: u32, value: u32): void {
    const at = changetype<usize>(this.message);
    store<u32>(at, kind | (this.self << 8));
    store<u32>(at, ballot, 4);
    store<u32>(at, votedBallot, 8);
    store<u32>(at, value, 12);
    this.send(this.message);
    this.take(kind, this.self, ballot, votedBallot, value);
  }

  private isMajority(set: u32): bool {
    return popcnt(set) * 2 > this.members;
  }
}
