/**
 * One leader orders the writes of each key, and waits for no follower, one, or all. Nobody is elected: a
 * person or a program promotes a member, which begins a higher epoch.
 *
 * A member that knows an epoch acknowledges nothing of a lower one. Promotion fences so many members that
 * each set that could acknowledge a write has one of them, and fetches what they have. A read is confirmed by
 * the same followers as a write, so a leader that was deposed without knowing it answers nothing.
 *
 * A member that has lost its disk has forgotten both its rows and its epoch, so it counts for no write and no
 * promotion until it has caught up. If it was the leader, it then promotes itself.
 */
import { AntiEntropy } from "./anti-entropy.ts";
import { Calls, gather, type Verb } from "./calls.ts";
import { CatchUp } from "./catch-up.ts";
import {
  checkKey,
  isQuorumMissed,
  jsonOf,
  type Parts,
  parsed,
  quorumMissed,
  type Replicated,
} from "./replicated.ts";
import { Rows } from "./rows.ts";

export interface LeaderOptions {
  /**
   * The id of the initial leader. It must be the same on all members, and must not be changed after a
   * promotion.
   */
  readonly leader: number;
  /** Whether a write waits for no follower, for one, or for all. The default is "semi-sync". */
  readonly sync: "async" | "semi-sync" | "sync";
}

export interface LeaderFollowers<Value> extends Replicated<Value> {
  /** Id of the leader, as far as this member knows. */
  leader(): number;
  /**
   * Makes this member the leader. With "semi-sync", all members but one must respond. If it rejects with
   * QUORUM_MISSED, the group may have no leader until a promotion succeeds.
   */
  promote(): Promise<void>;
}

/** No two members begin the same one. */
type Epoch = readonly [round: number, leader: number];

interface Row {
  readonly epoch: Epoch;
  readonly count: number;
  readonly json: string | null;
}

/** `isReady`: its leader has fetched what earlier ones acknowledged. */
interface Standing {
  readonly epoch: Epoch;
  readonly isReady: boolean;
}

/** Without `json` a read. With `after`, a write only where that is still the row. */
interface Order {
  readonly key: string;
  readonly json?: string | null;
  readonly after?: Row | null;
}
type Outcome = { readonly row: Row | null; readonly isDone: boolean } | { readonly refusal: string };

/** Both are answered with the highest epoch that the member knows. */
const FENCE: Verb<Epoch, Epoch> = { kind: "fence" };
const COPY: Verb<{ readonly epoch: Epoch; readonly key: string; readonly row: Row | null }, Epoch> = {
  kind: "copy",
};
/** A forwarded order is done once for its ticket, however often and however late it comes. */
const TICKET: Verb<null, string> = { kind: "ticket" };
const ORDER: Verb<Order & { readonly ticket?: string }, Outcome> = { kind: "order" };
/** Beyond it the oldest is void. */
const TICKETS_MAX = 4096;
const UPDATE_TRIES = 64;

export async function leaderFollowers<Value>(
  parts: Parts,
  options: LeaderOptions,
): Promise<LeaderFollowers<Value>> {
  const rows = await Rows.open<Row>(parts.store, "rows/");
  const standings = await Rows.open<Standing>(parts.store, "standing/");
  const catchUp = await CatchUp.open(parts, rows.size > 0);
  const member = new Member(parts, options, { rows, standings, catchUp });
  const peek = (key: string): Value | undefined => parsed<Value>(rows.get(key)?.json);
  return {
    get: async (key) => parsed<Value>((await member.order({ key })).row?.json),
    set: async (key, value) => void (await member.order({ key, json: jsonOf(value) })),
    delete: async (key) => void (await member.order({ key, json: null })),
    update: async (key, change) => {
      let { row } = await member.order({ key });
      for (let tries = 0; tries < UPDATE_TRIES; tries += 1) {
        const outcome = await member.order({
          key,
          json: jsonOf(change(parsed<Value>(row?.json))),
          after: row,
        });
        if (outcome.isDone) return;
        row = outcome.row;
      }
      throw quorumMissed(
        `Other writers changed "${key}" during each of ${UPDATE_TRIES} attempts to update it; try again.`,
      );
    },
    peek,
    keys: () => rows.keys().filter((key) => peek(key) !== undefined),
    leader: () => member.standing.epoch[1],
    promote: () => member.promote(),
    close: () => {
      catchUp.close();
      return member.calls.close();
    },
  };
}

