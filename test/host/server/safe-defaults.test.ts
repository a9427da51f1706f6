/** A gateway without options is as safe as one from `tardi gateway init`. */
import { once } from "node:events";
import { readFileSync, renameSync, rmSync } from "node:fs";
import { type AddressInfo, connect, Server } from "node:net";
import { text as textOf } from "node:stream/consumers";
import pg from "pg";
import { expect, onTestFinished, test, vi } from "vitest";
import { EMPTY_ACCESS } from "../../../host/access/access-file.ts";
import { readAccess } from "../../../host/config/access-files.ts";
import { configOf, openConfig } from "../../../host/config/config-file.ts";
import { loadConfig, loadLayers } from "../../../host/config/load.ts";
import { writeMembership } from "../../../host/config/membership-file.ts";
import { furtherListeners } from "../../../host/config/sections/listeners.ts";
import { effective } from "../../../host/config/versions.ts";
import { openCore } from "../../../host/core/core.ts";
import { readCoreBytes } from "../../../host/core/core-bytes.ts";
import { loadFleetConfig } from "../../../host/fleet/settings/config.ts";
import { urlsOfHosts } from "../../../host/fleet/storage/host-pool.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { silentLogger } from "../../../host/observe/logger.ts";
import { passwordFile } from "../../../host/server/access/acl.ts";
import { openAccessControl } from "../../../host/server/access/open-access.ts";
import { accessService } from "../../../host/server/admin/access-service.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { changesBetween, type Edit, editSettings } from "../../../host/server/settings/edit.ts";
import { beginSite, createInvitation } from "../../../host/server/site/inviting.ts";
import { segmentName } from "../../../host/store/segment.ts";
import { runInProcess } from "../../support/command-line.ts";
import { enterFolderWith, folderWith } from "../../support/folder-with.ts";
import { until } from "../../support/until.ts";

const QUIET = "mqtt: { port: 0 }\nhttp: { port: 0 }\nlog: { level: error }\nstore: { segmentMb: 1 }\n";
const load = (text: string) => loadConfig(text, "t.yaml", {}, () => ({ people: true, clients: true }));
const tardi = (line: string, folder?: string) => runInProcess(line.split(" "), folder);

async function start() {
  const running = await runGateway(configOf(undefined).config, {});
  onTestFinished(() => running.close());
  const ask = async (path: string, init: RequestInit = {}) => {
    const headers = { "content-type": "application/json", ...init.headers };
    const response = await fetch(`http://127.0.0.1:${running.httpPort}${path}`, { ...init, headers });
    return `${response.status} ${await response.text()}`;
  };
  return { ...running, ask };
}

test("init differs from an empty file only in names, addresses and keys", async () => {
  enterFolderWith();
  expect(await tardi("gateway init --site farm --name gw.example --plain-port 1883")).toMatchObject({
    code: 0,
  });
  const written = load(readFileSync("tardigrade.yaml", "utf8"));
  expect(
    changesBetween(load(""), written)
      .map(({ key }) => key.replace(/\.tls\..*/, ".tls"))
      .sort(),
  ).toEqual([
    "authority.names",
    "data",
    ...["host", "port", "tls", "tls", "tls"].map((key) => `http.${key}`),
    ...["host", "listeners", "port", "tls", "tls", "tls"].map((key) => `mqtt.${key}`),
    "site",
    "timeZone",
  ]);
  const tls = { cert: "auto", key: "auto" };
  const byHand = load(JSON.stringify({ mqtt: { tls, listeners: [{ port: 1, tls: false }] }, http: { tls } }));
  expect([written.mqtt.tls, written.http.tls]).toEqual([byHand.mqtt.tls, byHand.http.tls]);
  expect(furtherListeners(written.mqtt)[0]?.allow).toEqual(furtherListeners(byHand.mqtt)[0]?.allow);
});

test("without log-ins, a gateway refuses what a proxy passes on, and hands out no secrets", async () => {
  enterFolderWith({ "tardigrade.yaml": QUIET });
  const { ask, httpPort } = await start();
  for (const name of ["x-forwarded-for", "x-forwarded-proto", "forwarded", "x-real-ip", "via"])
    expect(await ask("/api/info", { headers: { [name]: "192.0.2.7" } }), name).toMatch(
      /^403.*through a proxy/,
    );
  const socket = connect(httpPort, "127.0.0.1");
  await once(socket, "connect");
  socket.write("GET /api/info HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n");
  expect(await textOf(socket)).toContain("through a proxy");
  expect(await ask("/api/info")).toMatch(/^200/);
  expect(await ask("/healthz", { headers: { via: "1.1 monitor" } })).toMatch(/^200/);
  for (const path of ["/api/backups", "/api/site/invitations"])
    expect(await ask(path, { method: "POST", body: "{}" })).toMatch(/^403.*needs a log-in/);
  expect(await tardi("backup b.tgz")).toMatchObject({ code: 0 });
});

