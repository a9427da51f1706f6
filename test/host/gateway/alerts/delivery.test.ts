/** When notifications go out: around recurring maintenance, and to receivers that refuse. */
import { expect, test } from "vitest";
import { occurrences } from "../../../../host/gateway/alerts/recurring.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { alertRig, HOUR, MINUTE } from "../../../support/gateway/alert-rig.ts";

const ruleNamed = (name: string) => ({ name, metric: "temperature", above: 8, forSeconds: 0 });

test.each([
  ["22:00", "2:00", "sat", "2026-01-04T00:30Z", "2026-01-03T21:00Z", 4],
  ["22:00", "2:00", "sat", "2026-01-04T01:00Z", "2026-01-10T21:00Z", 4],
  ["22:00", "6:00", "sat", "2026-03-27T00:00Z", "2026-03-28T21:00Z", 7],
  ["22:00", "6:00", "sat", "2026-10-23T00:00Z", "2026-10-24T20:00Z", 9],
  ["02:00", "03:00", "sun", "2026-03-27T00:00Z", "2026-03-29T01:00Z", 1],
  ["00:00", "24:00", "mon", "2026-07-05T22:30Z", "2026-07-05T22:00Z", 24],
] as const)("%s to %s on %s in Berlin, seen at %s", (from, to, day, now, begin, hours) => {
  expect(occurrences([{ name: "a", from, to, days: [day] }], "Europe/Berlin", Date.parse(now))).toMatchObject(
    [{ fromMs: Date.parse(begin), untilMs: Date.parse(begin) + hours * HOUR }],
  );
});

test("a window silences its devices each day, and what outlasts it is sent", { tags: "slow" }, async () => {
  const maintenance = [
    { name: "Abtauen", device: "freezer", from: "03:00", to: "03:30", timeZone: "Asia/Kolkata" },
  ];
  const { world, device, pass, phone, open, jumpWall } = await alertRig({
    rules: [ruleNamed("Kühlhaus zu warm")],
    maintenance,
  });
  let [value, jumpedMs] = [4, 0];
  await device("freezer", { value: () => value });
  await pass(MINUTE);
  const sent = () => phone.lines().filter((line) => /^firing.*Kühlhaus zu warm/.test(line)).length;
  for (const day of [0, 1]) {
    const stepMs = Number(world.gateway.silences()[0]?.fromMs) - world.clock.wallMs() - jumpedMs;
    jumpWall(stepMs);
    [value, jumpedMs] = [12, jumpedMs + stepMs];
    await pass(29 * MINUTE);
    expect([sent(), open().find(({ id }) => id.startsWith("rule"))?.state]).toEqual([day, "maintenance"]);
    await pass(3 * MINUTE);
    expect(sent()).toBe(day + 1);
    value = 4;
    await pass(10 * MINUTE);
  }
  await expect(world.gateway.unsilence("recurring Abtauen", { by: "ana" })).rejects.toThrow(
    "alerts.maintenance",
  );
});

test("a receiver that refuses everything holds up its queue once, and stays reported", async () => {
  const { device, pass, phone, open } = await alertRig({ rules: [..."abcde"].map(ruleNamed) });
  const tried = new Set<string>();
  phone.send = async ({ alert }) => {
    tried.add(alert.id);
    throw new TardigradeError("REQUEST_INVALID", "404");
  };
  await device("freezer", { value: () => 12 });
  await pass(15 * MINUTE);
  expect([...tried].filter((id) => id.startsWith("rule"))).toHaveLength(5);
  expect(open().map(({ code }) => code)).toContain("RECEIVER_FAILING");
});

test("a receiver is left alone for as long as it asks, and an alert keeps its first labels", async () => {
  const { world, device, pass, phone } = await alertRig({ rules: [ruleNamed("warm")] });
  const { send } = phone;
  phone.send = () => {
    phone.send = send;
    return Promise.reject(Object.assign(new Error("429"), { retryAfterMs: 3 * MINUTE }));
  };
  await device("freezer", { value: () => 12 });
  await pass(1000);
  await world.settle(world.gateway.note("freezer", { place: "Barn", tags: ["cold"] }));
  await pass(3 * MINUTE);
  await world.settle(world.gateway.note("freezer", { place: "Shed" }));
  expect(phone.got).toEqual([]);
  await pass(MINUTE);
  expect(phone.got[0]?.labels).toEqual({ device: "freezer", place: "Barn", tags: ["cold"] });
});
