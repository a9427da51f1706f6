/**
 * Run in network and mount namespaces of its own. All nodes get other addresses at once, two of them those of
 * others, and find together again; so does a command. `mdns`: after a power cut. `dns`: while they run.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { SiteNodes } from "../../../host/cluster/members/site-nodes.ts";
import { lanAddress, readdress } from "../namespaces.ts";
import { MAIN, type Ran, run } from "../processes.ts";
import { background, folder, joinNodees, plugBoxes, step } from "./lan-site.ts";

const SRV = "_tardigrade._tcp.plant.test";
const isDns = process.argv[2] === "dns";
const moved = isDns ? [21, 22, 23] : [12, 21, 11];
const tardi = (...args: string[]): Promise<Ran> => run(process.execPath, [MAIN, ...args], { cwd: folder });

const nodes = await plugBoxes();
const [attic] = nodes;
attic.configure([
  "site: plant",
  "mqtt: { host: 0.0.0.0, tls: false, username: boards, password: very-secret }",
]);
if (isDns) {
  attic.configure([`discovery: { mdns: false, seeds: [${SRV}] }`]);
  writeFileSync(join(folder, "resolv.conf"), `nameserver ${lanAddress(1)}\n`);
  assert.equal((await run("mount", ["--bind", join(folder, "resolv.conf"), "/etc/resolv.conf"])).code, 0);
  // The third is in no DNS: the others learn of it when it calls.
  const records = moved.slice(0, 2).map((id) => `--host-record=boxes.plant.test,${lanAddress(id)}`);
  const alone = ["--no-daemon", "--no-resolv", "--no-hosts", "--conf-file=/dev/null", "--local=/test/"];
  background(["dnsmasq", ...alone, `--srv-host=${SRV},boxes.plant.test,7300`, ...records]);
}
await joinNodees(nodes);

if (!isDns) await Promise.all(nodes.map((node) => node.kill()));
await Promise.all(nodes.map(({ host }, index) => readdress(host, moved[index] as number)));
if (!isDns) await Promise.all(nodes.map((node) => node.start()));
const site = (): Promise<SiteNodes> => attic.get("/api/site/boxes");
await step("the boxes have recorded their addresses, and copy again", async () =>
  (await site()).boxes.every(
    ({ address, status }, index) =>
      address === `${lanAddress(moved[index] as number)}:7300` &&
      status?.gateway?.copies.filter(({ isHeard }) => isHeard).length === 2,
  ),
);

await step("those are announced that should be", async () => {
  const { stdout } = await tardi("cluster", "find", "--json");
  return JSON.parse(stdout).boxes.length === (isDns ? 0 : 3);
});
// The first user ends the requests without a log-in.
const { boxes } = await site();
const { password } = JSON.parse(await attic.tardi("user", "add", "ann", "--role", "viewer", "--json"));
process.env.TARDIGRADE_MQTT_PASSWORD = password;
for (const { gateway, fingerprint } of boxes.slice(0, 2))
  await step(`a command finds ${gateway}`, async () => {
    const { code } = await tardi(
      "devices",
      "--username",
      "ann",
      "--find",
      fingerprint,
      ...(isDns ? ["--seed", SRV] : []),
    );
    return code === 0;
  });
process.exit(0);
