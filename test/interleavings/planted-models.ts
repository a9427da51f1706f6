/** Ten bugs for each concurrency model, and the tests that have to find them: `npm run planted -- models`. */
export interface PlantedFile {
  readonly file: string;
  readonly tests: string;
  readonly bugs: readonly (readonly [name: string, from: string, to: string])[];
}

export const PLANTED_MODELS: readonly PlantedFile[] = [
  {
    file: "assembly/lockfree/stm.ts",
    tests: "test/interleavings/stm.test.ts",
    bugs: [
      [
        "a read does not look whether its snapshot holds",
        "if (atomic.load<u64>(at, STATE) != <u64>(<i64>snapshot)) return NaN;",
        "",
      ],
      ["a late helper writes all the same", "if (atomic.load<u64>(at, STATE) != state) return;", ""],
      ["halves do not count their changes", "((old >> 32) + 1)", "(old >> 32)"],
      ["a commit wakes nobody", "eventSignal(at + COMMITS);", ""],
      [
        "two threads take one log",
        "atomic.cmpxchg<u32>(logAt(at, log), 0, thread)",
        "atomic.load<u32>(logAt(at, log))",
      ],
      ["a dead thread's log is freed before it is applied", "  stmSnapshot(at);", ""],
    ],
  },
  {
    file: "host/library/stm/engine.ts",
    tests: "test/interleavings/stm.test.ts",
    bugs: [["reads are not validated", "return isSame;", "return true;"]],
  },
  {
    file: "host/library/stm/engine.ts",
    tests: "test/host/library/stm.test.ts",
    bugs: [
      ["orElse keeps what a branch overwrote", "this.#writes.values.set(before);", ""],
      ["a conflict can be caught", "this.#unwinding === undefined && this.#commit()", "this.#commit()"],
      ["nobody holds back for a turn", "this.#ticket === undefined && raw.stmIsReserved(at)", "false"],
    ],
  },
  {
    file: "host/library/channels/shared-queues.ts",
    tests: "test/interleavings/channels.test.ts",
    bugs: [
      ["a matched select stays in its other queues", "this.#dequeue(first);", "this.#dequeue(node);"],
      ["a wait that was given up stays queued", "if (chosen === 0) this.#dequeue(wait);", ""],
      ["close forgets the senders", "[at + RECEIVERS, at + SENDERS]", "[at + RECEIVERS]"],
      ["a waiting sender's value is lost", "if (offered !== undefined) this.#append(place, offered);", ""],
      ["the newest waiter goes first", "read(queue + NEXT)", "read(queue + PREVIOUS)"],
      ["a node keeps its last user's match", "cells.write(first + CHOSEN, 0);", ""],
      ["a dead thread goes on waiting", "=== thread) this.leave(node)", "=== -thread) this.leave(node)"],
    ],
  },
  {
    file: "host/library/channels/choice.ts",
    tests: "test/host/library/channels.test.ts",
    bugs: [
      ["a local and a shared case both go ahead", "return match === undefined;", "return true;"],
      ["shared cases are preferred", "offer.index < index", "true"],
    ],
  },
  {
    file: "host/library/channels/select.ts",
    tests: "test/host/library/channels.test.ts",
    bugs: [["select does not shuffle", "seedWord() %", "0 %"]],
  },
  {
    file: "assembly/lockfree/scheduler.ts",
    tests: "test/interleavings/tasks.test.ts",
    bugs: [
      [
        "a task that was given back is run too",
        "atomic.cmpxchg<u32>(slotAt(at, slot), QUEUED, RUNNING + thread) == QUEUED",
        "atomic.xchg<u32>(slotAt(at, slot), RUNNING + thread) != FREE",
      ],
      [
        "news comes before the result",
        "atomic.store<u32>(slotAt(at, slot), DONE);\n  announce(at, slot);",
        "announce(at, slot);\n  atomic.store<u32>(slotAt(at, slot), DONE);",
      ],
      ["news overwrites news", "atomic.or<u32>", "atomic.store<u32>"],
      ["a task in a dead thread's hand is forgotten", "if (!dequeHas(", "if (false && !dequeHas("],
      ["a result that was not announced is forgotten", "state != FREE && state < RUNNING", "false"],
      ["a dead thread's deque stays broken", "dequeRecover(dequeAt(at, dead, priority));", "{}"],
      ["a submit wakes nobody", "giveBack(at, slot);\n  eventSignal(at + WORKERS);", "giveBack(at, slot);"],
    ],
  },
  {
    file: "host/concurrency/tasks/submitter.ts",
    tests: "test/host/concurrency/tasks.test.ts",
    bugs: [["any task runs again", "job.options.idempotent && job.crashes", "job.crashes"]],
  },
  {
    file: "host/concurrency/tasks/runner.ts",
    tests: "test/host/concurrency/tasks.test.ts",
    bugs: [["a cancelled task begins", "if (task.isCancelled) return this.#succeed(task, undefined);", ""]],
  },
  {
    file: "host/concurrency/tasks/slots.ts",
    tests: "test/host/concurrency/tasks.test.ts",
    bugs: [["NaN travels as JSON", "Number.isFinite(value) && !Object.is(value, -0)", "true"]],
  },
  {
    file: "host/library/actors/link.ts",
    tests: "test/interleavings/actors.test.ts",
    bugs: [
      ["calls outlive their wire", "reply?.reject(this.#broken);", "{}"],
      ["guests outlive their wire", "await this.#guests.stop(this.#broken);", ""],
      ["a death is not told", "address?.[DEATH].announce(error);", ""],
    ],
  },
  {
    file: "host/library/actors/cell.ts",
    tests: "test/interleavings/actors.test.ts",
    bugs: [
      ["two messages are handled at once", " && life.busy === undefined", ""],
      ["a stop does not reach the other end", "context.onStop(() => there.stop());", ""],
    ],
  },
  {
    file: "host/library/actors/supervisor.ts",
    tests: "test/host/library/actors.test.ts",
    bugs: [
      ["siblings stop oldest first", "affected.toReversed()", "affected"],
      ["old restarts count for ever", "nowMs - atMs < withinMs", "true"],
    ],
  },
  {
    file: "host/library/actors/incarnation.ts",
    tests: "test/host/library/actors.test.ts",
    bugs: [
      ["timers outlive a restart", "for (const disarm of this.#disarms) disarm();", ""],
      ["children outlive their parent", "await this.#children.stop(failure);", ""],
    ],
  },
  {
    file: "host/library/actors/mailbox.ts",
    tests: "test/host/library/actors.test.ts",
    bugs: [["a send that was given up arrives", "void this.#senders.delete(envelope)", "undefined"]],
  },
];
