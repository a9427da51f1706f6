/**
 * Bugs that the gossiping worlds must find. A number names the issue in which another project had the same.
 */
import { compileAssembly, HOST_FLAGS } from "../../../scripts/build-wasm.ts";
import { type PlantedBug, planted } from "../../host/simulation/workloads/planted-hunt.ts";
import { run } from "./gossip.ts";

const inFile =
  (file: string) =>
  (name: string, from: string, to = ""): PlantedBug => ({
    name,
    edits: [{ file: `assembly/gossip/${file}.ts`, from, to }],
  });
const [wire, view, detector] = [inFile("wire"), inFile("view"), inFile("detector")];
const [machine, spreading] = [inFile("machine"), inFile("spreading")];

export const PLANTED_GOSSIP: readonly PlantedBug[] = [
  view(
    "localghost/membership #36: a suspect objects without a higher incarnation",
    "versionOf(record) + 1",
    "versionOf(record)",
  ),
  view(
    "habitat #5581, SWIM 4.2: who was confirmed dead can never come back",
    "if (order > 0) {",
    "if (order > 0 && known.state != DEAD) {",
  ),
  view(
    "al8n/memberlist #197: a later death leaves the dead one's incarnation as it was",
    "if (order > 0) {",
    "if (order > 0 && !(known.state == DEAD && stateOf(record) == DEAD)) {",
  ),
  wire(
    "ringpop-node #15: a death does not override the same incarnation",
    "return <i32>stateOf(record) - <i32>stateOf(other);",
    "return stateOf(record) == DEAD ? -1 : <i32>stateOf(record) - <i32>stateOf(other);",
  ),
  view(
    "memberlist #311: after a restart the incarnation stays below the earlier life's",
    "compare(record, own) <= 0 ||",
    "compare(record, own) <= 0 || versionOf(record) > versionOf(own) ||",
  ),
  view(
    "old news of life overrides a death",
    "if (order > 0) {",
    "if (order > 0 || (order < 0 && stateOf(record) == ALIVE)) {",
  ),
  wire("facts of one moment have no order", "  return compareValues(record, other);", "  return 0;"),
  view(
    "the other side's dead are believed after a partition",
    "isRepair && stateOf(record) == DEAD",
    "false",
  ),
  view("a suspicion that nobody confirms is short", "|| expected == 0", "|| expected >= 0"),
  view("confirmations do not shorten a suspicion", "max<u32>(1, entry.accusers)", "1"),
  view("a record's age is lost on the way", "this.nowMs - <i64>note * 1000", "this.nowMs"),
  detector("nobody pings for another", "asked < HELPERS", "asked < 0"),
  detector(
    "a helper passes the ack on under its own number",
    "ACK, relay.askerSequence);\n      add",
    "ACK, sequence);\n      add",
  ),
  detector("local health never recovers", "this.view.addStrain(-1);"),
  detector("failed probes do not count against oneself", "this.nacksMissing > 0 ? 2 : 1", "0"),
  machine(
    "a newcomer answers pings for the one that had its address",
    " && load<u32>(INPUT, 5) == view.self.keyHash",
  ),
  machine("nobody asks the dead, and a partition never heals", "this.compareWith(anyOther(view, false));"),
  machine("rumours alone, without anti-entropy", "this.compareWith(anyOther(view, true));"),
  spreading(
    "a rumour never ends",
    "if (entry.told < limit) continue;",
    "entry.told = 0;\n    if (limit > 0) continue;",
  ),
  spreading("who was cut off comes back with news of everybody's death", "view.live == 1 &&", "false &&"),
];

/** The first seed that shows it, and how. */
export async function huntInGossip(bug: PlantedBug, seedsMax: number): Promise<string | undefined> {
  const flags = HOST_FLAGS.map((flag) => (flag.startsWith("-O") ? "-O0" : flag));
  const compiled = new WebAssembly.Module(
    await compileAssembly(["assembly/gossip/index.ts"], flags, planted(bug)),
  );
  for (let seed = 1; seed <= seedsMax; seed += 1) {
    const { violation } = run(seed, compiled);
    if (violation !== undefined) return `seed ${seed}: ${violation}`;
  }
  return undefined;
}
