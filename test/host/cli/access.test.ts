// @module-tag slow
/** Users, keys and the audit from the command line, beside a gateway that runs. */

import { spawnSync } from "node:child_process";
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { newPassword } from "../../../host/access/password.ts";
import {
  accessOpen,
  deviceAdd,
  deviceRekey,
  revoke,
  tokenAdd,
  userAdd,
  userPassword,
  userRole,
} from "../../../host/cli/access/access-commands.ts";
import { auditSearch } from "../../../host/cli/access/audit-commands.ts";
import { mosquittoFiles } from "../../../host/cli/access/mosquitto-files.ts";
import { timeOf } from "../../../host/cli/time-range.ts";
import { knownIn, readAccess } from "../../../host/config/access-files.ts";
import { placeOf } from "../../../host/config/config-file.ts";
import { loadConfig } from "../../../host/config/load.ts";
import { changeText, LOOK_MS, unreadable } from "../../../host/io/access-store.ts";
import { checkAudit } from "../../../host/io/audit/check.ts";
import { searchAudit } from "../../../host/io/audit/search.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { type RunningGateway, runGateway } from "../../../host/server/run-gateway.ts";
import { ask } from "../../support/gateway/api-rig.ts";
import { until } from "../../support/until.ts";

let folder = "";
let data = "";
let mqttPort = 0;
let gateway: RunningGateway;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-access-"));
  data = join(folder, "data");
  mqttPort = await freePort();
  const lines = [
    `data: ${data}`,
    `mqtt: { port: ${mqttPort} }`,
    "http: { port: 0 }",
    "log: { level: fatal }",
  ];
  gateway = await runGateway(loadConfig(lines.join("\n"), "t.yaml"));
});
afterAll(async () => {
  await gateway?.close();
  rmSync(folder, { recursive: true, force: true });
});

/** What a command prints with --json. */
async function told<T>(command: () => Promise<void>): Promise<T> {
  let text = "";
  const spy = vi.spyOn(process.stdout, "write").mockImplementation((chunk) => {
    text += chunk;
    return true;
  });
  try {
    await command();
  } finally {
    spy.mockRestore();
  }
  return JSON.parse(text) as T;
}
const options = () => ({ data, json: true });
/** The gateway has looked at the files. Trying until it has would run into the limit for guesses. */
const known = () => new Promise((resolve) => setTimeout(resolve, LOOK_MS + 100));
const status = async (headers: Record<string, string> = {}) =>
  (await ask(gateway.httpPort, "/api/info", { headers })).status;
const logIn = (user: string, password: string) =>
  ask(gateway.httpPort, "/api/session", { method: "POST", body: { user, password } });

test("open until the first user, then closed for good: revoked, its file lost, its note lost; opened by hand", async () => {
  expect(await status()).toBe(200);
  const ana = await told<{ password: string }>(() => userAdd("Ana", { ...options(), role: "operator" }));
  await until("it asks", async () => (await status()) === 401);
  for (const typed of ["ana", "Ana", "ANA "]) expect((await logIn(typed, ana.password)).status).toBe(200);
  await told(() => revoke("user", "ANA", options()));
  await until("nobody gets in", async () => (await logIn("ana", ana.password)).status === 401);
  expect(await status()).toBe(401);
  unlinkSync(join(data, "access.json"));
  unlinkSync(join(data, "authentication.json"));
  await known();
  expect(await status()).toBe(401);
  await told(() => accessOpen(options()));
  await until("it is open again", async () => (await status()) === 200);
});

