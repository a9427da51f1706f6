/** Run in a network namespace of its own: docs/examples/many-sites as its comments tell it. */
import assert from "node:assert/strict";
import { chmodSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { lanAddress, within } from "../namespaces.ts";
import { ended, ROOT, run } from "../processes.ts";
import { background, folder, type LanBox, plugBoxes, step } from "./lan-site.ts";

const PASSWORD = "very-secret";
const [north, south] = await plugBoxes();
const sites = Object.entries({ north, south });
cpSync(join(ROOT, "docs/examples/many-sites"), folder, { recursive: true });
chmodSync(folder, 0o777);
writeFileSync(join(folder, "passwords"), "");
for (const user of ["north", "south", "collector"])
  await run("mosquitto_passwd", ["-b", "passwords", user, PASSWORD], { cwd: folder });
// In a user namespace there is no other user to become.
writeFileSync(join(folder, "mosquitto.conf"), "user root\n", { flag: "a" });
Object.assign(process.env, { HOME: folder, FORWARD_PASSWORD: PASSWORD, INFLUXDB_REPORTING_DISABLED: "true" });
for (const part of ["META", "DATA", "DATA_WAL"]) process.env[`INFLUXDB_${part}_DIR`] = join(folder, part);
const INFLUXD = ["influxd", "run", "-config", "/dev/null"];
const influx = background(INFLUXD);
background(["mosquitto", "-c", "mosquitto.conf"]);
const login = ["-p", "1884", "-u", "collector", "-P", PASSWORD];
const subscription = ["-i", "collector", "-c", "-q", "1", "-t", "tardi/+/+/telemetry", "-E"];
await step(
  "the collector has a session",
  async () => (await run("mosquitto_sub", [...login, ...subscription])).code === 0,
);

const example = readFileSync(join(folder, "tardigrade.yaml"), "utf8");
for (const [name, box] of sites) {
  box.configure([
    example.replaceAll("north", name).replace("central.example", lanAddress(1)),
    'plain: { rules: [{ family: meter, topic: "meter/{device}", fields: [{ path: n, metric: n }] }] }',
  ]);
  await box.start();
}
const measure = ({ host }: LanBox, value: number): Promise<string> =>
  within(host, ["mosquitto_pub", "-q", "1", "-t", "meter/one", "-m", `{"n":${value}}`]);
async function sums(): Promise<string> {
  const query = encodeURIComponent("SELECT sum(value) FROM reading GROUP BY site");
  const answer = await fetch(`http://127.0.0.1:8086/query?db=sites&q=${query}`);
  type Series = { readonly tags: { readonly site: string }; readonly values: [[string, number]] };
  const { results } = (await answer.json()) as { readonly results: [{ readonly series: Series[] }] };
  return results[0].series.map(({ tags, values }) => `${tags.site} ${values[0][1]}`).join();
}

await measure(north, 1);
await measure(south, 2);
background(["./collect.sh", ...login]);
await step(
  "what was said before the collector ran is stored",
  async () => (await sums()) === "north 1,south 2",
);

const other = await connectAsync("mqtt://127.0.0.1:1884", {
  username: "south",
  password: PASSWORD,
  protocolVersion: 5,
});
await assert.rejects(other.publishAsync("tardi/north/one/telemetry", "{}", { qos: 1 }), /Not authorized/);
await other.publishAsync("tardi/south/one/telemetry", "no JSON", { qos: 1 });
influx.kill("SIGTERM");
await ended(influx);
await measure(north, 10);
await measure(south, 20);
background(INFLUXD);
await step(
  "what was said while the store was away is stored",
  async () => (await sums()) === "north 11,south 22",
);
const burst = "for n in $(seq 200); do echo '{\"n\":1}'; done | mosquitto_pub -q 1 -t meter/one -l";
await within(north.host, ["sh", "-c", burst]);
await step("a burst is stored whole", async () => (await sums()) === "north 211,south 22");
await step("the export has every reading", async () =>
  /202 rows/.test(
    await north.tardi(..."export out --format influx --resolution raw --site north".split(" ")),
  ),
);
const posted = await fetch("http://127.0.0.1:8086/write?db=sites", {
  method: "POST",
  body: readFileSync(join(north.folder, "out")),
});
assert.deepEqual([posted.status, await sums()], [204, "north 211,south 22"]);
process.exit(0);
