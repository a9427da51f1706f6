/** Settings over HTTP, kept in a data folder as `tardi config` keeps them. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { redact } from "../../../host/observe/logger.ts";
import { configService } from "../../../host/server/settings/service.ts";
import { type ApiRig, apiRig } from "../../support/gateway/api-rig.ts";
import { IDLE_GATEWAY } from "../../support/gateway/idle-gateway.ts";

const TOKEN = "a-token-of-the-configuration";
const headers = { authorization: `Bearer ${TOKEN}` };
const folder = mkdtempSync(join(tmpdir(), "tardigrade-settings-"));
let rig: ApiRig;
beforeAll(async () => {
  const config = join(folder, "site.yaml");
  writeFileSync(config, `data: ${folder}\nmqtt: { username: plant, password: very-secret }\n`);
  rig = await apiRig({ token: TOKEN, config: configService({ config }, IDLE_GATEWAY) });
});
afterAll(async () => {
  await rig[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

test("a program reads, changes and takes back settings, and sees no secret", async () => {
  const asked = await rig.ask("/api/config?key=mqtt", { headers });
  expect(asked.json).toMatchObject({ version: 0 });
  expect(asked.json.settings).toContainEqual({
    key: "mqtt.password",
    value: "[redacted]",
    from: "file",
    isLive: false,
  });
  const change = (body: unknown) => rig.ask("/api/config", { method: "PATCH", headers, body });
  expect((await change({ set: { "mqtt.port": 2883, "mqtt.password": "new-secret" } })).json).toEqual({
    version: 1,
    applied: "restart",
  });
  expect((await change({ unset: ["mqtt"], set: { "log.level": "debug" } })).json).toEqual({
    version: 2,
    applied: "live",
  });
  const back = await rig.ask("/api/config/rollback", { method: "POST", headers, body: { version: 1 } });
  expect(back.json).toEqual({ version: 3, applied: "restart" });
  const { json, text } = await rig.ask("/api/config/versions", { headers });
  expect(json.versions[0]).toMatchObject({ number: 3, who: "http.token", via: "http", backTo: 1 });
  // As a gateway's audit writes it.
  const audited = JSON.stringify(rig.written.map((entry) => redact({ ...entry })));
  expect(audited).toContain('"mqtt.password":"[redacted]"');
  expect(text + audited).not.toMatch(/(?:very|new)-secret/);
});

test.each([
  [{ set: { "mqtt.port": "x" } }, 422, "CONFIG_INVALID", "settings: mqtt.port must be a whole number"],
  [{ set: { data: "/etc" } }, 400, "REQUEST_INVALID", "(the key `data`) cannot be changed"],
  [{ sets: {} }, 400, "REQUEST_INVALID", 'unknown "sets"'],
  [{}, 400, "REQUEST_INVALID", "at least one setting to change"],
])("%j is refused", async (body, status, code, message) => {
  const answer = await rig.ask("/api/config", { method: "PATCH", headers, body });
  expect([answer.status, answer.json.error.code]).toEqual([status, code]);
  expect(answer.json.error.message).toContain(message);
});

test("a gateway within a program has its settings from there", async () => {
  await using bare = await apiRig();
  expect((await bare.ask("/api/config")).json).toEqual({ version: 0, settings: [] });
  const body = { set: { "log.level": "debug" } };
  expect((await bare.ask("/api/config", { method: "PATCH", body })).json.error.code).toBe("NOT_FOUND");
});
