/** A simulation's time stands still while real files are read or written. */
import { appendFile, cp, mkdtemp, open, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { SimulationTime } from "../../../../host/simulation/tools/site/time.ts";

test("no virtual time passes during any kind of file request", async () => {
  const time = new SimulationTime({ wallMs: 0, check: () => {}, explain: (cause) => new Error(`${cause}`) });
  const work = async () => {
    const folder = await mkdtemp(join(tmpdir(), "tardigrade-time-"));
    const file = join(folder, "file");
    await writeFile(file, "a");
    await appendFile(file, "b");
    await (await open(file)).close();
    await cp(folder, `${folder}-copy`, { recursive: true });
    const text = await readFile(file, "utf8");
    for (const path of [folder, `${folder}-copy`]) await rm(path, { recursive: true });
    return [text, time.monotonicMs()];
  };
  const [result] = await Promise.all([work(), time.advance(1000)]);
  expect(result).toEqual(["ab", 0]);
});
