/** Who is who in a world that runs PBFT: the keys, and which f nodes are in strangers' hands. */
import type { KvEvent } from "../../../cluster/kv/events.ts";
import type { OpenReplica } from "../../../cluster/replica.ts";
import { CLIENT, type Signer, weakQuorum } from "../../../core/pbft.ts";
import { pbftReplica } from "../../../library/pbft/replica.ts";
import type { SeededRandom } from "../../machine/random.ts";
import { BYZANTINE_KINDS, type ByzantineKind, INVENTED_KEY, Stranger } from "./byzantine.ts";
import { simulatedSigner } from "./signers.ts";

export interface PbftWorldOptions {
  /** The seed draws without. */
  readonly byzantine: ByzantineKind | "none" | undefined;
}

export interface PbftCast {
  readonly client: Signer;
  /** Slots between the water marks. */
  readonly window: number;
  node(id: number): { readonly replica: OpenReplica; readonly stranger: Stranger | undefined };
  /** Validity: a text when the store did what no client asked. */
  judge(changes: readonly KvEvent[]): string | undefined;
}

/** Small, so that checkpoints and transfers of the state are frequent. */
const SIZES = { period: 8, batchBytes: 1 << 14 } as const;

export function pbftCast({ byzantine }: PbftWorldOptions, replicas: number, random: SeededRandom): PbftCast {
  const drawn = BYZANTINE_KINDS[random.below(BYZANTINE_KINDS.length)] as ByzantineKind;
  const kind = byzantine ?? drawn;
  // The first primary is where it hurts.
  const first = random.chance(0.5) ? 0 : random.below(replicas);
  const isHostile = (id: number): boolean =>
    (id - 1 - first + replicas) % replicas < weakQuorum({ replicas }) - 1;
  return {
    client: simulatedSigner(CLIENT, replicas),
    window: 2 * SIZES.period,
    node: (id) => {
      const signer = simulatedSigner(id, replicas);
      return {
        replica: pbftReplica({ ...SIZES, signer }),
        stranger:
          kind !== "none" && isHostile(id) ? new Stranger(kind, signer, random.fork(`${id}`)) : undefined,
      };
    },
    judge: (changes) =>
      changes.some(({ key }) => key === INVENTED_KEY)
        ? "validity: a write that no client asked was done"
        : undefined,
  };
}
