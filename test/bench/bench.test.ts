// @module-tag hunt
/** Every suite runs small here, so that none can rot. Nothing is asserted about how fast anything is. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { agreementSuite } from "../../bench/consensus/agreement.ts";
import { failoverSuite } from "../../bench/consensus/failover.ts";
import { raftSuite } from "../../bench/consensus/raft.ts";
import { worldSuite } from "../../bench/consensus/world.ts";
import { featuresSuite } from "../../bench/features/features.ts";
import { costSuite } from "../../bench/gateway/cost.ts";
import { ingestSuite } from "../../bench/gateway/ingest.ts";
import { logSuite } from "../../bench/gateway/log.ts";
import { pageSuite } from "../../bench/gateway/page.ts";
import { ArrivalBook } from "../../bench/gateway/punctuality.ts";
import { reactionSuite } from "../../bench/gateway/reaction.ts";
import { thirdPartySuite } from "../../bench/gateway/third-party.ts";
import { footprintSuite, virtualSuite } from "../../bench/gateway/virtual.ts";
import { concurrencySuite } from "../../bench/library/concurrency.ts";
import { coreSuite } from "../../bench/library/core.ts";
import { lockfreeSuite } from "../../bench/library/lockfree.ts";
import { requestsSuite, yearSuite } from "../../bench/requests/requests.ts";
import { catchUpRows } from "../../bench/site/catch-up.ts";
import { siteFailoverSuite } from "../../bench/site/failover.ts";
import { QUICK, takeoverRows } from "../../bench/site/takeover.ts";
import { automationsSuite } from "../../bench/steady/automations.ts";
import { historySuite } from "../../bench/steady/history.ts";
import { rulesSuite } from "../../bench/steady/rules.ts";
import { steadySuite } from "../../bench/steady/steady.ts";
import {
  interleave,
  median,
  type SuiteOptions,
  sameChecksum,
  versionOf,
} from "../../bench/support/measure.ts";
import { mosquittoBinary } from "../../bench/support/mosquitto.ts";
import { benchRow, formatRows } from "../../bench/support/rows.ts";
import { commitRows } from "../../bench/transactions/transactions.ts";
import { expectRows } from "../support/bench-rows.ts";
import { MAIN } from "../support/processes.ts";
import { seedOr } from "../support/tier.ts";

let longSuites = 0;

/** Suites that start whole sites, fleets or pools are long however little they measure. The hunt draws a fourth. */
function long(title: string, work: () => Promise<void>): void {
  test.runIf(++longSuites % 4 === seedOr(0) % 4)(title, work);
}

let folder = "";
let options: SuiteOptions;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-bench-"));
  options = { rounds: 1, scale: 0.001, folder, cli: MAIN, say: () => {} };
});

afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe("suites, small", () => {
  long("ingest: the gateway and bare aedes get the same bytes, and the log holds them", async () => {
    const rows = await ingestSuite({ ...options, mosquitto: false });
    expectRows(rows);
    expect(new Set(rows.map(({ checksum }) => checksum)).size).toBe(1);
    expect(rows.filter(({ goal }) => goal === 1.75).map(({ peer }) => peer.name)).toEqual(["aedes", "aedes"]);
  });

  long("virtual: a fleet and the footprint lose nothing", async () => {
    const rows = [...(await footprintSuite(options)), ...(await virtualSuite(options))];
    expectRows(rows);
    expect(rows.some(({ claim }) => claim.includes("memory, peak"))).toBe(true);
    expect(rows.some(({ claim }) => claim.startsWith("3 boards at 1 Hz"))).toBe(true);
  });

  long("steady: every side stores all messages", async () => {
    const counts: number[] = [];
    for (const name of ["usual", "large", "senders", "boards"] as const) {
      const rows = await steadySuite(name)({ ...options, folder: join(folder, name) });
      counts.push(rows.filter(({ unit, ours }) => unit === "GB" && ours > 0).length);
    }
    expect(counts).toEqual([5, 2, 8, 4]);
  });

  long("automations: all values are computed, and both sides react to every leak", async () => {
    expect([...(await automationsSuite(options)), ...(await reactionSuite(options))]).toHaveLength(7);
  });
  long("history: both servers give the same answers", async () => {
    expect(await historySuite(options)).toHaveLength(12);
  });

  long("rules: both gateways store all messages", async () => {
    expect(await rulesSuite(options)).toHaveLength(6);
  });

  long("site-failover: the other nodes take over", async () => {
    expect(await siteFailoverSuite(options)).toHaveLength(2);
  });

  long("third-party: all readings of both workloads are stored", async () => {
    expect(await thirdPartySuite(options)).toHaveLength(6);
  });

  long("requests and year: both versions give the same exports and reports", async () => {
    expect([...(await requestsSuite(500)(options)), ...(await yearSuite(options))]).toHaveLength(12);
  });

  long("features: each does its work at both sizes", async () => {
    expect(await featuresSuite(options)).toHaveLength(27);
  });

  long("page: both fleets are shown", async () => {
    expect((await pageSuite(options))[0]?.ours).toBeGreaterThan(0);
  });

  long("cost: each level with few boards and more", async () => {
    const rows = await costSuite(options);
    expectRows(rows);
    expect(rows.length).toBe(18);
  });

  test("transactions: both participants commit each", async () => expectRows(await commitRows(options)));

  test("footprint: without dist/ it says what to run", async () => {
    await expect(footprintSuite({ ...options, cli: join(folder, "none.js") })).rejects.toThrow(
      "npm run build",
    );
  });

  long("core: ours and the peers do the same work", async () => {
    const rows = await coreSuite(options);
    expectRows(rows);
    for (const name of ["cockatiel", "opossum", "limiter", "rate-limiter-flexible", "hashring"])
      expect(rows.map(({ peer }) => `${peer.name} ${peer.version}`)).toContain(`${name} ${versionOf(name)}`);
  });

  long("lockfree: queues and MessagePort carry the same", async () => {
    const rows = await lockfreeSuite(options);
    expectRows(rows);
    expect(rows.filter(({ goal }) => goal !== null)).toHaveLength(5);
  });

  long("concurrency: the four models and their peers do the same work", async () => {
    expectRows(await concurrencySuite(options));
  });

  test("raft: three nodes hold what was put into them", async () => {
    const rows = await raftSuite({ ...options, etcd: false });
    expectRows(rows);
    expect(rows.map(({ peer }) => peer.name)).toEqual(["fdatasync", "bound"]);
  });

  long("agreement: every protocol's store holds the same", async () =>
    expectRows(await agreementSuite(options)),
  );

  long("failover: puts go on when a leader is killed", async () => {
    const rows = await failoverSuite({ ...options, etcd: false });
    expectRows(rows);
    expect(rows[0]?.note).toContain("in 2 kills");
  });

  long("site: a device goes on when its gateway is killed", async () => {
    const rows = await takeoverRows(options, [QUICK]);
    expectRows(rows);
    expect(rows[0]?.note).toContain("in 1 kills");
  });

  long("site: a gateway that was away or lost its disk has all again", async () => {
    expectRows(await catchUpRows(options));
  });

  long("world: a seed is the same world in each round", async () => {
    const rows = await worldSuite(options);
    expectRows(rows);
    expect(rows[0]?.note).toContain("messages");
  });

  test("log: the segment log and lmdb read back the same records", async () => {
    const rows = await logSuite(options);
    expectRows(rows);
    expect(rows.map(({ peer }) => peer.name)).toEqual(["lmdb", "fdatasync", "lmdb", "fdatasync"]);
    expect(rows[0]?.checksum).not.toBe(rows[2]?.checksum);
  });
});

