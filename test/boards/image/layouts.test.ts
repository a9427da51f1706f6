// @module-tag slow
// @module-tag release
/** The large layout gives an app more of the chip, and boards with the classic one stay safe from it. */

import { describe, expect, test } from "vitest";
import { PICO_BOARDS, type PicoName } from "../../../boards/definitions/definition.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { firmwareOf } from "../../../host/simulation/tools/firmware/firmware.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { PICOS } from "../../support/boards/pico-target.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { DEVICE } from "../../support/gateway/serial-world.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { APP, KEY, releaseOf, updateOf } from "../../support/updates/releases.ts";
import { UpdateWorld } from "../../support/updates/update-world.ts";

const write = appWriter();

/** The text takes two bytes a character, in flash and in memory. */
const tableApp = (characters: number, manifest: object) =>
  write(
    [
      `import { Args, onCommand } from "tardigrade/firmware";`,
      `const TABLE = "${"ā".repeat(characters - 1)}ą";`,
      `const extra = new StaticArray<u8>(2000);`,
      `function depth(n: i32): i32 { return n == 0 ? 0 : (depth(n - 1) ^ n) + unchecked(extra[n & 7]); }`,
      `export function setup(): void {`,
      `  onCommand("last", (args: Args): i32 => { args.answer(TABLE.charCodeAt(i32(args.number("at", 0)))); return 0; });`,
      `  onCommand("deep", (args: Args): i32 => { args.answer(depth(i32(args.number("n", 0)))); return 0; });`,
      `  onCommand("divide", (args: Args): i32 => { const part: i32 = 100 / i32(args.number("by", 0)); args.answer(part); return 0; });`,
      `}`,
    ],
    { capabilities: ["commands"], ...manifest },
  );
const HUGE = tableApp(90_000, { layout: "large" });

async function largeWorld(board: PicoName): Promise<UpdateWorld> {
  const app = await builtApp(APP);
  const large = { ...app, manifest: { ...app.manifest, layout: "large" as const } };
  const flash = flashOf(PICOS[board], await buildNative(PICOS[board], large, { key: KEY.publicKey }));
  return UpdateWorld.withPico({ board, flash });
}

test.each(["virtual", ...PICO_BOARDS] as const)(
  "a %s board runs an app with 180 KB of data and 400 nested calls, and names the line of its trap",
  async (board) => {
    const firmware = await firmwareOf({ ...(await builtApp(HUGE)), board }, HUGE);
    const { gateway } = await firmware.start();
    expect(await gateway.command("last", { at: 89_999 })).toBe("ą".charCodeAt(0));
    expect(await gateway.command("deep", { n: 400 })).toBe(400);
    await expect(gateway.command("divide", { by: 0 })).rejects.toThrow("app.ts:8, division by zero");
    const again = await firmware.start();
    await expect(again.gateway.command("deep", { n: 2000 })).rejects.toThrow("stack overflow");
  },
);

test("a build that is too large for the classic layout names the large one", async () => {
  await expect(buildApp({ path: tableApp(31_500, {}), board: "pico" })).rejects.toThrow(
    /may have 65,536.*"layout": "large"/,
  );
  const app = await builtApp(HUGE);
  const classic = { ...app, manifest: { ...app.manifest, layout: "classic" as const } };
  await expect(buildNative(PICOS.pico, classic)).rejects.toThrow(/larger than its slot.*"layout": "large"/);
});

const HOARDER = write(
  [
    `import { onCommand } from "tardigrade/firmware";
    let rows: { id: number; name: string; bytes: Uint8Array }[] = [];
    const nested = (n: number): string => { const own = [n]; return n === 0 ? "" : nested(n - 1) + (own[0] % 10); };
    export function setup() {
      onCommand("refill", (args) => {
        rows = rows.slice(-1);
        for (let id = 0; id < 130; id++) rows.push({ id, name: "row " + id, bytes: new Uint8Array(1000).fill(id, 990) });
        args.answer(rows.filter(({ id, name, bytes }) => name === "row " + id && bytes[999] === id).length);
      });
      onCommand("nest", (args) => args.answer(nested(150).length));
      onCommand("grow", () => { rows = []; const list = [0]; while (list.length < 9000) list.push(1); });
    }`,
  ],
  { language: "typescript", layout: "large", heapBytes: 180_000 },
);

test.runIf(IS_HUNT).each(["virtual", ...PICO_BOARDS] as const)(
  "a %s board collects a heap with 135 KB of live data",
  async (board) => {
    const { gateway, clock } = await (
      await firmwareOf({ ...(await builtApp(HOARDER)), board }, HOARDER)
    ).start({ allowTraps: true });
    for (const rows of [130, 131, 131, 131]) expect(await gateway.command("refill")).toBe(rows);
    expect(await gateway.command("nest")).toBe(150);
    await expect(gateway.command("grow")).rejects.toThrow();
    await clock.advance(1000);
    expect(gateway.logs().join("")).toContain("app.ts:11: a string or an array exceeds 64 KB");
  },
);

describe("updates", () => {
  test.runIf(IS_HUNT).each(PICO_BOARDS)(
    "a large %s takes an app that is larger than a classic slot, and rolls it back",
    async (board) => {
      const world = await largeWorld(board);
      const characters = 90_000;
      const release = await releaseOf(5, { boards: [board] }, tableApp(characters, { layout: "large" }));
      expect(
        await world.update(await updateOf(board, 4).then((one) => ({ ...one, board: `${board}-large` }))),
      ).toBe("refused UPDATE_BOARD");
      expect(await world.update(await prepareUpdate(release, `${board}-large`))).toBe("confirmed");
      const asked = world.gateway.command(DEVICE, { name: "last", args: { at: characters - 1 } });
      expect(await world.settle(asked)).toMatchObject({ result: "ą".charCodeAt(0) });
      expect([await world.revert(5), world.version]).toEqual(["reverted UPDATE_TAKEN_BACK", "1.0.0"]);
    },
  );

  test("a release whose names and source map exceed the limit is compressed, within a bound", async () => {
    const app = await builtApp(APP);
    const withName = (bytes: number) =>
      makeRelease(
        { ...app, names: [...app.names, "x".repeat(bytes)] },
        { key: KEY, sequence: 5, boards: ["pico-large"] },
      );
    const { image } = await prepareUpdate(await withName(1), "pico-large");
    expect(Buffer.compare((await prepareUpdate(await withName(5e6), "pico-large")).image, image)).toBe(0);
    await expect(withName(34e6)).rejects.toMatchObject({ code: "UPDATE_SIZE" });
  });

  test("the gateway explains a release for the other layout, and a classic board refuses it too", async () => {
    const release = await releaseOf(5, { boards: ["pico-large"] });
    await expect(prepareUpdate(release, "pico")).rejects.toThrow(/classic layout.*flash it once over USB/);
    await expect(prepareUpdate(await releaseOf(5, { boards: ["pico"] }), "pico-large")).rejects.toThrow(
      "--board pico-large",
    );
    const world = await UpdateWorld.withPico();
    const mislabelled = { ...(await prepareUpdate(release, "pico-large")), board: "pico" };
    expect(await world.update(mislabelled)).toBe("refused UPDATE_BOARD");
  });
});
