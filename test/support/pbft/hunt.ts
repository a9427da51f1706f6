/** Plants each of PBFT's bugs, and runs storms or worlds until one shows it. */
import { openCore } from "../../../host/core/core.ts";
import { readCoreBytes } from "../../../host/core/core-bytes.ts";
import { compileAssembly, HOST_FLAGS } from "../../../scripts/build-wasm.ts";
import { loaderWith, type PlantedBug, planted } from "../../host/simulation/workloads/planted-hunt.ts";
import { PLANTED_PBFT } from "./planted.ts";
import { storm } from "./storm.ts";

type Search = (seed: number) => Promise<string | undefined>;

/** Prints what it finds. True when all were found. */
export async function huntInPbft(only: readonly string[], seedsMax: number): Promise<boolean> {
  const bugs = PLANTED_PBFT.filter(({ name }) => only.some((text) => name.includes(text)));
  let found = 0;
  for (const bug of bugs) {
    const search = await searchFor(bug);
    let [seed, what]: [number, string | undefined] = [0, undefined];
    while (what === undefined && seed < seedsMax) {
      seed += 1;
      what = await search(seed);
    }
    if (what === undefined) console.log(`MISSED  ${bug.name}: not in ${seed} seeds`);
    else {
      found += 1;
      console.log(`caught  ${bug.name}: seed ${seed}\n        ${what.split("\n")[0]}`);
    }
  }
  console.log(`${found} of ${bugs.length} planted bugs caught`);
  return found === bugs.length;
}

async function searchFor(bug: PlantedBug): Promise<Search> {
  const sources = planted(bug);
  if (bug.edits.every(({ file }) => file.startsWith("assembly/"))) {
    const bytes = await compileAssembly(["assembly/consensus/pbft/index.ts"], HOST_FLAGS, sources);
    const module = new WebAssembly.Module(bytes);
    return async (seed) => storm(seed, module).violation;
  }
  using loader = loaderWith(sources);
  const { runWorld } = (await loader.load(
    "host/simulation/workloads/cluster/world.ts",
  )) as typeof import("../../../host/simulation/workloads/cluster/world.ts");
  const options = { consensus: "pbft", byzantine: "lying", forMs: 20_000 } as const;
  return async (seed) => (await runWorld(openCore(readCoreBytes()), { ...options, seed })).violation?.what;
}
