/** What is written down, and what a flood of wrong log-ins adds to it. */
import { expect, test } from "vitest";
import { Audit, type AuditEntry, audited, REFUSALS_MAX, WINDOW_MS } from "../../../host/access/audit.ts";
import { auditCommands, auditedLogin } from "../../../host/access/broker-audit.ts";
import { brokerLogin } from "../../../host/access/broker-login.ts";
import { redact } from "../../../host/observe/logger.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { somePeople, testAccess } from "../../support/gateway/access.ts";

const people = await somePeople();

function rig() {
  const clock = new SimulatedClock();
  const written: AuditEntry[] = [];
  return {
    clock,
    written,
    audit: new Audit({ clock, write: (entry) => written.push(entry), clean: redact }),
  };
}
const refused = (at: number) => ({
  who: `somebody at 10.0.${at >> 8}.${at & 255}`,
  via: "http" as const,
  action: "POST /api/session",
  target: "",
  outcome: "401",
  code: "UNAUTHORIZED",
});
const opened = {
  who: "ana",
  via: "http" as const,
  action: "POST /api/devices/:id/commands",
  target: "valve",
  args: { name: "open" },
};

test("a hundred thousand wrong log-ins from anywhere are some hundred lines an hour, and what people do stands between them", async () => {
  const { clock, written, audit } = rig();
  for (let at = 0; at < 100_000; at += 1) {
    audit.add(refused(at % 5000));
    if (at === 50_000) audit.add({ ...opened, outcome: "ok" });
  }
  await clock.advance(WINDOW_MS);
  expect(written.length).toBeLessThanOrEqual(2 * REFUSALS_MAX + 2);
  expect(written.filter(({ who }) => who === "ana")).toHaveLength(1);
  const counted = written.reduce((sum, { code, more }) => sum + (code === undefined ? 0 : (more ?? 1)), 0);
  expect(counted).toBe(100_000);
});

test("what takes long is written when it is asked for, and when it ended", async () => {
  const { clock, written, audit } = rig();
  const end = audited(audit, clock, opened);
  await clock.advance(1000);
  end({ outcome: "504", code: "COMMAND_TIMEOUT" });
  audited(audit, clock, opened)({ outcome: "ok" });
  expect(written.map(({ outcome }) => outcome)).toEqual(["asked", "504", "ok"]);
});

test("secrets in arguments are left out, and long ones cut", () => {
  const { written, audit } = rig();
  audit.add({
    ...opened,
    args: { name: "join", args: { ssid: "shop", password: "hunter2" } },
    outcome: "ok",
  });
  audit.add({ ...opened, args: { desired: { text: "x".repeat(50_000) } }, outcome: "ok" });
  expect(written[0]?.args).toMatchObject({ args: { ssid: "shop" } });
  expect(JSON.stringify(written)).not.toContain("hunter2");
  expect(JSON.stringify(written).length).toBeLessThan(6000);
});

test("MQTT: log-ins of people and refusals are told, devices' not; so is what people tell plain devices", async () => {
  const { clock, written, audit } = rig();
  const { access } = testAccess(clock, { access: people.access });
  const login = auditedLogin(brokerLogin({ access, required: false }), { audit, access });
  const from = { address: "10.0.0.7", commonName: undefined };
  await login({ ...from, clientId: "laptop", username: "ana", password: people.password });
  await login({ ...from, clientId: "pot", username: "pot", password: people.devices.pot });
  await login({ ...from, clientId: "pot", username: "pot", password: "wrong" });
  await login({ ...from, clientId: "x", username: "my-secret-word", password: "ana" });
  expect(written).toMatchObject([
    { who: "ana", from: "10.0.0.7", action: "connect", outcome: "ok" },
    { action: "connect", target: "pot", outcome: "UNAUTHORIZED" },
    { action: "connect", target: "", outcome: "UNAUTHORIZED" },
  ]);
  expect(JSON.stringify(written)).not.toContain("my-secret-word");
  written.length = 0;
  const hear = auditCommands(audit);
  const ana = { kind: "user", name: "ana", role: "operator", credential: "" } as const;
  const say = (topic: string, text: string) =>
    hear({ topic, payload: new TextEncoder().encode(text), retain: false, sender: "ana" }, ana);
  say("cmnd/valve/POWER", "ON");
  say("zigbee2mqtt/valve/set", '{"state":"ON"}');
  say("tele/valve/STATE", "ON");
  say("tardi/home/valve/set", "{}");
  expect(written.map(({ target, args }) => [target, args])).toEqual([
    ["cmnd/valve/POWER", "ON"],
    ["zigbee2mqtt/valve/set", { state: "ON" }],
  ]);
});
