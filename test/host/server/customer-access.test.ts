/** A device's next customer, and a wall screen, get no more than what is theirs. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import type { Limits } from "../../../host/access/accounts.ts";
import { tardi } from "../../support/command-line.ts";
import { openCustomerSite, SITE } from "../../support/gateway/customer-site.ts";
import { until } from "../../support/until.ts";

const site = await openCustomerSite();
afterAll(() => site.close());

async function ask(token: string, path: string, method = "GET", body?: object) {
  const { status, bytes } = await site.http(token, method, path, body);
  return { status, ...JSON.parse(String(bytes)) };
}

const idsOf = (all: readonly { readonly id: string }[]): string[] => all.map(({ id }) => id);
const devicesOf = async (token: string) => idsOf((await ask(token, "/api/devices")).devices);
const change = (id: string, body: object) => ask(site.tokens.admin, `/api/devices/${id}`, "PATCH", body);

async function tokenWith(limits: Limits): Promise<string> {
  const { token } = await site.accounts.addToken("new", "viewer", undefined, limits);
  await until("the token works", async () => (await ask(token, "/api/session")).status === 200);
  return token;
}

test("a wall screen reads the devices that its dashboard shows, and follows its edits", async () => {
  const save = (version: number, card: object) =>
    site.asAdmin("POST", "/api/dashboards", {
      id: "shop",
      title: "Shop",
      version,
      sections: [{ title: "A", cards: [card] }],
    });
  const level = { kind: "value", name: "level" };
  await save(0, { device: "own-1", items: [level] });
  const screen = await tokenWith({ dashboard: "shop" });
  expect(await devicesOf(screen)).toEqual(["own-1"]);
  expect(idsOf((await ask(screen, "/api/dashboards")).dashboards)).toEqual(["shop"]);
  for (const path of ["/api/health", "/api/devices/globex-1", "/api/devices/own-2/notes"])
    expect((await ask(screen, path)).status, path).toBeGreaterThan(400);
  for (const path of ["/api/alerts", "/api/logs"])
    expect(JSON.stringify(await ask(screen, path))).not.toContain("globex");
  await save(1, {
    device: "own-1",
    items: [
      { ...level, inside: "pumps" },
      { ...level, device: "own-2" },
    ],
  });
  expect(await devicesOf(screen)).toEqual(["globex-2", "own-1", "own-2"]);
  await save(2, { tag: "own" });
  expect(await devicesOf(screen)).toEqual(["globex-2", "leaver-1", "own-1", "own-2"]);
  await site.asAdmin("DELETE", "/api/dashboards/shop");
  expect(await devicesOf(screen)).toEqual([]);
  expect(await devicesOf(await tokenWith({ dashboard: "*" }))).toEqual(["globex-1"]);
  await expect(site.accounts.addToken("new", "operator", undefined, { dashboard: "shop" })).rejects.toThrow(
    "role viewer",
  );
});

test("a device goes to another customer only with a confirmation, and back to its own without", async () => {
  for (const body of [{ addTags: ["globex"] }, { tags: ["globex"] }])
    expect((await change("leaver-1", body)).error?.context.question).toContain("whole history");
  await change("leaver-1", { removeTags: ["own"] });
  await change("leaver-1", { addTags: ["own"] });
  expect(await devicesOf(site.tokens.own)).toContain("leaver-1");
  await change("leaver-1", { removeTags: ["own"] });
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("TARDIGRADE_MQTT_PASSWORD", site.tokens.admin);
  const tag = `device tag globex leaver-1 --url mqtt://127.0.0.1:${site.port} --site ${SITE}`;
  expect(await tardi(tag)).toContain("To confirm, add --yes.");
  expect(await devicesOf(site.tokens.globex)).not.toContain("leaver-1");
  await tardi(`${tag} --yes`);
  expect(await devicesOf(site.tokens.globex)).toContain("leaver-1");
  expect((await change("leaver-1", { tags: ["own"] })).status).toBe(400);
});

test("that holds if the former log-in is revoked first, and the next one is made last", async () => {
  await site.accounts.revoke("token", site.tokens.own.split("_")[1] ?? "");
  await until("the revocation", async () => (await ask(site.tokens.own, "/api/session")).status === 401);
  await change("own-2", { addTags: ["initech"] });
  expect(await change("own-2", { removeTags: ["own"] })).toMatchObject({ closedTags: ["initech"] });
  const next = await tokenWith({ tags: ["initech"] });
  const { client, heard } = await site.logIn(next);
  await client.subscribeAsync("#", { qos: 1 });
  await site.act("own-2");
  expect([await devicesOf(next), JSON.stringify(heard).includes("own-2")]).toEqual([[], false]);
  await change("own-2", { addTags: ["initech"], isConfirmed: true });
  expect(await devicesOf(next)).toEqual(["own-2"]);
  await until("its retained messages", () => heard.some(({ topic }) => topic === "apps/own-2/note"));
});

test("no tag changes while the list of former customers is damaged", async () => {
  const path = join(site.data, "former-access.json");
  const whole = readFileSync(path);
  onTestFinished(() => writeFileSync(path, whole));
  writeFileSync(path, "{ tags");
  expect((await change("own-1", { addTags: ["globex"] })).error?.message).toContain(
    "former customers and the revoked passwords are unknown",
  );
});

test("a program's change of tags takes the device from one customer, but does not open it to the next", async () => {
  expect(await site.gateway.note("own-1", { tags: ["globex"] })).toMatchObject({ closedTags: ["globex"] });
  expect(await devicesOf(site.tokens.globex)).not.toContain("own-1");
});
