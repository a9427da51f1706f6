/** Changes of the credentials in a data folder. */
import { expect, test } from "vitest";
import { searchAudit } from "../../../../host/io/audit/search.ts";
import { Credentials } from "../../../../host/server/access/credentials.ts";
import { folderWith } from "../../../support/folder-with.ts";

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