interface Stored {
  readonly rows: Rows<Row>;
  readonly standings: Rows<Standing>;
  readonly catchUp: CatchUp;
}

class Member {
  readonly calls: Calls;
  readonly #parts: Parts;
  readonly #first: Standing;
  readonly #rows: Rows<Row>;
  readonly #standings: Rows<Standing>;
  readonly #catchUp: CatchUp;
  readonly #repair: AntiEntropy<Row>;
  readonly #others: readonly number[];
  /** Followers that a write waits for. */
  readonly #needed: number;
  readonly #tickets = new Map<string, Promise<Outcome> | undefined>();

  constructor(parts: Parts, { leader, sync }: LeaderOptions, { rows, standings, catchUp }: Stored) {
    const calls = new Calls(parts);
    this.calls = calls;
    this.#parts = parts;
    this.#first = { epoch: [0, leader], isReady: true };
    this.#rows = rows;
    this.#standings = standings;
    this.#catchUp = catchUp;
    this.#others = parts.members.filter((member) => member !== parts.id);
    this.#needed = { async: 0, "semi-sync": 1, sync: this.#others.length }[sync];
    this.#repair = new AntiEntropy(parts, calls, { rows, take: (key, row) => this.#take(key, row) });
    calls.serve(FENCE, async (epoch) => {
      // The first epoch is no promotion. Empty members send it to learn the present one, also from each other.
      if (epoch[0] > 0) await catchUp.wait();
      return this.#learn(epoch);
    });
    calls.serve(COPY, async ({ epoch, key, row }) => {
      await catchUp.wait();
      if (row !== null) await this.#take(key, row);
      // After the row: whoever fences this member later finds it.
      return this.#learn(epoch);
    });
    calls.serve(TICKET, () => this.#newTicket());
    calls.serve(ORDER, (order) => this.#forwarded(order));
    for (const other of this.#others) calls.repeat(() => this.#tell(other, this.standing.epoch));
    catchUp.start(calls, { needsAll: true, fetch: (others) => this.#refill(others) });
  }

  get standing(): Standing {
    return this.#standings.get("own") ?? this.#first;
  }

  async order(order: Order): Promise<{ readonly row: Row | null; readonly isDone: boolean }> {
    const { calls } = this;
    calls.checkOpen();
    checkKey(order.key);
    await this.#catchUp.wait();
    const [, leader] = this.standing.epoch;
    if (order.json !== undefined) this.#rows.checkRoom(order.key);
    if (leader === this.#parts.id) return this.#lead(order);
    const ticket = order.json === undefined ? "" : await calls.ask(leader, TICKET, null);
    // The leader may wait a whole time-out for its followers.
    const outcome =
      ticket === undefined
        ? undefined
        : await calls.ask(leader, ORDER, { ...order, ticket }, 2 * this.#parts.timeoutMs);
    if (outcome === undefined)
      throw quorumMissed(
        `The leader, member ${leader}, does not answer; if it is permanently lost, make another member the leader with promote().`,
      );
    if ("refusal" in outcome) throw quorumMissed(outcome.refusal);
    return outcome;
  }

  async promote(): Promise<void> {
    this.calls.checkOpen();
    await this.#catchUp.wait();
    await this.#beginEpoch();
  }

  async #refill(others: readonly number[]): Promise<void> {
    const fetch = async (other: number): Promise<void> => {
      const epoch = await this.calls.ask(other, FENCE, this.#first.epoch);
      if (epoch === undefined) throw quorumMissed(`Member ${other} does not answer.`);
      await this.#learn(epoch);
      await this.#repair.pull(other);
    };
    await Promise.all(others.map(fetch));
    // A write from before the loss may still be on its way, and must not get the same number as a new one.
    if (this.standing.epoch[1] === this.#parts.id) await this.#beginEpoch();
  }

  async #beginEpoch(): Promise<void> {
    const begun = await this.#stand(({ epoch }) => ({
      epoch: [epoch[0] + 1, this.#parts.id],
      isReady: false,
    }));
    const { epoch } = begun;
    const needed = this.#needed === 0 ? 0 : this.#others.length - this.#needed;
    const fenced = this.#others.map(async (other) => {
      if (!(await this.#tell(other, epoch))) return undefined;
      const missed = (error: unknown) => (isQuorumMissed(error) ? undefined : Promise.reject(error));
      return this.#repair.pull(other).then(() => other, missed);
    });
    // Where none need answer, those that do may still have writes of the old leader.
    if (this.#needed === 0) await Promise.all(fenced);
    await gather(
      fenced,
      needed,
      (got) => `The promotion failed: only ${got} of the ${needed} other members that it needs have agreed.`,
    );
    const now = await this.#stand((own) =>
      compare(own.epoch, epoch) === 0 ? { epoch, isReady: true } : own,
    );
    if (!now.isReady || compare(now.epoch, epoch) !== 0) throw this.#deposed();
  }

  async #lead({ key, json, after }: Order): Promise<{ readonly row: Row | null; readonly isDone: boolean }> {
    await this.#catchUp.wait();
    const { epoch, isReady } = this.standing;
    if (epoch[1] !== this.#parts.id) throw this.#deposed();
    if (!isReady)
      throw quorumMissed(`The promotion of member ${epoch[1]} has not finished; promote() it again.`);
    let isDone = true;
    const changed = await this.#rows.change(key, (own) => {
      if (own !== undefined && compare(own.epoch, epoch) > 0) throw this.#deposed();
      isDone = after === undefined || JSON.stringify(after) === JSON.stringify(own ?? null);
      if (json !== undefined && isDone) return { epoch, count: (own?.count ?? 0) + 1, json };
      // What is read moves into this epoch, so that an unfinished write of an earlier one cannot replace it.
      return own && { ...own, epoch };
    });
    const row = changed ?? null;
    const isTold = this.#needed > 0 || json !== undefined;
    const copies = (isTold ? this.#others : []).map(async (other) =>
      (await this.#agrees(epoch, await this.calls.ask(other, COPY, { epoch, key, row }))) ? other : undefined,
    );
    await gather(
      copies,
      this.#needed,
      (got) => `The write reached only ${got} of the ${this.#needed} followers that "${key}" needs.`,
    );
    if (compare(await this.#learn(epoch), epoch) !== 0) throw this.#deposed();
    return { row, isDone };
  }

  #newTicket(): string {
    const ticket = this.calls.unique();
    if (this.#tickets.size >= TICKETS_MAX) this.#tickets.delete(this.#tickets.keys().next().value as string);
    this.#tickets.set(ticket, undefined);
    return ticket;
  }

  async #forwarded({ ticket = "", ...order }: Order & { readonly ticket?: string }): Promise<Outcome> {
    const lead = (): Promise<Outcome> =>
      this.#lead(order).catch((error: Error) => ({
        refusal: `At member ${this.#parts.id}: ${error.message}`,
      }));
    if (order.json === undefined) return lead();
    if (!this.#tickets.has(ticket))
      return { refusal: "The leader has restarted in the meantime, or is overloaded; try again." };
    const outcome = this.#tickets.get(ticket) ?? lead();
    this.#tickets.set(ticket, outcome);
    return outcome;
  }

  #take(key: string, row: Row): Promise<Row> {
    const isNewer = (own: Row): boolean => (compare(row.epoch, own.epoch) || row.count - own.count) > 0;
    return this.#rows.change(key, (own) => (own === undefined || isNewer(own) ? row : own));
  }

  async #tell(other: number, epoch: Epoch): Promise<boolean> {
    return this.#agrees(epoch, await this.calls.ask(other, FENCE, epoch));
  }

  async #agrees(epoch: Epoch, theirs: Epoch | undefined): Promise<boolean> {
    if (theirs === undefined) return false;
    await this.#learn(theirs);
    return compare(theirs, epoch) === 0;
  }

  /** The highest epoch that this member knows, when that is on its disk. */
  async #learn(epoch: Epoch): Promise<Epoch> {
    return (await this.#stand((own) => (compare(epoch, own.epoch) > 0 ? { epoch, isReady: false } : own)))
      .epoch;
  }

  #stand(next: (own: Standing) => Standing): Promise<Standing> {
    return this.#standings.change("own", (own) => next(own ?? this.#first));
  }

  #deposed(): Error {
    return quorumMissed("Another member was promoted meanwhile; try again.");
  }
}

function compare(one: Epoch, other: Epoch): number {
  return one[0] - other[0] || one[1] - other[1];
}
