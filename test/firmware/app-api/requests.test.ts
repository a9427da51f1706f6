// @module-tag slow
/** A request is carried out, waits its turn, or is reported. The pins and the gateway's records are the evidence. */
import { expect, test } from "vitest";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { OnceFlash } from "../../support/boards/once-flash.ts";
import { IS_HUNT, seedsByTier } from "../../support/tier.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const app = await quickFirmware("test/fixtures/apps/every-request/app.ts");
const SLOW = { timeout: 120_000 };
const SWITCHES = ["pump", "air", "valve"] as const;
const PINS = { pump: 2, air: 3, valve: 6, heater: 10 };
const ASKED = [
  "on",
  "off",
  "run",
  "probe",
  "probe",
  "adc",
  "adc",
  "level",
  "steps",
  "take",
  "store",
  "add",
  "event",
];
/** The part that an error record names if such a call fails. */
const REPORTERS: Record<string, string> = {
  probe: "ds18b20",
  adc: "ads1115",
  level: "level",
  steps: "steps",
  take: "amount",
  store: "storage",
  add: "stored",
  event: "event",
};

async function start(seed = 1) {
  const rig = await app.start({ seed });
  let count = 0;
  return {
    ...rig,
    call: async (what: string, n = 0) => {
      await rig.gateway.command("call", { id: ++count, what, n });
      return count;
    },
    endOf: (id: number) =>
      rig.gateway.records.find(({ type, value }) => type === "event" && value === id)?.name,
    isOn: (name: keyof typeof PINS) => rig.board.pin(PINS[name]) === 1,
    shown: () => rig.gateway.shadow().reported,
  };
}

test.runIf(IS_HUNT).each(seedsByTier({ short: 1, hunt: 12 }))(
  "calls in random order lose nothing, seed %i",
  SLOW,
  async (seed) => {
    const { board, clock, gateway, call, endOf, isOn, shown } = await start(seed);
    const random = seededRandom(seed);
    const pick = <Item>(items: readonly Item[]) => items[random.u32() % items.length] as Item;
    // This ledger follows only from the requests. A switch that has had a timed run ends up off.
    const wanted = { pump: false, air: true, valve: false };
    const kept = { level: 5, steps: 1, taken: 0 };
    let open: { id: number; what: string; n: number }[] = [];
    let running = new Set<string>();
    let bootMs = clock.nowMs;
    const plugs = new Map<string, () => void>();
    const settle = async () => {
      await clock.advance("30s");
      await clock.until(() => open.every(({ id }) => endOf(id) !== undefined), "5m");
      await clock.advance("35s");
      const errors = gateway.records.filter(({ type, timeMs }) => type === "error" && timeMs >= bootMs);
      for (const { id, what, n } of open) {
        // The caller of a run, and of an amount above the maximum, gets false as its report.
        const mustReport =
          what in REPORTERS && (endOf(id) === "failed" ? what !== "take" || n === 13 : n === 13);
        const isMeasurement = what === "probe" || what === "adc";
        if (mustReport && !(isMeasurement && endOf(id) === "done"))
          expect(errors.map(({ text }) => text).join(), `${what} ${n}`).toContain(REPORTERS[what]);
      }
      for (const name of running) wanted[name as "pump"] = false;
      expect([isOn("pump"), isOn("air"), isOn("valve")]).toEqual([wanted.pump, wanted.air, false]);
      expect([shown().level, gateway.shadow().tables?.steps?.reported]).toEqual([
        kept.level,
        [{ n: kept.steps, note: "" }],
      ]);
      expect(await gateway.command("today")).toBe(kept.taken);
      [open, running] = [[], new Set()];
    };
    for (let step = 0; step < 120; step += 1) {
      const n = pick([13, 60 + (random.u32() % 40), 60 + (random.u32() % 40)]);
      const name = SWITCHES[n % 3] as "pump";
      const action = pick([
        ...ASKED,
        "switch",
        "switch",
        "setting",
        "table",
        "part",
        "wait",
        "wait",
        "cut",
        "settle",
      ]);
      const isSwitching = ["on", "off", "switch"].includes(action);
      // What waits behind a run would make the last request a matter of timing.
      if ((isSwitching && running.has(name)) || action === "settle") await settle();
      if (action === "switch") {
        wanted[name] = random.unit() < 0.5;
        await gateway.setDesired({ [name]: wanted[name] });
      } else if (action === "setting" || action === "table") {
        const key = action === "table" ? "steps" : "level";
        await gateway.setDesired({ [key]: action === "table" ? [{ n }] : n });
        expect(gateway.shadow().refused?.[key]?.reason).toBe(n === 13 ? "13 is unlucky." : undefined);
        expect(gateway.shadow().delta).not.toHaveProperty(key);
        if (n !== 13) kept[key] = n;
      } else if (action === "part") {
        const part = pick(["probe", "adc"]);
        const plugIn = plugs.get(part);
        if (plugIn === undefined) plugs.set(part, board.unplug(part));
        else if (plugs.delete(part)) plugIn();
      } else if (action === "wait") await clock.advance(random.u32() % 15_000);
      else if (action === "cut") {
        await settle();
        await board.powerCut();
        Object.assign(wanted, { air: true, valve: false });
        bootMs = clock.nowMs - 1000;
      } else if (action !== "settle") {
        open.push({ id: await call(action, n), what: action, n });
        if (isSwitching) wanted[name] = action === "on";
        if (action === "run") running.add(name);
        if ((action === "level" || action === "steps") && n !== 13) kept[action] = n;
        if (action === "take" && n !== 13 && kept.taken + n <= 300) kept.taken += n;
      }
      // A switch may change just now, so a state gets the time of one report to follow.
      await clock.until(
        () => [...SWITCHES, "heater" as const].every((one) => shown()[one] === isOn(one)),
        300,
      );
    }
    await settle();
  },
);

