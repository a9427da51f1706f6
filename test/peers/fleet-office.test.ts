// @module-tag hunt
// @module-tag release
// @needs mosquitto postgresql prometheus
/** A shop's whole life under two instances, with PostgreSQL, and mosquitto with the manual's access list. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { addRelease } from "../../host/fleet/waves/jobs.ts";
import { freePorts } from "../../host/io/free-ports.ts";
import { systemSecrets } from "../../host/io/secrets.ts";
import { scratchFolder, tardi } from "../support/command-line.ts";
import { addBoard } from "../support/fleet/board.ts";
import { startFleet } from "../support/fleet/fleet.ts";
import { startHook } from "../support/fleet/hook.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { MAIN, ROOT } from "../support/processes.ts";
import { IS_HUNT } from "../support/tier.ts";
import { releaseOf } from "../support/updates/releases.ts";
import { ServerProcess } from "../support/uplink/server-process.ts";

const APP = "test/fixtures/apps/set-point/app.ts";
const folder = scratchFolder();
const poll = <T>(read: () => T) => expect.poll(read, { timeout: IS_HUNT ? 240_000 : 90_000, interval: 250 });

test("a spare board gets the wanted release and settings, and a killed site is reported once", {
  timeout: 600_000,
}, async () => {
  await using stack = new AsyncDisposableStack();
  const [database, hook] = [
    await stack.use(await startPostgres(["fsync=off"])).create(),
    stack.use(await startHook()),
  ];
  const [file, passwords, siteFile] = [
    join(folder, "fleet.yaml"),
    join(folder, "passwords"),
    join(folder, "site.yaml"),
  ];
  writeFileSync(
    file,
    JSON.stringify({
      database,
      mqtt: { url: "mqtts://broker.example", username: "fleet", passwordEnv: "NOT_SET_HERE" },
    }),
  );
  writeFileSync(passwords, `fleet:${systemSecrets().mosquittoHash("trial")}\n`);
  const change = (line: string) => tardi(`fleet ${line} --config ${file} --passwords ${passwords}`);
  const given = JSON.parse(await change("add north --json"));
  expect(await change("add fleet")).toMatch(/own user/);
  expect(await tardi(`fleet sites --config ${file}`)).toMatch(/north +expected/);
  const acl = readFileSync(join(ROOT, "docs/examples/fleet/acl"), "utf8");
  const broker = stack.adopt(
    await startMosquitto({ acl, passwords: readFileSync(passwords, "utf8") }),
    (one) => one.close(),
  );
  const url = `mqtt://127.0.0.1:${broker.port}`;
  const config = {
    database,
    mqtt: { url, username: "fleet", password: "trial" },
    alerts: { waitSeconds: 0, receivers: [hook.receiver("duty")] },
  };
  const [one, other] = [stack.use(await startFleet(config)), stack.use(await startFleet(config))];
  const [port = 0, httpPort = 0] = await freePorts(2);
  const forward = { ...given.forward, url, acceptRules: true };
  writeFileSync(
    siteFile,
    JSON.stringify({
      ...given,
      forward,
      data: join(folder, "data"),
      mqtt: { port },
      http: { port: httpPort },
      store: { segmentMb: 1 },
    }),
  );
  const gateway = await stack
    .use(new ServerProcess([process.execPath, MAIN, "gateway", "run", "--config", siteFile], httpPort))
    .start();

  const { id: release } = await addRelease(
    one.database.query,
    Buffer.from(await releaseOf(2, { boards: ["virtual"], trialMs: 60_000 }, APP)),
  );
  const rules = [{ name: "Too warm", metric: "temperature", above: -10, forSeconds: 0 }];
  const wanted = {
    tag: "freezer",
    rollout: { release, watchMs: 1000 },
    settings: { setPoint: -21.3 },
    rules,
  };
  expect(await one.ask("POST /api/fleet/desired", wanted)).toMatchObject({ status: 200 });
  for (const [at, id] of ["first", "spare"].entries()) {
    await addBoard(stack, "north", port, { id, app: APP });
    await poll(() => other.ask(`PATCH /sites/north/api/devices/${id}`, { tags: ["freezer"] })).toMatchObject({
      version: "1.0.0",
    });
    await poll(async () => (await other.ask("/api/fleet/desired")).desired[0].sites).toEqual([
      { site: "north", state: "done", detail: "", devices: at + 1, conforming: at + 1, differences: [] },
    ]);
    await poll(() => one.ask(`/sites/north/api/devices/${id}`)).toMatchObject({
      version: "1.2.0",
      metrics: [{ value: expect.closeTo(-21.3) }],
    });
  }
  expect((await one.ask("/api/report?target=north/spare&by=month")).series).toMatchObject([{ above: -10 }]);
  const metrics = await Promise.all(
    [one, other].map(async ({ httpUrl }) => (await fetch(`${httpUrl}/metrics`)).text()),
  );
  execFileSync("promtool", ["check", "metrics"], { input: metrics[0] });
  expect(metrics.join().match(/^tardigrade_fleet_(notifying|site_up\S+) 1/gm)).toHaveLength(3);

  await gateway.kill();
  await poll(async () => {
    // The hunt waits the three minutes.
    if (!IS_HUNT)
      await one.column(
        "with aged as (update fleet.chores set done = 'epoch' where name = 'deaf') update fleet.sites set last_seen = 'epoch'",
      );
    return hook.told("duty");
  }).toEqual(["north SITE_SILENT firing"]);
  expect(await change("retire north")).toMatch(/is retired/);
  await poll(() => hook.told("duty")).toEqual(["north SITE_SILENT firing", "north SITE_SILENT resolved"]);
  expect(readFileSync(passwords, "utf8")).toMatch(/^fleet:\S+\n$/);
  expect([(await one.ask("/api/fleet/sites")).sites, (await one.ask("/api/fleet/devices")).devices]).toEqual([
    [],
    [],
  ]);
  expect((await one.ask("/api/report?target=tag:freezer")).series).toHaveLength(2);
});
