/** Bugs that are planted in assembly/consensus/paxos, and the search for a storm that shows each. */
import { compileAssembly, HOST_FLAGS } from "../../../scripts/build-wasm.ts";
import { type PlantedBug, planted } from "../../host/simulation/workloads/planted-hunt.ts";
import { storm } from "./storm.ts";

const bug = (name: string, file: string, from: string, to: string): PlantedBug => ({
  name,
  edits: [{ file: `assembly/consensus/paxos/${file}.ts`, from, to }],
});

export const PLANTED_PAXOS: Readonly<Record<"paxos" | "fast-paxos", readonly PlantedBug[]>> = {
  paxos: [
    bug(
      "a promise leaves before it is durable",
      "message",
      "kind == PREPARE || kind == PROMISE ||",
      "kind == PREPARE ||",
    ),
    bug("a vote leaves before it is durable", "message", " || kind == VOTED ? gated", " ? gated"),
    bug("a promise is forgotten at a restart", "index", "node.ballot = <u64>ballot;", ""),
    bug("half of the voters are a majority", "members", "* 2 > popcnt(voters)", "* 2 >= popcnt(voters)"),
    bug(
      "a learner's vote counts",
      "members",
      "if (load<u32>(config + 8 * place, 12) == VOTER) voters",
      "voters",
    ),
    bug(
      "the first value that is reported is proposed, not the highest ballot's",
      "election",
      "vote.ballot > candidate.ballot ||",
      "candidate.tag == 0 ||",
    ),
    bug("a report counts before all of it has come", "election", "message.slot > message.context", "true"),
    bug("two proposers have one ballot", "election", " + <u64>placeOf(node.id)", ""),
    bug(
      "an accept of a higher ballot does not raise the promise",
      "step",
      "  if (message.ballot > node.ballot) yieldTo(message);",
      "  if (message.ballot > node.ballot && kind == ACCEPT) {\n    const promised = node.ballot;\n    node.ballot = message.ballot;\n    onAccept(message);\n    node.ballot = promised;\n  } else if (message.ballot > node.ballot) yieldTo(message);",
    ),
    bug(
      "a follower takes its vote of an earlier ballot for what the leader has committed",
      "learner",
      "if (voteAt(slot).ballot == message.ballot) voteAt",
      "if (voteAt(slot).tag != 0) voteAt",
    ),
    bug(
      "votes behind a change of the members are not void",
      "learner",
      "  slotsCut(node.commit);\n  membersSet",
      "  membersSet",
    ),
    bug(
      "nodes of different epochs vote together",
      "step",
      "message.epoch == node.epoch) onThisEpoch",
      "true) onThisEpoch",
    ),
    bug("a read asks nobody", "reads", " || !isMajority(answered) || node", " || node"),
    bug(
      "a late answer to an earlier read confirms a later one (etcd #20418)",
      "reads",
      "message.context != context || ",
      "",
    ),
  ],
  "fast-paxos": [
    bug(
      "a majority chooses in a fast round",
      "learner",
      "message.other != 0 ? isFastQuorum(cell.voters) : isMajority(cell.voters)",
      "isMajority(cell.voters)",
    ),
    bug(
      "a fast quorum is rounded down",
      "members",
      "* 4 >= popcnt(voters) * 3",
      ">= (popcnt(voters) * 3) / 4",
    ),
    bug(
      "an acceptor votes twice in a fast round",
      "acceptor",
      "cell.ballot >= node.ballot",
      "cell.ballot > node.ballot",
    ),
    bug(
      "votes for different values are counted together",
      "learner",
      "      isCollision = true;\n      continue;",
      "",
    ),
    bug("an early vote counts for another value", "early", " && early.tag == vote.tag", ""),
    bug(
      "a collision is recovered with the first value that is reported",
      "election",
      "else candidate.count -= 1;",
      "",
    ),
    bug(
      "a collision is recovered with the last value that is reported",
      "election",
      " && candidate.count == 0",
      "",
    ),
    bug(
      "the leader's word decides a follower's fast vote",
      "learner",
      "message.other == 0 ? message.commit : min(message.commit, message.other - 1)",
      "message.commit",
    ),
    bug(
      "a fast round begins in slots that are classic",
      "leader",
      "node.fastFrom = node.last + 1;",
      "node.fastFrom = 1;",
    ),
    bug("a new ballot is fast before its leader says so", "acceptor", "  node.fastFrom = 0;\n", ""),
    bug(
      "a fast round that lacks its quorum is never given up",
      "leader",
      "!= 0) return prepare();",
      "!= 0) return heartbeat();",
    ),
    bug(
      "a read looks at what is committed, not at what is voted for",
      "reads",
      "answer.other = node.last;",
      "answer.other = node.commit;",
    ),
  ],
};

/** How a storm showed it; undefined where none did. */
export async function huntPaxos(
  one: PlantedBug,
  isFast: boolean,
  seedsMax: number,
): Promise<string | undefined> {
  const flags = HOST_FLAGS.map((flag) => (flag.startsWith("-O") ? "-O0" : flag));
  const module = new WebAssembly.Module(
    await compileAssembly(["assembly/consensus/paxos/index.ts"], flags, planted(one)),
  );
  for (let seed = 1; seed <= seedsMax; seed += 1) {
    try {
      storm(seed, { isFast, module });
    } catch (error) {
      return `seed ${seed}: ${(error as Error).message.split("\n")[0]}`;
    }
  }
  return undefined;
}
