// @module-tag hunt
// @module-tag release
/** Users follow the next steps that the installed package prints. first-journey.test.ts is the short form. */
import { cpSync, existsSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { connectAsync } from "mqtt";
import { expect, onTestFinished } from "vitest";
import { WIFI_BOARD_NAMES } from "../../boards/definitions/targets.ts";
import { readMembership } from "../../host/config/membership-file.ts";
import { readVersions } from "../../host/config/versions-file.ts";
import { freePort, freePorts } from "../../host/io/free-ports.ts";
import { shareDependencies } from "../support/installed-package.ts";
import { installedForUsers, READY } from "../support/next-steps/journey.ts";
import type { Printed, User } from "../support/next-steps/user.ts";
import { drawVariants } from "../support/tier.ts";
import { TIMEOUT_MS } from "../support/timeout.ts";
import { until } from "../support/until.ts";

const PATIENCE = { timeout: TIMEOUT_MS, interval: 1000 };
const { installed, globalBin, journey } = installedForUsers();

/** Creates a driver with a package in npx's cache, and then clears that cache. */
async function initFromNpx(user: User): Promise<Printed> {
  const cache = join(user.cwd, "_npx");
  const fetched = join(cache, "1/node_modules/tardigrade");
  cpSync(join(installed, "node_modules/tardigrade"), fetched, { recursive: true });
  symlinkSync(join(installed, "node_modules"), join(cache, "node_modules"));
  const tardi = `node "${fetched}/dist/cli.js"`;
  const [add] = (await user.run(`${tardi} device list`)).steps;
  expect(add).toContain(tardi);
  await user.run(add, { fill: { NAME: "lamp" } });
  const printed = await user.run(`${tardi} init 'my sensor' --driver`);
  rmSync(cache, { recursive: true });
  shareDependencies(/\S+\.tgz/.exec(printed.text)?.[0] ?? "", join(user.cwd, "my sensor"));
  return printed;
}

/** Follows what `tardi init` has printed. It leaves out the steps that need a board. */
async function followInit(user: User, { text, steps }: Printed): Promise<void> {
  const { cwd, env } = user;
  const path = env.PATH;
  user.enter(/Next, in (.*):/.exec(text)?.[1] ?? "");
  // The project must have the command by itself.
  env.PATH = path?.replace(globalBin + delimiter, "");
  for (const step of steps.filter((line) => !/ (flash|wifi set) /.test(line))) {
    if (step.endsWith(" dev")) await (await user.start(step, "Running on")).stop();
    else if (step.endsWith(" simulate")) await user.run(step, { add: "--port 0 --for 1s" });
    else await user.run(step);
  }
  expect(existsSync(join(user.cwd, "node_modules/.bin/tardi"))).toBe(true);
  env.PATH = path;
  user.enter(cwd);
}

journey("each kind of new project installs, passes its tests and runs", async (user) => {
  await followInit(user, await user.run("tardi init lamp"));
  await followInit(user, await user.run("tardi init house --example energy"));
  await followInit(user, await initFromNpx(user));
  for (const board of drawVariants(["pico2", ...WIFI_BOARD_NAMES]))
    await followInit(user, await user.run(`tardi init ${board} --board ${board}`));

  // This project has its own tests, and names the package without having installed it.
  const dependencies = { tardigrade: `file:${installed}/node_modules/tardigrade` };
  user.enter(join(user.cwd, "existing/lamp"));
  writeFileSync(join(user.cwd, "package.json"), JSON.stringify({ dependencies, scripts: { test: "false" } }));
  await followInit(user, await user.run("tardi init"));
});

journey("an empty list says how to add to it, also in a local install", async (user) => {
  const fill = { NAME: "ana", ROLE: "viewer" };
  const add = async (list: string) => {
    await user.run((await user.run(list)).steps[0], { fill });
    expect((await user.run(list)).text).toContain("ana");
  };
  await add(`tardi user list --data "ana's \\$5 disk"`);
  user.enter(join(installed, "local"));
  user.env.PATH = user.env.PATH?.replace(globalBin + delimiter, "");
  await add("npx tardi token list");
  await add("npx tardi fleet user list");
});

journey("a rotation ends with one authority", async (user) => {
  await user.run("tardi gateway init --config 'my site.yaml' --data 'my data' --json");
  const rotated = await user.run("tardi authority rotate --config 'my site.yaml'");
  const switched = await user.run(rotated.steps[0]);
  expect(switched.text).toContain("replaced");
  expect((await user.run(switched.steps[0])).text).not.toContain("replaced");
});

/** Writes a configuration with free ports into the user's folder, and returns the broker's URL. */
async function configure(user: User, settings = "site: farm"): Promise<string> {
  const [mqtt, http] = await freePorts(2);
  writeFileSync(
    join(user.cwd, "tardigrade.yaml"),
    `data: data\nmqtt: { port: ${mqtt} }\nhttp: { port: ${http} }\n${settings}`,
  );
  return `mqtt://127.0.0.1:${mqtt}`;
}

const startGateway = (user: User) => user.start("tardi gateway run --announce", READY);

const METERED_SITE = `site: farm
plain:
  rules:
    - family: meter
      topic: meter/{device}
      fields: [{ path: total, metric: water, unit: L, kind: counter }, { path: at, time: true }]`;
journey("an operator's next steps reach the same site", async (user) => {
  const url = await configure(user, METERED_SITE);
  const gateway = await startGateway(user);
  const site = `--url ${url} --site farm`;
  const tardi = (line: string) => user.run(`tardi ${line} ${site}`);
  const shows = (line: string, text: string) =>
    expect.poll(() => tardi(line).then((printed) => printed.text), PATIENCE).toContain(text);
  // A step without these options would go to whichever broker has the default port.
  const atSite = (step: string | undefined) => {
    expect(step).toContain(site);
    return step;
  };
  const [demo] = (await tardi("devices")).steps;
  await user.run(atSite((await tardi("alerts maintenance --for 1h")).steps[0]));

  const meter = await connectAsync(url);
  onTestFinished(() => meter.endAsync(true));
  const day = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
  // The jump makes the consumption uncertain.
  for (const [hour, total] of [500, 501, 502, 503, 900_000, 900_001].entries())
    await meter.publishAsync("meter/a", JSON.stringify({ total, at: `${day}T1${hour}:00:00Z` }), { qos: 1 });
  const consumption = `consumption meter-a water --on ${day}`;
  await shows("devices --json", "900001");
  await shows(consumption, "Check these readings");
  await user.run((await tardi(consumption)).steps[0]);
  await user.run(atSite((await tardi(`corrections set meter-a water ${day}T14:00 504`)).steps[0]));

  cpSync(join(installed, "node_modules/tardigrade/firmware/apps/blink"), user.cwd, { recursive: true });
  const trust = /--trust .*(?=\.$)/m.exec((await user.run("tardi key new 'my own.key'")).text)?.[0];
  renameSync(join(user.cwd, "my own.key"), join(user.cwd, "release.key"));
  await user.run(`tardi build app.ts --out image ${trust}`);
  const board = await user.start(`tardi boards run --image image ${site}`, "{");
  await shows("devices", "blink");
  const [release, update] = (await tardi("rollout")).steps;
  const RELEASE = /^\S+\.wasm/m.exec((await user.run(release)).text)?.[0] ?? "";
  const rollout = await user.start(atSite(update), "revert it.", { fill: { DEVICE: "board-01", RELEASE } });
  expect((await user.run(atSite(rollout.steps[0]))).text).toContain("blink");

  for (const running of [rollout, board, gateway]) await running.stop();
  const [mqtt, http] = await freePorts(2);
  await user.run(demo, { add: `--for 1 --port ${mqtt} --http-port ${http}` });
});

journey("nodes join a site, are lost, and are replaced", async (user) => {
  const home = user.cwd;
  const address = async (name: string) => `--name ${name} --host 127.0.0.1 --port ${await freePort()}`;
  const joinAs = async (name: string, { steps }: Printed) => {
    user.enter(join(home, name));
    await configure(user);
    const node = await user.start(steps[0], READY, { add: `${await address(name)} --announce` });
    user.enter(home);
    // The commands learn of a node from the first node's folder.
    await until(`the site knows ${name}`, () => readMembership(join(home, "data"))?.members.length === 2, {
      limitMs: TIMEOUT_MS,
    });
    return node;
  };
  await configure(user);
  const house = await startGateway(user);
  const barn = await joinAs("barn", await user.run(`tardi cluster invite ${await address("house")}`));
  await barn.stop();
  await house.stop();
  const alone = await user.run("tardi cluster alone");
  await startGateway(user);
  const shed = await joinAs("shed", await user.run(alone.steps[0], { add: await address("house") }));
  await shed.stop();
  await user.run((await user.run("tardi cluster remove shed")).steps[0]);
});

journey("a PBFT cluster runs with its new keys", async (user) => {
  const home = user.cwd;
  for (const count of [4, 7]) {
    user.enter(join(home, `${count}`));
    const { steps } = await user.run(`tardi cluster keys 'my keys' --nodes ${count}`);
    // The default addresses of four nodes are spelled out, and every port is replaced with a free one.
    const fill: Record<string, string> = {};
    for (let id = 1; id <= count; id += 1)
      for (const port of [7100 + id, 7200 + id]) fill[port] = `${await freePort()}`;
    const at = (port: number) => `127.0.0.1:${fill[port]}`;
    const ids = count === 4 ? [1, 2, 3, 4] : [];
    const add = `${ids.map((id) => `--node ${id}=${at(7100 + id)}/${at(7200 + id)}`).join(" ")} --announce`;
    await Promise.all(steps.slice(0, -1).map((step) => user.start(step, READY, { fill, add })));
    await user.run(steps.at(-1), { fill, add: ids.map((id) => `--endpoint ${at(7200 + id)}`).join(" ") });
  }
});

journey("a site reaches its fleet with the printed settings", async (user) => {
  const [mqtt, http] = await freePorts(2);
  writeFileSync(join(user.cwd, "fleet.yaml"), `mqtt: { port: ${mqtt} }\nhttp: { port: ${http} }\n`);
  const { text } = await user.run("tardi fleet add north");
  await user.start("tardi fleet run", `${http}`);
  await configure(user, text.split("\n\n")[1]);
  await startGateway(user);
  const sites = async () => (await fetch(`http://127.0.0.1:${http}/api/fleet/sites`)).json();
  const state = expect.not.stringMatching("expected");
  await expect.poll(sites, PATIENCE).toMatchObject({ sites: [{ site: "north", state }] });
});

journey("the file and the gateway are made to agree", async (user) => {
  await configure(user);
  const path = join(user.cwd, "tardigrade.yaml");
  const text = readFileSync(path, "utf8");
  const edit = (level: string) => writeFileSync(path, `${text}\nlog: { level: ${level} }\n`);
  await user.run("tardi config set log.level warn");
  const [diff] = (await user.start("tardi gateway run", "to see how.")).steps;
  const follow = async (at = 0) => user.run((await user.run(diff)).steps[at]);
  await until(
    "the change is confirmed",
    () => readVersions(join(user.cwd, "data")).versions[0]?.state === "confirmed",
  );
  await follow();
  for (const [at, level] of ["silent", "warn"].entries()) {
    await user.run("tardi config set log.level error");
    edit(level);
    await follow(at);
  }
  edit("silent");
  await follow();
  expect((await user.run("tardi config get log.level")).text).toContain("silent");
});
