/** Program of a hosted board: base and app together, the app sandboxed by the same checks. */

import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { versionWithRevision } from "../../../protocols/revision.ts";
import type { HostedDefinition } from "../../definitions/definition.ts";
import { type BuiltApp, type BuiltSystem, buildSystem } from "../build.ts";
import { cached, cacheFolder, digestOf } from "../cache/cache.ts";
import { TOOLCHAIN_DIGEST } from "../cache/own-digest.ts";
import {
  abiEntries,
  portFolder,
  retainedBaseOf,
  sources,
  translated,
  WASM_RUNTIME,
  WITHOUT_BUS_DRIVERS,
  WITHOUT_EXTENSIONS,
  WITHOUT_KEY_RECORD,
  WITHOUT_MQTT,
  WITHOUT_SDK,
  WITHOUT_UPDATES,
} from "../slot/module.ts";
import { COMMON_SOURCES, MEANING_FLAGS } from "../to-c/flags.ts";
import { type CrossTools, hostTools, run } from "../to-c/tools.ts";

const CFLAGS = [...MEANING_FLAGS, "-O2", "-pthread"];
const PORT = ["main.c", "link.c", "flash.c", "pins.c"];
/** Stack that an app may use; the process has far more. */
const APP_STACK_BYTES = 65_536;
const LINK_RING_BYTES = 4096;
const BASE = "base.o";

type Defines = Readonly<Record<string, string | number>>;

/** Path of the program. */
export async function buildProgram(board: HostedDefinition, app: BuiltApp): Promise<string> {
  const tools = await hostTools();
  const system = await buildSystem();
  const common = {
    PORT_THREADS: 1,
    STACK_LIMIT: "app_stack_floor",
    APP_STACK_BYTES,
    ABI_ENTRIES: abiEntries().length,
  };
  const base = await buildBase(board, { tools, system, common });
  const defines = {
    ...common,
    APP_ARENA_BYTES: app.arenaBytes,
    APP_CAPABILITIES: app.capabilities,
    APP_NAME: JSON.stringify(app.manifest.name),
    APP_VERSION: JSON.stringify(versionWithRevision(app.manifest)),
  };
  const key = digestOf(["program", base.key, JSON.stringify(defines), app.wasm]);
  await cached(key, [], async (folder) => {
    await writeFile(join(folder, BASE), base.object);
    await translated(folder, app.wasm, {
      module: "app",
      arenaBytes: app.arenaBytes,
      arenaSection: '.noinit.app,\\"aw\\",@nobits#',
      clearedBytes: app.arenaBytes,
      checked: true,
    });
    // An app's imports are the system's functions under the app's names; one program needs no jump table.
    const aliases = abiEntries()
      .filter(({ name }) => name.startsWith("tardi_"))
      .map(({ name, function: target }) => `-Wl,--defsym=${name}=${target}`);
    const places =
      "-Wl,--defsym=image_start=app_image,--defsym=ram_start=app_arena,--defsym=ram_end=app_arena";
    const inputs = ["app.c", join(portFolder(), "common/app-image.c"), BASE];
    await compile(tools, folder, defines, [...inputs, ...aliases, places, "-o", "board", "-lm"]);
    await chmod(join(folder, "board"), 0o755);
  });
  return join(cacheFolder(), key, "board");
}

interface Base {
  /** Of all that went into it. */
  readonly key: string;
  readonly object: Uint8Array;
}

/** The part that all apps have in common: the system and its port, ready to be linked. */
async function buildBase(
  board: HostedDefinition,
  parts: { readonly tools: CrossTools; readonly system: BuiltSystem; readonly common: Defines },
): Promise<Base> {
  const { tools, system, common } = parts;
  const retainedBase = await retainedBaseOf(system.wasm, board.retainedBytes);
  const defines: Defines = {
    ...common,
    LINK_IN_BYTES: LINK_RING_BYTES,
    LINK_OUT_BYTES: LINK_RING_BYTES,
    JOURNAL_BYTES: board.journalBytes,
    SYSTEM_RETAINED_BASE: retainedBase,
    SYSTEM_RETAINED_BYTES: board.retainedBytes,
  };
  const key = digestOf([
    "hosted base",
    tools.version,
    JSON.stringify([CFLAGS, defines]),
    system.wasm,
    TOOLCHAIN_DIGEST,
    ...sources(["common", WASM_RUNTIME, "posix"]),
  ]);
  const [object] = await cached(key, [BASE], async (folder) => {
    const result = await translated(folder, system.wasm, {
      module: "system",
      arenaBytes: retainedBase + board.retainedBytes,
      arenaSection: '.noinit.system,\\"aw\\",@nobits#',
      clearedBytes: retainedBase,
      checked: false,
      zeroImports: [
        ...WITHOUT_BUS_DRIVERS,
        ...WITHOUT_EXTENSIONS,
        ...WITHOUT_MQTT,
        ...WITHOUT_KEY_RECORD,
        ...WITHOUT_SDK,
        ...WITHOUT_UPDATES,
      ],
    });
    await writeFile(join(folder, "hal.h"), result.importsHeader);
    const port = portFolder();
    const inputs = [
      "system.c",
      ...COMMON_SOURCES.map((name) => join(port, "common", name)),
      ...PORT.map((name) => join(port, "posix", name)),
    ];
    await compile(tools, folder, defines, [...inputs, "-r", "-o", BASE]);
  });
  return { key, object: object as Uint8Array };
}

function compile(
  { prefix }: CrossTools,
  folder: string,
  defines: Defines,
  rest: readonly string[],
): Promise<unknown> {
  const port = portFolder();
  return run(
    `${prefix}gcc`,
    [
      ...CFLAGS,
      `-ffile-prefix-map=${port}=port`,
      "-I.",
      `-I${port}`,
      `-I${join(port, "common")}`,
      ...Object.entries(defines).map(([name, value]) => `-D${name}=${value}`),
      ...rest,
    ],
    folder,
  );
}
