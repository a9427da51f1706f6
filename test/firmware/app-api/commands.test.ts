// @module-tag slow
// @module-tag checked
/** A command's handler gets the arguments that it has declared, and its outcome reaches the caller. */
import { expect, test } from "vitest";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { collectingDraft } from "../../support/typescript/drafts.ts";

const app = await collectingDraft(
  apiAppWriter()(`export function setup() {
  command("bug", {}, () => { throw new Error("a bug"); });
  command("late-bug", {}, async () => { await sleep(5); throw new Error("a late bug"); });
  command("dose", {
    ml: { type: "number", min: 0, max: 50 },
    from: { type: "string", choices: ["acid", "base"], default: "acid" },
    stir: { type: "boolean", default: true },
    note: { type: "string", maxBytes: 5, isOptional: true },
  }, ({ ml, from, stir, note }) => {
    if (ml === 50) throw new CommandError("The bottle is empty.");
    console.log(ml + " " + from + " " + stir + " " + note);
    return stir && ml * 2;
  });
  command("move", { to: { type: "number", min: 0, max: 9 } }, async (values, progress) => {
    progress(10);
    await sleep(2000);
    progress(50);
    await sleep(values.to === 2 ? 60_000 : 2000);
    if (values.to === 9) throw new CommandError("It is jammed.");
    return values.to;
  });
  command("wait", {}, () => { console.log("waiting"); return sleep(100); });
}`),
);

test("arguments arrive with their types and defaults, and the result comes back", async () => {
  const { clock, gateway } = await app.start();
  expect(await gateway.command("dose", { ml: 2.5 })).toBe(5);
  expect(await gateway.command("dose", { ml: 0, from: "base", stir: false, note: "süß" })).toBe(false);
  await gateway.command("dose", { ml: 1, stir: 0, note: "" });
  await clock.advance("1s");
  expect(gateway.logs()).toEqual(["2.5 acid true undefined", "0 base false süß", "1 acid false "]);
});

test("the handler does not run with a missing or wrong argument", async () => {
  const { clock, gateway } = await app.start();
  await expect(gateway.command("dose")).rejects.toThrow("refused dose");
  for (const wrong of [{ ml: 51 }, { from: "salt" }, { stir: 0.5 }, { note: "longer" }, { other: 1 }])
    await expect(gateway.command("dose", { ml: 1, ...wrong })).rejects.toThrow();
  await clock.advance("1s");
  expect(gateway.logs()).toEqual([]);
  expect(gateway.records[0]).toMatchObject({ name: "ARGUMENT", text: expect.stringContaining("ml") });
});

test("a CommandError fails only its command, and tells the caller why", async () => {
  const { clock, gateway } = await app.start();
  await expect(gateway.command("dose", { ml: 50 })).rejects.toThrow("refused dose: The bottle is empty.");
  await expect(gateway.command("move", { to: 9 })).rejects.toThrow("It is jammed.");
  await clock.advance("1s");
  expect(gateway.logs()).toEqual(["The bottle is empty.", "It is jammed."]);
});

test.each([
  ["bug", 2],
  ["late-bug", 3],
])("the command %s stops the app at line %i", async (name, line) => {
  const { gateway } = await app.start();
  await expect(gateway.command(name)).rejects.toThrow(`app.ts:${line}`);
});

test("an async handler reports progress, and four can run at once", async () => {
  const { clock, gateway } = await app.start();
  const percents: number[] = [];
  const result = await gateway.command(
    "move",
    { to: 1 },
    { onProgress: (percent) => percents.push(percent) },
  );
  expect([result, percents]).toEqual([1, [0, 10, 50]]);
  for (let open = 0; open < 4; open += 1)
    await expect(gateway.command("move", { to: 2 }, { timeoutMs: 1000 })).rejects.toMatchObject({
      code: "COMMAND_TIMEOUT",
    });
  await expect(gateway.command("move", { to: 1 })).rejects.toMatchObject({ code: "COMMAND_REJECTED" });
  await expect(gateway.command("wait")).rejects.toMatchObject({ code: "COMMAND_REJECTED" });
  expect(await gateway.command("dose", { ml: 3 })).toBe(6);
  await clock.advance("70s");
  expect(await gateway.command("wait")).toBeUndefined();
  expect(gateway.logs()).toEqual(["3 acid true undefined", "waiting"]);
});
