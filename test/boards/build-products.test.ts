/** What is made of a built app for a debugger and for enrolment. */
import { decode } from "@jridgewell/sourcemap-codec";
import { expect, test } from "vitest";
import { RECORD } from "../../boards/definitions/boot-record.ts";
import { debugForm } from "../../boards/toolchain/debug/debug-form.ts";
import { enrolling } from "../../boards/toolchain/image/enrolling.ts";
import { builtApp } from "../support/boards/board-rig.ts";
import { PICO } from "../support/boards/pico-target.ts";
import { firstBuild } from "../support/updates/update-world.ts";

test("the debugger's module carries the app's source, and hides the SDK's", async () => {
  const app = await builtApp("test/fixtures/apps/arguments/app.ts");
  const [section] = WebAssembly.Module.customSections(
    new WebAssembly.Module(debugForm(app)),
    "sourceMappingURL",
  );
  const map = JSON.parse(atob(new TextDecoder().decode(section).split("base64,")[1] ?? ""));
  const shown = map.sourcesContent.filter((_: unknown, at: number) => !map.ignoreList.includes(at));
  expect(shown).toEqual([expect.stringContaining('onCommand("pour"')]);
  const [plain = 0, moved = 0] = [app.lines?.mappings, map.mappings].map(
    (text) => decode(text)[0]?.at(-1)?.[0],
  );
  expect(moved).toBeGreaterThan(plain);
  expect(moved).toBeLessThan(app.watched.length);
});

test("an enrolment code goes into both boot records, and nowhere else", async () => {
  const [build, code] = [await firstBuild(), "ab".repeat(16)];
  const changed = enrolling(PICO, build, code).more?.filter((part) => !build.more?.includes(part));
  expect(
    changed?.map(({ offset, bytes }) => [offset, Buffer.from(bytes).toString("hex", RECORD.code)]),
  ).toEqual(PICO.flash.metadata.map(({ offset }) => [offset, code]));
});
