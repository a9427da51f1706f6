/** Coordinators, participants and choreographed services, against partners that the test plays. */
import { expect, test, vi } from "vitest";
import { SagaService } from "../../../host/library/transactions/choreography.ts";
import { Coordinator } from "../../../host/transactions/coordinator.ts";
import { isRequest, type Reply, type Request } from "../../../host/transactions/messages.ts";
import { Participant, Refusal } from "../../../host/transactions/participant.ts";
import { Runtime } from "../../../host/transactions/runtime.ts";
import { terminateThreePhase, terminateTwoPhase } from "../../../host/transactions/termination.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { outcomeOf, track } from "../../support/outcome.ts";
import { countingRandom, FakeClock, fakeStore } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

const ADDRESS = { id: "t", branch: 0, deadlineMs: 1_030_000 };
const YES: Reply = { state: "prepared", granted: true };
const stepsOf = (names: string) => [...names].map((participant) => ({ participant }));
const silent = () => Promise.reject(new Error("away"));

/** `replies` is keyed like the log, as in "a prepare". Each wait is three quarters of its longest. */
function open(replies: Record<string, Reply | (() => Promise<Reply>)> = {}) {
  const clock = new FakeClock(1_000_000);
  const requests: Request[] = [];
  const log: string[] = [];
  const send = async (participant: string, request: Request) => {
    const line = `${participant} ${request.type === "decide" || request.type === "return" ? request.decision : request.type}`;
    log.push(line);
    requests.push(request);
    const reply = replies[line] ?? replies[participant] ?? { ...YES, result: participant };
    return typeof reply === "function" ? reply() : reply;
  };
  const options = { store: fakeStore(), send, onParked: vi.fn(), onError: vi.fn(), parkMs: 1000 };
  const seams = { clock: standIn<Runtime["clock"]>(clock), random: countingRandom() };
  return { clock, seams, options, replies, requests, said: () => log.splice(0).join(", ") };
}

function coordinated(replies: Parameters<typeof open>[0] = {}) {
  const rig = open(replies);
  return { ...rig, coordinator: new Coordinator(rig.seams, rig.options) };
}

const NO = { "b prepare": { state: "aborted", reason: "no" } } as const;

test.each([
  [
    "saga",
    {},
    { state: "committed", result: "c" },
    "a prepare, b prepare, c prepare, a committed, b committed, c committed",
  ],
  ["saga", NO, { state: "aborted", reason: "b: no" }, "a prepare, b prepare, b aborted, a aborted"],
  [
    "twoPhase",
    {},
    { state: "committed" },
    "a prepare, b prepare, c prepare, a committed, b committed, c committed",
  ],
  [
    "twoPhase",
    NO,
    { state: "aborted", reason: "b: no" },
    "a prepare, b prepare, c prepare, a aborted, b aborted, c aborted",
  ],
  [
    "threePhase",
    {},
    { state: "committed" },
    "a prepare, b prepare, c prepare, a accept, b accept, c accept, a committed, b committed, c committed",
  ],
] as const)(
  "%s with the replies %j ends as %j, and does not run again under its id",
  async (protocol, replies, end, messages) => {
    const { coordinator, said } = coordinated(replies);
    const run = (names: string) => coordinator[protocol](stepsOf(names), { id: "t" });
    expect([await run("abc"), said()]).toMatchObject([
      { ...end, isEnded: true, deadlineMs: 1_030_000 },
      messages,
    ]);
    expect([await run("abc"), await outcomeOf(run("ab")), said()]).toMatchObject([
      end,
      "IDEMPOTENCY_KEY_REUSED",
      "",
    ]);
    expect([await coordinator.unfinished(), await outcomeOf(coordinator.dismiss("t"))]).toEqual([
      [],
      "REQUEST_INVALID",
    ]);
  },
);

test.each([
  ["returns", "committed"],
  ["throws", "aborted"],
  ["hangs", "aborted"],
])("TCC whose work %s is %s, and takes no participant afterwards", async (how, state) => {
  const { clock, coordinator, said } = coordinated();
  const work = vi.fn(async (attempt: (name: string) => Promise<unknown>) => {
    await attempt(await attempt("a").then((result) => `${result}2`));
    if (how !== "returns") await (how === "throws" ? silent() : new Promise(() => undefined));
  });
  const outcome = track(coordinator.tcc(work));
  await clock.pass(29_999);
  expect(outcome() === "pending").toBe(how === "hangs");
  await clock.pass(1);
  const late = await outcomeOf(work.mock.lastCall?.[0]("c") ?? silent());
  expect([outcome(), said()]).toMatchObject([{ state }, `a prepare, a2 prepare, a ${state}, a2 ${state}`]);
  expect(late).toContain("takes no more participants");
});

