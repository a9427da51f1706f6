/**
 * A node in a stranger's hands. The shipped replica runs in it, and the stranger rewrites what it sends, with
 * its key and with all that he has seen.
 *
 *   silent         says nothing; or everything to some and nothing to the others; or, as the primary, orders
 *                  empty batches in place of requests
 *   equivocating   as the primary gives each peer another batch, and votes to each for what that one holds
 *   lying          changes fields by a little and signs anew, as ByzzFuzz does (Winter et al., OOPSLA 2023);
 *                  invents requests, certificates, views, ticks, states and answers; repeats old messages
 */

import { concat } from "../../../../protocols/bytes.ts";
import { crc32 } from "../../../../protocols/crc.ts";
import { putU32, putU53, u32At, u53At } from "../../../cluster/bytes.ts";
import { encodeCommand } from "../../../cluster/kv/command.ts";
import { encodeRequest, KIND, RESPONSE_HEAD_BYTES } from "../../../cluster/service/protocol.ts";
import type { PeerTransport } from "../../../cluster/transport/peer-transport.ts";
import type { Signer } from "../../../core/pbft.ts";
import { encodeBundle, encodeTick, NONCE_BYTES, TICK, tickStatement } from "../../../library/pbft/bundle.ts";
import { CHUNK } from "../../../library/pbft/state-transfer.ts";
import type { SeededRandom } from "../../machine/random.ts";
import { batchOf, certificateOf, decode, encode, PBFT, type PbftMessage, partsOf } from "./pbft-messages.ts";

export const BYZANTINE_KINDS = ["lying", "equivocating", "silent"] as const;
export type ByzantineKind = (typeof BYZANTINE_KINDS)[number];
/** No client writes it. */
export const INVENTED_KEY = "invented";

const SEEN_MAX = 64;
/** A lying primary tries a request of its own in every so many slots. */
const INVENTION_SLOTS = 5;
const NOTHING = new Uint8Array(0);
const FAR_MS = 3_600_000;

export class Stranger {
  readonly #kind: ByzantineKind;
  readonly #signer: Signer;
  readonly #random: SeededRandom;
  /** Share of the messages that a liar changes. */
  readonly #rate: number;
  /** Bits by id: those whom he treats differently. */
  readonly #victims: number;
  readonly #censors: boolean;
  /** As a new primary he denies what earlier views have prepared. */
  readonly #usurps: boolean;
  readonly #seen: Uint8Array[] = [];
  /** By "peer view sequence": the batch that a peer was given in place of the true one. */
  readonly #given = new Map<string, Uint8Array>();
  #invented: Uint8Array | undefined;

  constructor(kind: ByzantineKind, signer: Signer, random: SeededRandom) {
    this.#kind = kind;
    this.#signer = signer;
    this.#random = random;
    this.#rate = random.chance(0.5) ? 0.05 : 0.4;
    this.#victims = kind === "silent" && random.chance(0.4) ? -1 : random.u32();
    this.#usurps = kind === "lying" && random.chance(0.3);
    this.#censors = this.#usurps || (kind === "silent" && random.chance(0.3));
  }

  transport(honest: PeerTransport): PeerTransport {
    return {
      ...{
        onMessage: (listener) => honest.onMessage(listener),
        onPeer: (listener) => honest.onPeer(listener),
      },
      ...{ isUp: (peer) => honest.isUp(peer), setGate: (gate) => honest.setGate(gate) },
      ...{
        onReplaced: (listener) => honest.onReplaced(listener),
        setPeers: (peers) => honest.setPeers(peers),
      },
      close: () => honest.close(),
      send: (to, message) => {
        for (const sent of this.rewrite(to, message)) honest.send(to, sent);
        return true;
      },
    };
  }

