// @module-tag slow
/** The build refuses an app whose memory would not survive a power-down. */
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";

const write = apiAppWriter();
const draft = (source: string) =>
  buildApp({
    path: write(
      `import { fallback } from "tardigrade/policy";\n${source}\nexport function setup() { new Sleep().powerDownFor(1000); }`,
      { board: "esp32-c3" },
    ),
    board: "virtual",
    isDraft: true,
  });

test("the build refuses memory that cannot survive, and names its line", async () => {
  await expect(draft('const memory = retained({ count: 0, mode: "idle" });')).rejects.toThrow(
    /app.ts:2:.*The property "mode" can hold a string or an object, which cannot survive a power-down. Give/,
  );
  await expect(draft("retained({ mode: 0 as number | string });")).rejects.toThrow(
    /app.ts:2:.*Unmixed|app.ts:2:.*not assignable/,
  );
  await expect(draft("const samples = retained(new Float64Array(200));")).rejects.toThrow(
    /app.ts:2: This memory has no room, because .* 1,280 bytes. Make/,
  );
});

test("the build refuses what the SDK would forget, unless its line says that this is meant", async () => {
  const lines = ['metric("level", "", { filters: [median(255)] });', "fallback({ lastGoodMs: 1000 });"];
  await expect(draft(lines.join("\n"))).rejects.toThrow(
    /app.ts:2: This filter would be forgotten at each power-down, because.*\n.*app.ts:3: The last good result of this fallback would be/,
  );
  const { warnings } = await draft(lines.map((line) => `${line} // tardi-expect-refusal`).join("\n"));
  expect(warnings).toEqual([]);
});
