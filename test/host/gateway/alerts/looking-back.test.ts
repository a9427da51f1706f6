// @module-tag slow
/** What alerts say about the past: a rule's preview, and an outage that has ended. */
import { expect, test } from "vitest";
import { alertRig, MINUTE } from "../../../support/gateway/alert-rig.ts";

test("a preview finds the same alerts as the running rule did", async () => {
  const rule = { name: "warm", metric: "Temperature", above: 10, forSeconds: 120 };
  const { world, pass, device } = await alertRig({ rules: [rule] });
  let celsius = 4;
  await device("freezer", { value: () => celsius });
  await device("fridge");
  // The first warm spell is too short, and the pause after the second is too short to end its alert.
  for (const [at, minutes] of [2, 1, 7, 4, 1, 4, 8, 3, 7].entries()) {
    celsius = at % 2 === 0 ? 4 : 14;
    await pass(minutes * MINUTE);
  }
  const preview = (more = {}) => world.settle(world.gateway.previewRule({ ...rule, ...more }));
  const { newest, ...counts } = await preview();
  expect(counts).toMatchObject({ devices: 2, checked: 2, count: 2 });
  expect(newest[0]).toMatchObject({
    device: "freezer",
    summary: "was above 10 °C for 3 min, and reached 14 °C",
  });
  const times = (list: readonly { sinceMs?: number }[]) =>
    list.map(({ sinceMs = 0 }) => Math.floor(sinceMs / 1000)).sort();
  expect(times(newest)).toEqual(times(world.gateway.alerts()));
  expect(await preview({ device: "fridge" })).toMatchObject({ devices: 1, count: 0 });
  await expect(preview({ above: undefined })).rejects.toThrow("needs a limit");
});

test("an outage of 23 devices is resolved as that, although they come back one by one", async () => {
  const { world, phone, pass, open, device } = await alertRig();
  const devices = [];
  for (let number = 10; number < 33; number += 1) devices.push(await device(`pump-${number}`));
  await pass(2 * MINUTE);
  for (const one of devices) one.die();
  await pass(3 * MINUTE);
  for (const one of devices.slice(1)) {
    one.revive();
    await pass(5000);
  }
  await pass(3 * MINUTE);
  expect(open()).toMatchObject([{ devices: ["pump-10"] }]);
  devices[0]?.revive();
  await pass(3 * MINUTE);
  expect(world.gateway.alerts()).toMatchObject([{ state: "resolved", deviceCount: 23 }]);
  expect(phone.lines().at(-1)).toMatch(/^resolved 23 devices /);
});
