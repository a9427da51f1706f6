/**
 * How a node learns that it has been removed, and how the others let it hand over first.
 *
 * ```
 *   tardi cluster remove   no vote ──► leaving/<name> ─────────────────────────► no member
 *   the removed node                   learns ──► sheds devices, hands over ──► reports, stops
 * ```
 * A node that was offline or partitioned is refused by the store when it comes back. So a node whose store
 * does not answer asks the other nodes directly, with one line of JSON each way:
 *
 *   {"hasHandedOver":false}   ──►   {"isRemoved":true}
 */
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { parseAddress } from "../../cluster/address.ts";
import { follow } from "../../cluster/coordination/followed.ts";
import { lineOf } from "../../cluster/members/greeting.ts";
import {
  endLeaving,
  findLeaving,
  isRemoved,
  LEAVING,
  type LeavingMember,
  leavingOf,
} from "../../cluster/members/leaving.ts";
import type { Member } from "../../cluster/members/member.ts";
import { readRemoval, writeRemoval } from "../../config/membership-file.ts";
import { untilBeatMs } from "../../io/beat.ts";
import type { ByteStream, Dispose } from "../../io/seams.ts";
import { type MemberPort, REMOVAL_PROTOCOL } from "../../io/tls/member-port.ts";
import type { NodeParts } from "./node-parts.ts";
import { forgetMember } from "./remove-node.ts";
import type { Handover } from "./site-access.ts";

const LOOK_MS = 2_000;
const ANSWER_MS = 2_000;
const utf8 = new TextEncoder();

type Parts = Pick<NodeParts, "coordination" | "clock" | "logger" | "own" | "others">;

export class Removal {
  /** Resolves when this node knows that it has been removed. */
  readonly learnt: Promise<void>;
  readonly #data: string;
  readonly #port: MemberPort;
  readonly #parts: Parts;
  readonly #learn: () => void;
  readonly #listeners = new Set<() => void>();
  readonly #stopFollowing: Dispose;
  #stopLooking: Dispose = () => undefined;
  #leaving: readonly LeavingMember[] = [];
  #state: "member" | "removed" | "handed over" = "member";
  #isClosed = false;

  constructor(data: string, port: MemberPort, parts: Parts) {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.learnt = promise;
    this.#learn = resolve;
    this.#data = data;
    this.#port = port;
    this.#parts = parts;
    port.isLeaving = (key) => this.#waitedFor().some(({ fingerprint }) => fingerprint === key);
    port.onGuest(REMOVAL_PROTOCOL, (stream, { fingerprint }) => void this.#answer(stream, fingerprint));
    this.#stopFollowing = follow(parts, LEAVING, (entries) => {
      this.#leaving = entries.map(leavingOf);
      port.review();
      this.membersChanged();
    });
    if (readRemoval(data) !== undefined) this.#removed();
    // At once, since the store takes seconds to fail: a removed node should not begin to serve.
    else void this.#askOthers().then((isOut) => isOut && this.#removed());
    this.#stopLooking = parts.clock.alarm(LOOK_MS, () => void this.#look(), { background: true });
  }

  get isRemoved(): boolean {
    return this.#state !== "member";
  }

  get handover(): Handover {
    return {
      isRemoved: () => this.isRemoved,
      partners: () =>
        this.isRemoved ? this.#parts.others().filter((one) => !one.isWitness) : this.#waitedFor(),
      onChange: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    };
  }

  /** The other nodes that may still hand over. A new member with the same name or address ends that. */
  #waitedFor(): readonly Member[] {
    const { own, others } = this.#parts;
    const members = [own(), ...others()];
    return this.#leaving.filter(
      ({ gateway, address }) => !members.some((one) => one.gateway === gateway || one.address === address),
    );
  }

  membersChanged(): void {
    for (const listener of this.#listeners) listener();
  }

  /** Notes in the data folder how much only this node has. With 0, close() tells the others. */
  async record(uncopiedBytes: number): Promise<void> {
    if (uncopiedBytes === 0) this.#state = "handed over";
    await writeRemoval(this.#data, { uncopiedBytes });
  }

  /** To be called after the gateway has closed: the report ends this node's access to the store. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopLooking();
    this.#stopFollowing();
    if (this.#state === "handed over") await this.#askOthers();
  }

  #removed(): void {
    if (this.isRemoved || this.#isClosed) return;
    this.#state = "removed";
    this.#parts.logger.warn("this node has been removed from its site; it hands over its readings and stops");
    this.membersChanged();
    this.#learn();
  }

  async #look(): Promise<void> {
    const { coordination, clock, own } = this.#parts;
    const byStore = await this.#inTime(isRemoved(coordination, own().fingerprint));
    if (this.#isClosed || this.isRemoved) return;
    if (byStore ?? (await this.#askOthers())) return this.#removed();
    for (const { gateway, untilMs } of this.#leaving)
      if (untilMs < clock.wallMs()) await endLeaving(coordination, gateway).catch(ignoring(OUTAGES));
    if (!this.#isClosed)
      this.#stopLooking = clock.alarm(untilBeatMs(clock, LOOK_MS), () => void this.#look(), {
        background: true,
      });
  }

  /** Whether any other node says that this one has been removed. Never rejects. */
  async #askOthers(): Promise<boolean> {
    const { clock, others } = this.#parts;
    const question = JSON.stringify({ hasHandedOver: this.#state === "handed over" });
    const ask = async ({ address }: Member): Promise<boolean> => {
      const stream = await this.#port.network(REMOVAL_PROTOCOL).connect(parseAddress(address));
      try {
        stream.write(utf8.encode(`${question}\n`));
        return JSON.parse(await lineOf(stream, clock)).isRemoved === true;
      } finally {
        stream.close();
      }
    };
    return (await Promise.all(others().map((member) => this.#inTime(ask(member))))).includes(true);
  }

  /** A node that cannot read the store gives no answer, because its own list of members may be old. */
  async #answer(stream: ByteStream, fingerprint: string): Promise<void> {
    const { coordination, clock, logger } = this.#parts;
    try {
      const { hasHandedOver } = JSON.parse(await lineOf(stream, clock));
      const left = hasHandedOver === true ? await findLeaving(coordination, fingerprint) : undefined;
      if (left !== undefined) {
        await forgetMember(coordination, left);
        await endLeaving(coordination, left.gateway);
        logger.info("a removed node has handed over all of its readings", { gateway: left.gateway });
      }
      stream.write(
        utf8.encode(`${JSON.stringify({ isRemoved: await isRemoved(coordination, fingerprint) })}\n`),
      );
    } catch {
      // The node asks again.
    } finally {
      stream.close();
    }
  }

  /** Resolves with undefined if the answer fails or takes longer than ANSWER_MS. */
  #inTime(answer: Promise<boolean>): Promise<boolean | undefined> {
    return new Promise((resolve) => {
      const forget = this.#parts.clock.alarm(ANSWER_MS, () => resolve(undefined));
      answer.then(resolve, () => resolve(undefined)).finally(forget);
    });
  }
}
