// @module-tag slow
/** `tardi cluster` against real nodes: a stand-alone store, and a site of one gateway with a witness. */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { configOf } from "../../../host/config/config-file.ts";
import { openService } from "../../../host/exports/services.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { silentLogger as logger } from "../../../host/observe/logger.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { openClusterNode } from "../../../host/server/store-node/store-node.ts";
import { dialogue, scratchFolder, tardi } from "../../support/command-line.ts";
import { ended, MAIN, run, running } from "../../support/processes.ts";
import { until } from "../../support/until.ts";

const folder = scratchFolder();

test("a store gets a second node, hands its leadership over, and is saved", async () => {
  const [a = "", b = "", peer = "", client = ""] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const all = [
    [1, { peer: a, client: b }],
    [2, { peer, client }],
  ] as const;
  for (const id of [1, 2]) {
    const node = await openClusterNode({
      id,
      nodes: new Map(all.slice(0, id)),
      data: join(folder, `node-${id}`),
      cluster: "test",
      join: id === 2,
      electionMs: 1000,
      heartbeatMs: 100,
      entries: 1024,
      logger,
    });
    onTestFinished(node.close);
  }
  const { prints, fails } = dialogue(`--endpoint ${b}`);
  await tardi(`cluster put colour turquoise --endpoint ${b}`);
  await prints("cluster status", /1 +127\S+ +leader +voter/);
  await prints(`cluster snapshot ${folder}/store.bin`, /\d+ bytes/);
  expect(readFileSync(join(folder, "store.bin"), "latin1")).toContain("turquoise");
  const again = ["cluster", "run", "--id", "1", "--node", `1=${a}/${b}`, "--data", join(folder, "again")];
  expect(await run(process.execPath, [MAIN, ...again])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("PORT_IN_USE"),
  });
  await fails("cluster owners", "No gateways are registered");
  await fails("cluster remove barn", "neither a node id nor the name");
  await prints(`cluster add 2 --peer ${peer} --client ${client}`, "Adding node 2: voter");
  await until("the transfer", async () => {
    await tardi(`cluster transfer 2 --endpoint ${b}`);
    return /2 +127\S+ +leader.*voter 1 is not among the endpoints/s.test(
      await tardi(`cluster status --endpoint ${client}`),
    );
  });
  await dialogue(`--endpoint ${client}`).shows("cluster remove 1", "Node 1 is no longer a member");
});

test("a gateway forms a site, changes the site's settings, takes a witness, and goes on alone", async () => {
  const [mqtt, own, other] = await freePorts(3);
  const [barn, shed, before] = [join(folder, "barn"), join(folder, "shed"), process.cwd()];
  for (const path of [barn, shed]) mkdirSync(path);
  writeFileSync(join(shed, "tardigrade.yaml"), "log: { level: silent }");
  writeFileSync(
    join(barn, "tardigrade.yaml"),
    `log: { level: silent }
mqtt: { port: ${mqtt} }
http: { port: 0 }
virtualAddress: { hook: [sh, -c, "echo $0 >> address.txt"] }
enrolment: { token: ${"e".repeat(32)} }
`,
  );
  process.chdir(barn);
  onTestFinished(() => process.chdir(before));
  const { prints, fails, shows } = dialogue();
  const start = async (line: string, cwd: string) => {
    const child = await running(`${line} --announce`.split(" "), /ready/, cwd);
    const stop = () => (child.kill() ? ended(child) : undefined);
    onTestFinished(stop);
    return stop;
  };
  await fails("cluster alone", "already runs alone");
  const stopGateway = await start("gateway run", barn);
  const invitation = await prints(
    `cluster invite --name barn --host 127.0.0.1 --port ${own}`,
    /cluster join (\S+)/,
  );
  await shows("cluster owners pump", /barn +1 +100 % +serves.*pump +barn/s);
  await prints("cluster owners --json", /"joining": ?\[\]/);
  await prints("config history --site", /version|No site-wide/);
  const version = await prints(
    "config set alerts.waitSeconds 77 --site",
    /Version (\d+) of the site's settings is active/,
  );
  await prints("config set alerts.waitSeconds 77 --site", "Nothing to change");
  await prints("config history --site", new RegExp(`${version} .*barn.*waitSeconds.*77`));

  await prints(`cluster find --seed 127.0.0.1:${own}`, /home +barn +127\S+ .* [\w-]{22} +yes/);
  await fails(`cluster find --seed 127.0.0.1:${other}`, "No node was found");
  {
    await using scale = await openService({ data: join(barn, "data"), name: "scale" });
    await expect(scale.fetch("/")).rejects.toMatchObject({ code: "BREAKER_OPEN" });
  }

  const remote = dialogue(`--url mqtt://127.0.0.1:${mqtt}`);
  await remote.prints("enrol", "No board has requested enrolment yet");
  await remote.prints("enrol code", /--enrol [0-9a-f]{32}\n/);
  await remote.fails("enrol accept pump", "pump");

  const stopWitness = await start(
    `cluster witness ${invitation} --name shed --host 127.0.0.1 --port ${other}`,
    shed,
  );
  process.chdir(folder);
  await prints(
    `cluster find --seed 127.0.0.1:${own} --seed 127.0.0.1:${other}`,
    /barn .*unproven\n.*shed .*unproven.*Anyone on the network/s,
  );
  process.chdir(barn);
  await shows("cluster status", /barn .*leads.*\nshed .*witness/);
  await prints("cluster status --json", '"isWitness": true');
  await fails("cluster remove nobody --now", "neither a node id nor the name");
  await fails("cluster alone", "shed is still running");
  await stopGateway();
  await stopWitness();
  expect(readFileSync("address.txt", "utf8")).toMatch(/gain\n.*lose\n$/s);
  await fails("cluster status", /no answer.*No majority/s);
  const { config } = configOf(undefined);
  await expect(runGateway({ ...config, site: "other" })).rejects.toThrow(
    "its configuration says site: other",
  );
  await expect(runGateway({ ...config, data: join(shed, "data") })).rejects.toThrow("belongs to a witness");
  await prints("cluster alone", /barn now runs as a single gateway.*Never start shed/);
});
