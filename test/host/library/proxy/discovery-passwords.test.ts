/** What a proxy announces and reads in the site's store, and which log-ins it remembers. */
import { expect, test, vi } from "vitest";
import { followOffers, keepPublished } from "../../../../host/library/proxy/discovery.ts";
import { Passwords } from "../../../../host/library/proxy/passwords.ts";
import { settle } from "../../../support/manual-clock.ts";
import { bytesOf, FakeClock, range, textOf } from "../../../support/small-fakes.ts";
import { standIn } from "../../../support/stand-in.ts";

test("an offer needs its services, and either a node's port or a bare URL", async () => {
  const services = ["s"];
  const right = [
    { box: "a", port: 1, services },
    { box: "a", port: 65_535, services },
    { url: "http://a", services },
  ];
  const wrong = [0, 65_536, 1.5, "1"].map((port) => ({ box: "a", port, services }));
  const others = [
    { port: 1, services },
    { box: "a", port: 1 },
    { url: "http://a/x", services },
    { url: "http://[", services },
  ];
  const texts = [...[...right, ...wrong, ...others].map((one) => JSON.stringify(one)), "{"];
  const coordination = {
    list: async () => texts.map((text) => ({ value: bytesOf(text) })),
    watch: (_prefix: string, onChange: () => void) => onChange(),
  };
  const onOffers = vi.fn();
  followOffers(standIn({ coordination }), onOffers);
  await settle();
  expect(onOffers.mock.calls).toEqual([[right]]);
});

test("a value is written when it changes, when its write has failed, and under each new lease", async () => {
  const clock = new FakeClock();
  const state = { value: 1, lease: { isHeld: true } };
  const put = vi.fn(async (_key: string, _value: Uint8Array) => 1);
  const lease = async () => Object.assign(state, { lease: { isHeld: true } }).lease;
  const stop = keepPublished(standIn({ clock, coordination: { put, lease } }), "k", () => state.value);
  await clock.pass(1000);
  state.value = 2;
  put.mockRejectedValueOnce(new Error("away"));
  await clock.pass(3000);
  state.lease.isHeld = false;
  await clock.pass(1000);
  expect([put.mock.calls.map(([, value]) => textOf(value)).join(""), clock.waiting]).toEqual([
    "1222",
    [1000],
  ]);
  stop();
  expect(clock.waiting).toEqual([]);
});

test("a right password is checked once for each address, while its user stays and fewer than 1,000 others come", async () => {
  const byPassword = vi.fn(async (name: string, password: string) =>
    password === "p:w" ? { name } : undefined,
  );
  const isStill = vi.fn(() => true);
  const passwords = new Passwords(standIn({ byPassword, isStill }));
  const checks = async (password: string, ...addresses: unknown[]) => {
    for (const address of addresses) await passwords.logIn(`Basic ${btoa(`ann:${password}`)}`, `${address}`);
    return byPassword.mock.calls.splice(0).length;
  };
  expect([
    await checks("p:w", "a", "a", "b"),
    await checks("wrong", "a", "a"),
    await passwords.logIn("Bearer x", "a"),
  ]).toEqual([2, 2, undefined]);
  isStill.mockReturnValueOnce(false);
  expect([
    await checks("p:w", "a"),
    await checks("p:w", ...range(998), "a"),
    await checks("p:w", "c", "a"),
  ]).toEqual([1, 998, 2]);
});
