/**
 * Which node has an id. A node whose disk was replaced comes back under its id with an empty folder: it has
 * forgotten its votes and the entries that it acknowledged, and by its vote a majority could go on without
 * what another majority took. So each node has an identity beside its id, drawn when its Raft log was made
 * and lost with it. The store has the identity of each member; a node refuses peers that have another, and a
 * node that is refused, or finds another identity under its id, stops.
 *
 *   $identities/<id>   identity, in decimal digits
 *
 * The leader writes what is missing, as soon as it meets a node and before it counts what that says. So the
 * store has the identity of whoever helped to commit what came later.
 *
 * Folders of version 0.1.0 have an identity, too, which nobody has written down yet. Until a leader of this
 * version has, a member with an empty log is refused by nodes whose own folders are that old: it must have
 * had one. A voter that was never started before the others were updated is refused with it; the same advice
 * helps. What remains:
 *
 *   - a wiped node passes with a node that was killed within a second or so of learning its identity, before
 *     the state had it on the disk;
 *   - a folder that was put back from an older copy has the identity of then.
 */
import { TardigradeError } from "../../protocols/error.ts";
import type { RaftMember } from "../core/raft.ts";
import type { StateStore } from "../store/state-store.ts";
import type { KvMachine } from "./kv/machine.ts";
import type { RaftLog } from "./raft-log/raft-log.ts";
import type { Introduction } from "./transport/peer-transport.ts";

const IDENTITIES = "$identities/";
/** In the state store, beside the machine: the folder was made by a version that knows identities. */
const MADE_WITH = "raft/identity";

const utf8 = new TextEncoder();
const text = new TextDecoder();

export interface IdentityParts {
  readonly id: number;
  readonly log: Pick<RaftLog, "identity">;
  readonly store: StateStore;
  readonly machine: Pick<KvMachine, "get" | "revision">;
  members(): readonly RaftMember[];
  /** Writes a key that is not there yet. */
  create(key: string, value: Uint8Array): Promise<unknown>;
}

/**
 * Marks the folder of a node that begins, durably, before it takes its first entry: one without the mark is
 * of version 0.1.0. Rejects as the store does.
 */
export async function markFolder(log: Pick<RaftLog, "isEmpty">, store: StateStore): Promise<void> {
  if (!log.isEmpty || store.get(MADE_WITH) !== undefined) return;
  await store.transaction((transaction) => transaction.put(MADE_WITH, new Uint8Array([1])));
  await store.flush();
}

export class Identities {
  readonly #parts: IdentityParts;
  readonly #isOldFolder: boolean;
  /** Of nodes that introduced themselves to this process, and its own. */
  readonly #met = new Map<number, number>();
  readonly #onTheWay = new Set<number>();

  /** Throws NODE_REPLACED when the store knows another node under this id. */
  constructor(parts: IdentityParts) {
    const { id, log, store } = parts;
    this.#parts = parts;
    this.mustBeOwn();
    if (log.identity !== 0) this.#met.set(id, log.identity);
    this.#isOldFolder = store.get(MADE_WITH) === undefined;
  }

  /** Whether a peer is the node that has its id. */
  admits(peer: number, { identity, isEmpty }: Introduction): boolean {
    const isVoter = this.#parts.members().some(({ id, role }) => id === peer && role !== "learner");
    const known = this.#known(peer) ?? (isVoter ? this.#met.get(peer) : undefined);
    const hadLog = isVoter && this.#isOldFolder && this.#parts.machine.revision > 0;
    if (known === undefined ? isEmpty && hadLog : known !== identity) return false;
    this.#met.set(peer, identity);
    return true;
  }

  /** For a leader: writes the identities of members that the store lacks. What fails is due again. */
  write(): void {
    for (const { id } of this.#parts.members()) {
      const identity = this.#met.get(id);
      if (identity === undefined || this.#onTheWay.has(id) || this.#known(id) !== undefined) continue;
      this.#onTheWay.add(id);
      const done = (): unknown => this.#onTheWay.delete(id);
      this.#parts.create(`${IDENTITIES}${id}`, utf8.encode(String(identity))).then(done, done);
    }
  }

  /** Throws as the constructor. */
  mustBeOwn(): void {
    const { id, log } = this.#parts;
    const known = this.#known(id);
    if (known !== undefined && log.identity !== 0 && known !== log.identity) throw replaced(id);
  }

  #known(id: number): number | undefined {
    const item = this.#parts.machine.get(`${IDENTITIES}${id}`);
    return item === undefined ? undefined : Number(text.decode(item.value));
  }
}

export function replaced(id: number): TardigradeError {
  return new TardigradeError(
    "NODE_REPLACED",
    `The cluster remembers a different disk for node ${id}. This node has lost the disk with its votes and its log, so it must not vote under that id. Remove it (tardi cluster remove ${id}), and add it again under a new id with an empty folder.`,
    { context: { component: "raft", node: id } },
  );
}