test.each([
  [silent, "a: away", 4],
  [() => Promise.reject(new TardigradeError("ARGUMENT", "unknown")), "a: unknown", 1],
  [async () => standIn<Reply>({}), "a: The response of a has no valid state.", 4],
  [{ state: "forgotten" } as const, "a: the transaction is already forgotten at that participant.", 1],
  [{ ...YES, result: "r".repeat(4095) }, expect.stringContaining("A result"), 1],
])(
  "a step with reply %# aborts its saga, at the latest when the deadline has passed",
  async (reply, reason, tries) => {
    const { clock, coordinator, said } = coordinated({ "a prepare": reply });
    const outcome = track(coordinator.saga(stepsOf("a"), { timeoutMs: 200 }));
    await clock.pass(263);
    expect([outcome(), said()]).toMatchObject([
      { state: "aborted", reason },
      `${"a prepare, ".repeat(tries)}a aborted`,
    ]);
  },
);

test.each(["resume", "dismiss"] as const)(
  "a saga that cannot compensate is parked, until somebody calls %s",
  async (way) => {
    const { clock, coordinator, replies, options, said } = coordinated({ ...NO, "b aborted": silent });
    expect(await coordinator.saga(stepsOf("ab"), { id: "t" })).not.toHaveProperty("isEnded");
    await clock.pass(2000);
    await coordinator.recover();
    expect([options.onParked.mock.calls, said().includes("a aborted")]).toMatchObject([
      [[{ parked: "b: away" }], [{ id: "t" }]],
      false,
    ]);
    delete replies["b aborted"];
    expect([(await coordinator[way]("t")).isEnded, said()]).toEqual([
      true,
      way === "resume" ? "b aborted, a aborted" : "",
    ]);
    expect(await outcomeOf(coordinator[way]("unknown"))).toBe("NOT_FOUND");
  },
);

test("a participant that has voted is told for ever, at most five seconds apart, and its caller does not wait", async () => {
  const { clock, coordinator, options, said } = coordinated({ "a committed": silent });
  expect((await coordinator.twoPhase(stepsOf("ab"))).state).toBe("committed");
  await clock.pass(10_000);
  said();
  await clock.pass(4 * 3750);
  expect([
    said().split(", ").length,
    options.onParked.mock.calls,
    options.onError.mock.lastCall?.[0].message,
  ]).toEqual([4, [], "away"]);
});

test.each([
  ["saga", "b prepare, a committed, b committed"],
  ["twoPhase", "a aborted, b aborted"],
  ["threePhase", "a inquire, b inquire, a inquire, b inquire, a accept, b accept, a aborted, b aborted"],
] as const)(
  "after a coordinator has closed in the middle of %s, the next one sends %s",
  async (protocol, messages) => {
    const { clock, seams, options, coordinator, replies, said } = coordinated({
      "b prepare": () => new Promise(() => undefined),
    });
    const outcome = track(coordinator[protocol](stepsOf("ab")));
    await clock.pass(9999);
    coordinator.close();
    await clock.pass(0);
    expect([outcome(), said(), clock.waiting, options.onError.mock.calls]).toEqual([
      "LINK_DOWN",
      "a prepare, b prepare",
      [],
      [],
    ]);
    delete replies["b prepare"];
    await new Coordinator(seams, options).recover();
    await clock.pass(0);
    expect(said()).toBe(messages);
  },
);

test.each([
  ["a", { id: "no spaces" }],
  ["a", { timeoutMs: 0 }],
  ["a", { timeoutMs: 366 * 86_400_000 + 1 }],
  ["", {}],
])("a saga of %j with %j is refused", async (names, options) => {
  expect(await outcomeOf(coordinated().coordinator.saga(stepsOf(names), options))).toBe("ARGUMENT");
});

