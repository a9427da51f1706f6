/** Loads the libraries that host/insight forecasts with; some 4 MB of WebAssembly, so only on demand. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { AutoETS } from "@bsull/augurs/ets";
import type { MSTL } from "@bsull/augurs/mstl";
import type { Prophet } from "@bsull/augurs/prophet";
import type Arima from "arima";

export interface ForecastLibraries {
  readonly AutoEts: typeof AutoETS;
  readonly Mstl: typeof MSTL;
  readonly Prophet: typeof Prophet;
  readonly optimizer: unknown;
  readonly Arima: typeof Arima;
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
  return { AutoEts: ets.AutoETS, Mstl: mstl.MSTL, Prophet: prophet.Prophet, optimizer, Arima: quietArima() };
}

/** As its index.js, which would print what does not fit to standard output. */
function quietArima(): typeof Arima {
  const own = createRequire(import.meta.resolve("arima"));
  const options = { wasmBinary: own("./wrapper/native.bin.js"), print: nothing, printErr: nothing };
  return own("./load.js")(own("./wasm/native-sync.js")(options));
}

/** The same of Prophet's optimiser, which prints by a copy of WASI of its own. */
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