test("a new password, and a new key of a device, end what the old ones opened", async () => {
  const bea = await told<{ password: string }>(() => userAdd("bea", { ...options(), role: "admin" }));
  const pot = await told<{ password: string }>(() => deviceAdd("pot", options()));
  await known();
  expect((await logIn("bea", bea.password)).status).toBe(200);
  const client = (username: string, password: string) =>
    connectAsync(`mqtt://127.0.0.1:${mqttPort}`, {
      clientId: username,
      username,
      password,
      reconnectPeriod: 0,
    });
  const ended: string[] = [];
  for (const [name, { password }] of Object.entries({ bea, pot }))
    (await client(name, password)).on("close", () => ended.push(name));
  await told(() => userPassword("bea", options()));
  await told(() => deviceRekey("pot", options()));
  await until("both connections end", () => ended.length === 2);
  expect((await logIn("bea", bea.password)).status).toBe(401);
  await expect(client("pot", pot.password)).rejects.toThrow();
});

test("somebody gets another role and keeps the password", async () => {
  const cem = await told<{ password: string }>(() => userAdd("cem", { ...options(), role: "viewer" }));
  await told(() => userRole("Cem", "operator", options()));
  await known();
  expect((await logIn("cem", cem.password)).json.role).toBe("operator");
  await expect(userRole("nobody", "admin", options())).rejects.toThrow(/no user nobody/);
});

test("a script that adds devices all at once gets every password", async () => {
  const names = ["a", "b", "c", "d", "e", "f"].map((letter) => `row-${letter}`);
  const output = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  await Promise.all(names.map((name) => deviceAdd(name, options())));
  const shown = output.mock.calls.join("").match(/"password"/g);
  output.mockRestore();
  expect(shown).toHaveLength(names.length);
  expect(readAccess(data)?.devices.map(({ id }) => id)).toEqual(expect.arrayContaining(names));
  expect(await searchAudit(data, { target: "row-" })).toHaveLength(names.length);
});

test("a password is shown also where the audit cannot be written, for it is in force", async () => {
  const other = join(folder, "full");
  mkdirSync(join(other, "audit.log"), { recursive: true });
  const quiet = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const added = await told(() => deviceAdd("pot", { data: other, json: true }));
  expect(added).toMatchObject({ id: "pot", password: expect.any(String) });
  expect(quiet.mock.calls.join()).toMatch(/could not be written to the audit log/);
  quiet.mockRestore();
});

test.runIf(process.getuid?.() === 0)("what sudo writes belongs to the gateway's account", async () => {
  const other = join(folder, "service");
  mkdirSync(other);
  chownSync(other, 65_534, 65_534);
  await told(() => deviceAdd("pot", { data: other, json: true }));
  const owners = readdirSync(other).map((name) => statSync(join(other, name)).uid);
  expect(new Set(owners)).toEqual(new Set([65_534]));
});

test("a file that could not be read again is not written", async () => {
  const text = "x".repeat(64 * 2 ** 20 + 1);
  const path = join(folder, "large");
  await expect(changeText(path, async () => ({ text, result: 0 }))).rejects.toThrow(/too large/);
  expect(existsSync(path)).toBe(false);
});

test("whoever may not read the folder is not told that it is empty and whole", async () => {
  await expect(auditSearch(undefined, { data: join(folder, "misspelt"), limit: 1 })).rejects.toThrow(
    /no folder/,
  );
  const denied = Object.assign(new Error(), { code: "EACCES" });
  expect(unreadable("data/log", denied).message).toMatch(/another account: use sudo/);
});

test("a folder of version 0.1.0 whose users are all revoked stays closed when a token is added", async () => {
  const other = join(folder, "former");
  mkdirSync(other);
  writeFileSync(join(other, "access.json"), '{"version":1,"users":[],"tokens":[],"devices":[]}');
  await told(() => tokenAdd("ci", { data: other, json: true, role: "viewer" }));
  expect(knownIn(other)).toEqual({ people: true, clients: true });
});

