// @module-tag long
// @module-tag release
/** Real gateways start on data folders with a damaged file. What they were sent is noted outside them. */
import { appendFileSync, cpSync, readdirSync, readFileSync, rmSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from "vitest";
import { openPlainBroker } from "../../../host/broker/plain-broker.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { scratchFolder } from "../../support/command-line.ts";
import {
  DAMAGE_KINDS,
  type DamageKind,
  damageAt,
  flipNear,
  writtenPlace,
} from "../../support/gateway/damage.ts";
import { QuickSiteNode } from "../../support/site/quick-site-node.ts";
import type { SiteNode } from "../../support/site/site-node.ts";
import { byTier, drawVariants, IS_HUNT } from "../../support/tier.ts";

/** Each kind starts a gateway several times. The tests of the log and the state try all kinds in one process. */
const KINDS = byTier<readonly DamageKind[]>({ short: ["a zeroed sector"], hunt: drawVariants(DAMAGE_KINDS) });
const POLL = { timeout: 60_000, interval: 100 };
const LOGIN = { username: "fleet", password: "fleet-password-123", reconnectPeriod: 0 };
const root = scratchFolder();
const ports = await freePorts(12);
const nodes = ["alone", "attic", "barn", "cellar"].map(
  (name, at) => new QuickSiteNode(root, name, ports.slice(3 * at, 3 * at + 3)),
);
const [alone, attic, barn, cellar] = nodes as [SiteNode, SiteNode, SiteNode, SiteNode];
const upstream = await openPlainBroker(0);
const listener = await connectAsync(`mqtt://127.0.0.1:${upstream.port}`);
let forwarded = "";
listener.on("message", (_, payload) => {
  forwarded += payload;
});
await listener.subscribeAsync("#");
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.stop("SIGKILL")));
  await listener.endAsync(true);
  await upstream.close();
});

const filesOf = ({ data }: SiteNode): string[] =>
  readdirSync(data, { recursive: true, encoding: "utf8" })
    .filter(
      (name) =>
        statSync(join(data, name)).isFile() &&
        statSync(join(data, name)).size > 0 &&
        !/damaged|before|set-aside/.test(name),
    )
    .sort();
const keep = ({ data }: SiteNode): void => copy(data, `${data}.kept`);
const putBack = ({ data }: SiteNode): void => copy(`${data}.kept`, data);
function copy(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true, preserveTimestamps: true });
}

function damage({ data }: SiteNode, name: string, kind: DamageKind): void {
  const { atime, mtime } = statSync(join(data, name));
  // The last sector of a log is the one whose loss is hardest to notice.
  damageAt(join(data, name), kind, writtenPlace(join(data, name), kind === "a zeroed sector" ? 1 : 0.6));
  // That sector may hold only the log's closing batch, or a copy of the broker's journal, which are no loss.
  if (kind === "a zeroed sector" && /^log.*segment$/.test(name))
    damageAt(join(data, name), kind, writtenPlace(join(data, name), 1));
  // Decay leaves the time of the last write as it is.
  utimesSync(join(data, name), atime, mtime);
}