describe("measuring", () => {
  test("sides take turns, and the first round is dropped", async () => {
    const calls: string[] = [];
    const side = (name: string) => (round: number) => {
      calls.push(`${name}${round}`);
      return round;
    };
    const results = await interleave(2, { a: side("a"), b: side("b") });
    expect(calls).toEqual(["a0", "b0", "a1", "b1", "a2", "b2"]);
    expect([...results]).toEqual([
      ["a", [1, 2]],
      ["b", [1, 2]],
    ]);
  });

  test("the median of an even count lies between the two in the middle", () => {
    expect(median([9, 1, 5])).toBe(5);
    expect(median([4, 1, 2, 9])).toBe(3);
  });

  test("different work is an error that tells both checksums", () => {
    expect(sameChecksum({ ours: 255, peer: 255 })).toBe("000000ff");
    expect(() => sameChecksum({ ours: 1, peer: 2 })).toThrow("ours 00000001, peer 00000002");
  });

  test("a ratio above 1 means that we win, whichever way the unit counts", () => {
    const base = { claim: "c", unit: "u", ours: 20, checksum: "x", note: "" } as const;
    const peer = { name: "p", version: "1", value: 10 };
    expect(benchRow({ ...base, peer, better: "more" })).toMatchObject({ ratio: 2, goal: null });
    expect(benchRow({ ...base, peer, better: "less", goal: 0.8 })).toMatchObject({ ratio: 0.5, goal: 0.8 });
  });

  test("the table says whether a goal was met", () => {
    const base = { claim: "c", unit: "u", checksum: "x", note: "why", better: "more", goal: 0.8 } as const;
    const peer = { name: "p", version: "1", value: 10 };
    const text = formatRows([benchRow({ ...base, ours: 9, peer }), benchRow({ ...base, ours: 7, peer })]);
    expect(text).toMatch(/0\.9 +0\.8 +yes/);
    expect(text).toMatch(/0\.7 +0\.8 +no/);
    expect(text).toContain("- c: why");
  });

  test("mosquitto missing is an error that names the package", () => {
    expect(() => mosquittoBinary([join(folder, "mosquitto")])).toThrow("apt-get install mosquitto");
  });
});

describe("punctuality", () => {
  const record = (seq: number, wallMs: number) =>
    ({
      device: "board-01",
      stamp: 0n,
      wallMs,
      body: {
        type: "message",
        message: {
          kind: "telemetry",
          boot: 1,
          seq,
          uptimeUs: seq * 1_000_000,
          readings: [{ metric: 0, offsetUs: 0, value: 1 }],
        },
      },
    }) as const;

  test("a reading that came after the next was due is late, one that never came counts as late", () => {
    const book = new ArrivalBook();
    // Due at 101,000, 102,000 and so on by the fastest; the third comes 1.5 s late, the fifth never.
    for (const [seq, wallMs] of [
      [1, 101_000],
      [2, 102_400],
      [3, 104_500],
      [4, 104_000],
    ] as const)
      book.add(record(seq, wallMs));
    const judged = book.judge({ fromWallMs: 101_000, toWallMs: 106_000, periodMs: 1000, boards: 1 });
    expect(judged).toMatchObject({ stored: 4, onTimeShare: 3 / 5, lateMsMax: 1500 });
  });
});
