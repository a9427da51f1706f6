/** How a node learns that it has been removed, and how the others let it hand over. */
import { expect, test, vi } from "vitest";
import { beginLeaving, findLeaving } from "../../../../host/cluster/members/leaving.ts";
import { addMember, type Member, membersOf } from "../../../../host/cluster/members/member.ts";
import { readRemoval } from "../../../../host/config/membership-file.ts";
import { changed } from "../../../../host/server/site/membership-change.ts";
import { Removal } from "../../../../host/server/site/removal.ts";
import { forgetMember, mustLeaveMajority } from "../../../../host/server/site/remove-node.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { MemoryCoordination, MemorySite } from "../../../support/cluster/memory-coordination.ts";
import { folderWith } from "../../../support/folder-with.ts";
import { quietLogger } from "../../../support/quiet.ts";
import { standIn } from "../../../support/stand-in.ts";

const member = (gateway: string, more: object = {}): Member => ({
  gateway,
  node: 1,
  address: `${gateway}:1`,
  fingerprint: `key-${gateway}`,
  ...more,
});
const [A, B, W] = [member("a"), member("b"), member("w", { isWitness: true })];

/** The peer of this stream says one line. What it is told goes to `heard`. */
function streamSaying(line: object, heard: string[]) {
  return {
    write: (bytes: Uint8Array) => heard.push(Buffer.from(bytes).toString().trim()),
    onData: (listener: (bytes: Uint8Array) => void) => {
      listener(Buffer.from(`${JSON.stringify(line)}\n`));
      return () => {};
    },
    onClose: () => () => {},
    close: () => heard.push("closed"),
  };
}

/** Opens the part of node a, in a site with b and a witness. */
async function site({ files = {}, isRemoved = false } = {}) {
  const clock = new SimulatedClock();
  const store = new MemorySite(clock);
  const coordination = new MemoryCoordination(store, clock);
  const done = async <T>(work: Promise<T>): Promise<T> => {
    await clock.advance(50);
    return work;
  };
  await done(Promise.all([A, B, W].map((one) => addMember(coordination, one))));
  const [asked, answer] = [[] as string[], { isRemoved }];
  const port = {
    isLeaving: (_key: string) => false,
    review: vi.fn(),
    onGuest: vi.fn(),
    network: () => ({
      connect: async ({ host }: { host: string }) =>
        streamSaying(host === "b" ? answer : {}, host === "b" ? asked : []),
    }),
  };
  const data = folderWith(files);
  const removal = new Removal(
    data,
    standIn(port),
    standIn({ coordination, clock, logger: quietLogger, own: () => A, others: () => [B, W] }),
  );
  const [onChange, onLearnt] = [vi.fn(), vi.fn()];
  void removal.learnt.then(onLearnt);
  await clock.advance(50);
  removal.handover.onChange(onChange);
  const leave = (one: Member, forMs = 60_000) =>
    done(beginLeaving(coordination, { ...one, untilMs: clock.wallMs() + forMs }));
  return { clock, store, coordination, done, asked, answer, port, data, removal, onChange, onLearnt, leave };
}

test("a member asks the others once, and then learns of its removal from the store", async () => {
  const { clock, removal, asked, leave, onChange, onLearnt } = await site();
  await clock.advance(4000);
  expect([removal.isRemoved, asked, removal.handover.partners()]).toEqual([
    false,
    ['{"hasHandedOver":false}', "closed"],
    [],
  ]);
  await leave(A);
  await clock.advance(2000);
  expect([
    removal.handover.isRemoved(),
    removal.handover.partners(),
    onChange.mock.calls.length,
    onLearnt.mock.calls.length,
  ]).toEqual([true, [B], 2, 1]);
});

