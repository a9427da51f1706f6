/** The order in which a supervisor starts, halts and restarts its children, and an actor's mailbox. */
import { expect, test } from "vitest";
import { type Envelope, Mailbox } from "../../../host/library/actors/mailbox.ts";
import { type Child, Supervisor } from "../../../host/library/actors/supervisor.ts";
import type { Supervision } from "../../../host/library/actors/types.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { codeOf, FakeClock, fake, range } from "../../support/small-fakes.ts";

/** The children a, b and c start at once, unless they are slow. A temporary one is not restarted. */
function open(rules: Supervision = {}, { slow = "", temporary = "" } = {}) {
  const [clock, said] = [new FakeClock(), [] as string[]];
  const within = (ms: number, other: Promise<unknown>) =>
    Promise.race([other, new Promise<void>((resolve) => clock.alarm(ms, resolve))]);
  const supervisor = new Supervisor(fake({ clock, within: within as never }), () => said.push("escalate"));
  supervisor.configure({ startInOrder: true, ...rules });
  const children = [..."abc"].map((name) => {
    const child = {
      name,
      isRestarted: !temporary.includes(name),
      hasFailed: false,
      start: () => {
        child.hasFailed = false;
        said.push(`start ${name}`);
        if (!slow.includes(name)) supervisor.started(child);
      },
      halt: async () => void said.push(`halt ${name}`),
      end: async () => void (said.push(`end ${name}`) && supervisor.remove(child)),
    };
    supervisor.add(child);
    return child;
  });
  const after = (ms = 0) => clock.pass(ms).then(() => said.splice(0).join());
  const fail = (at: number, error: unknown = new Error("No.")) => {
    supervisor.failed(Object.assign(children[at] as Child, { hasFailed: true }), error);
    return after();
  };
  return { supervisor, children: children as Child[], after, fail };
}

test.each<[Supervision["strategy"] & string, string, string]>([
  ["one-for-one", "", "halt b,start b"],
  ["one-for-one", "b", "end b"],
  ["rest-for-one", "", "halt c,halt b,start b,start c"],
  ["one-for-all", "", "halt c,halt b,halt a,start a,start b,start c"],
  ["one-for-all", "c", "end c,halt b,halt a,start a,start b"],
])(
  "with %s and the temporary child %j, the failure of b leads to %s",
  async (strategy, temporary, wanted) => {
    const { after, fail } = open({ strategy }, { temporary });
    expect([await after(), await fail(1)]).toEqual(["start a,start b,start c", wanted]);
  },
);

test("a child waits for the one before it, unless that one needs it, and they stop in reverse", async () => {
  const { after, supervisor, children } = open({}, { slow: "a" });
  const [a, b, c] = children as [Child, Child, Child];
  supervisor.need(b, [c] as never);
  supervisor.need(c, [a] as never);
  expect([await after(), supervisor.isWaiting(b)]).toEqual(["start a,start c", true]);
  supervisor.started(a);
  await supervisor.stop(undefined);
  expect([await after(), codeOf(() => supervisor.add(a))]).toEqual([
    "start b,end c,end b,end a",
    "SHARED_CLOSED",
  ]);
  expect(await open({ startInOrder: false }, { slow: "a" }).after()).toBe("start a,start b,start c");
});

test.each([
  [4999, "escalate"],
  [5000, "halt a,start a"],
])("a fourth failure %i ms after the first leads to %s", async (ms, wanted) => {
  const { after, fail } = open();
  await after(7);
  for (const _ of range(3)) expect(await fail(0)).toBe("halt a,start a");
  await after(ms);
  expect(await fail(0)).toBe(wanted);
});

test("the end of a thread counts once for all its actors, and again if one meets it twice", async () => {
  const { after, fail } = open({ restartsMax: 1 });
  const gone = new TardigradeError("SHARED_PEER_GONE", "Gone.");
  await after();
  expect([await fail(0, gone), await fail(1, gone), await fail(1, gone)]).toEqual([
    "halt a,start a",
    "halt b,start b",
    "escalate",
  ]);
});

test.each(["one-for-one", "rest-for-one"] as const)(
  "with %s, a restart waits for its delay, and not beyond a stop",
  async (strategy) => {
    const { after, fail, supervisor } = open({ strategy, delayMs: 100 });
    await after();
    expect([await fail(2), await after(99), await after(1), await fail(2)]).toEqual([
      "halt c",
      "",
      "start c",
      "halt c",
    ]);
    await supervisor.stop(undefined);
    expect(await after(100)).toBe("end c,end b,end a");
  },
);

test("the rules have their ranges", () => {
  const fits = (rules: Supervision) => codeOf(() => open(rules)) === undefined;
  expect([-1, 0, 10_000, 10_001].map((restartsMax) => fits({ restartsMax }))).toEqual([
    false,
    true,
    true,
    false,
  ]);
  expect([999, 1000].map((withinMs) => fits({ withinMs }))).toEqual([false, true]);
});

test("a full mailbox refuses or drops its oldest, and senders that wait get in as it empties", () => {
  const said: string[] = [];
  const reply = (name: string) => ({
    isOver: false,
    resolve: () => void said.push(`${name} in`),
    reject: () => void said.push(`${name} out`),
  });
  const envelope = (name: string) => fake<Envelope>({ name, reply: reply(name) });
  const [dropping, refusing] = [
    new Mailbox("a", { mailboxMax: 1, whenFull: "drop-oldest" }),
    new Mailbox("a", { mailboxMax: 1 }),
  ];
  expect([dropping.offer(envelope("a")), dropping.offer(envelope("b")), dropping.take()?.name]).toEqual([
    true,
    true,
    "b",
  ]);
  const withdraw = [..."cdef"].map((name) => refusing.offerWhenRoom(envelope(name), reply(`sender ${name}`)));
  withdraw[1]?.();
  expect(refusing.take()?.name).toBe("c");
  refusing.rejectAll(() => "closed");
  expect([said, refusing.count]).toEqual([
    ["a out", "sender c in", "sender e in", "sender f out", "e out"],
    0,
  ]);
  const usual = new Mailbox("a", {});
  expect(range(1025).filter(() => usual.offer(envelope("x")))).toHaveLength(1024);
});
