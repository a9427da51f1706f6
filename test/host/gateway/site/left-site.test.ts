// @module-tag slow
/** A node's log outlives its site, as in a restore: forwarding goes on where the site's forwarder stopped. */
import { expect, test } from "vitest";
import { Office } from "../../../support/gateway/office.ts";
import { SiteRig } from "../../../support/gateway/site-rig.ts";

const NAMES = ["attic", "barn", "cellar"];

async function talkingSite() {
  const site = new SiteRig(3, NAMES);
  const pass = (ms: number): Promise<void> => site.world.clock.advance(ms);
  for (const name of NAMES) await site.open(name);
  const device = await site.world.device("one");
  device.connect();
  let said = 0;
  const say = async (owner: string, count: number): Promise<void> => {
    await site.table.give(["one"], owner);
    await pass(6_000);
    device.hello();
    for (const end = said + count; said < end; said += 1) {
      device.telemetry([said]);
      await pass(20);
    }
    await pass(10_000);
  };
  const expectAllForwardedOnce = (): void =>
    expect(site.receiver.delivered.get("one")?.toSorted((a, b) => a - b)).toEqual([...Array(said).keys()]);
  return { site, say, expectAllForwardedOnce };
}

test("a node that goes on alone forwards what the site had not, whoever stored it, and nothing again", async () => {
  const { site, say, expectAllForwardedOnce } = await talkingSite();
  await say("barn", 10);
  site.isReceiverUp = false;
  await say("attic", 100);
  for (const name of NAMES) await site.kill(name);
  site.isReceiverUp = true;
  for (let start = 0; start < 2; start += 1) {
    await site.open("barn", { isAlone: true });
    await say("barn", 10);
    expectAllForwardedOnce();
    await site.kill("barn");
  }
});

test("a site that begins again with a new store forwards each reading once, also across takeovers", async () => {
  const { site, say, expectAllForwardedOnce } = await talkingSite();
  // The old store has handed out more tokens than the new one will.
  for (const name of [...NAMES, ...NAMES]) {
    await site.kill(name);
    await site.open(name);
    await say("barn", 2);
  }
  for (const name of NAMES) await site.kill(name, { isDiskLost: name !== "barn" });
  await site.open("barn", { isAlone: true });
  await say("barn", 10);
  await site.stop("barn");
  site.office = new Office();
  for (const name of NAMES) await site.open(name);
  for (const name of NAMES) {
    await say("barn", 10);
    await site.kill(name);
    await site.open(name);
  }
  await say("barn", 10);
  expectAllForwardedOnce();
  await site.close();
});

test("a backup that has run alone does not hide what another node has of the same run", async () => {
  const { site, say } = await talkingSite();
  await say("barn", 10);
  // Barn's backup: its disk now, without what it writes next.
  const backup = site.node("barn").disk.clone(site.world.random.fork("backup"));
  await say("barn", 10);
  for (const name of NAMES) await site.kill(name);
  site.node("barn").disk = backup;
  await site.open("barn", { isAlone: true });
  await say("barn", 40);
  await site.stop("barn");
  for (const name of NAMES) await site.open(name);
  await say("barn", 1);
  for (const name of NAMES)
    expect(site.values(name, "one").map(([, value]) => value)).toEqual([...Array(61).keys()]);
  await site.close();
});
