/** The rows of docs/status.md that are about the algorithms of the library. */
import type { Feature } from "./feature.ts";

export const LIBRARY_FEATURES: Readonly<Record<string, readonly Feature[]>> = {
  "Consensus and replication": [
    {
      name: "Raft, for gateways and for boards",
      limits: "A store has at most 16 nodes, and a group of boards has three or five.",
      tests: [
        "host/simulation/workloads/cluster-world.test.ts",
        "firmware/group/group.test.ts",
        "firmware/group/pico.test.ts",
      ],
    },
    {
      name: "Multi-Paxos and Fast Paxos for the store, and single-decree Paxos for boards",
      limits: "Sites that are formed by invitation always use Raft.",
      tests: [
        "firmware/native/synod.test.ts",
        "assembly/paxos/storms.test.ts",
        "host/simulation/workloads/paxos-world.test.ts",
      ],
    },
    {
      name: "PBFT for the store, with view changes and checkpoints",
      limits: "The members are fixed.",
      tests: [
        "assembly/pbft/storms.test.ts",
        "host/simulation/workloads/pbft-world.test.ts",
        "host/library/pbft.test.ts",
      ],
    },
    {
      name: "etcd in place of the built-in store",
      tests: ["conform/coordination.test.ts", "peers/etcd-store.test.ts"],
    },
    {
      name: "Four kinds of consistent hashing, which also assign devices to nodes",
      tests: [
        "assembly/placement.test.ts",
        "firmware/native/placement.test.ts",
        "host/cluster/ownership/ownership-world.test.ts",
      ],
    },
    {
      name: "Gossip with SWIM, Lifeguard and anti-entropy",
      tests: ["assembly/gossip/gossip.test.ts", "host/exports/gossip.test.ts"],
    },
    {
      name: "Leader-follower replication in the library: synchronous, semi-synchronous and asynchronous",
      limits: "The members are fixed, and each holds at most 100,000 keys.",
      tests: [
        "conform/replication.test.ts",
        "host/library/replication/replication.test.ts",
        "host/exports/replication.test.ts",
      ],
    },
    {
      name: "Multi-leader replication and CRDTs, which also merge shadows between nodes",
      tests: [
        "host/exports/replica.test.ts",
        "host/gateway/control/commands/shadow-merge.test.ts",
        "host/library/replication/replication.test.ts",
      ],
    },
    {
      name: "Leaderless quorums with hinted handoff and read repair",
      tests: [
        "conform/replication.test.ts",
        "host/library/replication/replication.test.ts",
        "host/exports/replication.test.ts",
      ],
    },
    {
      name: "Distributed locks with fencing tokens",
      limits: "With Redis, two processes can hold a lock after a clock jump or a failover.",
      tests: ["conform/coordination.test.ts", "peers/locks.test.ts"],
    },
    {
      name: "Sagas, TCC, 2PC, 3PC and an event log in the library",
      limits: "Rollouts and device history do not use the library's saga and event log.",
      tests: [
        "host/transactions/worlds.test.ts",
        "host/transactions/transports.test.ts",
        "host/gateway/services/apply.test.ts",
      ],
    },
    {
      name: "Lamport clocks, vector clocks and dotted version vectors",
      tests: ["assembly/causality.test.ts", "host/exports/clock.test.ts"],
    },
  ],
  "Fault tolerance in the library": [
    {
      name: "Circuit breaker with windows by count or time, detection of slow calls, and adaptive throttling",
      tests: [
        "assembly/breaker.test.ts",
        "firmware/native/decisions.test.ts",
        "assembly/breaker-leaks.test.ts",
        "host/core/policy/circuit-breaker.test.ts",
      ],
    },
    {
      name: "Retry with five kinds of backoff, a budget and `Retry-After`; hedging",
      tests: [
        "assembly/retry.test.ts",
        "firmware/native/decisions.test.ts",
        "host/core/policy/retry.test.ts",
        "host/core/policy/hedge.test.ts",
      ],
    },
    {
      name: "Cooperative, forced and adaptive timeouts",
      tests: [
        "assembly/timer-wheel.test.ts",
        "firmware/native/decisions.test.ts",
        "host/core/policy/timeout.test.ts",
      ],
    },
    {
      name: "Fallback to a value, a function, the last good result or a chain of those",
      tests: ["host/core/policy/fallback.test.ts"],
    },
    {
      name: "Bulkhead with a priority queue, adaptive concurrency and load shedding",
      tests: [
        "assembly/bulkhead.test.ts",
        "firmware/native/decisions.test.ts",
        "assembly/concurrency.test.ts",
        "host/core/policy/bulkhead.test.ts",
      ],
    },
    {
      name: "Six rate-limiting algorithms, and a limit that several programs share",
      tests: [
        "assembly/limiter.test.ts",
        "firmware/native/decisions.test.ts",
        "host/core/policy/rate-limit.test.ts",
        "host/library/fleet-limit/fleet-world.test.ts",
      ],
    },
    {
      name: "Policies that can be combined, and that decide the same on boards and in Node.js",
      tests: [
        "host/core/policy/wrap.test.ts",
        "firmware/native/decisions.test.ts",
        "firmware/app-api/policies-everywhere.test.ts",
        "firmware/app-api/policies.test.ts",
      ],
    },
    {
      name: "One table of error codes, severities and categories for firmware and Node.js",
      tests: [
        "protocols/error-json.test.ts",
        "assembly/error-facts.test.ts",
        "host/gateway/alerts/device-errors.test.ts",
      ],
    },
    {
      name: "Recovery that escalates from retry through fallback and restart to isolation",
      tests: ["assembly/recovery.test.ts", "firmware/system/crash-loop.test.ts"],
    },
  ],
  "Concurrency in the library": [
    {
      name: "Actors with supervision, across threads",
      tests: ["host/library/actors.test.ts", "interleavings/actors.test.ts"],
    },
    {
      name: "Channels and `select`, across threads",
      tests: ["host/library/channels.test.ts", "interleavings/channels.test.ts"],
    },
    {
      name: "Software transactional memory",
      tests: ["host/library/stm.test.ts", "interleavings/stm.test.ts"],
    },
    {
      name: "Fork-join tasks with work stealing",
      tests: ["host/concurrency/tasks.test.ts", "interleavings/tasks.test.ts"],
    },
    {
      name: "Lock-free structures between threads, and between an interrupt and the main loop in C",
      limits:
        "Where a microcontroller lacks the compare-and-swap that a structure needs, interrupts are masked for that step.",
      tests: [
        "interleavings/structures.test.ts",
        "host/concurrency/histories.test.ts",
        "firmware/component/core.test.ts",
      ],
    },
  ],
};