test.each([
  ["mqtt", load],
  ["http", load],
  ["proxy", load],
  ["http", (text: string) => loadFleetConfig(text, "fleet.yaml", {})],
])("%s beyond loopback needs TLS, or tls: false (%#)", (section, read) => {
  const open = (more: string) => () => read(`${section}: { host: 192.0.2.7${more} }`);
  expect(open("")).toThrow(new RegExp(`${section}.host 192.0.2.7 .* needs TLS.* add \`tls: false\``));
  expect(open(", tls: true")).toThrow("tls must be false, or a section");
  expect(open(", tls: { cert: c, kye: k }")).toThrow('Did you mean "key"?');
  expect(open(", tls: false")).not.toThrow();
  expect(open(", tls: { cert: c, key: k }")).not.toThrow();
});

test("with tls: false, the servers start and say that they are unencrypted", async () => {
  enterFolderWith({ "tardigrade.yaml": QUIET.replaceAll("port: 0", "port: 0, tls: false") });
  const { ask } = await start();
  expect(await ask("/api/discovery")).toContain('"hasTls":false');
  expect(await ask("/api/config?key=http.tls")).toContain('"value":false');
});

test.each([
  ["postgres://db.invalid/f", true],
  ["postgres://localhost,db.invalid/f", true],
  ["postgres://localhost/f?host=db.invalid", true],
  ["postgres://db.invalid/f?sslmode=verify-full", false],
  ["postgres://db.invalid/f?sslmode=disable", false],
  ["postgres://[::1]/f", false],
  ["postgres:///f?host=/run/postgresql", false],
])("the fleet's database %s is refused for lack of TLS: %s", (url, isRefused) => {
  if (isRefused) expect(() => urlsOfHosts(url, pg)).toThrow("add `?sslmode=disable`");
  else expect(urlsOfHosts(url, pg)).toEqual([url]);
});

test("a node with a loopback address listens nowhere else, and a join hides its secrets from Git", async () => {
  enterFolderWith({ "tardigrade.yaml": QUIET });
  await beginSite("data", "home", { name: "a", host: "127.0.0.1", port: await freePort() });
  using listen = vi.spyOn(Server.prototype, "listen");
  await start();
  const hosts = listen.mock.contexts.map(
    (server) => ((server as Server).address() as AddressInfo | null)?.address,
  );
  expect(hosts.filter((host) => host !== undefined)).toEqual(["127.0.0.1", "127.0.0.1", "127.0.0.1"]);
  const second = folderWith();
  const line = `cluster join ${await createInvitation({})} --name b --host 127.0.0.1 --no-run`;
  expect(await tardi(line, second)).toMatchObject({ code: 0 });
  expect(readFileSync(`${second}/.gitignore`, "utf8")).toContain("/data/\n/tardigrade.yaml\n");
});

test("a revocation that a node has not confirmed fails", async () => {
  enterFolderWith();
  const first = await beginSite("data", "home", { name: "a", host: "127.0.0.1", port: await freePort() });
  const away = { gateway: "b", node: 2, address: `127.0.0.1:${await freePort()}`, fingerprint: "00" };
  await writeMembership("data", { ...first, members: [...first.members, away] });
  for (const id of ["plug", "lamp"]) await tardi(`device add ${id}`);
  for (const line of ["device rekey plug", "device revoke plug --json"])
    expect(await tardi(line)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("node b may still accept"),
    });
  await expect(accessService("data").revoke("device", "lamp")).rejects.toThrow(
    "may still accept the old log-in: b",
  );
  expect(readAccess("data")?.devices).toEqual([]);
});