test(
  "a switch waits for its minimum times, shows the real level, and a later request replaces it",
  SLOW,
  async () => {
    const { clock, gateway, isOn, shown } = await start();
    await gateway.setDesired({ pump: true });
    expect([isOn("pump"), shown().pump, gateway.shadow().delta]).toEqual([false, false, { pump: true }]);
    await gateway.setDesired({ pump: false });
    await clock.advance("30s");
    expect(isOn("pump")).toBe(false);
    await gateway.setDesired({ pump: true });
    await gateway.setDesired({ pump: false });
    expect([isOn("pump"), shown().pump]).toEqual([true, true]);
    expect(await clock.until(() => !isOn("pump"))).toBeCloseTo(4500, -3);
    await gateway.setDesired({ pump: true });
    expect(await clock.until(() => isOn("pump"))).toBeCloseTo(20_000, -3);
    await clock.advance("1s");
    // The start follows the person's decision, and does not replace it with one of the board.
    expect(gateway.shadow()).toMatchObject({ desired: { pump: true }, delta: {} });
  },
);

test("after a power cut, each switch does what it has declared, even in a run or a wait", SLOW, async () => {
  const { board, clock, gateway, call, isOn, shown } = await start();
  await gateway.setDesired({ pump: true, air: false, valve: true });
  await board.powerCut();
  await clock.advance("25s");
  expect([shown(), isOn("pump"), isOn("air"), isOn("valve")]).toMatchObject([
    { pump: true, air: true, valve: false },
    true,
    true,
    false,
  ]);
  await call("run", 150);
  await board.powerCut();
  await clock.advance("65s");
  expect([shown().pump, isOn("pump")]).toEqual([false, false]);
});

test.each([
  ["starts it, it starts again after its rest", false, "on"],
  ["calls off a start that is waiting, it stays off", true, "off"],
])("if the app overrules a person and %s after a power cut", SLOW, async (_title, desired, what) => {
  const { board, clock, gateway, call, isOn } = await start();
  await gateway.setDesired({ pump: desired });
  await call(what, 0);
  await clock.advance("30s");
  await board.powerCut();
  await clock.advance("30s");
  expect([isOn("pump"), gateway.shadow().delta]).toEqual([what === "on", {}]);
});

