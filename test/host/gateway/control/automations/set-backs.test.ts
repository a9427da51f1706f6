/** Without any option, a run sets back what it has changed, in its order, and starts nothing late. */
import { expect, test } from "vitest";
import type { Automation, Step } from "../../../../../host/model/service/automations.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { AutomatedSite, report } from "../../../../support/automations/site.ts";

const WAIT: Step = { waitSeconds: 100 };
const STATES = { power: false, lock: true, mode: "eco", speed: 20, heat: true };
const on = (device: string, set: Record<string, Value>): Step => ({ device, set });
const fan = (power: boolean): Step => on("fan", { power });
const heater = (power: boolean): Step => on("heater", { power });
const DRY = [fan(true), heater(true), WAIT, heater(false), WAIT, fan(false)];

/** Starts a run, which is in its first wait when this resolves. */
async function started(steps: readonly Step[], more: Partial<Automation> = {}) {
  const site = new AutomatedSite({
    variables: [{ name: "plan", initial: "day" }],
    automations: [{ name: "a", device: "fan", when: "go", lateSeconds: 60, steps, ...more }],
  });
  const boards = { fan: site.board("fan"), heater: site.board("heater") };
  await site.open();
  for (const board of Object.values(boards)) report(board, { ...STATES, go: false });
  const trigger = async (): Promise<void> => {
    for (const go of [false, true]) {
      report(boards.fan, { go });
      await site.pass(5);
    }
  };
  await trigger();
  const crash = async (): Promise<void> => {
    site.cutPower(400);
    await site.pass(430);
  };
  const pause = () => site.settle(site.request("automation/pause", { name: "a", isPaused: true }));
  const powers = () => ({ fan: boards.fan.reported.power, heater: boards.heater.reported.power });
  return { site, boards, trigger, crash, pause, powers };
}

/** The steps give one state these values, with a wait between each two. */
function sequence(state: string, values: readonly Value[]): Step[] {
  return values.flatMap((value) => [WAIT, on("fan", { [state]: value })]).slice(1);
}

test.each<[string, Value[], Value]>([
  ["lock", [false, true], true],
  ["mode", ["boost", "auto"], "auto"],
  ["speed", [40, 60, 20], 20],
  ["speed", [40, "{{ 10 * 2 }}"], 20],
  // These would start or unlock something, or skip a stage.
  ["lock", [true, false], true],
  ["heat", [false, true], false],
  ["speed", [0, 20], 0],
  ["speed", [40, 60, 80], 40],
])("after a crash, %s with the steps %j is %j", async (state, values, expected) => {
  const { boards, crash } = await started(sequence(state, values));
  await crash();
  expect(boards.fan.reported[state]).toBe(expected);
});

test("a variable returns to its former value after a crash", async () => {
  const { site, crash } = await started([
    { set: { "site.plan": "boost" } },
    WAIT,
    { set: { "site.plan": "day" } },
  ]);
  expect(site.gateway.shadow("computed").reported.plan).toBe("boost");
  await crash();
  expect(site.gateway.shadow("computed").reported.plan).toBe("day");
});

test("a restarted run still knows the value from before the first", async () => {
  const { boards, trigger, pause, site } = await started(sequence("speed", [40, 20]), {
    whileRunning: "restart",
  });
  await trigger();
  await pause();
  await site.pass(5);
  expect(boards.fan.reported.speed).toBe(20);
});

test("a fan goes off after a crash, and the heater that was still to start does not", async () => {
  const { crash, powers } = await started([fan(true), WAIT, heater(true), WAIT, heater(false), fan(false)]);
  await crash();
  expect(powers()).toEqual({ fan: false, heater: false });
});

test.each(["crash", "pause"] as const)(
  "a fan runs on after its heater, also after a %s",
  { tags: "slow" },
  async (event) => {
    const run = await started(DRY);
    await run[event]();
    await run.site.pass(30);
    expect(run.powers()).toEqual({ fan: true, heater: false });
    await run.site.pass(100);
    expect(run.powers()).toEqual({ fan: false, heater: false });
  },
);

