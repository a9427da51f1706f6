// @module-tag slow
/** A site's nodes come to one certificate authority, and rotate it, without refusing a client on the way. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { lineOf } from "../../../host/cluster/members/greeting.ts";
import { loadConfig } from "../../../host/config/load.ts";
import { openIdentity } from "../../../host/config/membership-file.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { dial, MemberPort } from "../../../host/io/tls/member-port.ts";
import {
  type Authorities,
  inState,
  merge,
  NO_AUTHORITIES,
  retireReplaced,
  signerFor,
  switchTo,
  USED_RANK,
} from "../../../host/server/authority/authorities.ts";
import { findSplit, prepareAuthority, renewIfDue } from "../../../host/server/authority/authority.ts";
import {
  authoritiesPath,
  authorityKeyPath,
  authorityPath,
  createAuthority,
  parseAuthorities,
  readAuthorities,
  serializeAuthorities,
  serverKeyPath,
  signerIn,
} from "../../../host/server/authority/files.ts";
import { shareAuthority } from "../../../host/server/site/shared-authority.ts";
import { dialogue, scratchFolder } from "../../support/command-line.ts";

const root = scratchFolder();
const clock = systemClock();
const PATIENCE = { timeout: 60_000 };

async function openNode(gateway: string) {
  const data = join(root, gateway);
  mkdirSync(data);
  const config = { ...loadConfig("authority: {}", "test"), data };
  const identity = await openIdentity(data, gateway);
  const port = await MemberPort.open({ identity, isMember: () => true, port: 0 });
  onTestFinished(() => port.close());
  const member = { gateway, address: `127.0.0.1:${port.port}`, fingerprint: identity.fingerprint };
  return {
    ...dialogue(`--data ${data}`),
    data,
    identity,
    port,
    member,
    start: () => prepareAuthority(config, Date.now()),
    share: async (...others: (typeof member & { isWitness?: true })[]) =>
      onTestFinished(
        await shareAuthority(data, port, { clock, logger: { warn: () => undefined }, others: () => others }),
      ),
    trusted: () => readFileSync(authorityPath(data), "utf8"),
    id: () => signerIn(data, readAuthorities(data))?.id,
    /** Renews as the gateway does, and returns whether the authority has signed the certificate. */
    isSignedBy: (authority: string) => {
      renewIfDue(config, Date.now());
      return new X509Certificate(readFileSync(serverKeyPath(data))).verify(
        new X509Certificate(authority).publicKey,
      );
    },
  };
}

test("nodes keep their own authorities until a switch, and a backup brings no retired one back", async () => {
  const attic = await openNode("attic");
  const barn = await openNode("barn");
  await Promise.all([attic.start(), barn.start()]);
  const before = { attic: attic.trusted(), barn: barn.trusted() };
  const restored = await openNode("restored");
  cpSync(authorityKeyPath(barn.data), authorityKeyPath(restored.data));
  // The node "attic" is not reached at first, as if it ran an earlier version.
  await barn.share(attic.member);
  await attic.share(barn.member, restored.member);
  await expect.poll(() => attic.trusted() === barn.trusted(), PATIENCE).toBe(true);
  for (const node of [attic, barn]) {
    rmSync(authorityKeyPath(node.data));
    await node.start();
  }
  expect([attic.isSignedBy(before.attic), barn.isSignedBy(before.barn)]).toEqual([true, true]);
  expect(findSplit(barn.data)?.message).toContain("cannot fail over");
  await barn.prints(`authority export ${attic.id()}`, before.attic);
  await barn.fails("authority retire", "switch` first");
  await attic.prints(`authority switch ${attic.id()}`, "replaced");
  await attic.prints("authority retire", "authority.pem again");
  await restored.start();
  await restored.share(attic.member);
  for (const node of [barn, restored, attic]) {
    await expect.poll(node.trusted, PATIENCE).toBe(before.attic);
    expect([node.isSignedBy(before.attic), findSplit(node.data)]).toEqual([true, undefined]);
  }
});