  /** What a client gets in place of a response. */
  respond(response: Uint8Array): Uint8Array | undefined {
    if (response[4] === KIND.hello) return response;
    if (this.#kind === "silent") return undefined;
    const lie = response.slice();
    // The last byte of a value, or a write's revision.
    const at = response[4] === KIND.command ? RESPONSE_HEAD_BYTES + 8 : lie.length - 1;
    if (at >= RESPONSE_HEAD_BYTES && at < lie.length) lie[at] = (lie[at] as number) ^ 1;
    return lie;
  }

  /** What a peer gets in place of a message. */
  rewrite(to: number, bytes: Uint8Array): Uint8Array[] {
    const random = this.#random;
    const isVictim = (this.#victims & (1 << to)) !== 0;
    if (this.#kind === "silent" && !this.#censors) return isVictim ? [] : [bytes];
    if (u32At(bytes, 0) < PBFT.request) return this.#kind === "lying" ? this.#lieAside(bytes) : [bytes];
    const message = decode(bytes);
    if (this.#kind !== "lying")
      return this.#equivocate(to, message, isVictim).map((sent) => this.#sealed(sent));
    this.#seen[this.#seen.length < SEEN_MAX ? this.#seen.length : random.below(SEEN_MAX)] = bytes.slice();
    if (message.kind === PBFT.newView && message.signer === this.#signer.id && this.#usurps) {
      // All its view changes are his own, and say that nothing was prepared.
      const empty = { kind: PBFT.viewChange, sequence: 0, body: NOTHING, digest: this.#signer.hash([]) };
      const body = concat(partsOf(message.body).map(() => this.#sealed({ ...message, ...empty })));
      return [this.#sealed({ ...message, body, digest: this.#signer.hash([body]) })];
    }
    if (
      this.#usurps &&
      message.view > 0 &&
      (message.kind === PBFT.prePrepare || message.kind === PBFT.commit)
    )
      return this.#equivocate(to, message, true).map((sent) => this.#sealed(sent));
    if (message.kind === PBFT.prePrepare && message.sequence % INVENTION_SLOTS === 0) {
      // The same to all, so that nothing but the client's signature is amiss.
      this.#invented ??= batchOf(this.#invention());
      const proposal = { ...message, body: this.#invented, digest: this.#signer.hash([this.#invented]) };
      return [this.#sealed(proposal), bytes];
    }
    if (!random.chance(message.kind === PBFT.viewChange ? 0.7 : this.#rate)) return [bytes];
    const lies = random.chance(0.6) ? this.#forge(message) : [this.#mutate(message)];
    return [...lies, ...(random.chance(0.5) ? [bytes] : [])];
  }

  #equivocate(to: number, message: PbftMessage, isVictim: boolean): PbftMessage[] {
    const key = `${to} ${message.view} ${message.sequence}`;
    if (message.kind === PBFT.prePrepare) {
      const { body } = message;
      const other = this.#censors || this.#random.chance(0.5) ? NOTHING : concat([body, body]);
      if (!this.#censors && !isVictim && !this.#random.chance(0.2)) return [message];
      this.#given.set(key, other);
      if (this.#given.size > 4 * SEEN_MAX) this.#given.delete(this.#given.keys().next().value as string);
      const proposal = { ...message, body: other, digest: this.#signer.hash([other]) };
      const commit = { ...proposal, kind: PBFT.commit, body: NOTHING };
      // Sometimes the peer gets both.
      return [proposal, commit, ...(!this.#censors && this.#random.chance(0.5) ? [message] : [])];
    }
    const given = this.#given.get(key);
    if (given === undefined || message.kind !== PBFT.commit) return [message];
    return [{ ...message, digest: this.#signer.hash([given]) }];
  }

  #mutate(message: PbftMessage): Uint8Array {
    const random = this.#random;
    const near = (value: number): number => Math.max(0, value + (random.chance(0.5) ? 1 : -1));
    const old = this.#seen[random.below(this.#seen.length)] as Uint8Array;
    const bytes = this.#sealed(message);
    const ways = [
      () => this.#sealed({ ...message, view: near(message.view) }),
      () => this.#sealed({ ...message, sequence: near(message.sequence) }),
      () => this.#sealed({ ...message, sequence: message.sequence + 16 * (1 + random.below(4)) }),
      () => this.#sealed({ ...message, digest: decode(old).digest }),
      () => this.#sealed({ ...message, signer: 1 + random.below(this.#signer.replicas) }),
      () => encode(message, () => random.bytes(64)),
      () => bytes.subarray(0, 1 + random.below(bytes.length)),
      () => bytes.with(random.below(bytes.length), random.below(256)),
      () => old,
    ];
    return (ways[random.below(ways.length)] as () => Uint8Array)();
  }

  /** Lies that are made for the kind of message. */
  #forge(message: PbftMessage): Uint8Array[] {
    const [random, signer] = [this.#random, this.#signer];
    const invented = batchOf(this.#invention());
    const digest = signer.hash([invented]);
    const whole = (changed: Partial<PbftMessage>, body: Uint8Array): Uint8Array =>
      this.#sealed({ ...message, ...changed, body, digest: signer.hash([body]) });
    const inOthersNames = (changed: Partial<PbftMessage>): Uint8Array[] =>
      Array.from({ length: signer.replicas }, (_, at) =>
        this.#sealed({ ...message, ...changed, signer: at + 1 }),
      );
    switch (message.kind) {
      case PBFT.prePrepare:
      case PBFT.batch:
        return [random.chance(0.5) ? whole({}, invented) : this.#sealed({ ...message, body: invented })];
      case PBFT.decided:
        return random.chance(0.5)
          ? inOthersNames({ body: invented, digest })
          : [this.#sealed({ ...message, body: invented })];
      case PBFT.viewChange: {
        const parts = partsOf(message.body).map(decode);
        const sequence =
          parts.findLast(({ kind }) => kind === PBFT.prepared)?.sequence ?? message.sequence + 1;
        const kept = parts.filter(({ kind }) => kind === PBFT.stable).map((part) => encode(part));
        const claim = { ...message, view: message.view - 1, sequence, digest: signer.hash([]) };
        if (random.chance(0.5)) kept.push(certificateOf(PBFT.prepared, claim, signer));
        return [whole({}, concat(kept))];
      }
      case PBFT.checkpoint:
        return [certificateOf(PBFT.stable, { ...message, sequence: 2 * message.sequence }, signer)];
      case PBFT.status:
        return [
          this.#sealed({ ...message, view: message.view + random.below(3), flags: 2 }),
          whole({ kind: PBFT.request }, this.#invention()),
          whole({ kind: PBFT.decided, view: 0, sequence: message.sequence + 1 }, invented),
        ];
      default:
        return inOthersNames(random.chance(0.5) ? { digest } : {});
    }
  }

  /** A write under his own key, or a tick far ahead that he has signed twice. */
  #invention(): Uint8Array {
    const [random, signer] = [this.#random, this.#signer];
    if (random.chance(0.3)) {
      const vote = [signer.id, signer.sign(tickStatement(FAR_MS))] as const;
      return encodeTick(FAR_MS, [vote, vote]);
    }
    const put = encodeCommand(
      { op: "put", key: INVENTED_KEY, value: Uint8Array.of(1) },
      { id: 1 + random.below(8), sequence: 1000, acknowledgedBelow: 0 },
    );
    const requests = [encodeRequest("command", put)];
    return encodeBundle(signer, { nonce: random.bytes(NONCE_BYTES), seen: 0, requests });
  }

  /** Of ticks and of states. */
  #lieAside(bytes: Uint8Array): Uint8Array[] {
    if (bytes[0] === CHUNK) return [falseState(bytes)];
    if (bytes[0] !== TICK) return [bytes];
    const statement = tickStatement(u53At(bytes, 8) + FAR_MS);
    return [concat([statement, this.#signer.sign(statement)])];
  }

  #sealed(message: PbftMessage): Uint8Array {
    return encode(message, (statement) => this.#signer.sign(statement));
  }
}

/** A state of one chunk with another revision, and the checksum that fits. */
function falseState(chunk: Uint8Array): Uint8Array {
  const lie = chunk.slice();
  const state = lie.subarray(72);
  putU53(state, 28, u53At(state, 28) + 1);
  putU32(state, state.length - 4, crc32(state.subarray(0, -4)));
  return lie;
}
