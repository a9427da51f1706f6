// @module-tag hunt
// @module-tag long
// @module-tag release
/**
 * One site of real processes on loopback, through its life: nodes join, credentials are revoked, and nodes
 * are removed, restored and added again. Each test continues with the site that the one before has left.
 */

import type { ChildProcess } from "node:child_process";
import { appendFileSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { untilAllVote } from "../../../host/simulation/workloads/demo/joined-nodes.ts";
import { ended } from "../../support/processes.ts";
import { QuickSiteNode } from "../../support/site/quick-site-node.ts";
import type { SiteNode } from "../../support/site/site-node.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { until } from "../../support/until.ts";

vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 });
const root = mkdtempSync(join(tmpdir(), "tardi-members-"));
const PATIENCE = { limitMs: 120_000 };
const ALERTS = `alerts:
  receivers: [{ name: hook, type: webhook, url: "http://127.0.0.1:9/", tokenEnv: HOOK_TOKEN }]
  rules: [{ name: hot, metric: n, above: 1000000 }]`;

const ports = await freePorts(9);
const nodes = ["attic", "barn", "cellar"].map(
  (name, at) => new QuickSiteNode(root, name, ports.slice(3 * at, 3 * at + 3)),
);
const [attic, barn, cellar] = nodes as [SiteNode, SiteNode, SiteNode];

async function invitation(): Promise<string> {
  return JSON.parse((await attic.cluster("invite", "--json")).stdout).invitation;
}

async function expectStored(node: SiteNode, device: string, acknowledged: readonly number[]): Promise<void> {
  expect(acknowledged.length).toBeGreaterThan(0);
  const missing = async (): Promise<number[]> => {
    const stored = await node.stored(device);
    return acknowledged.filter((n) => !stored.includes(n));
  };
  await expect.poll(missing, { timeout: 60_000, interval: 250 }).toEqual([]);
}

beforeAll(async () => {
  for (const node of [attic, cellar]) node.configure();
  appendFileSync(attic.file, ALERTS);
  await Promise.all([attic.start(), cellar.start()]);
});
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.stop("SIGKILL")));
  rmSync(root, { recursive: true, maxRetries: 5 });
});

test("join refuses a folder that has heard the site's devices alone, and its remedy keeps the readings", async () => {
  for (const node of [attic, cellar])
    await expectStored(node, "both", await node.publish("both", (count) => count < 3));
  // The state lacks the readings, and only the log has them.
  await cellar.stop("SIGKILL");
  const line = await invitation();
  const refused = await cellar.cluster("join", line, "--no-run");
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringMatching(/meter-both.*rename the folder/s) });
  await cellar.start();
  await cellar.stop();
  renameSync(cellar.data, `${cellar.data}.old`);
  const exported = await cellar.tardi(
    "export",
    "old.csv",
    "--data",
    "data.old",
    "--resolution",
    "raw",
    "--json",
  );
  expect(JSON.parse(exported.stdout).rows).toBe(3);

  await cellar.start();
  await expectStored(cellar, "own", await cellar.publish("own", (count) => count < 3));
  await cellar.stop();
  const joined = await cellar.cluster("join", line, "--no-run");
  expect(joined).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("lacks the site's alerts.receivers hook"),
  });
  await cellar.start();
  await expectStored(attic, "own", [1, 2, 3]);
});

test("join brings alert rules and receivers along, with their secrets", async () => {
  expect(await barn.cluster("join", await invitation(), "--no-run")).toMatchObject({ code: 0 });
  const written = readFileSync(barn.file, "utf8");
  const withOwn = loadConfig(`${written}alerts: { waitSeconds: 5 }\n`, barn.file);
  expect(withOwn.alerts).toMatchObject({ waitSeconds: 5, receivers: [] });
  const line = written.split("\n").findIndex((one) => one.includes("1000000")) + 1;
  expect(() => loadConfig(written.replace("1000000", "high"), "barn.yaml")).toThrow(`barn.yaml:${line}:`);
  expect(loadConfig(written, barn.file).alerts).toMatchObject({
    receivers: [{ name: "hook", token: "secret" }],
    rules: [{ name: "hot", above: 1_000_000 }],
  });
  barn.configure();
  await barn.start();
  await untilAllVote(attic.data, systemClock());
  const status = async () => (await attic.tardi("cluster", "status")).stdout;
  await expect.poll(status, { timeout: 60_000, interval: 500 }).toMatch(/(in sync.*){3}/s);
});