test("a node learns of its removal from another node, or from its own note", async () => {
  expect((await site({ isRemoved: true })).removal.isRemoved).toBe(true);
  const noted = await site({ files: { "member/removed.json": '{"uncopiedBytes":5}' } });
  expect([noted.removal.isRemoved, noted.asked]).toEqual([true, []]);
  const { clock, store, answer, removal } = await site();
  store.isDown = true;
  answer.isRemoved = true;
  await clock.advance(3949);
  expect(removal.isRemoved).toBe(false);
  await clock.advance(1);
  expect(removal.isRemoved).toBe(true);
});

test.each([
  [0, ['{"hasHandedOver":true}', "closed"]],
  [5, []],
])("a removed node with %d uncopied bytes reports %j at its end", async (uncopiedBytes, report) => {
  const { removal, asked, data } = await site({ isRemoved: true });
  await removal.record(uncopiedBytes);
  await removal.close();
  expect([readRemoval(data), asked.slice(2)]).toEqual([{ uncopiedBytes }, report]);
});

test("a closed node learns nothing more", async () => {
  const { clock, removal, leave, onChange } = await site();
  await removal.close();
  await leave(A);
  await clock.advance(5000);
  expect([removal.isRemoved, onChange.mock.calls]).toEqual([false, []]);
});

test("a removed node may hand over until its time ends, unless a member has its name or address", async () => {
  const { clock, port, removal, leave } = await site();
  const gone = [
    member("c"),
    member("d"),
    member("b", { address: "x:1", fingerprint: "key-old" }),
    member("e", { address: B.address }),
  ];
  const allowed = () =>
    gone.filter(({ fingerprint }) => port.isLeaving(fingerprint)).map(({ gateway }) => gateway);
  for (const one of gone) await leave(one, one.gateway === "c" ? 3000 : 60_000);
  await clock.advance(2000);
  expect([allowed(), removal.handover.partners().length, port.review.mock.calls.length]).toEqual([
    ["c", "d"],
    2,
    5,
  ]);
  await clock.advance(2000);
  expect(allowed()).toEqual(["d"]);
});

test.each([
  ["a", false, false, 3, true],
  ["b", false, true, 3, true],
  ["b", true, true, 2, false],
])(
  "while b leaves, %s asks with hasHandedOver %s, and hears %s",
  async (name, hasHandedOver, isRemoved, members, isWaitedFor) => {
    const { port, leave, done, coordination } = await site();
    const heard: string[] = [];
    await leave(B);
    await done(port.onGuest.mock.calls[0]?.[1](streamSaying({ hasHandedOver }, heard), member(name)));
    expect(heard).toEqual([JSON.stringify({ isRemoved }), "closed"]);
    expect([
      (await done(membersOf(coordination))).length,
      !!(await done(findLeaving(coordination, B.fingerprint))),
    ]).toEqual([members, isWaitedFor]);
  },
);

test("a member is forgotten with its copies, unless a new node has its name", async () => {
  const { coordination, done, store } = await site();
  await done(coordination.put("gateways/b", Buffer.from("b:2")));
  await done(forgetMember(coordination, { ...B, fingerprint: "key-old" }));
  expect(store.list("").length).toBe(4);
  await done(forgetMember(coordination, B));
  expect(store.list("").length).toBe(2);
});

test.each([
  ["", true],
  ["+", true],
  ["-", false],
  ["+-", false],
  ["++-", true],
  ["++--", false],
  ["+++--", true],
])("a removal that leaves the nodes %j, where - is silent, is allowed: %s", (others, isAllowed) => {
  const nodes = [
    { gateway: "gone" },
    ...[...others].map((sign, at) => ({ gateway: `n${at}`, status: sign === "+" ? {} : undefined })),
  ];
  const check = expect(() => mustLeaveMajority(standIn(nodes), "gone"));
  (isAllowed ? check.not : check).toThrow("would have no majority");
});

test("a change of members waits ten seconds for the one before", async () => {
  const clock = new SimulatedClock();
  const failure = changed(() => Promise.reject(new TardigradeError("RAFT_CHANGE_PENDING", "")), clock).catch(
    () => clock.monotonicMs(),
  );
  await clock.advance(20_000);
  expect(await failure).toBe(10_000);
});
