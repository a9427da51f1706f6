/** The routes for admins, on a real gateway and without a browser. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import { Credentials } from "../../../host/server/access/credentials.ts";
import { scratchFolder, tardi } from "../../support/command-line.ts";
import { ended, running } from "../../support/processes.ts";

const [folder, port] = [scratchFolder(), await freePort()];
const data = join(folder, "data");
const credentials = new Credentials(data);
await credentials.accounts.addUser("first", "admin", undefined);
await credentials.accounts.addUser("second", "viewer", undefined);
const admin = await credentials.accounts.addToken("setup", "admin", undefined);
const operator = await credentials.accounts.addToken("shift", "operator", undefined);
const config = { data, mqtt: { port: 0 }, http: { port }, log: { level: "silent" }, store: { segmentMb: 1 } };
writeFileSync(join(folder, "tardigrade.yaml"), JSON.stringify(config));
const gateway = await running(["gateway", "run", "--announce"], /"ready"/, folder);
afterAll(() => {
  gateway.kill();
  return ended(gateway);
});

async function request(line: string, body?: object, { token } = admin) {
  const [method = "", path] = line.split(" ");
  const response = await fetch(`http://127.0.0.1:${port}${path}`, {
    method,
    headers: { authorization: `Bearer ${token}`, ...(body && { "content-type": "application/json" }) },
    ...(body && { body: JSON.stringify(body) }),
  });
  return { status: response.status, text: await response.text() };
}

const roles = () => credentials.read().users.map(({ name, role }) => `${name} ${role}`);

test("the last admin keeps that role until there is another admin", async () => {
  await credentials.accounts.changeUser("first", { role: "admin" });
  await credentials.accounts.changeUser("second", { role: "viewer" });
  const refused = { status: 400, text: expect.stringContaining("is the last user with the role admin") };
  for (const role of ["operator", "viewer"])
    expect(await request("PATCH /api/users/first", { role })).toEqual(refused);
  expect(await request("DELETE /api/users/first")).toEqual(refused);
  expect(roles()).toEqual(["first admin", "second viewer"]);
  await request("PATCH /api/users/second", { role: "admin" });
  await request("PATCH /api/users/first", { role: "operator" });
  expect(roles()).toEqual(["first operator", "second admin"]);
});

test("two admins cannot be demoted at once", async () => {
  await request("PATCH /api/users/first", { role: "admin" });
  await Promise.all(
    ["first", "second"].map((name) => request(`PATCH /api/users/${name}`, { role: "operator" })),
  );
  expect(roles().filter((role) => role.endsWith("admin"))).toHaveLength(1);
  await credentials.accounts.changeUser("first", { role: "operator" });
  await credentials.accounts.changeUser("second", { role: "admin" });
});

test.for<[string, object?]>([
  ["POST /api/backups", {}],
  ["GET /api/access"],
  ["POST /api/tokens", { name: "more", role: "admin" }],
  ["PATCH /api/users/first", { role: "admin" }],
])("an operator may not %s", async ([line, body]) => {
  expect((await request(line, body, operator)).status).toBe(403);
});

test("removing a person names all that they have seen, also through a token, and --all revokes it", async () => {
  await credentials.accounts.addUser("leaver", "admin", undefined);
  await credentials.accounts.addToken("leaver-laptop", "viewer", undefined);
  await credentials.accounts.addToken("leavers", "viewer", undefined);
  const theirs = await new Credentials(data, undefined, "leaver").accounts.addToken(
    "script",
    "admin",
    undefined,
  );
  await expect
    .poll(async () => (await request("GET /api/access", undefined, theirs)).status, { timeout: 60_000 })
    .toBe(200);
  await request("POST /api/tokens", { name: "spare", role: "admin" }, theirs);
  await request("POST /api/users", { name: "intern", role: "viewer", password: "a long password" }, theirs);
  for (const id of ["plug", "lamp"]) await request("POST /api/device-passwords", { id }, theirs);
  expect((await request("DELETE /api/users/leaver")).text.replace(/ \(.*?\)/g, "")).toContain(
    "leaver may still know the token leaver-laptop, the token script, the token spare, the password of the user intern, the password of the device plug, the password of the device lamp.",
  );
  await credentials.rekeyDevice("lamp");
  expect(await tardi(`user revoke leaver --all --data ${data}`)).toContain("These are revoked too:");
  const { users, tokens, devices } = credentials.read();
  expect([...users, ...tokens].map(({ name }) => name)).toEqual([
    "first",
    "second",
    "setup",
    "shift",
    "leavers",
  ]);
  expect(devices).toMatchObject([{ id: "lamp" }]);
});
