/** How long a member's lease is, how it is renewed, and what the nodes say of each other's copies. */
import { expect, test } from "vitest";
import { historyDiffers, lacksHistory, lagBytesOf } from "../../../../host/cluster/members/site-nodes.ts";
import { LeaseLength } from "../../../../host/cluster/ownership/lease-length.ts";
import { MemberLease } from "../../../../host/cluster/ownership/member-lease.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { FakeClock, fake, range } from "../../../support/small-fakes.ts";

test("the short lease comes after a calm, which trouble on it lengthens and an hour forgives", () => {
  const length = new LeaseLength(10_000, 2000);
  let nowMs = 0;
  const expectCalm = (calmMs: number) => {
    const wanted = [0, calmMs - 1, calmMs].map(
      (ms) => length.renewed(nowMs + ms - 500, nowMs + ms) ?? length.wantedMs,
    );
    nowMs += calmMs;
    expect(wanted).toEqual([10_000, 10_000, 2000]);
  };
  const late = () => length.renewed(nowMs - 501, nowMs);
  late();
  length.lost(10_000);
  expectCalm(30_000);
  late();
  expectCalm(60_000);
  length.lost(2000);
  expectCalm(960_000);
  for (const _ of range(2)) length.lost(2000);
  expectCalm(86_400_000);
  nowMs += 3_600_000;
  length.renewed(nowMs, nowMs);
  late();
  expectCalm(60_000);
});

function open(keepAlive: (clock: FakeClock) => Promise<unknown>) {
  const [clock, said] = [new FakeClock(), [] as string[]];
  const say = (what: string) => (detail?: unknown) =>
    void said.push(`${what} ${typeof detail === "number" ? detail : clock.nowMs}`);
  const lease = new MemberLease(
    fake({ clock, random: { u32: () => 2 ** 31 } }),
    fake({
      kv: { keepAlive: () => keepAlive(clock) as never },
      leaseMs: 1000,
      renewals: 2,
      clockShare: 0.25,
      askedMs: 0,
      onRenewed: say("renewed"),
      onProblem: say("problem"),
      onLost: say("lost"),
    }),
  );
  return { clock, said, lease };
}
const after = (ms: number) => (clock: FakeClock) => new Promise<void>((resolve) => clock.alarm(ms, resolve));

test.each<[string, (clock: FakeClock) => Promise<unknown>, string[]]>([
  ["at once", after(0), ["renewed 475", "renewed 750"]],
  ["too late", after(275), ["lost 750"]],
  [
    "with an error",
    () => Promise.reject(new TardigradeError("TIMED_OUT", "No.")),
    ["problem 475", "lost 750"],
  ],
  [
    "with a refusal",
    () => Promise.reject(new TardigradeError("KV_REFUSED", "No.")),
    ["problem 475", "lost 475", "lost 750"],
  ],
])("renewals that are answered %s", async (_, keepAlive, wanted) => {
  const { clock, said } = open(keepAlive);
  await clock.pass(1000);
  expect(said).toEqual(wanted);
});

test("a lease is believed from when its renewal was sent, and a closed one says nothing more", async () => {
  const { clock, said, lease } = open(after(100));
  await clock.pass(800);
  lease.close();
  await clock.pass(424);
  expect([lease.isBelieved, await clock.pass(1), lease.isBelieved, said]).toEqual([
    true,
    undefined,
    false,
    ["renewed 475"],
  ]);
});

test("a node's lag is the largest that another sees, and only a node that hears it says what it lacks", () => {
  const nodes = (...views: object[]) =>
    views.map((view) => ({
      status: { gateway: { copies: [{ gateway: "a", isHeard: true, behindBytes: 0, ...view }] } },
    })) as never;
  const lags = [
    nodes({ gateway: "b" }),
    nodes({ isHeard: false }),
    nodes({ behindBytes: 65_536 }),
    nodes({}, { isHeard: false, behindBytes: 65_537 }),
  ].map((all) => lagBytesOf("a", all));
  expect(lags).toEqual([undefined, Number.POSITIVE_INFINITY, 0, 65_537]);
  for (const says of [lacksHistory, historyDiffers])
    expect(
      [true, false].map((isHeard) => says("a", nodes({}, { isHeard, lacksHistory: true, differs: true }))),
    ).toEqual([true, false]);
});
