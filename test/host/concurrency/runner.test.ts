/** A pool's worker and its submitter on one thread, and the slots between them. */
import { expect, onTestFinished, test, vi } from "vitest";
import type { FromWorker, Parcel } from "../../../host/concurrency/tasks/parcels.ts";
import { Runner } from "../../../host/concurrency/tasks/runner.ts";
import { PARCEL, Slots } from "../../../host/concurrency/tasks/slots.ts";
import { Job, Submitter } from "../../../host/concurrency/tasks/submitter.ts";
import type { RunOptions, Task } from "../../../host/concurrency/tasks/types.ts";
import * as tasks from "../../support/concurrency/tasks.ts";
import { settle } from "../../support/manual-clock.ts";
import { track } from "../../support/outcome.ts";
import { range } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

const LONG = "x".repeat(125);
const module = {
  ...tasks,
  notATask: 1,
  halt: () => new Promise(() => undefined),
  forkStranger: (_: unknown, task: Task) => task.fork(() => 1, undefined),
  forkTransferred: (_: unknown, task: Task) => task.fork(tasks.echo, 1, { idempotent: true, transfer: [] }),
  report: (value: number, task: Task) => task.progress(value),
};

function submitting() {
  const slots = Slots.create(1);
  const parcels = new Map<number, Parcel>();
  const take = (field: number, use: (parcel: Parcel) => void) => {
    const parcel = parcels.get(field) ?? {};
    parcels.delete(field);
    use(parcel);
  };
  const submitter = new Submitter(slots, 0, {
    put: (field, parcel) => parcels.set(field, parcel),
    take,
    drop: (field) => parcels.delete(field),
  });
  const submit = (name: string, input?: unknown, options: RunOptions = {}) => {
    const { promise, resolve, reject } = Promise.withResolvers();
    const job = Object.assign(new Job(name, input, options), { resolve, reject });
    submitter.submit(job);
    return { job, outcome: track(promise) };
  };
  return { slots, parcels, take, submitter, submit };
}

function working() {
  const rig = submitting();
  const { slots, parcels, take, submitter, submit } = rig;
  const kinds: string[] = [];
  const post = (message: FromWorker, transfer: ArrayBuffer[] = []) => {
    kinds.push(message.kind);
    if (message.kind === "put") parcels.set(message.field, structuredClone(message.parcel, { transfer }));
    if (message.kind === "drop") parcels.delete(message.field);
    if (message.kind === "take")
      queueMicrotask(() => take(message.field, (parcel) => runner.receive({ field: message.field, parcel })));
  };
  const shared = new Int32Array(new SharedArrayBuffer(4));
  const runner = new Runner(
    { module: "", handle: slots.handle, thread: 1, shared },
    standIn({ post }),
    module,
  );
  let isOver = false;
  const run = async (...job: Parameters<typeof submit>) => {
    const { outcome } = submit(...job);
    while (outcome() === "pending" && !isOver) {
      await settle();
      submitter.collect();
    }
    return outcome();
  };
  // A worker has no end of its own, but it sleeps no more while a task keeps it busy.
  onTestFinished(() => {
    isOver = true;
    submit("halt");
  });
  void runner.work();
  return { ...rig, kinds, shared, run };
}

test.each([
  ["echo", 1.5, 1.5, "ready"],
  ["echo", LONG, LONG, "ready take put"],
  ["fibonacci", 7, 13, "ready forked"],
  ["deep", 1030, 1030, "ready forked"],
  ["forkEchoes", [LONG, 2], [LONG, 2], "ready take forked put take put drop take put"],
  ["double", Uint8Array.of(2), Uint8Array.of(4), "ready take put"],
  ["fail", 0, "E_FAR", "ready put"],
  ["forkFail", 0, "E_FAR", "ready forked put take put"],
  ["unclonable", 0, "ARGUMENT", "ready put put"],
  ["notATask", 0, "NOT_FOUND", "ready put"],
  ["forkStranger", 0, "ARGUMENT", "ready put"],
  ["forkTransferred", 0, "ARGUMENT", "ready put"],
  ["report", Number.NaN, "ARGUMENT", "ready put"],
])(
  "the task %s gives its result or its error, and leaves no slot or parcel behind (%#)",
  async (name, input, output, messages) => {
    const { run, kinds, parcels, submitter } = working();
    expect(await run(name, input)).toEqual(output);
    expect([kinds.toSorted(), parcels.size, submitter.count]).toEqual([messages.split(" ").sort(), 0, 0]);
    expect(await run("echo", "next")).toBe("next");
  },
);

test("a cancelled task never begins, and neither does a fork whose parent has ended", async () => {
  const { run, submit, submitter, shared, parcels } = working();
  const { job, outcome } = submit("count", LONG);
  submitter.cancel(job, "enough");
  await run("forkAndLeave", 0);
  expect([await run("count", 0), shared[0], outcome(), parcels.size]).toEqual([0, 1, "enough", 0]);
});

test("progress is reported when it changes, and a listener that throws ends the run", async () => {
  const { run } = working();
  const onProgress = vi.fn();
  for (const value of [0, 0.5]) await run("report", value, { onProgress });
  expect(onProgress.mock.calls).toEqual([[0.5]]);
  expect(await run("report", 1, { onProgress: tasks.fail })).toBe("E_FAR");
});

test.each([
  [false, ["SHARED_PEER_GONE"]],
  [true, ["pending", "pending", "SHARED_PEER_GONE"]],
])("a task (idempotent: %s) whose threads die is %j", async (idempotent, expected) => {
  const { slots, submitter, submit } = submitting();
  const { outcome } = submit("any", 0, { idempotent });
  const seen = [];
  for (const _ of expected) {
    slots.raw.taskTake(slots.at, 1);
    slots.raw.schedulerRecover(slots.at, 1);
    submitter.collect();
    await settle();
    seen.push(outcome());
  }
  expect([seen, submitter.count]).toEqual([expected, 0]);
});

test("a thread has 1,024 slots, and an input whose getter throws takes none", async () => {
  const { submitter, submit } = submitting();
  const { outcome } = submit(
    "any",
    Object.defineProperty({}, "field", { get: tasks.fail, enumerable: true }),
  );
  const last = range(1023)
    .map(() => submit("any"))
    .at(-1);
  expect(submitter.hasRoom).toBe(true);
  submit("any");
  submitter.cancelAll("closed");
  await settle();
  expect([submitter.hasRoom, outcome(), last?.outcome()]).toEqual([false, "E_FAR", "closed"]);
});

test("a field holds small values that JSON would not change, and leaves the others to parcels", () => {
  const slots = Slots.create(1);
  const shared = {};
  const fitting = [undefined, -0, "", "ab", "ac", LONG.slice(1), null, true, { a: [1, "b"] }, range(15)];
  const others = [
    LONG,
    [LONG.slice(1)],
    range(16),
    [-0],
    [Number.NaN],
    [undefined],
    new Array(1),
    [shared, shared],
    new Date(0),
    1n,
  ];
  const results = [...fitting, ...others].map((value) => {
    slots.write(0, LONG.slice(1));
    const fits = slots.write(1, value);
    slots.write(2, 7);
    return [fits, slots.isParcel(1), slots.read(1)];
  });
  expect(results).toEqual([
    ...fitting.map((value) => [true, false, value]),
    ...others.map(() => [false, true, PARCEL]),
  ]);
});