test("a switch that has tripped shows off, says why it stays so, and starts after an off", SLOW, async () => {
  const { clock, gateway, isOn, shown } = await start();
  await gateway.setDesired({ valve: true });
  await clock.advance("70s");
  await gateway.setDesired({ valve: true });
  expect([isOn("valve"), shown().valve, gateway.shadow().refused?.valve?.reason]).toEqual([
    false,
    false,
    expect.stringContaining("Switch it off once"),
  ]);
  await gateway.setDesired({ valve: false });
  await gateway.setDesired({ valve: true });
  expect(isOn("valve")).toBe(true);
});

test(
  "a change at an offline board survives a power cut, unless somebody has decided since",
  SLOW,
  async () => {
    const { board, clock, gateway, call, shown } = await start();
    await gateway.setDesired({ level: 18, steps: [{ n: 18 }] });
    await call("later", 2);
    await board.cutLink();
    await clock.advance("1m");
    await board.powerCut();
    await gateway.setDesired({ steps: [{ n: 19 }] });
    await board.restoreLink();
    await clock.advance("1m");
    expect([shown().level, gateway.shadow().tables?.steps?.reported]).toEqual([2, [{ n: 19, note: "" }]]);
  },
);

test("a list of 1,024 bytes survives a power cut, and one byte more is refused", SLOW, async () => {
  const { board, gateway } = await start();
  const rows = Array.from({ length: 16 }, (_, at) => ({ n: 20 + at, note: `${"é".repeat(22)}x` }));
  const longer = (count: number) => rows.with(0, { n: 100, note: "x".repeat(count) });
  const count = 45 + 1024 - new TextEncoder().encode(JSON.stringify(longer(45))).length;
  await expect(gateway.setDesired({ steps: longer(count + 1) })).rejects.toThrow(
    "can have 1024 bytes as JSON, and has 1025",
  );
  await gateway.setDesired({ steps: JSON.stringify(longer(count)) });
  await gateway.setDesired({ steps: null });
  await board.powerCut();
  expect(gateway.shadow().tables?.steps).toEqual({ reported: longer(count) });
});

test("a list that cannot be saved is refused, and the earlier one stays", SLOW, async () => {
  const flash = new OnceFlash({ unit: 8, storageSectors: 2, backlogSectors: 2 }).standIn();
  const { board, clock, gateway } = await start();
  await gateway.setDesired({ steps: [{ n: 7 }] });
  await gateway.setDesired({ steps: null });
  const { tables } = gateway.shadow();
  expect(tables?.steps?.reported).toMatchObject([{ n: 7 }]);
  flash.isProtected = true;
  await gateway.setDesired({ steps: [{ n: 8 }] });
  expect(gateway.shadow().refused?.steps?.reason).toMatch(/does not keep what is written/);
  flash.isProtected = false;
  await clock.advance("2m");
  expect(gateway.shadow().tables?.steps?.reported).toEqual(tables?.steps?.reported);
  await board.powerCut();
  expect(gateway.shadow().tables?.steps?.reported).toEqual(tables?.steps?.reported);
});

test("values that change all the time do not keep another from being saved", SLOW, async () => {
  const { board, gateway, call, shown } = await start();
  await call("wear");
  await call("fill");
  await board.cutLink("6m");
  await call("level", 77);
  const refused = gateway.records.flatMap(({ name, text }) =>
    name === "STORAGE_WEAR" ? text?.split(" ")[0] : [],
  );
  await board.powerCut();
  expect([shown().level, new Set(refused)]).toEqual([77, new Set(["storage", "busy"])]);
});

test("an attempt inside another on the same part is reported instead of hanging", SLOW, async () => {
  const { clock, gateway, call, endOf } = await start();
  const id = await call("nested");
  await clock.advance("16s");
  expect([endOf(id), gateway.errors()]).toEqual(["failed", ["PART_BUSY"]]);
});

test("a new gain changes the share of a slow PWM while it runs", SLOW, async () => {
  const { clock, gateway, isOn } = await start();
  const pulseMs = async () => {
    await clock.until(() => !isOn("heater"));
    await clock.until(() => isOn("heater"));
    return clock.until(() => !isOn("heater"));
  };
  expect(await pulseMs()).toBeCloseTo(4000, -2);
  await gateway.setDesired({ gain: 0.2 });
  await clock.advance("6s");
  expect(await pulseMs()).toBeCloseTo(8000, -2);
});