const accepted = (ballot: number, decision: "committed" | "aborted") => ({
  ...YES,
  promised: ballot,
  accepted: { ballot, decision },
});

test.each([
  [{}, "TIMED_OUT", "aborted", 1],
  [{ a: { state: "committed" }, b: silent }, "committed", "committed", undefined],
  [{ a: accepted(0, "committed"), b: silent }, "TIMED_OUT", "committed", 1],
  [{ a: accepted(0, "committed"), b: accepted(4, "aborted") }, "TIMED_OUT", "aborted", 5],
  [{ a: silent, b: silent }, "TIMED_OUT", "TIMED_OUT", 1],
  [{ "a accept": silent, "b accept": silent }, "TIMED_OUT", "TIMED_OUT", 1],
] as const)(
  "four peers with replies %# end 2PC only if one knows the decision, and 3PC by the highest ballot",
  async (replies, twoPhase, threePhase, ballot) => {
    const { seams, options, requests } = open(replies);
    const [runtime, group] = [new Runtime(seams, options), { ...ADDRESS, peers: [..."abcd"] }];
    const ends = [
      await outcomeOf(terminateTwoPhase(runtime, group)),
      await outcomeOf(terminateThreePhase(runtime, group)),
    ];
    expect([...ends, Object(requests.at(-1)).ballot]).toEqual([twoPhase, threePhase, ballot]);
  },
);

test.each([
  [{ type: "inquire", ballot: 0 }, true],
  [{ type: "inquire", ballot: -1 }, false],
  [{ type: "inquire", branch: 0.5 }, false],
  [{ type: "inquire", id: "" }, false],
  [{ type: "inquire", deadlineMs: null }, false],
  [{ type: "prepare", peers: "a" }, false],
  [{ type: "decide", decision: "maybe" }, false],
  [{ type: "other", decision: "aborted" }, false],
  [{ type: "pass", route: stepsOf("a") }, true],
  [{ type: "pass", route: stepsOf("a"), branch: 1 }, false],
  [{ type: "pass", route: [...stepsOf("a"), {}] }, false],
])("%j is a request: %s", (request, isValid) => {
  expect(isRequest({ ...ADDRESS, ...request })).toBe(isValid);
});

const REQUESTS: Record<string, object> = {
  prepare: { type: "prepare", protocol: "saga" },
  vote: { type: "prepare", protocol: "2pc", peers: ["a"] },
  commit: { type: "decide", decision: "committed" },
  abort: { type: "decide", decision: "aborted" },
  inquire: { type: "inquire" },
  promise1: { type: "inquire", ballot: 1 },
  accept0: { type: "accept", ballot: 0, decision: "committed" },
  accept1: { type: "accept", ballot: 1, decision: "aborted" },
  return: { type: "return", decision: "aborted" },
};

function serving(first: () => unknown = () => "r", replies: Parameters<typeof open>[0] = {}) {
  const rig = open(replies);
  const calls: string[] = [];
  const noting = (name: string, work?: () => unknown) => () => calls.push(name) && work?.();
  const options = {
    ...rig.options,
    name: "p",
    keepMs: 40_000,
    prepare: noting("prepare", first),
    commit: noting("commit"),
    abort: noting("abort"),
  };
  const participant = new Participant(rig.seams, options);
  const ask = async (names: string) => {
    const states = [];
    for (const name of names.split(" ")) {
      const reply = participant.handle(standIn({ ...ADDRESS, ...REQUESTS[name] }));
      states.push(await outcomeOf(reply.then(({ state, granted }) => (granted ? "granted" : state))));
    }
    return states.join(" ");
  };
  return { ...rig, options, participant, ask, called: () => calls.splice(0).join(" ") };
}

const refusing = () => Promise.reject(new Refusal("no"));

