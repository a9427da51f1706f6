// @module-tag slow
/** A backup brings a site back on another machine, with its configuration and the files that it names. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { connectAsync } from "mqtt";
import { Agent, request } from "undici";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { configOf } from "../../../host/config/config-file.ts";
import { loadConfig } from "../../../host/config/load.ts";
import { overridden } from "../../../host/config/overrides.ts";
import { filesNamedIn, variablesNamedIn, withPaths } from "../../../host/config/references.ts";
import { ConfigSchema } from "../../../host/config/schema.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { backupForDownload } from "../../../host/server/admin/backup-download.ts";
import { prepareAuthority } from "../../../host/server/authority/authority.ts";
import { noteOrigin } from "../../../host/server/backup/config-origin.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { segmentName } from "../../../host/store/segment.ts";
import { scratchFolder, tardi } from "../../support/command-line.ts";
import { ended, running } from "../../support/processes.ts";
import { until } from "../../support/until.ts";

vi.setConfig({ testTimeout: 300_000 });
const root = scratchFolder();
const home = process.cwd();
afterEach(() => process.chdir(home));
const read = (path: string): string => readFileSync(path, "utf8");
const LOG = { [`data/log/${segmentName(0)}`]: "readings" };
const backup = join(root, "site.tgz");

/** Goes into a new folder with these files. */
function enter(files: Readonly<Record<string, string>> = {}): string {
  process.chdir(mkdtempSync(join(root, "machine-")));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
  return process.cwd();
}

test("a client of the old gateway connects to the one that any kind of backup brings back", async () => {
  const token = "t".repeat(40);
  const old = enter({ "secrets/token": token, "backups/.keep": "" });
  const [mqtt, http] = await freePorts(2);
  await tardi(`gateway init --site farm --config farm.yaml --data ${old}/state`);
  const text = read("farm.yaml")
    .replaceAll("0.0.0.0", "127.0.0.1")
    .replace("port: 8443", `port: ${http}\n  tokenFile: secrets/token`)
    .replace("port: 8883", `port: ${mqtt}`);
  writeFileSync("farm.yaml", `${text}log: { level: silent }\nbackup: { folder: ${old}/backups }\n`);
  const { username, password } = JSON.parse(await tardi("device add pot --config farm.yaml --json"));
  const ca = read("state/authority.pem");
  const gateway = await runGateway(configOf("farm.yaml").config, { config: "farm.yaml" });
  const saved = enter();
  try {
    await tardi(`backup command.tgz --data ${old}/state`);
    const { body } = await request(`https://127.0.0.1:${http}/api/backups`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      body: "{}",
      dispatcher: new Agent({ connect: { ca } }),
    });
    await writeFile("download.tgz", body);
    const scheduled = () => readdirSync(`${old}/backups`).find((name) => name.endsWith(".tar.gz"));
    await until("the scheduled backup is written", () => scheduled() !== undefined, { limitMs: 240_000 });
    cpSync(`${old}/backups/${scheduled()}`, "schedule.tgz");
  } finally {
    await gateway.close();
  }
  rmSync(old, { recursive: true });

  let said = "";
  for (const kind of ["schedule", "download", "command"]) {
    enter();
    said = await tardi(`restore ${saved}/${kind}.tgz`);
    expect(said).toContain(`Create or mount the folder ${old}/backups`);
    expect(read("tardigrade.yaml"), kind).toContain(text.replace(`${old}/state`, "./data"));
    expect([read("secrets/token"), read("data/authority.pem")]).toEqual([token, ca]);
  }
  const [, step = ""] = /`tardi (gateway run.*)`/.exec(said) ?? [];
  const child = await running([...step.split(" "), "--announce"], /ready/, process.cwd());
  onTestFinished(async () => void (child.kill() && (await ended(child))));
  const login = { ca, username, password, clientId: "pot", reconnectPeriod: 0 };
  await (await connectAsync(`mqtts://127.0.0.1:${mqtt}`, login)).endAsync();
  expect(await tardi("devices --json")).not.toMatch(/exit \d/);
  const config = join(process.cwd(), "tardigrade.yaml");
  enter(LOG);
  expect(await tardi(`devices --config ${config}`)).not.toMatch(/exit \d/);
});

const SITE = "site: farm\nhttp: { tls: { cert: cert.pem, key: keys/key.pem } } # ours\n";
async function backUpSite(): Promise<void> {
  enter({ ...LOG, "tardigrade.yaml": SITE, "cert.pem": "cert", "keys/key.pem": "key" });
  await tardi(`backup ${backup}`);
}

