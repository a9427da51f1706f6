/**
 * The site's list of boards. A key belongs to one name, and a name to one accepted key.
 *
 *   enrolment/board/<key>
 *   enrolment/code/<digest>
 *   enrolment/changed          another value after each change, upon which nodes read the list
 *
 * In a site the list is in the replicated store, which needs a majority. Storing readings must not, so each
 * node keeps a copy of the accepted boards on its own disk, and admits those when the store does not answer.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { requestError } from "../../../../protocols/error.ts";
import { below, entriesOf, type Store } from "../../../cluster/records/store.ts";
import type { Proof } from "../../../io/devices/noise.ts";
import type { Clock, Random } from "../../../io/seams.ts";
import type { Enrolled, EnrolmentDecision } from "../../../model/service/enrolment.ts";

export const ROOT = "enrolment/";
const [BOARDS, CODES, CHANGED] = [`${ROOT}board/`, `${ROOT}code/`, `${ROOT}changed`];
/** Further ones are refused unlisted, until somebody decides or a day has passed. */
export const WAITING_MAX = 256;
const DAY_MS = 86_400_000;
const CODE_MS = 7 * DAY_MS;
/** A node may die between a change and the word of it. */
const STALE_MS = 60_000;
const COPIED = "accepted/";
/** An accepted board waits this long for the site's store before the node's own copy admits it. */
const STORE_MS = 1_000;

interface Code {
  readonly untilMs: number;
  readonly usedBy?: string;
}

export class Registry {
  readonly #store: Store;
  readonly #copy: Store | undefined;
  readonly #clock: Clock;
  readonly #random: Random;
  #boards: Enrolled[] = [];
  #read: { readonly changed: string | undefined; readonly atMs: number } | undefined;

  /** `copy` is on this node's disk, where `store` is the site's. */
  constructor(
    store: Store,
    {
      clock,
      random,
      copy,
    }: { readonly clock: Clock; readonly random: Random; readonly copy?: Store | undefined },
  ) {
    this.#copy = copy;
    this.#store = store;
    this.#clock = clock;
    this.#random = random;
  }

