/** A failure that blinds a rule is as severe as the rule, and is one message that names what it affects. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../support/automations/site.ts";

const PHONE = {
  "alerts.receivers": [{ name: "phone", type: "ntfy", url: "https://ntfy.example/farm", repeatMinutes: 0 }],
};
const RULE = { name: "Low oxygen", device: "tank", metric: "oxygen", below: 5, severity: "critical" };
const registers = [
  { name: "oxygen", address: 0, type: "uint16", scale: 0.01, unit: "mg/L" },
  { name: "level", address: 500, type: "uint16" },
];
const devices = ["tank", "sump"].map((device, at) => ({
  device,
  unitId: at + 1,
  map: "probe",
  everyMs: 20_000,
}));
const MODBUS = {
  tcp: [{ host: "127.0.0.1", port: 5020, devices }],
  maps: [{ name: "probe", numbering: "from-0", table: "holding", registers }],
};

function causeIn({ gateway }: AutomatedSite) {
  return gateway.alerts().find(({ isEffect }) => !isEffect);
}

function linesOf({ notifications }: AutomatedSite): string[] {
  return notifications.map(
    ({ status, alert }) => `${status} ${alert.severity} ${alert.code} ${alert.blindRules}`,
  );
}

/** The tank's probe refuses the register at `refused`. */
async function openFarm(settings: object = {}, refused = -1) {
  const site = await new AutomatedSite({
    ...PHONE,
    modbus: MODBUS,
    "alerts.rules": [RULE],
    ...settings,
  }).open();
  const tank = site.addModbusDevice("tank", { read: ({ start }) => (start === refused ? [] : [700]) });
  const sump = site.addModbusDevice("sump", { read: () => [700] });
  await site.pass(60);
  return { site, tank, sump };
}

test("a dead probe is critical once, a restart of it wakes nobody, and the severity follows an edit", async () => {
  const { site, tank } = await openFarm({ "alerts.rules": [{ ...RULE, staleSeconds: 120 }] });
  const before = site.gateway.alerts().length;
  site.inject("power cut", { at: tank, for: 65_000 });
  await site.pass(200);
  expect([site.gateway.alerts().length, linesOf(site)]).toEqual([before + 1, []]);
  site.inject("power cut", { at: tank });
  await site.pass(300);
  site.cutPower(10);
  await site.pass(200);
  expect(linesOf(site)).toEqual(["firing critical MODBUS_SILENT Low oxygen"]);
  expect(site.notifications[0]?.alert.summary).toBe("tank cannot be reached");
  expect(causeIn(site)?.effects).toContain("oxygen of tank is older than 2 min (Low oxygen)");
  await site.configure({ "alerts.rules": [] });
  await site.pass(20);
  expect(site.gateway.alerts()[0]).toMatchObject({ severity: "warning", state: "raised" });
});

test("the probes of one bus are one message, which names rules behind computed values and interlocks", async () => {
  const { site, tank, sump } = await openFarm({
    computed: [{ name: "lowest", formula: 'min(device("tank").oxygen, 9)' }],
    interlocks: [{ name: "dry", device: "pump", state: "running", while: 'device("sump").level < 1' }],
    "alerts.rules": [
      { name: "Suffocating", when: 'device("computed").lowest < 5', severity: "critical" },
      { name: "Guarded", device: "sump", when: "known(level) && level > 900", severity: "fatal" },
      {
        name: "Excused",
        device: "pump",
        state: "running",
        equals: false,
        unless: 'device("sump").level < 1',
      },
    ],
  });
  site.board("pump").reported.running = false;
  for (const at of [tank, sump]) site.inject("power cut", { at });
  await site.pass(200);
  const sent = site.notifications.filter(({ alert }) => alert.code === "MODBUS_SILENT");
  expect(sent.map(({ alert }) => [alert.severity, alert.summary, alert.blindRules?.toSorted()])).toEqual([
    ["critical", "2 devices cannot be reached: sump, tank", ["Suffocating", "interlock dry"]],
  ]);
});

test.each([
  { refused: 0, line: "firing critical MODBUS_REFUSED Low oxygen" },
  { refused: 500, line: "firing warning MODBUS_REFUSED undefined" },
])(
  "a register that is refused from the start blinds only its own rules: $line",
  { tags: "slow" },
  async ({ refused, line }) => {
    const { site } = await openFarm({}, refused);
    await site.pass(720);
    expect(linesOf(site)).toEqual([line]);
  },
);

test("a misspelt rule is as severe as it was meant to be", { tags: "slow" }, async () => {
  const { site } = await openFarm({ "alerts.rules": [{ ...RULE, metric: "oxigen" }] });
  await site.pass(720);
  expect(linesOf(site)).toEqual(["firing critical RULE_IDLE Low oxygen"]);
});

