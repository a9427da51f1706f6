// @module-tag slow
/** Every command that has --config uses that file's gateway from another folder, and leaves nothing there. */
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { Command } from "commander";
import { expect, test, vi } from "vitest";
import { buildProgram } from "../../../host/cli/main.ts";
import { BridgeClient } from "../../../host/client/bridge-client.ts";
import { nodeDisk } from "../../../host/io/disk.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { readLocalToken } from "../../../host/server/data/local-token.ts";
import { runInProcess, scratchFolder } from "../../support/command-line.ts";
import { ended, MAIN, run, running } from "../../support/processes.ts";

const root = realpathSync(scratchFolder());
const [site, elsewhere, files] = ["site", "elsewhere", "files"].map((name) => join(root, name)) as [
  string,
  string,
  string,
];
const data = join(site, "data");
const [mqttPort, httpPort] = await freePorts(2);

function commandsBelow(parent: Command, path = ""): [string, Command][] {
  return parent.commands.flatMap((one): [string, Command][] => [
    [path + one.name(), one],
    ...commandsBelow(one, `${path}${one.name()} `),
  ]);
}
const has = ({ options }: Command, flag: string): boolean => options.some(({ long }) => long === flag);
const ALL = commandsBelow(buildProgram()).filter(([, one]) => has(one, "--config"));
const tested = new Set<string>();

function argsOf(line: string): string[] {
  const named = ALL.filter(([name]) => `${line} `.startsWith(`${name} `)).at(-1);
  tested.add(named?.[0] ?? line);
  const file = line.startsWith("fleet") ? "fleet.yaml" : "tardigrade.yaml";
  return [...line.split(" "), "--config", `../site/${file}`];
}

async function output(line: string): Promise<string> {
  const { stdout, stderr } = await runInProcess(argsOf(line), elsewhere);
  expect.soft(readdirSync(elsewhere), line).toEqual([]);
  return stdout + stderr;
}

/** These commands replace their process. */
async function errorOfProcess(line: string): Promise<string> {
  return (await run(process.execPath, [MAIN, ...argsOf(line)], { cwd: elsewhere })).stderr;
}

async function check(steps: readonly (readonly [line: string, expected: string | RegExp])[]): Promise<void> {
  for (const [line, expected] of steps) expect.soft(await output(line), line).toMatch(expected);
}

/** The arguments that are checked before a command connects. Any other is "a". */
function lineOf([name, command]: [string, Command]): string {
  const values: Readonly<Record<string, string>> = {
    time: "2026-03-01T10:00",
    values: "a=1",
    value: "1",
    file: "../files/a.csv",
    release: "0123456789ab",
    kind: "app",
    id: "1",
  };
  const more: Readonly<Record<string, string>> = {
    "boards check": "--board esp32-c3 --device a",
    dev: "blink --device a",
    "wifi change": "--gateway gateway.example --data ../site/data",
    "output override": "--for 1h",
    "history delete": "--all",
    "alerts shelve": "a --for 1h",
    "alerts maintenance": "a --for 1h",
  };
  const args = command.registeredArguments
    .filter(({ required }) => required)
    .map((one) => values[one.name()] ?? "a");
  return [name, ...args, ...(more[name] ? [more[name]] : [])].join(" ");
}

test("a new gateway has its data beside its file", async () => {
  for (const folder of [site, elsewhere, files]) mkdirSync(folder);
  writeFileSync(join(files, "a.csv"), "time,level\n2026-03-01T10:00Z,1\n");
  await check([
    ["gateway init --site farm", "admin"],
    ["device add a", "Password"],
  ]);
  const path = join(site, "tardigrade.yaml");
  const text = readFileSync(path, "utf8").replaceAll("0.0.0.0", "127.0.0.1");
  writeFileSync(path, text.replace("8883", String(mqttPort)).replace("8443", String(httpPort)));
});

test("commands that talk to a gateway take its address and its token", async () => {
  using open = vi.spyOn(BridgeClient, "open").mockRejectedValue(new Error("It has tried to connect."));
  for (const command of ALL.filter(([name, one]) => has(one, "--find") && !/^config /.test(name))) {
    open.mockClear();
    const said = await output(lineOf(command));
    expect.soft(open.mock.calls[0]?.[0], `${command[0]}: ${said}`).toMatchObject({
      site: "farm",
      url: `mqtts://127.0.0.1:${mqttPort}`,
      password: readLocalToken(data),
    });
  }
});