  async list(): Promise<readonly Enrolled[]> {
    const [changed, atMs] = [await this.#store.get(CHANGED), this.#clock.monotonicMs()];
    if (this.#read && this.#read.changed === changed && atMs - this.#read.atMs < STALE_MS)
      return this.#boards;
    const nowMs = this.#clock.wallMs();
    await this.#pruned<Code>(CODES, ({ untilMs }) => untilMs < nowMs);
    this.#boards = await this.#pruned<Enrolled>(
      BOARDS,
      ({ standing, sinceMs }) => standing === "waiting" && sinceMs + DAY_MS < nowMs,
    );
    this.#read = { changed, atMs };
    // A full disk must not keep this node from learning of a revocation. The next reading tries again.
    this.#keepCopy().catch(ignoring(OUTAGES, DISK_FAILURES));
    return this.#boards;
  }

  /** A board has proved its key. */
  async admit(device: string, { key, codeDigest }: Pick<Proof, "key" | "codeDigest">): Promise<Enrolled> {
    const stored = await this.#entryOf(key);
    const known: Enrolled | undefined = stored === undefined ? undefined : JSON.parse(stored);
    if (known !== undefined && known.standing !== "waiting") return known;
    const waiting: Enrolled = { device, key, standing: "waiting", sinceMs: this.#clock.wallMs() };
    if (await this.#redeem(codeDigest, waiting))
      return this.#change(known, { ...waiting, standing: "accepted", by: "code" });
    const isFull = this.#boards.filter(({ standing }) => standing === "waiting").length >= WAITING_MAX;
    if (known?.device === device || isFull) return waiting;
    this.#boards.push(waiting);
    return this.#change(known, waiting);
  }

  async decide({ device, standing, key = "" }: EnrolmentDecision, by: string): Promise<Enrolled> {
    const named = (await this.list()).filter((board) => board.device === device);
    const fitting = named.filter((board) => board.key.startsWith(key.toLowerCase()));
    // Nobody takes a revocation back without naming the key.
    const usual = standing === "accepted" ? "waiting" : "accepted";
    const [board, ...others] = key === "" ? fitting.filter((one) => one.standing === usual) : fitting;
    if (board === undefined || others.length > 0) {
      const keys = named
        .slice(0, 8)
        .map((one) => `${one.key.slice(0, 16)} (${one.standing})`)
        .join(", ");
      throw requestError(
        keys === ""
          ? `No board has requested enrolment as "${device.slice(0, 40)}".`
          : `Say which board you mean by giving one of the keys of ${device}: ${keys}.`,
      );
    }
    const decided = { sinceMs: this.#clock.wallMs(), by };
    for (const replaced of standing === "accepted" ? named : [])
      if (replaced !== board && replaced.standing === "accepted")
        await this.#change(replaced, { ...replaced, ...decided, standing: "revoked" });
    return this.#change(board, { ...board, ...decided, standing });
  }

  async addCode(digest: string): Promise<void> {
    if (!/^[0-9a-f]{64}$/.test(digest))
      throw requestError(
        "The digest of an enrolment code must have 64 hexadecimal digits; use `tardi enrol code` to create a code.",
      );
    await this.#store.swap(
      CODES + digest,
      undefined,
      JSON.stringify({ untilMs: this.#clock.wallMs() + CODE_MS }),
    );
  }

  async #entryOf(key: string): Promise<string | undefined> {
    const asked = this.#store.get(BOARDS + key);
    const copied = this.#copy?.get(COPIED + key);
    const late = Promise.withResolvers<string>();
    const useCopy = async (): Promise<string | undefined> => {
      const isRevoked = this.#boards.some((board) => board.key === key && board.standing !== "accepted");
      return isRevoked ? undefined : copied;
    };
    const stop = this.#clock.alarm(STORE_MS, async () => {
      const entry = await useCopy();
      if (entry !== undefined) late.resolve(entry);
    });
    const answered = asked.catch(async (error: unknown) => (await useCopy()) ?? Promise.reject(error));
    return Promise.race([answered, late.promise]).finally(stop);
  }

  async #keepCopy(): Promise<void> {
    const copy = this.#copy;
    if (copy === undefined) return;
    const accepted = this.#boards.filter(({ standing }) => standing === "accepted");
    const wanted = new Map(accepted.map((board) => [COPIED + board.key, JSON.stringify(board)]));
    for await (const [key, text] of entriesOf(copy, below(COPIED))) {
      if (wanted.get(key) !== text) await copy.swap(key, text, wanted.get(key));
      wanted.delete(key);
    }
    for (const [key, text] of wanted) await copy.swap(key, undefined, text);
  }

  /** A code does not take a name from the board that has it. */
  async #redeem(digest: string, { device, key }: Enrolled): Promise<boolean> {
    const stored = await this.#store.get(CODES + digest);
    if (stored === undefined) return false;
    const { untilMs, usedBy = key }: Code = JSON.parse(stored);
    if (usedBy !== key || untilMs < this.#clock.wallMs()) return false;
    const isTaken = (await this.list()).some(
      (board) => board.device === device && board.standing === "accepted",
    );
    return !isTaken && this.#store.swap(CODES + digest, stored, JSON.stringify({ untilMs, usedBy }));
  }

  async #change(was: Enrolled | undefined, is: Enrolled): Promise<Enrolled> {
    const isDone = await this.#store.swap(BOARDS + is.key, JSON.stringify(was), JSON.stringify(is));
    // Where this fails, another change has said it.
    await this.#store.swap(CHANGED, await this.#store.get(CHANGED), String(this.#random.u32()));
    if (!isDone)
      throw requestError(
        `Someone else has just accepted or revoked ${is.device}; check its status and try again.`,
      );
    return is;
  }

  async #pruned<T>(prefix: string, isOver: (entry: T) => boolean): Promise<T[]> {
    const kept: T[] = [];
    for await (const [key, text] of entriesOf(this.#store, below(prefix))) {
      const entry: T = JSON.parse(text);
      if (isOver(entry)) await this.#store.swap(key, text, undefined);
      else kept.push(entry);
    }
    return kept;
  }
}
