/** The fleet server's main promises on its embedded database. The other files need a PostgreSQL server. */
import { afterAll, expect, test } from "vitest";
import { SESSION_MS } from "../../../host/api/sessions.ts";
import { collectCrashes } from "../../../host/fleet/queries/crashes.ts";
import type { FleetUser } from "../../../host/fleet/settings/config.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { health, startFleet, telemetry } from "../../support/fleet/fleet.ts";
import { until } from "../../support/until.ts";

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

test("the same crash at two sites is one entry, and a user sees only the sums of their sites", async () => {
  const share = {
    app: "lift",
    sinceMs: 1,
    units: 2,
    unitsEver: 2,
    runningMs: 864e5,
    crashes: 3,
    restarts: 0,
  };
  const reportOf = (site: string) => ({
    releases: [{ ...share, version: "1.0.0" }],
    crashes: [
      {
        ...{ id: site, app: "lift", reason: "exception", text: "It threw.", message: "no pump" },
        ...{
          place: `station.ts:${site.charCodeAt(0)}`,
          count: 3,
          units: 2,
          devices: ["a", "b"],
          firstMs: 1,
          lastMs: 2,
        },
        releases: [{ version: "1.0.0", count: 3, units: 2 }],
      },
    ],
  });
  for (const site of ["north", "south", "west"]) await fleet.deliver(site, [health({ requests: "viewer" })]);
  // The server's own chore can take a site's turn, and gets no answer from these pretended sites.
  const ask = async (site: string) => (site === "west" ? { crashes: 7 } : reportOf(site)) as never;
  await until("both sites have given their reports", async () => {
    await fleet.database.query("delete from fleet.records where kind = 'crashes'");
    await collectCrashes(fleet.database.query, { ask });
    return (await fleet.ask("/api/crashes")).withoutSites.length === 1;
  });
  expect(await fleet.ask("/api/crashes")).toMatchObject({
    crashes: [{ count: 6, units: 4, devices: ["north/a", "north/b", "south/a", "south/b"] }],
    releases: [{ units: 4, crashesPerUnitDay: 3 }],
    withoutSites: ["west"],
  });
  expect(await fleet.ask("/api/crashes", undefined, NORA.token)).toMatchObject({
    crashes: [{ count: 3, devices: ["north/a", "north/b"] }],
    withoutSites: [],
  });
  const metrics = await fetch(`${fleet.httpUrl}/metrics`, {
    headers: { authorization: `Bearer ${ADA.token}` },
  });
  expect(await metrics.text()).toContain('tardigrade_release_crashes{app="lift",version="1.0.0"} 6');
});
