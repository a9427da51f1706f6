// @module-tag hunt
// @module-tag release
/**
 * For the devices that Zigbee2MQTT supports, a payload is made from each one's description and sent to a
 * gateway. Every property must be stored, with its value, its polarity and its unit. Installing and reading the
 * descriptions takes most of the time, so there is no short form.
 */
import { beforeAll, expect, test } from "vitest";
import { STANDARD_UNITS } from "../../../../host/gateway/devices/plain/families/zigbee2mqtt-exposes.ts";
import type { Accepted } from "../../../../host/model/device-model.ts";
import { openedPlain } from "../../../support/gateway/plain-world.ts";
import { type Definition, type Expose, zigbeeDefinitions } from "../../../support/mqtt/zigbee-definitions.ts";

const PUBLISHED = 1;
const AT_ONCE = 100;

/** Written apart from the gateway's table. Any other unit must stay as the description writes it. */
const UCUM: Record<string, string> = {
  ...Object.fromEntries(["°C", "C", "℃", "ºC"].map((unit) => [unit, "Cel"])),
  ...Object.fromEntries(["sec", "Sec", "sec.", "seconds", "Seconds"].map((unit) => [unit, "s"])),
  ...Object.fromEntries(["minutes", "minute", "min."].map((unit) => [unit, "min"])),
  ...Object.fromEntries(["Hours", "Hr", "hours", "hour"].map((unit) => [unit, "h"])),
  ...Object.fromEntries(["day", "days", "Day"].map((unit) => [unit, "d"])),
  ...{ kWh: "kW.h", Wh: "W.h", VA: "V.A", kVA: "kV.A", VAR: "var", VAr: "var", w: "W", watt: "W" },
  ...{ varh: "var.h", VArh: "var.h", kVArh: "kvar.h", volt: "V", Volt: "V", kΩ: "kOhm", lqi: "1" },
  ...{ ppm: "[ppm]", ppb: "[ppb]", psi: "[psi]", pH: "[pH]", gal: "[gal_us]", "°": "deg", meters: "m" },
  ...{ "µg/m³": "ug/m3", "mg/m³": "mg/m3", "g/m³": "g/m3", "m³": "m3", "m³/h": "m3/h", liter: "L" },
  ...{ "μS/cm": "uS/cm", "µS/cm": "uS/cm", lux: "lx", Lx: "lx", "°F": "[degF]", "℉": "[degF]" },
};

let all: readonly Definition[];
beforeAll(async () => {
  all = await zigbeeDefinitions();
});

function* leaves(exposes: readonly Expose[], above: readonly string[] = []): Generator<[string[], Expose]> {
  for (const one of exposes)
    if (one.features)
      yield* leaves(one.features, one.type === "composite" ? [...above, `${one.property}`] : above);
    else if (((one.access ?? 0) & PUBLISHED) !== 0) yield [[...above, `${one.property}`], one];
}

function sampleOf({ type, values = [], value_on, value_off }: Expose, at: number, isOn: boolean): unknown {
  if (type === "binary") return isOn ? value_on : value_off;
  if (type === "enum") return values.at(isOn ? 0 : -1) ?? "any";
  if (type === "list") return [{ at }, isOn];
  return type === "numeric" ? at + (isOn ? 0.5 : 0) : `text ${at} ${isOn}`;
}

/** A value that is true or false by itself means that. Otherwise `value_on` means true. */
function truthOf({ value_on }: Expose, sent: unknown): boolean {
  const isLiteral = /^(on|off|true|false)$/i.test(String(value_on));
  return isLiteral ? /^(on|true)$/i.test(String(sent)) : sent === value_on;
}

function isOffered(expose: Expose, { min, max, step, choices = [] }: Accepted = {}): boolean {
  if (expose.type === "enum") return choices.join() === [...new Set(expose.values)].join();
  return min === expose.value_min && max === expose.value_max && step === expose.value_step;
}

function payloadOf({ exposes }: Definition, isOn: boolean) {
  const payload: Record<string, unknown> = {};
  // A few descriptions list a property twice, and a payload has it once.
  const byField = new Map([...leaves(exposes)].map((leaf) => [leaf[0].join("."), leaf]));
  const sent = [...byField.values()].map(([path, expose], at) => {
    const value = sampleOf(expose, at, isOn);
    const parent = path.slice(0, -1).reduce((outer, key) => {
      outer[key] ??= {};
      return outer[key] as Record<string, unknown>;
    }, payload);
    parent[path.at(-1) as string] = value;
    return { field: path.join("."), expose, value };
  });
  return { payload, sent };
}

