/** Faults by which a cluster would lose what it acknowledged, or stand still. */
import type { Mutant } from "../table.ts";

const IDENTITIES = "test/host/cluster/identities.test.ts";
const FULL_DISK = "test/host/cluster/full-disk.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a key that is long to search hides another's violation",
    file: "host/world/linearizability/checker.ts",
    find: "const share = Math.min(turnSteps, Math.ceil((stepsMax - steps) / open.length));",
    replace: "const share = stepsMax;",
    test: "test/host/world/linearizability/checker.test.ts",
  },
  {
    name: "a node that lost its disk votes as the one that it was",
    file: "host/cluster/identities.ts",
    find: "if (known === undefined ? isEmpty && hadLog : known !== identity) return false;",
    replace: "",
    test: IDENTITIES,
  },
  {
    name: "a leader writes down nobody's identity",
    file: "host/cluster/identities.ts",
    find: "if (identity === undefined ||",
    replace: "if (identity !== undefined ||",
    test: IDENTITIES,
  },
  {
    name: "a leader whose disk is full goes on leading",
    file: "host/cluster/driver/driver.ts",
    find: "if (isLeading && !isFit) this.#handOver(nowMs);",
    replace: "",
    test: FULL_DISK,
  },
  {
    name: "a node without room campaigns",
    file: "host/cluster/driver/driver.ts",
    find: "if (isLeading || isFit) this.#node.tick",
    replace: "this.#node.tick",
    test: FULL_DISK,
  },
  {
    name: "a leader that nobody can follow takes nothing more",
    file: "host/cluster/driver/fitness.ts",
    find: "const ASK_ELECTIONS = 2;",
    replace: "const ASK_ELECTIONS = 0;",
    test: FULL_DISK,
  },
  {
    name: "an older change of a small file overtakes a newer one",
    file: "host/io/access-store.ts",
    find: "Promise.allSettled([lastChanges.get(path)])",
    replace: "Promise.resolve()",
    test: "test/host/io/change-order.test.ts",
  },
  {
    name: "a node does not restart when it becomes the first of a site",
    file: "host/server/node/site-change.ts",
    find: "isMember(data) === wasAlone",
    replace: "false",
    test: "test/host/simulation/site.test.ts",
  },
  {
    name: "a new leader's lease time stands still until it has made up for the ticks that it applied late",
    file: "host/cluster/kv-node.ts",
    find: " || logMs > this.#base.logMs + clockMs - this.#base.clockMs",
    replace: "",
    test: "test/installations/regressions.test.ts",
  },
  {
    name: "a restart forgets the last will of a third-party device",
    file: "host/gateway/links/plain/plain-devices.ts",
    find: "this.#host.wasGone?.(id)",
    replace: "void 0",
    test: "test/installations/regressions.test.ts",
  },
  {
    name: "the forecast of a battery asks for history before 1970",
    file: "host/gateway/features/alerts/watches/battery-forecast.ts",
    find: "Math.max(0, toMs - TREND",
    replace: "(toMs - TREND",
    test: "test/installations/regressions.test.ts",
  },
  {
    name: "simulation: a broken check does not fail the run",
    file: "host/simulation/world.ts",
    find: "if (isBroken) cancel",
    replace: "if (false) cancel",
    test: "test/host/simulation/public-api.test.ts",
  },
  {
    name: "simulation: sparse heartbeats stay slow during a fault",
    file: "host/simulation/faults.ts",
    find: "fault.site ?? site.wake()",
    replace: "fault.site",
    test: "test/host/simulation/public-api.test.ts",
  },
  {
    name: "a partitioned node keeps its boards, so a pump stays on",
    file: "host/gateway/storing/send-away.ts",
    find: "nowMs - this.#sinceMs >= CUT_OFF_MS",
    replace: "false",
    test: "test/host/simulation/site.test.ts",
  },
  {
    name: "the last node of a site sends its boards away again and again",
    file: "host/gateway/storing/send-away.ts",
    find: "nowMs < stayUntilMs",
    replace: "false",
    test: "test/host/simulation/site.test.ts",
  },
];