test.each([
  [
    undefined,
    "prepare prepare commit commit abort",
    "prepared prepared committed committed REQUEST_INVALID",
    "prepare commit",
  ],
  [
    undefined,
    "prepare inquire abort abort prepare",
    "prepared prepared aborted aborted aborted",
    "prepare abort",
  ],
  [undefined, "commit abort prepare return", "REQUEST_INVALID aborted aborted REQUEST_INVALID", ""],
  [undefined, "inquire prepare", "aborted aborted", ""],
  [
    undefined,
    "prepare accept0 promise1 promise1 accept0 accept1",
    "prepared granted granted prepared prepared granted",
    "prepare",
  ],
  [refusing, "prepare prepare abort", "aborted aborted aborted", "prepare abort"],
  [silent, "prepare prepare commit inquire", "away away REQUEST_INVALID aborted", "prepare prepare abort"],
  [() => "r".repeat(4094), "prepare", "prepared", "prepare"],
  [() => "r".repeat(4095), "prepare", "aborted", "prepare abort"],
])(
  "participant %# answers each request of its sequence, and calls each handler only when it is due",
  async (prepare, names, states, calls) => {
    const { ask, called } = serving(prepare);
    expect([await ask(names), called()]).toEqual([states, calls]);
  },
);

test.each([false, true])(
  "a participant in doubt asks its peers after half a minute or more (restarted: %s)",
  async (restarts) => {
    const { clock, seams, options, participant, ask, called, said } = serving(undefined, {
      a: { state: "committed" },
    });
    await ask("vote vote");
    if (restarts) {
      await participant.close();
      expect([await ask("inquire"), new Participant(seams, options) === participant]).toEqual([
        "LINK_DOWN",
        false,
      ]);
    }
    await clock.pass(37_499);
    expect([said(), called()]).toEqual(["", "prepare"]);
    await clock.pass(1);
    expect([said(), called()]).toEqual(["a inquire", "commit"]);
  },
);

test.each([
  ["vote commit", "committed forgotten"],
  ["prepare", "prepared prepared"],
  ["inquire", "aborted aborted"],
  ["inquire abort", "aborted forgotten"],
])(
  "after %s, a record is kept for keepMs beyond its deadline, and longer unless the coordinator has told it",
  async (names, states) => {
    const { clock, ask, said } = serving();
    await ask(names);
    await clock.pass(79_999);
    const before = await ask("prepare");
    await clock.pass(1);
    expect([`${before} ${await ask("prepare")}`, said()]).toEqual([states, ""]);
  },
);

test.each([
  ["pb", 0, undefined, {}, "prepare", "b pass"],
  ["ap", 1, undefined, {}, "prepare commit", "a committed"],
  ["apb", 1, refusing, {}, "prepare abort", "a aborted"],
  ["pb", 0, undefined, { b: { state: "forgotten" } }, "prepare abort", "b pass"],
] as const)(
  "on the route %s, the service at step %i does its part and passes the saga on or back (%#)",
  async (...row) => {
    const [route, branch, prepare, replies, calls, messages] = row;
    const { clock, seams, options, called, said } = serving(prepare, replies);
    const service = new SagaService(seams, options);
    await service.handle({ type: "pass", ...ADDRESS, branch, route: stepsOf(route) });
    await clock.pass(0);
    expect([called(), said(), (await service.unfinished()).length]).toEqual([
      calls,
      messages,
      calls === "prepare" ? 1 : 0,
    ]);
  },
);

test("a service parks a saga that it cannot pass on, resumes it, and commits when the end comes back", async () => {
  const { clock, seams, options, replies, requests, called } = serving(undefined, { b: silent });
  const service = new SagaService(seams, options);
  await service.start(stepsOf("pb"), { id: "t", data: 7 });
  await clock.pass(2000);
  expect(options.onParked.mock.calls).toMatchObject([[{ parked: "away" }]]);
  delete replies.b;
  requests.length = 0;
  await service.resume("t");
  await clock.pass(0);
  expect(requests).toMatchObject([
    { type: "pass", branch: 1, previous: "r", route: [{ data: 7 }, { data: 7 }] },
  ]);
  await service.handle({ type: "return", ...ADDRESS, decision: "committed" });
  await clock.pass(0);
  expect([called(), await service.unfinished()]).toEqual(["prepare commit", []]);
});

test.each([
  [new Error("away"), "committed"],
  [new TardigradeError("DISK_FULL", ""), "committed"],
  [new TardigradeError("DISK_IO", ""), "DISK_IO"],
])("a store that fails once with %s leaves a saga as %s", async (error, expected) => {
  const { clock, coordinator, options } = coordinated();
  vi.spyOn(options.store, "swap").mockRejectedValueOnce(error);
  const outcome = track(coordinator.saga(stepsOf("a")).then(({ state }) => state));
  await clock.pass(50);
  expect(outcome()).toBe(expected);
});