describe("a gateway that runs alone", () => {
  let acknowledged: number[] = [];
  beforeAll(async () => {
    alone.configure();
    appendFileSync(
      alone.file,
      `forward: { url: "mqtt://127.0.0.1:${upstream.port}" }\nstore: { segmentMb: 1, scanSeconds: 1 }\n`,
    );
    appendFileSync(alone.file, "alerts: { rules: [{ name: hot, metric: n, above: 10, forSeconds: 0 }] }\n");
    expect(await alone.tardi("token", "add", "reader", "--role", "viewer")).toMatchObject({ code: 0 });
    await alone.tardi("config", "set", "log.level", "warn");
    await alone.start();
    acknowledged = await alone.publish("old", (count) => count < 20);
    const client = await connectAsync(`mqtt://127.0.0.1:${alone.ports[0]}`, LOGIN);
    await client.publishAsync("note", "kept", { qos: 1, retain: true });
    await client.endAsync();
    await vi.waitFor(() => statSync(join(alone.data, "alerts.json")), POLL);
    await alone.stop();
    keep(alone);
  });

  afterEach(() => alone.stop());

  /** A file that is not named here holds nothing that could be lost, or is covered by the readings. */
  const REPORTS: readonly (readonly [file: RegExp, alert: RegExp])[] = [
    [/^log\/.*segment$/, /The log is damaged/],
    [/^broker\/.*segment$/, /The broker's saved data is damaged/],
    [/^access\.json$/, /damage in \S*access\.json/],
    [/^settings\.json$/, /damage in \S*settings\.json/],
    [/^alerts\.json$/, /alerts\.json is damaged/],
    [/^audit\.log$/, /damage in \S*audit\.log/],
  ];

  test.each(KINDS)("keeps its readings and its uplink after %s in any file, and reports it", async (kind) => {
    putBack(alone);
    const files = filesOf(alone);
    expect(REPORTS.filter(([file]) => !files.some((name) => file.test(name)))).toEqual([]);
    // The short run damages many files at once, but never a file together with the one that repairs it.
    const groups = Map.groupBy(files, (name) => (IS_HUNT ? name : /^log\/|\.spare$|\.head$/.test(name)));
    for (const names of groups.values()) {
      putBack(alone);
      for (const name of names) damage(alone, name, kind);
      await alone.start();
      const poll = { ...POLL, message: `${names}\n${alone.said}` };
      expect(alone.child?.exitCode, poll.message).toBeNull();
      await expect.poll(() => alone.stored("old"), poll).toEqual(acknowledged);
      for (const [file, alert] of REPORTS)
        if (names.some((name) => file.test(name)))
          await expect.poll(() => alone.alerts(), poll).toMatch(alert);
      forwarded = "";
      await alone.publish("new", (count) => count < 1);
      await expect.poll(() => forwarded, poll).toMatch(/meter-new[^}]*"readings"/);
      await alone.stop();
      expect(alone.child?.exitCode, alone.said).toBe(0);
    }
  });

  test("finds damage while it runs, and repairs its state and its credentials", async () => {
    putBack(alone);
    await alone.start();
    expect(await alone.alerts()).not.toMatch(/CORRUPT|DAMAGED/);
    const access = readFileSync(join(alone.data, "access.json"), "utf8");
    damage(alone, "access.json", "a zeroed sector");
    await expect.poll(() => alone.alerts(), POLL).toContain("restored from its spare copy");
    expect(readFileSync(join(alone.data, "access.json"), "utf8")).toBe(access);
    flipNear(join(alone.data, "state/data.mdb"), /recent\/\w+\/\w+\/meter-old/, 10);
    await expect.poll(() => alone.alerts(), POLL).toMatch(/has been repaired.*Nothing is lost/);
    expect(await alone.stored("old")).toEqual(acknowledged);
    damage(alone, filesOf(alone).find((name) => /^log.*segment$/.test(name)) ?? "", "a flipped bit");
    await expect.poll(() => alone.alerts(), POLL).toContain("LOG_DAMAGED");
    await alone.stop();
  });

  test("says from when to when readings are lost that only the damaged log had", async () => {
    putBack(alone);
    rmSync(join(alone.data, "state"), { recursive: true });
    damage(alone, filesOf(alone).find((name) => /^log.*segment$/.test(name)) ?? "", "a flipped bit");
    await alone.start();
    await expect
      .poll(() => alone.alerts(), POLL)
      .toMatch(/written after 2\S+ and before 2\S+ Readings in that part .* are lost/);
    await alone.stop();
  });
});

describe.runIf(IS_HUNT)("a site of three nodes", () => {
  let acknowledged: number[] = [];
  const expectAll = (node: SiteNode, message = ""): Promise<void> =>
    vi.waitFor(async () => expect(await node.stored("old"), message).toEqual(acknowledged), POLL);

  beforeAll(async () => {
    for (const node of [attic, barn, cellar]) {
      node.configure();
      appendFileSync(node.file, "store: { segmentMb: 1 }\n");
      if (node !== attic)
        await node.cluster(
          "join",
          JSON.parse((await attic.cluster("invite", "--json")).stdout).invitation,
          "--no-run",
        );
      await node.start();
    }
    acknowledged = await cellar.publish("old", (count) => count < 20);
    for (const node of [attic, barn, cellar]) await expectAll(node);
    await cellar.stop();
  });

  test("gives a node the readings back that both its state and its log have lost", async () => {
    flipNear(join(cellar.data, "state/data.mdb"), /recent\/\w+\/\w+\/meter-old/, 10);
    const segment = join(cellar.data, filesOf(cellar).find((name) => /^log.*segment$/.test(name)) ?? "");
    for (const share of [0.7, 0.6, 0.5]) damageAt(segment, "a zeroed sector", writtenPlace(segment, share));
    await cellar.start();
    await expectAll(cellar);
    await cellar.stop();
  });

  test.each(KINDS)(
    "loses nothing by %s in any file of a node, which runs or says how to replace it",
    async (kind) => {
      const files = filesOf(cellar).filter(
        (name) => IS_HUNT || /^member\/(raft.*segment|state\/data|key.pem$)/.test(name),
      );
      expect(files.length).toBeGreaterThanOrEqual(3);
      for (const name of files) {
        if (!filesOf(cellar).includes(name)) continue;
        keep(cellar);
        damage(cellar, name, kind);
        await cellar.start();
        if (cellar.child?.exitCode === null) await expectAll(cellar, name);
        else {
          expect(cellar.said, name).toMatch(/member.(raft|state) is damaged.*tardi cluster remove/s);
          putBack(cellar);
        }
        await cellar.stop();
      }
      for (const node of [attic, barn]) await expectAll(node);
    },
  );
});
