/**
 * Bugs as people have made them in PBFT and its kin; where one is published, its name says where. Storms must
 * find those in the machine, worlds those around it: `npm run planted -- pbft`.
 */
import type { PlantedBug } from "../../host/simulation/workloads/planted-hunt.ts";

const inFolder =
  (folder: string) =>
  (name: string, file: string, from: string, to: string): PlantedBug => ({
    name,
    edits: [{ file: `${folder}/${file}.ts`, from, to }],
  });
const machine = inFolder("assembly/consensus/pbft");
const host = inFolder("host/library/pbft");

export const PLANTED_PBFT: readonly PlantedBug[] = [
  machine(
    "a certificate counts one signer several times (Besu #1736)",
    "message",
    "return popcnt(signers) == node.quorum;",
    "return signers != 0;",
  ),
  machine(
    "a backup does not hold the new primary to what was prepared (FISCO BCOS #5168, FIB-124)",
    "ordering",
    "return choice == 0 ? message.length == 0 : isSame(messageAt(choice).digest, message.digest);",
    "return batchIsValid(message.body, message.length);",
  ),
  machine(
    "a view change drops what was prepared (raijin #8)",
    "view-change",
    "if (slotOf(sequence).prepared.kind != 0) append",
    "if (slotOf(sequence).decided.kind != 0) append",
  ),
  machine(
    "a replica votes for both batches of a primary (Twins: double voting)",
    "ordering",
    "if (isOfThisView(slot.accepted)) return isSame(slot.accepted.digest, message.digest);",
    "if (isOfThisView(slot.accepted) && isSame(slot.accepted.digest, message.digest)) return true;",
  ),
  machine(
    "a restart forgets what was prepared (Twins: lost locks)",
    "index",
    "write(slot.prepared.at, record, record.body);",
    "continue;",
  ),
  machine(
    "f + 1 are a quorum",
    "index",
    "node.quorum = 2 * node.faulty + 1;",
    "node.quorum = node.faulty + 1;",
  ),
  machine("a vote leaves before it is on the disk", "message", " || !isDurable(load<u32>(at, 4))", ""),
  machine(
    "what is prepared counts as decided",
    "ordering",
    "if (count(slot, COMMITS, prepared) >= node.quorum) copyHeader",
    "copyHeader",
  ),
  machine(
    "the new view takes the oldest certificate",
    "new-view",
    "messageAt(at).view > messageAt(best).view",
    "messageAt(at).view < messageAt(best).view",
  ),
  machine(
    "a new view counts one replica's view change several times",
    "new-view",
    "return popcnt(senders) >= node.quorum;",
    "return senders != 0;",
  ),
  machine(
    "a batch is not held to its digest",
    "ordering",
    "!hasItsDigest(message) || !mayBeProposed",
    "!mayBeProposed",
  ),
  machine(
    "backups do not check who asked",
    "ordering",
    "return batchIsValid(message.body, message.length);",
    "return true;",
  ),
  machine(
    "a message may name another sender",
    "index",
    "  if (message.signer != from) return false;",
    "  if (!isReplica(message.signer)) return false;",
  ),
  machine(
    "one replica's word decides",
    "ordering",
    "CLAIMS, message) <= node.faulty",
    "CLAIMS, message) < node.faulty",
  ),
  machine(
    "a primary that sends heartbeats is never suspected",
    "status",
    "  if (waitedUs() > timeoutUs) return true;\n",
    "",
  ),
  host(
    "a client believes the first answer",
    "quorum-requests",
    "KIND.status ? 1 : this.#needed",
    "KIND.status ? 1 : 1",
  ),
  host(
    "a watch believes one node",
    "quorum-watch",
    "isSame(a, b)).length >= this.#options.needed",
    "isSame(a, b)).length >= 1",
  ),
  host(
    "a peer's state is not held to the checkpoint",
    "checkpoints",
    "byte === checkpoint.digest[at]",
    "byte === checkpoint.digest[at] || true",
  ),
  host(
    "one replica may sign a tick twice",
    "bundle",
    "return signers.size === needed;",
    "return signers.size > 0;",
  ),
];