test("a run-on begins only when the heater has confirmed, and holds up no step with always", {
  tags: "slow",
}, async () => {
  const { site, boards, powers } = await started([...DRY, { ...on("fan", { heat: false }), always: true }]);
  boards.heater.disconnect();
  await site.pass(600);
  expect([powers().fan, boards.fan.reported.heat]).toEqual([true, false]);
  boards.heater.connect();
  await site.pass(60);
  expect(powers()).toEqual({ fan: true, heater: false });
  await site.pass(100);
  expect(powers().fan).toBe(false);
});

test("a fan stays on with an alert if the command that it must follow is lost", async () => {
  const { site, crash, powers } = await started([
    fan(true),
    WAIT,
    { device: "heater", command: "stop" },
    WAIT,
    fan(false),
  ]);
  await crash();
  await site.pass(200);
  expect(powers().fan).toBe(true);
  expect((await site.request("automations", {})).automations[0]?.problem).toContain("It must follow step 3");
});

test.each([{}, { always: true }])("the start after a late set-back with %j is skipped", async (keys) => {
  const { crash, powers } = await started([fan(true), WAIT, { ...fan(false), ...keys }, heater(true)]);
  await crash();
  expect(powers()).toEqual({ fan: false, heater: false });
});

test("a run sets back nothing that it has not changed, or that has always: false", async () => {
  const unlock = sequence("lock", [false, true]).map((step, at) =>
    at === 2 ? { ...step, always: false } : step,
  );
  const { boards, crash } = await started([...unlock, ...sequence("speed", [40, 0])]);
  await crash();
  expect(boards.fan.reported).toMatchObject({ lock: false, speed: 20 });
});

test.each<[string, Partial<Automation>, boolean, boolean]>([
  ["switches off late", {}, false, false],
  ["gives way to a later decision", {}, true, true],
  ["is skipped with lateSeconds", { lateSeconds: 60 }, false, true],
  ["is skipped if it also starts something", { steps: [fan(false), heater(true)] }, false, true],
])("a scheduled off that a crash has missed %s", { tags: "slow" }, async (_name, more, isSetLater, isOn) => {
  const site = new AutomatedSite({
    automations: [
      { name: "on", at: ["01:02"], steps: [fan(true)] },
      { name: "off", at: ["01:04"], steps: [fan(false)], ...more },
    ],
  });
  const boards = [site.board("fan"), site.board("heater")];
  await site.open();
  for (const board of boards) report(board, { power: false });
  await site.pass(150);
  expect(boards[0]?.reported.power).toBe(true);
  site.cutPower(900);
  await site.pass(902);
  if (isSetLater) await site.settle(site.request("shadow/set", { device: "fan", desired: { power: true } }));
  await site.pass(60);
  expect(boards.map(({ reported }) => reported.power)).toEqual([isOn, false]);
  expect(site.openAlerts().join()).toContain("In the automation off");
});

test("a variable that a load follows waits for an earlier off, and any other goes ahead", async () => {
  const site = new AutomatedSite({
    variables: [
      { name: "cooling", initial: false },
      { name: "stops", initial: 0 },
    ],
    outputs: [{ name: "chiller", device: "fan", state: "power", while: "site.cooling" }],
    automations: [
      {
        name: "a",
        device: "fan",
        when: "go",
        steps: [heater(false), { set: { "site.stops": 1 } }, { set: { "site.cooling": true } }],
      },
    ],
  });
  const boards = { fan: site.board("fan"), heater: site.board("heater") };
  await site.open();
  report(boards.fan, { power: false, go: false });
  report(boards.heater, { power: true });
  await site.pass(5);
  boards.heater.disconnect();
  report(boards.fan, { go: true });
  await site.pass(60);
  expect([site.gateway.shadow("computed").reported.stops, boards.fan.reported.power]).toEqual([1, false]);
  boards.heater.connect();
  await site.pass(60);
  expect([boards.heater.reported.power, boards.fan.reported.power]).toEqual([false, true]);
});
