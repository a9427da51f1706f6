/** Log-in at the proxy with a user's name and password. */
import { expect, test } from "vitest";
import { Credentials } from "../../../../host/server/access/credentials.ts";
import { ask, placeWith, proxyAt, service } from "../../../support/proxy-rig.ts";
import { until } from "../../../support/until.ts";

const PASSWORD = "grüne: Wiese 42";
const auth = `ana:${PASSWORD}`;

async function rig(passwords: boolean) {
  const it = await service("served");
  const routes = [{ service: "it" }, { path: "/open", role: "none", service: "it" }];
  const place = placeWith({ passwords, services: [{ name: "it", urls: [it.url] }], routes });
  const credentials = new Credentials(place.data, () => undefined);
  await credentials.accounts.addUser("ana", "viewer", PASSWORD);
  return { it, credentials, proxy: await proxyAt(place) };
}

test("a password gives the user's role until it is changed, and never reaches the service", async () => {
  const { it, proxy, credentials } = await rig(true);
  expect((await ask(proxy, "/")).headers["www-authenticate"]).toMatch(/^Basic /);
  // A page loads more files at once than may wait for a check of their password.
  const answers = await Promise.all(Array.from({ length: 30 }, () => ask(proxy, "/", { auth })));
  expect(new Set(answers.map(({ text }) => text))).toEqual(new Set(["served"]));
  expect((await ask(proxy, "/", { auth, method: "POST" })).status).toBe(403);
  expect((await ask(proxy, "/", { auth: `${auth}3` })).status).toBe(401);
  expect((await ask(proxy, "/open", { auth: `${auth}3` })).status).toBe(200);
  expect(it.seen[0]?.headers["x-forwarded-user"]).toBe("ana");
  expect(it.seen.filter(({ headers }) => "authorization" in headers)).toEqual([]);
  await credentials.accounts.setPassword("ana", undefined);
  await until("the old password is refused", async () => (await ask(proxy, "/", { auth })).status === 401);
});

test("by default, a Basic log-in is the service's own", async () => {
  const { it, proxy } = await rig(false);
  expect((await ask(proxy, "/", { auth })).status).toBe(401);
  await ask(proxy, "/open", { auth });
  expect(it.seen[0]?.headers.authorization).toMatch(/^Basic /);
});
