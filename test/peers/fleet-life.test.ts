// @module-tag hunt
// @module-tag release
/** One life of an installation with real processes. lives.test.ts has the same events in simulated time. */
import { cpSync, globSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connectAsync } from "mqtt";
import { expect, test } from "vitest";
import { openRealChain, type RealChain } from "../support/lives/real-chain.ts";
import { until } from "../support/until.ts";

const SECTOR_BYTES = 512;

/** Overwrites some bytes of the log's first segment. */
function overwrite({ data }: RealChain, change: (bytes: Buffer) => void): void {
  const [path = ""] = globSync(`${data}/log/*.segment`).sort();
  const bytes = readFileSync(path);
  change(bytes);
  writeFileSync(path, bytes);
}

async function outliveLog({ api, port }: RealChain): Promise<void> {
  const { syncedOffset } = (await api("info")).log;
  const filler = await connectAsync(`mqtt://127.0.0.1:${port}`);
  for (let round = 0; (await api("info")).log.syncedOffset < syncedOffset + 19 * 2 ** 20; round += 1) {
    const states = Object.fromEntries(
      [..."abcdefghijklmn"].map((key) => [key, `x${round}`.padEnd(1000, "x")]),
    );
    await Promise.all(
      [..."abcdefghij"].map((id) => filler.publishAsync(`filler/${id}`, JSON.stringify(states), { qos: 1 })),
    );
  }
  await filler.endAsync();
  await until("retention has deleted it", async () => (await api("info")).log.startOffset > syncedOffset);
}

test("each reading reaches the database once, with its name and time", { timeout: 900_000 }, async () => {
  await using stack = new AsyncDisposableStack();
  const chain = await openRealChain(stack, { kinds: ["telemetry", "alerts", "health"] });
  const { broker, data, measure, setClock, expectAllAtFleet } = chain;
  const repaired = async () => (await chain.query("select from fleet.readings where is_repaired")).length;
  const fleet = await chain.startFleet();
  setClock(60_000 - Date.now());
  const gateway = await chain.startGateway();
  await measure("first");
  setClock(0);
  await expectAllAtFleet("after a start in 1970");

  for (let aheadMs = 0; aheadMs < 2000; aheadMs += 100) await sleep(60).then(() => setClock(aheadMs));
  await measure("drifting");
  setClock(86_400_000);
  await measure("ahead");
  setClock(0);
  await measure("first", "volts");
  await expectAllAtFleet("after drift, two steps and an erased board");

  await broker.kill();
  await measure("damaged");
  await measure("intact");
  await gateway.kill("SIGTERM");
  overwrite(chain, (bytes) => {
    const at = bytes.lastIndexOf("damaged", bytes.indexOf("intact"));
    bytes.fill(0, at - (at % SECTOR_BYTES) - SECTOR_BYTES, at - (at % SECTOR_BYTES) + SECTOR_BYTES);
  });
  await gateway.start();
  await measure("torn");
  await gateway.kill();
  overwrite(chain, (bytes) => {
    const end = bytes.findLastIndex((byte) => byte !== 0) + SECTOR_BYTES;
    bytes.fill(0x5a, end, end + SECTOR_BYTES / 2);
  });
  await Promise.all([gateway.start(), broker.start()]);
  await expectAllAtFleet("after a damaged sector and a torn one");
  const fromDamage = await repaired();
  expect(fromDamage).toBeGreaterThan(0);

  const restoreDatabase = chain.backUpDatabase();
  await measure("forgotten");
  await expectAllAtFleet("before the database is restored");
  await fleet.kill();
  restoreDatabase();
  await fleet.start();
  await measure("later");
  await expectAllAtFleet("after the database is restored");

  await broker.kill();
  await measure("repeated");
  await gateway.kill();
  cpSync(data, `${data}.backup`, { recursive: true, filter: (path) => !statSync(path).isSocket() });
  await Promise.all([gateway.start(), broker.start()]);
  await measure("only-upstream");
  await expectAllAtFleet("before the gateway is restored");
  await Promise.all([gateway.kill(), broker.kill()]);
  rmSync(data, { recursive: true });
  renameSync(`${data}.backup`, data);
  await gateway.start();
  await measure("outage");
  await outliveLog(chain);
  const backMs = Date.now();
  await broker.start();
  await chain.comparedSince(backMs);
  await expectAllAtFleet("after the gateway is restored, and an outage has outlasted its log");
  expect(await repaired()).toBe(fromDamage + 20);
});