test("commands that change log-ins, keys and settings do so in the gateway's folder", async () => {
  const { id } = JSON.parse(await output("token add ci --role viewer --json"));
  await check([
    ["user add ana --role viewer", "User ana"],
    ["user password admin", "new password"],
    ["user role ana operator", "operator"],
    ["user list", /admin[\s\S]*ana/],
    ["user resume", "can log in"],
    ["user revoke ana", "revoked"],
    ["token list", /local-commands[\s\S]*ci/],
    [`token revoke ${id}`, "revoked"],
    ["token local", "now log in"],
    ["device add plug --topic plug/#", "Password"],
    ["device rekey plug", "Password"],
    ["device list", "plug/#"],
    ["device acl ../files/acl", "Written"],
    ["device revoke plug", "revoked"],
    ["access show", "1 user"],
    ["access open", "Authentication stays on"],
    ["audit search", "device rekey"],
    ["audit export ../files/audit.csv", /[1-9]\d* entries/],
    ["audit check", /[1-9]\d* entries/],
    ["config set limits.devices 77", "Version 1"],
    ["config get limits.devices", "77"],
    ["config history", "limits.devices"],
    ["config diff", "limits.devices"],
    ["config unset limits.devices", "Version 2"],
    ["config rollback 1", "Version 3"],
    ["config pull", "limits.devices"],
    ["authority list", "used by this node"],
    ["authority rotate", "tardi authority switch"],
    ["authority export a", "no authority with this id"],
    ["authority switch a", "no authority with this id"],
    ["authority retire", "No authority has been replaced"],
    ["cluster invite", data],
    ["cluster alone", "already runs alone"],
    ["gossip", "no section gossip in ../site/"],
  ]);
  expect(readFileSync(join(files, "acl"), "utf8")).toContain("plug/#");
});

test("a gateway runs on that folder, takes an edit, and is backed up from it", {
  timeout: 120_000,
}, async () => {
  const gateway = await running(argsOf("gateway run --announce"), /"ready"/, elsewhere);
  try {
    const path = join(site, "tardigrade.yaml");
    writeFileSync(path, `${readFileSync(path, "utf8")}variables: [{ name: holiday, initial: false }]\n`);
    const release = gunzipSync(readFileSync("test/firmware/released/release-0.5.0.wasm.gz"));
    writeFileSync(join(files, "release.wasm"), release);
    await check([
      ["provision ../files/release.wasm --board pico --id a --dry-run", "a has a device password already"],
      ["config apply", "the gateway applied it"],
      ["config diff --exit-code", "The gateway has what"],
      ["doctor", data],
      ["backup ../files/backup.tar.gz", "backup.tar.gz"],
    ]);
  } finally {
    gateway.kill();
    await ended(gateway);
  }
  expect(existsSync(join(data, "log"))).toBe(true);
  await check([
    ["export ../files/all.csv", "Wrote 0 rows"],
    ["repair", /log +whole +[1-9]/],
    ["what-if disk", "Simulating"],
    ["restore ../files/backup.tar.gz", data],
  ]);
  for (const [line, expected] of [
    ["cluster join a", /invitation/],
    ["cluster witness", "does not belong to a witness"],
    ["proxy", "tardigrade.yaml"],
  ] as const)
    expect.soft(await errorOfProcess(line), line).toMatch(expected);
});

test("a fleet server's commands open the database beside its file", async () => {
  writeFileSync(join(site, "fleet.yaml"), `mqtt: { url: "mqtt://127.0.0.1:${mqttPort}" }`);
  const folder = join(site, "fleet-data");
  mkdirSync(folder);
  // The lock ends each command before it starts the database, with a message that names the folder.
  const lock = await nodeDisk(folder).lock("lock");
  try {
    for (const command of ALL.filter(([name]) => /^fleet (?!run)/.test(name))) {
      const line =
        lineOf(command).replace(/(role a) a/, "$1 viewer") +
        (has(command[1], "--role") ? " --role viewer" : "");
      await check([[line, folder]]);
    }
    expect(await errorOfProcess("fleet run")).toContain(folder);
  } finally {
    await lock.release();
  }
});

test("no command is left out, and none has left anything in the other folder", () => {
  expect(ALL.map(([name]) => name).filter((name) => !tested.has(name))).toEqual([]);
  expect(readdirSync(elsewhere)).toEqual([]);
});
