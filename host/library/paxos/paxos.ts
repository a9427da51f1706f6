/** Multi-Paxos and Fast Paxos under the driver. */

import type {
  Consensus,
  ConsensusParts,
  MessageKind,
  OpenConsensus,
} from "../../cluster/driver/consensus.ts";
import { chunksOf, Journal } from "../../cluster/driver/journal.ts";
import { stateLost } from "../../cluster/driver/raft-start.ts";
import { Paxos, type PaxosOptions, proposerOf } from "../../core/paxos.ts";

/** A message's first byte (assembly/consensus/paxos/message.ts). */
const VOTED = 37;
const HEARTBEAT_ANSWER = 39;
const READ = 44;
const CAMPAIGN = 46;
const KINDS = new Map<number | undefined, MessageKind>([
  [VOTED, "answer"],
  [HEARTBEAT_ANSWER, "answer"],
  [READ, "read"],
  [CAMPAIGN, "campaign"],
]);

export function paxosProtocol(variant: Pick<PaxosOptions, "isFast" | "module">): OpenConsensus {
  return (parts) => {
    const node = restored(parts, variant);
    const journal = new Journal(parts.log, node);
    const install: Consensus["install"] = (mark) => {
      node.rebase(mark);
      journal.rebased(mark.index);
    };
    return {
      node,
      begin: (nowMs, random) => node.begin(nowMs, random.u32(), random.u32()),
      get takesProposals() {
        return node.takesProposals;
      },
      // Its own tag tells a proposer what became of a value, as long as a leader fills the slots.
      get proposalEpoch() {
        return node.epoch * 2 ** 32 + node.leader;
      },
      kindOf: (message) => KINDS.get(message[0]) ?? "other",
      // The leader must hear of a collision at once; the others may learn later.
      canWait: (to, message) => message[0] === VOTED && to !== node.leader && to !== proposerOf(message),
      get peersLearnAlone() {
        return node.isInFastRound;
      },
      get isIdle() {
        return journal.isIdle;
      },
      feed: () => journal.feed(),
      durable: (token) => journal.durable(token),
      compact: (index) => install(node.markAt(index)),
      install,
    };
  };
}

function restored(
  { log, machine, members, options }: ConsensusParts,
  variant: Pick<PaxosOptions, "isFast" | "module">,
): Paxos {
  const node = new Paxos({ ...options, ...variant });
  const { appliedIndex, appliedTerm } = machine;
  try {
    node.restore({ ballot: log.recovered.term, chunks: chunksOf(log) }, members);
    // The crash may have come between the state's snapshot and the journal's record of it.
    const mark = machine.restored();
    if (mark !== undefined) node.rebase(mark);
    node.restoreApplied(appliedIndex);
  } catch {
    throw stateLost(`the state stands at entry ${appliedIndex}, to which the journal does not lead`);
  }
  if (node.termAt(appliedIndex) === appliedTerm) return node;
  throw stateLost(`the journal has another entry ${appliedIndex} than the state`);
}
