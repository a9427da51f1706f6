/** Records a fleet server's database, and what its site published. fleet.test.ts checks later versions. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { connectAsync } from "mqtt";
import { startFleet } from "../support/fleet/fleet.ts";
import { POSTGRES_BIN, startPostgres } from "../support/fleet/postgres.ts";
import { ROOT } from "../support/processes.ts";
import { until } from "../support/until.ts";
import { SITE } from "../support/uplink/site.ts";
import { startSampleSite } from "./sample-site.ts";

export interface FleetFixture {
  /** The output of pg_dump. */
  readonly sql: string;
  /** The payloads from which the database was filled. */
  readonly batches: readonly string[];
  /** What the API answered, by path. */
  readonly answers: Readonly<Record<string, object>>;
}

/** Nothing in a fixture expires. */
export const RETENTION = { rawDays: 36_500, hourDays: 36_500 };
const SETTLE_MS = 8000;
const PATHS = [
  ...["sites", "alerts", "jobs", "devices", "devices?text=yard"].map((path) => `/api/fleet/${path}`),
  ...["gate/telemetry?metric=temperature", "s-d0/telemetry?metric=n"].flatMap((series) =>
    ["raw", "minute", "hour"].map(
      (by) => `/sites/${SITE}/api/devices/${series}&from=0&to=${1e13}&resolution=${by}`,
    ),
  ),
];

export function fleetFixturePath(version: string): string {
  return join(ROOT, `test/fixtures/released/fleet-${version}.json.gz`);
}

export async function pinFleet(version: string): Promise<void> {
  await using postgres = await startPostgres();
  const database = await postgres.create();
  await using fleet = await startFleet({ database, retention: RETENTION });
  const batches: string[] = [];
  const listener = await connectAsync(fleet.brokerUrl);
  listener.on("message", (_topic, payload) => batches.push(payload.toString()));
  await listener.subscribeAsync(`tardi/${SITE}/bridge/batch`);
  {
    await using site = await startSampleSite({ preset: "fleet", url: fleet.brokerUrl, requests: "operator" });
    for (let n = 102; n < 120; n += 1) await site.publish("s/d0", { n }).then(() => sleep(5));
    await sleep(SETTLE_MS);
    await fleet.ask("POST /api/fleet/jobs", { resend: { fromMs: Date.now() - 3_600_000 } });
    await until("the job is done", async () => (await fleet.ask("/api/fleet/jobs")).jobs[0].state === "done");
  }
  await listener.endAsync();
  await fleet.deliver(SITE, "This is set aside.");
  const answers: Record<string, object> = {};
  for (const path of PATHS) {
    const { status, ...answer } = await fleet.ask(path);
    assert.equal(status, 200, path);
    answers[path] = answer;
  }
  const dump = execFileSync(join(POSTGRES_BIN, "pg_dump"), ["--no-owner", "--inserts", database]);
  // Comments and the commands of psql are left out.
  const fixture: FleetFixture = { sql: String(dump).replace(/^(--|\\).*\n/gm, ""), batches, answers };
  writeFileSync(fleetFixturePath(version), gzipSync(JSON.stringify(fixture), { level: 9 }));
}
