// @module-tag hunt
// @module-tag release
/** `tardi dev` builds in one process for hours, so neither garbage nor earlier builds may pile up in it. */
import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { appWriter } from "../../support/boards/written-app.ts";
import { watchedCommand } from "../../support/watched-command.ts";

const write = appWriter();
/** Answers each typed line with the peak bytes of the old generation, and those that are alive. */
const PRELOAD = `import { getHeapSpaceStatistics } from "node:v8";
const used = () => getHeapSpaceStatistics().find((space) => space.space_name === "old_space").space_used_size;
let peak = 0;
setInterval(() => (peak = Math.max(peak, used())), 10).unref();
process.stdin.on("data", (line) => (gc(), console.error(String(line).trim(), "has", peak, used())));`;

test("the heap of `tardi dev` does not grow from save to save", { timeout: 240_000 }, async () => {
  // Two of three saves change the alias, and so build everything.
  const source = (save: number): string =>
    `type Alias = ${Math.floor(save / 1.5)}; export function setup() { console.log("save ${save}."); }`;
  const path = write([source(0)], { language: "typescript" });
  vi.stubEnv("NODE_OPTIONS", `--expose-gc --import=data:text/javascript,${encodeURIComponent(PRELOAD)}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  // Its memory is measured with the settings of V8 that users have.
  const dev = watchedCommand(["dev", path], undefined, []);
  await dev.says("save 0.");
  const heapAfter = async (first: number, last: number) => {
    for (let save = first; save <= last; save++) {
      writeFileSync(path, source(save));
      await dev.says(`save ${save}.`);
    }
    dev.type(`heap-${last}`);
    await dev.says(`heap-${last} has`);
    const [, peak, live] = new RegExp(`heap-${last} has (\\d+) (\\d+)`).exec(dev.said()) ?? [];
    return { peakBytes: Number(peak), liveBytes: Number(live) };
  };
  const early = await heapAfter(1, 3);
  const late = await heapAfter(4, 12);
  expect(late.liveBytes).toBeLessThan(1.3 * early.liveBytes);
  expect(late.peakBytes).toBeLessThan(2.25 * late.liveBytes);
});