test("a value that has never come from one device of a tag is missed after an hour", {
  tags: "slow",
}, async () => {
  const { device: _, ...rule } = RULE;
  const site = await new AutomatedSite({ "alerts.rules": [{ ...rule, tag: "tank" }] }).open();
  const metrics = ["level", "oxygen"].map((name) => ({ name, unit: "" }));
  for (const [id, values] of Object.entries({ "tank-1": [1, 7], "tank-2": [1] })) {
    const board = site.board(id, { metrics });
    site.world.every(120_000, () => board.telemetry(values, { areMetrics: true }));
    await site.pass(2);
    await site.settle(site.gateway.note(id, { tags: ["tank"] }));
  }
  await site.pass(3720);
  expect(site.phoneLines()).toEqual(["firing oxygen of tank-2 has never been reported"]);
  expect(linesOf(site)).toEqual(["firing critical READING_STALE Low oxygen"]);
});

async function openCellar() {
  const interlock = {
    name: "leak",
    device: "pump",
    state: "running",
    while: 'device("zigbee2mqtt-floor").water_leak',
  };
  const site = await new AutomatedSite({ ...PHONE, interlocks: [interlock] }).open();
  const pump = site.board("pump");
  pump.reported.running = false;
  const bridge = site.addZigbeeBridge();
  const state = { water_leak: false };
  const floor = bridge.addSensor("floor", () => state);
  const door = bridge.addSensor("door", () => ({ contact: true }));
  await site.pass(30);
  for (const sensor of [floor, door]) sensor.report();
  await site.pass(45);
  await site.settle(site.gateway.setDesired("pump", { running: true }));
  const flood = (): void => {
    state.water_leak = true;
    floor.report();
  };
  return { site, bridge, pump, flood };
}

test("an offline bridge is one critical message soon, although its sensors report seldom", {
  tags: "slow",
}, async () => {
  const { site, bridge } = await openCellar();
  site.inject("power cut", { at: bridge });
  await site.pass(300);
  expect(linesOf(site)).toEqual(["firing critical DEVICE_SILENT water leak,interlock leak"]);
  expect(site.notifications[0]?.alert).toMatchObject({
    deviceCount: 3,
    cause: expect.stringContaining("bridge"),
  });
});

test("an interlock that works is listed in the alert about the leak, and is no second message", async () => {
  const { site, pump, flood } = await openCellar();
  flood();
  await site.pass(240);
  expect([pump.reported.running, linesOf(site)]).toEqual([false, ["firing critical WATER_LEAK undefined"]]);
  expect(causeIn(site)?.effects).toEqual(['The output "running" of pump is held off by interlock leak']);
  expect(site.openAlerts()).toContainEqual(expect.stringContaining("OUTPUT_OVERRULED"));
});

test("an interlock whose input has no alert is reported at once, because it may not last", async () => {
  const door = {
    name: "door",
    device: "pump",
    state: "running",
    while: 'device("zigbee2mqtt-door").contact',
  };
  const { site } = await openCellar();
  await site.configure({ interlocks: [door] });
  await site.pass(90);
  expect(linesOf(site)).toEqual(["firing warning OUTPUT_OVERRULED undefined"]);
});

test("a leak is sent although the disk is full, and once only when it has room again", {
  tags: "slow",
}, async () => {
  const { site, flood } = await openCellar();
  const free = site.inject("full disk", { at: site.node });
  await site.pass(60);
  flood();
  await site.pass(20);
  const leaks = () => linesOf(site).filter((line) => line.includes("WATER_LEAK"));
  expect(leaks()).toEqual(["firing critical WATER_LEAK undefined"]);
  free();
  await site.pass(200);
  expect(leaks()).toHaveLength(1);
});

test("a message has the dashboard's labels and words, and its advice has present values", async () => {
  const advice = "The tank has {{ device('tank').oxygen }} mg/L. Dial {{ 0800 ORCA }}.";
  const { site } = await openFarm({
    meanings: [
      { state: "doseCapped", class: "problem" },
      { metric: "oxygen", label: "Dissolved oxygen" },
    ],
    "alerts.rules": [
      { name: "Dosing", state: "doseCapped", equals: true, forSeconds: 0, advice },
      { ...RULE, below: 8 },
    ],
  });
  await site.settle(site.gateway.note("tank", { label: "Trout" }));
  site.board("doser-1").reported.doseCapped = true;
  await site.pass(5);
  await site.settle(site.gateway.note("doser-1", { label: "Doser 1" }));
  await site.pass(90);
  expect(site.gateway.alerts().map(({ summary, advice }) => [summary, advice])).toEqual(
    expect.arrayContaining([
      ["dose capped of Doser 1 has a problem (Dosing)", "The tank has 7 mg/L. Dial {{ 0800 ORCA }}."],
      ["Dissolved oxygen of Trout (tank) is 7 mg/L, below 8 mg/L (Low oxygen)", expect.any(String)],
    ]),
  );
});