test("a restore replaces no file, and adds those that the user's configuration lacks", async () => {
  await backUpSite();
  enter({ "tardigrade.yaml": `${SITE}# newer\n`, "cert.pem": "newer" });
  const said = await tardi(`restore ${backup}`);
  expect(["tardigrade.yaml", "cert.pem", "keys/key.pem"].map(read)).toEqual([
    `${SITE}# newer\n`,
    "newer",
    "key",
  ]);
  expect(said).toMatch(/tardigrade.yaml differs.*cert.pem differs.*run --data \.\/data`/s);
  if (process.platform !== "win32") expect(statSync("keys/key.pem").mode & 0o077).toBe(0);
});

test.each([{ "tardigrade.yaml": "site: other" }, LOG])(
  "another gateway's folder stays as it is: %j",
  async (files) => {
    await backUpSite();
    enter(files);
    const before = readdirSync(".");
    const { config } = JSON.parse(await tardi(`restore ${backup} --data new --json`));
    expect(readdirSync(".").sort()).toEqual([...before, "new"].sort());
    expect(read(Object(configOf(config).config.http.tls).key)).toBe("key");
  },
);

test("a restore to another place leaves no secrets in the current folder", async () => {
  await backUpSite();
  enter();
  expect(await tardi(`restore ${backup} --data ../elsewhere`)).toMatch(
    /run --data \S+ --config \S+backup-config/,
  );
  expect(readdirSync(".")).toEqual([]);
});

test("an interrupted restore can be repeated beside the files that it has written", async () => {
  await backUpSite();
  enter();
  await tardi(`restore ${backup} --data new --config farm.yaml`);
  rmSync("new", { recursive: true });
  expect(JSON.parse(await tardi(`restore ${backup} --config farm.yaml --json`))).toEqual({
    data: join(process.cwd(), "new"),
    config: "farm.yaml",
    notes: [],
  });
});

test("files from outside the folder stay in the data folder, also through a second move", async () => {
  const outside = { [join(root, "cert.pem")]: "cert", "../key.pem": "key", ".hidden/ca.pem": "ca" };
  const tls = Object.entries(outside).map(([path, key]) => `${key}: ${path}`);
  let folder = enter({ ...LOG, ...outside, "tardigrade.yaml": `http: { tls: { ${tls.join(", ")} } }` });
  for (const move of [1, 2]) {
    await tardi(`backup ${backup}`);
    const old = folder;
    folder = enter();
    for (const path of [old, ...Object.keys(outside)]) rmSync(path, { recursive: true, force: true });
    expect(await tardi(`restore ${backup}`)).toContain("The configuration now names");
    expect(Object.keys(outside).filter(existsSync)).toEqual([]);
    expect(filesNamedIn(configOf(undefined).config).map(read).sort(), `move ${move}`).toEqual([
      "ca",
      "cert",
      "key",
    ]);
  }
});

test("both commands name what a backup cannot bring along", async () => {
  const text =
    "authority: {}\nhttp: { tokenFile: gone }\nmqtt: { host: 192.0.2.7, passwordEnv: BROKER_PASSWORD }";
  enter({ ...LOG, "tardigrade.yaml": text });
  await prepareAuthority(loadConfig("authority: { names: [old-pi.local] }", "test"), Date.now());
  expect(await tardi(`backup ${backup}`)).toMatch(/lacks gone.*BROKER_PASSWORD/s);
  enter();
  expect(await tardi(`restore ${backup}`)).toMatch(
    /lacks gone.*mqtt.host is 192.0.2.7.*was also old-pi.local\. .*BROKER_PASSWORD/s,
  );
});

test("a copied data folder is not backed up with the configuration of its original", async () => {
  await backUpSite();
  noteOrigin("data");
  cpSync("data", "copy", { recursive: true });
  expect(await tardi(`backup ${backup} --data copy`)).toContain("has no configuration");
  enter();
  expect(await tardi(`restore ${backup}`)).toContain("as the site home, and without TLS");
  expect(readdirSync(".")).toEqual(["data"]);
});

test("a download has no private file that only a changed setting names", async () => {
  const scheduled = "data/tardigrade-2026-01-01T000000Z.tar.gz";
  enter({
    ...LOG,
    [scheduled]: "",
    "tardigrade.yaml": "site: farm",
    token: "t".repeat(40),
    "a.wasm": "\0asm",
  });
  expect(await tardi("config set http.tokenFile token")).not.toMatch(/exit \d/);
  expect(
    await tardi('config set plain.plugins [{"family":"a","file":"a.wasm","filters":["a/#"]}]'),
  ).not.toMatch(/exit \d/);
  await tardi(`backup ${backup}`);
  await writeFile(`${backup}.download`, (await backupForDownload("data")).content);
  enter();
  expect(await tardi(`restore ${backup}.download`)).toContain("The backup lacks token");
  expect(["a.wasm", "token", scheduled].filter(existsSync)).toEqual(["a.wasm"]);
  enter();
  await tardi(`restore ${backup}`);
  expect(existsSync("token")).toBe(true);
});

test.each([
  ["# ours\nsite: a\n", '# ours\ndata: "new"\nsite: a\n'],
  ["---\n  site: a\n", '---\n  data: "new"\n  site: a\n'],
  ["{site: a}", '{data: "new", site: a}'],
  ["data: >-\n  old\nsite: k\n", 'data: "new"\nsite: k\n'],
  ["data: new\ntls: { key: &k k, cert: *k } # k", 'data: new\ntls: { key: &k "/k", cert: "/k" } # k'],
])("only the paths change in %j", (text, expected) => {
  expect(withPaths(text, "new", new Map([["k", "/k"]]))).toBe(expected);
});

test("every setting that names a file or a variable is known to backups", () => {
  const check = (schema: object, key: string): void => {
    const { type, description = "", properties = {}, items } = Object(schema);
    for (const name of Object.keys(properties)) check(properties[name], key ? `${key}.${name}` : name);
    if (items) check(items, `${key}[0]`);
    if (type !== "string") return;
    if (/\bfile\b/i.test(description))
      expect(filesNamedIn(overridden({}, { [key]: "a.yaml" })), key).toEqual(["a.yaml"]);
    if (key.endsWith("Env")) expect(variablesNamedIn(overridden({}, { [key]: "A" })), key).toEqual(["A"]);
  };
  check(ConfigSchema, "");
});

test("a download has no key from outside the site's folder", async () => {
  const text = "http: { tls: { cert: own.pem, key: ../shared.pem } }";
  enter({ ...LOG, "own.pem": "own", "../shared.pem": "key", "tardigrade.yaml": text });
  await writeFile(`${backup}.download`, (await backupForDownload("data")).content);
  enter();
  rmSync("../shared.pem");
  expect(await tardi(`restore ${backup}.download`)).toContain("The backup lacks ../shared.pem");
  expect(read("own.pem")).toBe("own");
});
