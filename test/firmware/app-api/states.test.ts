// @module-tag slow
// @module-tag checked
/** Settings and states are checked, and settings outlive the power and the version of the app. */
import { expect, test } from "vitest";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { collectingDraft } from "../../support/typescript/drafts.ts";

const write = apiAppWriter();
const app = await collectingDraft(
  write(`
import { onShadow, Storage as RawStorage } from "tardigrade/firmware";
const mode = setting("mode", "off", { choices: ["off", "heat"] });
const limit = setting("limit", 20, { min: -5, max: 30, check: (value) => value !== 13 });
const eco = setting("aNameOfTwentyFourLetters", false);
const place = setting("place", "hall");
const plan = setting("plan", "[1]", { check: (text) => text.length > 2 && text.endsWith("]") });
const pump = state("pump", false, { isSettable: true });
const runs = state("runs", 0, { isSaved: true });
const storage = new Storage();
const raw = new RawStorage();
export function setup() {
  console.log([mode.value, limit.value, eco.value, place.value, plan.value[1], pump.value, runs.value].join());
  mode.onChange((value) => console.log(value + " at " + limit.value));
  onShadow(() => event("shadow"));
  command("set", {}, () => {
    const taken = [limit.set(31), limit.set(-6), runs.set(Infinity), place.set("ü".repeat(25)), mode.set("x" as "off")];
    console.log([...taken, mode.set("heat"), mode.set("heat"), runs.set(4)].join());
  });
  command("other-version", {}, () => {
    storage.set("setting:mode", "scool");
    storage.set("setting:limit", "s12345678");
    storage.set("setting:place", "sporch");
    storage.set("setting:aNameOfTwentyFourLetters", "b\\x01");
    storage.set("setting:runs", new Uint8Array([0x6e, 0, 0, 0, 0, 0, 0, 0xf8, 0x3f]));
  });
  command("fill", {}, () => {
    const bytes = new Uint8Array(512);
    for (let size = 512, key = 0; size > 0; key++) if (raw.setBytes("k" + key, bytes, size) < 0) size >>= 1;
  });
  command("spend", {}, () => {
    const bytes = new Uint8Array(512);
    for (let size = 512; size > 0; bytes[0]++) if (raw.setBytes("setting:x", bytes, size) < 0) size >>= 1;
  });
  command("count", {}, () => runs.set(5));
  command("free", {}, () => storage.delete("k0"));
  command("cards", {}, () => {
    const done = [storage.set("b", "ü".repeat(256)), storage.set("b", "ü".repeat(257)), storage.set("z", new Uint8Array([255, 0]))];
    console.log(JSON.stringify([done, storage.get("b")?.length, storage.getBytes("z")?.join(), storage.get("c"), storage.delete("c"), [...storage.keys()]]));
  });
  command("follow", {}, () => onAnyChange(() => { runs.set(runs.value + 1); }));
}`),
);

/** Returns the values that setup() finds, before any gateway has spoken. */
async function valuesAfterPowerCut({ board, gateway }: Awaited<ReturnType<typeof app.start>>) {
  const before = gateway.logs().length;
  await board.powerCut();
  return gateway.logs()[before];
}

test("settings of each type survive a power cut, and a settable state does not", async () => {
  const run = await app.start();
  const place = "ü".repeat(24);
  await run.gateway.setDesired({
    mode: "heat",
    limit: -0.1,
    aNameOfTwentyFourLetters: true,
    place,
    plan: "[7,8]",
    pump: true,
  });
  expect(run.gateway.shadow().delta).toEqual({});
  expect(await valuesAfterPowerCut(run)).toBe(`heat,-0.1,true,${place},7,false,0`);
});

test("a listener sees all values of a message, and onShadow() still works", async () => {
  const { gateway } = await app.start();
  await gateway.setDesired({ mode: "heat", limit: 25 });
  await gateway.setDesired({ limit: 26 });
  expect([gateway.logs().slice(1), gateway.events()]).toEqual([["heat at 25"], ["shadow", "shadow"]]);
});