/** Returns how many values were checked, and what is wrong. */
async function tried(definitions: readonly Definition[], order: "list first" | "list last") {
  const { world, client, say } = await openedPlain();
  const wrong: string[] = [];
  let count = 0;
  const list = definitions.map(({ exposes }, at) => ({
    friendly_name: `d${at}`,
    ieee_address: `0x${at}`,
    definition: { exposes },
  }));
  const sendAll = async (isOn: boolean) => {
    for (const [at, one] of definitions.entries())
      await client.publish(`zigbee2mqtt/d${at}`, JSON.stringify(payloadOf(one, isOn).payload), { qos: 1 });
    await world.clock.advance(500);
  };
  const check = (isOn: boolean, isDescribed: boolean) => {
    for (const [at, one] of definitions.entries()) {
      const { sent } = payloadOf(one, isOn);
      if (sent.length === 0) continue;
      const id = `zigbee2mqtt-d${at}`;
      const { metrics, states } = world.gateway.device(id) ?? expect.unreachable(one.model);
      const { reported } = world.gateway.shadow(id);
      for (const { field, expose, value } of sent) {
        count += 1;
        const state = states?.find((it) => (it.field ?? it.name) === field);
        const metric = metrics.find((it) => (it.field ?? it.name) === field);
        const got = state ? reported[state.name] : metric?.value;
        const unit = (state ?? metric)?.unit ?? "";
        const declared = UCUM[expose.unit?.trim() ?? ""] ?? expose.unit?.trim() ?? "";
        let isRight: boolean;
        if (expose.type === "binary")
          isRight = got === truthOf(expose, value) || (!isDescribed && got === value);
        else if (expose.type === "list") isRight = got === JSON.stringify(value);
        else if (expose.type !== "numeric")
          isRight =
            String(got) === String(value) || (!isDescribed && got === /^(ON|true)$/.test(String(value)));
        else if (unit === "Cel" && declared === "[degF]")
          isRight = Math.abs(Number(got) * 1.8 + 32 - Number(value)) < 1e-3;
        else
          isRight =
            got === value &&
            (unit === declared ||
              (unit === "" && !isDescribed) ||
              (declared === "" && STANDARD_UNITS.has(field)));
        if (isDescribed && state?.isReadOnly === false && !isOffered(expose, state.accepts))
          wrong.push(`${one.model} ${field} offers ${JSON.stringify(state.accepts)}`);
        if (!isRight)
          wrong.push(
            `${one.model} ${field}: ${JSON.stringify(value)} ${expose.unit ?? ""} became ${got} ${unit}`,
          );
      }
    }
  };
  if (order === "list last") {
    await sendAll(true);
    check(true, false);
  }
  await say("zigbee2mqtt/bridge/devices", list, { retain: true });
  for (const isOn of [false, true]) {
    await sendAll(isOn);
    check(isOn, true);
  }
  expect(world.gateway.errors()).toEqual([]);
  return { count, wrong };
}

test.each(["list first", "list last"] as const)(
  "every published property is kept: %s",
  async (order) => {
    const total = { count: 0, wrong: [] as string[] };
    for (let at = 0; at < all.length; at += AT_ONCE) {
      const { count, wrong } = await tried(all.slice(at, at + AT_ONCE), order);
      total.count += count;
      total.wrong.push(...wrong);
    }
    console.log(`${all.length} definitions, ${total.count} checks, ${total.wrong.length} wrong`);
    expect(total.wrong).toEqual([]);
    expect(total.count).toBeGreaterThan(all.length * 10);
  },
  600_000,
);

test("no converter declares another unit for a property whose unit counts without a description", () => {
  expect(all.length).toBeGreaterThan(4700);
  const others = all.flatMap(({ model, exposes }) =>
    [...leaves(exposes)]
      .filter(([path, { unit }]) => unit && (STANDARD_UNITS.get(path.join(".")) ?? unit) !== unit)
      .map(([path, { unit }]) => `${model} ${path} ${unit}`),
  );
  expect(others).toEqual([]);
});