test("a restore revives no user or token until an admin resumes them, and devices go on", async () => {
  enterFolderWith({ "tardigrade.yaml": QUIET, [`data/log/${segmentName(0)}`]: "" });
  const secret = async (line: string) => JSON.parse((await tardi(`${line} --json`)).stdout);
  const { password } = await secret("user add ana --role admin");
  const { token } = await secret("token add ci --role admin");
  const board = await secret("device add pot");
  await tardi("token local");
  const ofOldMachine = readFileSync("data/local-commands", "utf8").trim();
  await tardi("backup b.tgz");
  expect((await tardi("restore b.tgz --data new")).stderr).toContain("`tardi user resume --data new`");
  const core = openCore(readCoreBytes());
  const opened = async () => {
    const { access } = openAccessControl({ data: "new", core, clock: systemClock(), logger: silentLogger });
    const from = { address: "127.0.0.1" };
    const local = readFileSync("new/local-commands", "utf8").trim();
    const all = {
      password: await access.byPassword("ana", password, from),
      certificate: access.byCertificate("ana"),
      token: access.byToken(token, from),
      mosquitto: passwordFile(readAccess("new") ?? EMPTY_ACCESS).includes("ana:"),
      oldMachine: access.byToken(ofOldMachine, from),
      newMachine: access.byToken(local, from),
      device: await access.byDeviceSecret("pot", board.password, from),
      anybody: !access.asks("http"),
    };
    return Object.entries(all).flatMap(([name, isOpen]) => (isOpen ? name : []));
  };
  expect(await opened()).toEqual(["newMachine", "device"]);
  expect((await tardi("user list --data new")).stdout).toMatch(/ana +admin +suspended/);
  expect(accessService("new").access().suspended).toContain("tardi user resume");
  expect((await tardi("user resume --data new")).stdout).toContain("1 user and 2 tokens can log in");
  expect(await opened()).toEqual(["password", "certificate", "token", "mosquitto", "newMachine", "device"]);
});

test.for(["beside the backup", "in the old folder"])(
  "a restore revives no device password whose revocation is noted %s",
  async (where) => {
    enterFolderWith({ "tardigrade.yaml": QUIET, [`data/log/${segmentName(0)}`]: "" });
    for (const id of ["good", "replaced", "stolen"]) await tardi(`device add ${id}`);
    await tardi("backup b.tgz");
    if (where === "in the old folder") renameSync("b.tgz", "moved.tgz");
    await tardi("device revoke stolen");
    await tardi("device rekey replaced");
    if (where === "in the old folder") renameSync("data", "data.old");
    else rmSync("data", { recursive: true });
    const { stderr } = await tardi(`restore ${where === "in the old folder" ? "moved" : "b"}.tgz`);
    expect(readAccess("data")?.devices.map(({ id }) => id)).toEqual(["good"]);
    expect(stderr).toContain("after the backup: replaced, stolen.");
  },
);

test("an alert names the restored devices until an admin has checked them", async () => {
  enterFolderWith({ "tardigrade.yaml": QUIET, [`old/log/${segmentName(0)}`]: "" });
  await tardi("device add pot --data old");
  await tardi("restore old");
  const running = await runGateway(configOf(undefined).config, {});
  onTestFinished(() => running.close());
  const isOpen = (): boolean =>
    running.gateway
      .alerts()
      .some((one) => one.clearedMs === undefined && one.message.includes("devices: pot."));
  await until("the alert", isOpen);
  await tardi("user resume");
  await until("its end", () => !running.gateway.errorMonitor.isRaised("restored passwords"));
});

test("a secret does not follow an address that goes back to the file's", async () => {
  enterFolderWith({ "tardigrade.yaml": "forward: { url: 'mqtts://one.invalid', username: u, password: a }" });
  const edit = (change: Edit) => editSettings(openConfig({}), change, { who: "ana", via: "cli", timeMs: 0 });
  await edit({ set: { "forward.url": "mqtts://two.invalid", "forward.password": "b" } });
  await expect(edit({ unset: ["forward.url"] })).rejects.toThrow("forward.password to another server");
  await edit({ unset: ["forward.url", "forward.password"] });
});

test("removed keys are dropped from stored settings and backups, and refused in a file", async () => {
  const old = "# Ours.\nmqtt:\n  port: 1\n  role: device\n  privateResponses: true\nbindSecrets: true\n";
  for (const key of ["mqtt.role", "mqtt.privateResponses", "bindSecrets"])
    expect(() => load(old)).toThrow(`${key} has been removed. Delete the line`);
  const site = { number: 1, overrides: { mqtt: { role: "operator", port: 2 }, bindSecrets: false } };
  const overrides = effective({ site, overrides: { "mqtt.privateResponses": false } });
  expect(loadLayers("", "t.yaml", { overrides }).config.mqtt.port).toBe(2);
  enterFolderWith({
    [`old/log/${segmentName(0)}`]: "",
    "old/backup-config/files.json": "[]",
    "old/backup-config/tardigrade.yaml": old,
  });
  expect(await tardi("restore old")).toMatchObject({ code: 0 });
  expect(readFileSync("tardigrade.yaml", "utf8")).toBe("# Ours.\nmqtt:\n  port: 1\n");
});