test("revoke confirms with the other nodes, and names one that does not answer", async () => {
  const add = async (name: string): Promise<string> =>
    JSON.parse((await attic.tardi("token", "add", name, "--role", "admin", "--json")).stdout).id;
  const [first, second] = [await add("first"), await add("second"), await add("kept")];
  await until("cellar has the tokens", () => cellar.tokens.length === 3, PATIENCE);
  expect(await cellar.tardi("backup", "cellar.tgz")).toMatchObject({ code: 0 });
  const confirmed = JSON.parse((await attic.tardi("token", "revoke", first, "--json")).stdout);
  // A slow machine may leave a node unconfirmed, but a confirmed one must not have the token.
  for (const node of [barn, cellar])
    if (!confirmed.unconfirmed.includes(node.name)) expect(node.tokens).not.toContain("first");
  await cellar.stop();
  const { code, stderr } = await attic.tardi("token", "revoke", second);
  expect(code).toBe(1);
  expect(stderr).toContain("node cellar may still accept the token: it does not answer");
  const extra = JSON.parse(
    (await cellar.tardi("token", "add", "extra", "--role", "admin", "--json")).stdout,
  ).id;
  expect((await cellar.tardi("token", "revoke", extra)).stderr).toContain(
    "the gateway of this node is not running",
  );
});

test.runIf(IS_HUNT)(
  "a node that was removed while offline learns it, hands over what only it has, and stops",
  async () => {
    await Promise.all([attic.stop(), barn.stop()]);
    await cellar.start();
    const acknowledged = await cellar.publish("stranded", (count) => count < 3);
    await cellar.stop();
    await Promise.all([attic.start(), barn.start()]);
    await expect
      .poll(async () => (await attic.tardi("cluster", "remove", "cellar")).stdout, { timeout: 120_000 })
      .toContain("has not handed over");
    await cellar.start();
    await ended(cellar.child as ChildProcess);
    expect(cellar.said).toContain("The other nodes have all of its readings");
    await expectStored(attic, "stranded", acknowledged);
    expect(await cellar.tardi("gateway", "run")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("has been removed"),
    });
  },
);

test.runIf(IS_HUNT)(
  "a restored backup joins without the tokens that were revoked since, but not after it has run alone",
  async () => {
    const restore = async (): Promise<void> => {
      rmSync(cellar.data, { recursive: true });
      expect(await cellar.tardi("restore", "cellar.tgz")).toMatchObject({ code: 0 });
    };
    const line = await invitation();
    await restore();
    await cellar.start();
    await cellar.stop();
    expect((await cellar.cluster("join", line, "--no-run")).stderr).toContain("has since left its site");
    await restore();
    expect(await cellar.cluster("join", line, "--no-run")).toMatchObject({ code: 0 });
    expect(cellar.tokens).toEqual([]);
    await cellar.start();
    await until("cellar has the site's tokens", () => cellar.tokens.length > 0, PATIENCE);
    expect(nodes.map(({ tokens }) => tokens)).toEqual([["kept"], ["kept"], ["kept"]]);
    await untilAllVote(attic.data, systemClock());
  },
);

test("removing a running node loses no acknowledged reading, and its folder can join again", async () => {
  // Only the hunt runs the two tests above, which leave this node running.
  if (!IS_HUNT) await cellar.start();
  const devices = ["a", "b", "c", "d", "e", "f"];
  const publishing = Promise.all(devices.map((device) => barn.publish(device, () => true)));
  await expectStored(attic, "f", [1]);
  expect((await attic.tardi("cluster", "remove", "barn")).stdout).toContain(
    "has handed over all of its readings",
  );
  await ended(barn.child as ChildProcess);
  const acknowledged = await publishing;
  for (const [at, device] of devices.entries()) await expectStored(cellar, device, acknowledged[at] ?? []);
  expect(await barn.cluster("join", await invitation(), "--no-run")).toMatchObject({ code: 0 });
  await barn.start();
  await expectStored(barn, "a", acknowledged[0] ?? []);
});
