/** A board confirms only a setting that it has saved, and the gateway says why it could not. */
import { expect, test } from "vitest";
import { OnceFlash } from "../../support/boards/once-flash.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const app = await quickFirmware(
  appWriter()(
    [
      `import { command, setting, state } from "tardigrade/app";
      const target = setting("target", 4);
      const busy = state("busy", 0, { isSaved: true });
      export function setup() {
        command("target", {}, () => target.value);
        command("wear", {}, () => { for (let at = 0; at < 1000; at += 1) busy.set(busy.value + 1); });
      }`,
    ],
    { language: "typescript", capabilities: ["shadow", "storage", "commands"] },
  ),
);

async function start(storageSectors: number) {
  const dataFlash = new OnceFlash({ unit: 16, storageSectors, backlogSectors: 2 }).standIn();
  return { ...(await app.start()), dataFlash };
}

test.each([
  [0, /has no flash for settings. In a C program, give the journal/],
  [2, /flash does not keep what is written/],
])("a board with %i sectors that take no write keeps its value, and says why", async (sectors, reason) => {
  const { gateway, dataFlash } = await start(sectors);
  dataFlash.isProtected = true;
  await gateway.setDesired({ target: -18 });
  expect(gateway.shadow()).toMatchObject({
    reported: { target: 4 },
    refused: { target: { value: -18, reason: expect.stringMatching(reason) } },
  });
  expect(await gateway.command("target")).toBe(4);
});

test("a person's setting is saved although the app has spent its budget of writes", async () => {
  const { gateway, board } = await start(2);
  await gateway.command("wear");
  expect(gateway.errors()).toEqual(["STORAGE_WEAR"]);
  await gateway.setDesired({ target: -18 });
  await gateway.setDesired({ target: null });
  await board.powerCut();
  expect(await gateway.command("target")).toBe(-18);
});
