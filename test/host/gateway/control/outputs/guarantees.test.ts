// @module-tag release
/**
 * The guarantees of docs/guides/rules.md#which-decision-wins. The tests watch the devices' own relays.
 * decisions-at-devices.test.ts has the cases for each kind of device.
 */
import { describe, expect, test } from "vitest";
import type { Overrides } from "../../../../../host/config/overrides.ts";
import { HEATING, LEAK, OFF, ON, PLUG, rig, whenWet } from "../../../../support/outputs/plug-rig.ts";
import { IS_HUNT } from "../../../../support/tier.ts";

describe("a followed condition", () => {
  test("has a hysteresis that outlasts a restart, minimum times, and a value for an unknown input", async () => {
    const { site, plug, heat } = await rig({
      outputs: [{ ...HEATING, minOffSeconds: 100, maxAgeSeconds: 300 }],
    });
    expect([await heat(18), await heat(20)]).toEqual([true, true]);
    site.cutPower(1);
    await site.pass(60);
    expect([await heat(20), await heat(22), await heat(18, 97), await heat(18, 3)]).toEqual([
      true,
      false,
      false,
      true,
    ]);
    await site.pass(345);
    expect(plug.isOn).toBe(false);
  });

  test("overrules people and says so, gives way to an override, and switches off when it is removed", async () => {
    const { site, plug, heat, set, override, why } = await rig({ outputs: [HEATING] });
    await heat(18);
    plug.press();
    expect((await set(false)).overruled).toEqual({ power: "condition heating" });
    await expect(
      site.request("command", { device: PLUG, name: "set", args: { power: false } }),
    ).rejects.toThrow("condition heating holds power");
    expect(plug.isOn).toBe(true);
    await set(true);
    await override(false, 60);
    expect(why()).toMatchObject({
      decision: { rank: "override" },
      next: { value: true },
      status: "confirmed",
    });
    expect([await heat(18, 58), await heat(18, 2)]).toEqual([false, true]);
    await site.configure({ outputs: [] });
    await site.pass(15);
    expect(plug.isOn).toBe(false);
  });
});

test("an interlock outranks an override and a run, tells both, and then gives the output back", async () => {
  const { site, plug, wet, override, alerts, run } = await rig({
    interlocks: [LEAK],
    ...whenWet(ON, { publish: "next" }),
  });
  await wet(true);
  expect((await override(true, 270)).outputs[0]?.decision.by).toBe("interlock leak");
  await site.pass(130);
  expect([plug.isOn, alerts()]).toEqual([false, [expect.stringContaining("held off by interlock leak")]]);
  expect((await run())?.steps).toMatchObject([
    { note: "It was overruled by interlock leak." },
    { state: "skipped" },
  ]);
  await wet(false);
  expect(plug.isOn).toBe(true);
  await site.pass(140);
  expect(plug.isOn).toBe(false);
});

test("head office does not undo a cut-off, and is told", async () => {
  const { plug, set, wet } = await rig(whenWet(OFF));
  await wet(true);
  expect([(await set(true, { yieldToAutomations: true })).overruled, plug.isOn]).toEqual([
    { power: "automation a" },
    false,
  ]);
});

describe.each(["a full disk", "no majority"])("with %s", (trouble) => {
  const writers: [string, Overrides][] = [
    ["an interlock", { interlocks: [LEAK] }],
    ["an automation", whenWet(OFF)],
    ["a person", {}],
    ["the end of an override", {}],
  ];
  // Three nodes are dear, so the short run gives them only the interlock.
  test.each(IS_HUNT || trouble === "a full disk" ? writers : writers.slice(0, 1))(
    "%s switches off",
    async (writer, settings) => {
      const { site, plug, wet, heat, set, override } = await rig(settings, trouble === "no majority" ? 3 : 1);
      await (writer.endsWith("override") ? override(true, 93) : set(true));
      const [last] = site.nodes;
      if (trouble === "a full disk") site.inject("full disk");
      else for (const at of site.nodes.slice(1)) site.inject("power cut", { at });
      expect(await heat(20, 90)).toBe(true);
      if (writer === "a person") last?.gateway.setDesired(PLUG, { power: false }).catch(() => undefined);
      await wet(true, 3);
      expect(plug.isOn).toBe(false);
    },
  );
});
