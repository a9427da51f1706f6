/** Loads the libraries that host/insight forecasts with; some 4 MB of WebAssembly, so only on demand. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { AutoETS } from "@bsull/augurs/ets";
import type { MSTL } from "@bsull/augurs/mstl";
import type { Prophet } from "@bsull/augurs/prophet";

export interface ForecastLibraries {
  readonly AutoEts: typeof AutoETS;
  readonly Mstl: typeof MSTL;
  readonly Prophet: typeof Prophet;
  readonly optimizer: unknown;
}

const nothing = (): void => undefined;
let loaded: Promise<ForecastLibraries> | undefined;

export function loadForecastLibraries(): Promise<ForecastLibraries> {
  loaded ??= load();
  return loaded;
}

async function load(): Promise<ForecastLibraries> {
  const [ets, mstl, prophet, { optimizer }] = await Promise.all([
    import("@bsull/augurs/ets"),
    import("@bsull/augurs/mstl"),
    import("@bsull/augurs/prophet"),
    import("@bsull/augurs-prophet-wasmstan"),
  ]);
  hushStan();
  // By themselves they would fetch() their modules.
  for (const [name, { initSync }] of Object.entries({ ets, mstl, prophet })) {
    const url = new URL(`${name}_bg.wasm`, import.meta.resolve(`@bsull/augurs/${name}`));
    initSync({ module: readFileSync(url) });
  }
  return { AutoEts: ets.AutoETS, Mstl: mstl.MSTL, Prophet: prophet.Prophet, optimizer };
}

/** Prophet's optimiser would print to standard output, through its own copy of WASI. */
function hushStan(): void {
  const own = createRequire(import.meta.resolve("@bsull/augurs-prophet-wasmstan"));
  const { stdout, stderr } = own("@bytecodealliance/preview2-shim/cli");
  const mute = {
    checkWrite: () => 1n << 20n,
    write: nothing,
    blockingWriteAndFlush: nothing,
    blockingFlush: nothing,
  };
  for (const stream of [stdout.getStdout(), stderr.getStderr()]) Object.assign(stream, mute);
}