test("a refused value is neither used nor saved", async () => {
  const run = await app.start();
  const { gateway } = run;
  for (const patch of [{ mode: "cool" }, { limit: 31 }, { runs: 1 }])
    await expect(gateway.setDesired(patch)).rejects.toThrow(Object.keys(patch)[0]);
  await gateway.setDesired({ limit: 13, plan: "[1," });
  await gateway.setDesired({ plan: "[]" });
  expect(gateway.shadow().reported).toMatchObject({ limit: 20, plan: "[1]" });
  // The refusal ends the request, so nothing is left that could raise an alert.
  expect(gateway.shadow()).toMatchObject({ refused: { limit: { value: 13 }, plan: { value: "[]" } } });
  expect([gateway.errors(), gateway.shadow().delta]).toEqual([[], {}]);
  expect(await valuesAfterPowerCut(run)).toBe("off,20,false,hall,1,false,0");
});

test("the app's own changes are checked and saved in the same way", async () => {
  const run = await app.start();
  await run.gateway.command("set");
  await run.clock.advance("1s");
  expect(run.gateway.logs().slice(1)).toEqual(["heat at 20", "false,false,false,false,false,true,true,true"]);
  expect(await valuesAfterPowerCut(run)).toBe("heat,20,false,hall,1,false,4");
});

test("what another version has saved is used only if it has the right type and passes the checks", async () => {
  const run = await app.start();
  await run.gateway.command("other-version");
  expect(await valuesAfterPowerCut(run)).toBe("off,20,true,porch,1,false,1.5");
});

test.each([{ limit: 5 }, { mode: "heat" }, { aNameOfTwentyFourLetters: true }, { place: "ü".repeat(24) }])(
  "the desired value %j is refused with its cause if it cannot be saved",
  async (desired) => {
    const run = await app.start();
    const { reported } = run.gateway.shadow();
    await run.gateway.command("fill");
    await run.gateway.setDesired(desired);
    const reason = expect.stringContaining("flash for settings is full");
    expect(Object.values(run.gateway.shadow().refused ?? {})).toEqual([
      { value: Object.values(desired)[0], reason },
    ]);
    await run.gateway.command("free");
    await run.clock.advance("150s");
    expect(run.gateway.shadow().reported).toEqual(reported);
    expect(run.gateway.logs()).toHaveLength(1);
    expect(await valuesAfterPowerCut(run)).toBe("off,20,false,hall,1,false,0");
    await run.gateway.setDesired(desired);
    expect(run.gateway.shadow().reported).toMatchObject(desired);
  },
);

test("a desired value that the budget of writes does not allow yet is confirmed once it is saved", async () => {
  const run = await app.start();
  await run.gateway.command("spend");
  await run.gateway.setDesired({ limit: 5 });
  expect([run.gateway.shadow().reported.limit, run.gateway.shadow().refused]).toEqual([20, undefined]);
  await run.clock.advance("5m");
  expect(run.gateway.shadow().reported.limit).toBe(5);
  expect(await valuesAfterPowerCut(run)).toBe("off,5,false,hall,1,false,0");
});

test("the app's own value applies although the flash refuses it, is reported once, and is saved later", async () => {
  const run = await app.start();
  await run.gateway.command("fill");
  await run.gateway.command("count");
  await run.clock.advance("150s");
  expect([run.gateway.shadow().reported.runs, run.gateway.errors()]).toEqual([5, ["STORAGE_FULL"]]);
  await run.gateway.command("free");
  await run.clock.advance("1m");
  expect(await valuesAfterPowerCut(run)).toBe("off,20,false,hall,1,false,5");
});

test("onAnyChange() runs once for a message, and not for its own changes", async () => {
  const { gateway } = await app.start();
  await gateway.command("follow");
  await gateway.setDesired({ mode: "heat", limit: 25 });
  await gateway.setDesired({ pump: true });
  expect(gateway.shadow().reported.runs).toBe(2);
});

test("Storage keeps strings and bytes, refuses a long string, and does not list settings", async () => {
  const { gateway, clock } = await app.start();
  await gateway.setDesired({ limit: 5 });
  await gateway.command("cards");
  await clock.advance("1s");
  expect(JSON.parse(gateway.logs()[1] ?? "")).toEqual([
    [true, false, true],
    256,
    "255,0",
    null,
    false,
    ["b", "z"],
  ]);
  expect(gateway.errors()).toEqual(["ARGUMENT"]);
});
