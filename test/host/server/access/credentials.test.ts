/** Changes of the credentials in a data folder. */
import { expect, test } from "vitest";
import { AccessControl } from "../../../../host/access/access-control.ts";
import { searchAudit } from "../../../../host/io/audit/search.ts";
import { systemSecrets } from "../../../../host/io/secrets.ts";
import { Credentials } from "../../../../host/server/access/credentials.ts";
import { folderWith } from "../../../support/folder-with.ts";
import { standIn } from "../../../support/stand-in.ts";

test("authentication is required from the first credential on, until it is turned off without any", async () => {
  const data = folderWith();
  const credentials = new Credentials(data, () => {});
  const NONE = { http: false, mqtt: false, users: 0, tokens: 0, devices: 0 };
  expect([credentials.describe(), await credentials.unconfirmedNodes()]).toEqual([NONE, undefined]);
  await credentials.addDevice("plug", []);
  const { devices } = credentials.read();
  await credentials.rekeyDevice("plug");
  expect(credentials.read().devices).not.toEqual(devices);
  await expect(credentials.rekeyDevice("lamp")).rejects.toMatchObject({ code: "NOT_FOUND" });
  await expect(credentials.turnOffAuthentication()).rejects.toThrow("1 device can still log in");
  await credentials.accounts.revoke("device", "plug");
  expect(credentials.describe()).toMatchObject({ mqtt: true, devices: 0 });
  await credentials.turnOffAuthentication();
  expect(credentials.describe()).toEqual(NONE);
  expect(
    (await searchAudit(data, {})).map(({ action, outcome }) => `${action} ${outcome}`).reverse(),
  ).toEqual([
    "device add ok",
    "device rekey ok",
    "device rekey NOT_FOUND",
    "device revoke ok",
    "access open ok",
  ]);
});

test("a new local token replaces this folder's own, and no other", async () => {
  const credentials = new Credentials(folderWith());
  const ids = () => credentials.read().tokens.map(({ id }) => id);
  await credentials.accounts.addToken("other", "admin", undefined);
  await credentials.renewLocalToken();
  const [other, first] = ids();
  await credentials.renewLocalToken();
  expect(ids()).toEqual([other, expect.not.stringMatching(`${first}`)]);
});

test("a device logs in with a short generated password or a chosen one, which gets no fast hash", async () => {
  const credentials = new Credentials(folderWith());
  const secrets = systemSecrets();
  const limiter = { take: () => true, waitMs: () => 0 };
  const control = new AccessControl(
    standIn({ access: () => credentials.read(), secrets, failures: limiter }),
  );
  const accepts = async (password: string) =>
    (await control.byDeviceSecret("lock", password, { address: "127.0.0.1" })) !== undefined;
  const chosen = "door-of-the-barn";
  await expect(credentials.addDevice("lock", ["lock/#"], "short")).rejects.toThrow("must have 12 to 512");
  await credentials.addDevice("lock", ["lock/#"], chosen);
  expect([await accepts(chosen), await accepts(`${chosen}x`)]).toEqual([true, false]);
  expect(JSON.stringify(credentials.read())).not.toContain(secrets.hash(chosen));
  const generated = await credentials.rekeyDevice("lock");
  expect(generated).toMatch(/^[A-Za-z\d]{20}$/);
  expect([await accepts(generated), await accepts(chosen)]).toEqual([true, false]);
});