test("the audit has every way in, and is whole", async () => {
  await told(() => tokenAdd("ci", { ...options(), role: "operator" }));
  await expect(revoke("user", "nobody", options())).rejects.toThrow(/no user nobody/);
  const entries = await searchAudit(data, {});
  const seen = new Set(entries.map(({ via, action, outcome }) => `${via} ${action} ${outcome}`));
  for (const one of [
    "cli user add ok",
    "cli user revoke NOT_FOUND",
    "cli user revoke ok",
    "cli user password ok",
    "cli device rekey ok",
    "cli access open ok",
    "http POST /api/session ok",
    "http POST /api/session 401",
    "mqtt connect ok",
    "mqtt connect UNAUTHORIZED",
  ])
    expect(seen).toContain(one);
  expect(checkAudit(data).problems).toEqual([]);
  expect(readFileSync(join(data, "audit.log"), "utf8")).not.toMatch(/[0-9a-f]{64}/);
  for (const file of ["access.json", "authentication.json", "audit.log", "audit-cli.head"])
    expect([file, existsSync(join(data, file)) && statSync(join(data, file)).mode & 0o777]).toEqual([
      file,
      0o600,
    ]);
});

describe("the first user can be added whatever the configuration says", () => {
  test.each([
    "http: { host: 0.0.0.0, tls: false }",
    "mqtt: { host: 0.0.0.0, tls: false, username: shop, passwordEnv: NOT_SET_HERE }",
    "http: { tls: { cert: gone.pem, key: gone.key } }",
    "htpp: { prot: 1 }",
  ])("%s", (text) => {
    const config = join(folder, "wrong.yaml");
    writeFileSync(config, `site: lab\ndata: ${data}\n${text}\n`);
    expect(placeOf({ config })).toEqual({ site: "lab", data });
  });

  test("but not into a folder that it does not say", () => {
    const config = join(folder, "wrong.yaml");
    writeFileSync(config, "data: [a, b]\n");
    expect(() => placeOf({ config })).toThrow(/data must be a string/);
  });
});

test("mosquitto's own account can read the files made for it, and a file that is there keeps its owner", () => {
  const [acl, passwords] = [join(folder, "acl"), join(folder, "passwords")] as const;
  writeFileSync(acl, "");
  const output = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  mosquittoFiles({ data, site: "lab", acl, passwords, gateway: "tardigrade" });
  output.mockRestore();
  const own = process.getuid?.();
  const account = own === 0 ? spawnSync("id", ["-u", "mosquitto"]) : undefined;
  expect(statSync(passwords).uid).toBe(account?.status === 0 ? Number(account.stdout) : own);
  expect(statSync(acl).uid).toBe(own);
});

describe("passwords", () => {
  test.each(["short", "x".repeat(513), ""])("a wrong one is refused when it is set", (typed) => {
    expect(() => newPassword(typed)).toThrow(/12 to 512 characters/);
  });

  test("what is accepted opens, however the keyboard composes it", async () => {
    const { password } = await import("../../support/gateway/access.ts").then(({ somePeople }) =>
      somePeople(),
    );
    expect(newPassword(password)).toBe(password);
    expect(newPassword("Gr\u0075\u0308ner Tee am Morgen")).toBe("Gr\u00fcner Tee am Morgen");
    expect(newPassword("\u{1F512}".repeat(300))).toHaveLength(600);
  });
});

test("days are those of whoever asks", () => {
  const local = (text: string): number => new Date(text).getTime();
  expect(timeOf("2026-03-03")).toEqual({
    beginMs: local("2026-03-03T00:00"),
    endMs: local("2026-03-04T00:00"),
  });
  expect(timeOf("3.3.2026")).toEqual(timeOf("2026-03-03"));
  expect(timeOf("2026-03-03 14:30").beginMs).toBe(local("2026-03-03T14:30"));
  expect(timeOf("2026-03-03T14:30Z").beginMs).toBe(Date.UTC(2026, 2, 3, 14, 30));
  for (const wrong of ["3/4/2026", "2026-02-30", "yesterday", "2026-13-01", ""])
    expect(() => timeOf(wrong)).toThrow(/not a date or time/);
});
