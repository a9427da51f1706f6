/** The fleet server's main promises on its embedded database. The other files need a PostgreSQL server. */
import { afterAll, expect, test } from "vitest";
import { SESSION_MS } from "../../../host/api/sessions.ts";
import type { FleetUser } from "../../../host/fleet/settings/config.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { health, startFleet, telemetry } from "../../support/fleet/fleet.ts";

const ADA = { name: "ada", role: "admin", token: "a".repeat(32) } satisfies FleetUser;
const NORA = { name: "nora", role: "viewer", sites: ["north"], token: "n".repeat(32) } satisfies FleetUser;
const OTTO = { name: "otto", role: "operator", sites: ["north"], token: "o".repeat(32) } satisfies FleetUser;
let users: readonly FleetUser[] = [ADA, NORA, OTTO];
const fleet = await startFleet({ data: scratchFolder(), users: [...users] }, { users: () => users });
afterAll(() => fleet[Symbol.asyncDispose]());
for (const site of ["north", "south"]) await fleet.deliver(site, [health()]);

/** Returns the cookie, or an empty text if the log-in is refused. */
async function logIn(user: string, password: string): Promise<string> {
  const { headers } = await fetch(`${fleet.httpUrl}/api/session`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ user, password }),
  });
  return headers.get("set-cookie")?.split(";")[0] ?? "";
}

async function statusWith(cookie: string): Promise<number> {
  return (await fetch(`${fleet.httpUrl}/api/fleet/sites`, { headers: { cookie } })).status;
}

test("a confirmed reading is stored, and only once, in whichever order and however often it comes", async () => {
  const startMs = Date.now() - 60_000;
  const reading = (n: number) => telemetry(`pump/1/${n}/a`, n, startMs + n * 1000);
  for (const batch of [
    [0, 3],
    [3, 1, 1],
    [0, 2, 4],
  ])
    await fleet.deliver("north", batch.map(reading));
  await fleet.deliver("south", [reading(4)]);
  expect(await fleet.column("select value from fleet.readings order by value")).toEqual([0, 1, 2, 3, 4, 4]);
});

test("nobody gets in without a right token", async () => {
  for (const token of ["", "x".repeat(32)])
    expect(await fleet.ask("/api/fleet/sites", undefined, token)).toMatchObject({ status: 401 });
  expect(await logIn("ada", "a wrong password")).toBe("");
});

test("users see and change only what their sites and their roles allow", async () => {
  expect((await fleet.ask("/api/fleet/sites")).sites).toHaveLength(2);
  expect((await fleet.ask("/api/fleet/sites", undefined, NORA.token)).sites).toMatchObject([
    { site: "north" },
  ]);
  for (const { token } of [NORA, OTTO]) {
    expect(await fleet.ask("POST /api/tokens", { name: "mine", role: "admin" }, token)).toMatchObject({
      status: 403,
    });
    expect(await fleet.ask("PATCH /api/fleet/sites/south", { name: "x" }, token)).toMatchObject({
      status: 403,
    });
  }
});

test("a removed user is logged out", async () => {
  const user = { name: "leaver", role: "viewer", password: "correct horse battery" };
  await fleet.ask("POST /api/users", user);
  const cookie = await logIn(user.name, user.password);
  expect(await statusWith(cookie)).toBe(200);
  await fleet.ask("DELETE /api/users/leaver");
  expect(await statusWith(cookie)).toBe(401);
});

test.each<[string, (cookie: string) => unknown]>([
  [
    "its log-out",
    (cookie) => fetch(`${fleet.httpUrl}/api/session`, { method: "DELETE", headers: { cookie } }),
  ],
  [
    "its expiry",
    () =>
      fleet.column(`update fleet.sessions set ends = ends - interval '${SESSION_MS + 1000} milliseconds'`),
  ],
  [
    "a new token",
    () => {
      users = [ADA, NORA, { ...OTTO, token: "p".repeat(32) }];
    },
  ],
])("a log-in ends with %s", async (_, end) => {
  const cookie = await logIn(OTTO.name, OTTO.token);
  expect(await statusWith(cookie)).toBe(200);
  await end(cookie);
  expect(await statusWith(cookie)).toBe(401);
});
