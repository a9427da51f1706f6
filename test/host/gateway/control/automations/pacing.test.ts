// @module-tag slow
/** The cooldown and the queue of an automation, through outages and steps of the clock. */
import { expect, test } from "vitest";
import type { Automation } from "../../../../../host/model/service/automations.ts";
import { AutomatedSite, report } from "../../../../support/automations/site.ts";

const DOSE = { command: "dose" };
const QUEUE = { whileRunning: "queue", steps: [DOSE, { waitSeconds: 30 }] } as const;

async function rig(given: Partial<Automation>, nodes = 1) {
  const site = new AutomatedSite(
    { automations: [{ name: "a", device: "pump", when: "wet", steps: [DOSE], ...given }] },
    nodes,
  );
  let doses = 0;
  const dose = () => {
    doses += 1;
    return { code: 0 };
  };
  const pump = site.board("pump", { commands: { dose } });
  await site.open();
  const trigger = async (times = 1): Promise<void> => {
    for (let at = 0; at < 2 * times; at += 1) {
      report(pump, { wet: at % 2 === 1 });
      await site.pass(1);
    }
  };
  const seen = () => [
    doses,
    site.notifications
      .flatMap(({ alert }) => (alert.code === "AUTOMATION_FAILED" ? alert.message : []))
      .join(),
  ];
  return { site, trigger, seen };
}

test.each([0, 7_200_000, -7_200_000])("a cooldown outlasts a step by %d and a restart", async (stepMs) => {
  const { site, trigger, seen } = await rig({ cooldownSeconds: 200 });
  await trigger(2);
  site.stepClocks(stepMs);
  await site.pass(60);
  site.cutPower(1);
  await site.pass(100);
  await trigger();
  expect(seen()).toEqual([1, ""]);
  await site.pass(40);
  await trigger();
  expect(seen()).toEqual([2, ""]);
});

test("a queue holds ten triggers, also through a failover", async () => {
  const { site, trigger, seen } = await rig(QUEUE, 3);
  await trigger(12);
  site.cutPower(50, site.node);
  await site.pass(420);
  expect(seen()).toEqual([11, expect.stringContaining("was full")]);
});

test("a queued trigger does not run after a long outage", async () => {
  const { site, trigger, seen } = await rig(QUEUE);
  await trigger(3);
  site.cutPower(400);
  await site.pass(500);
  expect(seen()).toEqual([1, expect.stringContaining("for too long")]);
});

test("a pause empties the queue", async () => {
  const { site, trigger, seen } = await rig({ ...QUEUE, steps: [DOSE, { waitSeconds: 30, always: true }] });
  await trigger(3);
  for (const isPaused of [true, false]) await site.request("automation/pause", { name: "a", isPaused });
  await site.pass(60);
  expect(seen()).toEqual([1, ""]);
});
