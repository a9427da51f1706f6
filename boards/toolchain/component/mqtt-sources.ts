/** What `--mqtt` adds to an app's component: the MQTT client as C, its link, and the ready-made streams. */
import { buildOwn } from "../build.ts";
import type { Translated, TranslateOptions } from "../to-c/translate.ts";
import { type ComponentFiles, firmwareFile } from "./files.ts";

type Translate = (
  wasm: Uint8Array<ArrayBuffer>,
  options: Omit<TranslateOptions, "c" | "header" | "facts">,
) => Promise<Translated>;

/** Where these imports are 0, the compiler drops the system's serial framing. */
export const WITHOUT_SERIAL = ["hal_link_kind", "hal_link_room"];

export async function mqttMemoryBytes(): Promise<number> {
  const module = await WebAssembly.compile((await buildOwn("mqtt")).wasm);
  const hal = Object.fromEntries(WebAssembly.Module.imports(module).map(({ name }) => [name, () => 0]));
  const { exports } = await WebAssembly.instantiate(module, { hal });
  return (exports.memory_end as () => number)();
}

/** Returns the sources that take the place of link.c, by their names. */
export async function mqttSources(translate: Translate): Promise<ComponentFiles> {
  const { wasm } = await buildOwn("mqtt");
  const arenaBytes = await mqttMemoryBytes();
  const client = await translate(wasm, {
    module: "mqttc",
    arenaBytes,
    clearedBytes: arenaBytes,
    checked: false,
  });
  return new Map([
    ["mqtt.c", firmwareFile("component/mqtt.c")],
    ["client.c", `uint8_t mqttc_arena[${arenaBytes}] __attribute__((aligned(8)));\n${client.c}`],
    ["client.h", client.exportsHeader],
    ["client-hal.h", client.importsHeader],
  ]);
}

/** Returns the streams by their paths. The build files leave them out, because each needs another library. */
export function streamFiles(): ComponentFiles {
  return new Map([
    ["include/tardigrade-streams.h", firmwareFile("component/streams/tardigrade-streams.h")],
    ...["lwip.c", "mbedtls.c", "sockets.c"].map(
      (name) => [`streams/tardi-${name}`, firmwareFile(`component/streams/${name}`)] as const,
    ),
  ]);
}