test("a node that gets TLS during a rotation takes the authority in use, and a witness gets none", async () => {
  const first = await openNode("first");
  const late = await openNode("late");
  const witness = await openNode("witness");
  await late.fails("authority rotate", "has no certificate authority");
  await first.start();
  const old = first.trusted();
  await first.prints("authority rotate --json", '"new"');
  await late.share(first.member);
  await first.share(late.member, { ...witness.member, isWitness: true });
  await expect.poll(() => existsSync(authorityPath(late.data)), PATIENCE).toBe(true);
  await late.start();
  expect([late.isSignedBy(old), late.trusted()]).toEqual([true, first.trusted()]);
  const asking = dial(
    { host: "127.0.0.1", port: first.port.port },
    { identity: witness.identity, isMember: () => true, protocol: "tardigrade-authority" },
  );
  await expect(asking.then((stream) => lineOf(stream, clock))).rejects.toThrow();
});

test("a switch survives a power cut after its first write, and can be undone", async () => {
  const node = await openNode("alone");
  await node.start();
  const old = { id: node.id(), cert: node.trusted() };
  const id = await node.prints("authority rotate", /authority switch (\w+)/);
  await node.prints("authority rotate", `switch ${id}`);
  await node.fails("authority switch 0", "shows the ids");
  expect([node.isSignedBy(old.cert), readAuthorities(node.data).trusted.length]).toEqual([true, 2]);
  writeFileSync(authoritiesPath(node.data), serializeAuthorities(switchTo(readAuthorities(node.data), id)));
  await node.start();
  expect(node.isSignedBy(old.cert)).toBe(false);
  expect(node.isSignedBy(readFileSync(authorityKeyPath(node.data), "utf8"))).toBe(true);
  await node.prints(`authority switch ${old.id}`, "replaced");
  expect(node.isSignedBy(old.cert)).toBe(true);
  writeFileSync(authoritiesPath(node.data), "{");
  await node.start();
  await node.fails("authority list", "Copy it from a backup");
});

test("after any four steps at three nodes, all agree, and only a switch has moved a node", () => {
  const ids = ["a", "b", "c"];
  const explore = (nodes: readonly Authorities[], steps: number): void => {
    const agreed = nodes.reduce(merge);
    assert.deepEqual(nodes.reduceRight(merge), agreed);
    for (const id of ids) {
      const signer = signerFor(agreed, (one) => one.id === id);
      assert.ok(signer !== undefined && (signer.id === id || agreed.replaced.includes(id)));
    }
    if (steps === 0) return;
    for (const [at, node] of nodes.entries()) {
      const switched = node.trusted.map(({ id }) => switchTo(node, id));
      const retired = switched.filter((all) => inState(all, "replaced").length > 0).map(retireReplaced);
      const merged = nodes.toSpliced(at, 1).map((other) => merge(node, other));
      for (const next of [...switched, ...retired, ...merged]) explore(nodes.with(at, next), steps - 1);
    }
  };
  explore(
    ids.map((id) => ({ ...NO_AUTHORITIES, trusted: [{ id, pem: id, rank: USED_RANK }] })),
    4,
  );
});

test("a list with an unusable part is refused whole", () => {
  const one = createAuthority("home");
  const parse = (more: object) =>
    parseAuthorities(serializeAuthorities({ ...NO_AUTHORITIES, trusted: [one], ...more }));
  expect(parse({})?.trusted).toEqual([one]);
  const entries = [{ id: "x" }, { rank: 0.5 }, { pem: new X509Certificate(one.pem).toString() }].map(
    (part) => ({ trusted: [{ ...one, ...part }] }),
  );
  for (const wrong of [{ format: 2 }, { retired: "x" }, { replaced: [1] }, { trusted: [null] }, ...entries])
    expect(parse(wrong)).toBeUndefined();
});
