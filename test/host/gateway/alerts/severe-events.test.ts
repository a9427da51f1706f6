/** An event that needs a person reaches one, with default settings. */
import { expect, test } from "vitest";
import { SEVERITIES } from "../../../../protocols/table.ts";
import { alertRig, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";

const [WARNING, CRITICAL] = [SEVERITIES.indexOf("warning"), SEVERITIES.indexOf("critical")];
const RULE = { name: "help", event: "help", severity: "critical" } as const;

async function bedroom(settings: Parameters<typeof alertRig>[0]) {
  const rig = await alertRig(settings);
  await rig.device("bed", { everyMs: 20_000 });
  await rig.pass(1000);
  const send = (name: string, severity: number) =>
    rig.world.devices.get("bed")?.model.event(name, undefined, severity);
  return { ...rig, send };
}

test("an app's critical event needs no rule, and a rule that names it decides", async () => {
  const { send, pass, phone } = await bedroom({
    rules: [{ name: "often", event: "jam", count: 3, withinSeconds: 60 }],
  });
  send("door", WARNING);
  send("group-no-majority", CRITICAL);
  send("jam", CRITICAL);
  send("group-alarm", CRITICAL);
  await pass(6 * MINUTE);
  expect(phone.lines()).toEqual([
    "firing bed sent the event group-alarm",
    "resolved bed sent the event group-alarm",
  ]);
});

test.each([
  ["a rule", [RULE]],
  ["no rule", []],
])(
  "with %s, a critical event escalates, and an acknowledgement does not cover a later one",
  async (_, rules) => {
    const owner = pager("owner", { afterMinutes: 12 });
    const { world, send, pass, phone, open } = await bedroom({ rules, receivers: [owner] });
    send("help", CRITICAL);
    await pass(MINUTE);
    await world.settle(world.gateway.acknowledge(open()[0]?.id ?? "", { by: "ana" }));
    await pass(6 * MINUTE);
    send("help", CRITICAL);
    await pass(MINUTE);
    expect([phone.got.map(({ status }) => status), owner.got]).toEqual([["firing", "firing"], []]);
    await pass(17 * MINUTE);
    expect(owner.got.flatMap(({ status, alert }) => (alert.code === "EVENT" ? status : []))).toEqual([
      "firing",
      "resolved",
    ]);
  },
);

test("a critical event tells somebody, however many other events its device has sent", async () => {
  const { world, send, pass, phone, open } = await bedroom({});
  for (let count = 0; count < 12; count += 1) {
    send(`jam-${count}`, SEVERITIES.indexOf("error"));
    await pass(1000);
  }
  await pass(MINUTE);
  for (const name of ["fire", "flood"]) {
    phone.got.length = 0;
    send(name, CRITICAL);
    await pass(MINUTE);
    expect(phone.lines()).toEqual([expect.stringMatching(new RegExp(`^firing bed sent .*${name}`))]);
    for (const { id } of open()) await world.settle(world.gateway.acknowledge(id, { by: "ana" }));
  }
  expect(open()).toHaveLength(10);
});
