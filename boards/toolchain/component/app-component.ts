/**
 * An app as C sources for another program's build: the system and the app, both translated from WebAssembly,
 * the base that every board has (firmware/ports/bare/common), and the shared layer of firmware/component.
 */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { versionWithRevision } from "../../../protocols/revision.ts";
import { CAPABILITIES } from "../../../protocols/table.ts";
import { usesLargeTables } from "../../definitions/app-limits.ts";
import { PICO_ADC } from "../../definitions/board-pins.ts";
import type { BoardPins } from "../../definitions/definition.ts";
import type { WifiBoard } from "../../definitions/targets.ts";
import { packageRoot } from "../../package-files.ts";
import { type BuiltApp, buildApp, buildOwn } from "../build.ts";
import { digestOf } from "../cache/cache.ts";
import { abiEntries, startedSystem, translated } from "../slot/module.ts";
import { withTimeSteps } from "../to-c/time-steps.ts";
import type { Translated } from "../to-c/translate.ts";
import { contractFiles, sampleFunctions } from "./contract-files.ts";
import {
  type ComponentFiles,
  defines,
  firmwareFile,
  inOneFolder,
  ownPackage,
  withBill,
  withFacts,
  writeComponent,
} from "./files.ts";
import { componentFunction } from "./import-table.ts";
import { mqttMemoryBytes, mqttSources, streamFiles } from "./mqtt-sources.ts";
import { type AppComponentOptions, absentImports, type Parts, partsOf } from "./parts.ts";
import { programFiles, programSources } from "./program-sources.ts";
import { buildFiles, RAM_SECTIONS, type Sdk } from "./sdks.ts";
import { type ModuleBytes, SIZE_SETTINGS, type SizeRow, sizeRows } from "./sizes.ts";
import { slotRamBytes, updateSettings, updateSources } from "./update-sources.ts";

export interface AppComponent {
  readonly app: BuiltApp;
  readonly files: ComponentFiles;
  readonly sizes: readonly SizeRow[];
}

/** The build cannot know the user's board, so it refuses only what no port could give. */
export const ANY_BOARD: BoardPins & { readonly name: string } = {
  name: "component",
  pins: 128,
  reservedPins: [],
  adcChannels: 128,
  hasPeripherals: true,
  hasUnknownPinout: true,
};
export const RETAINED_BYTES: number = SIZE_SETTINGS.OUTBOX_BYTES.initial;

const PROGRAM_CAPABILITIES = ["telemetry", "events", "log", "shadow", "commands"] as const;

const COPIED = [
  ...["base.c", "base.h", "crc32.c", "crc32.h", "image.h", "journal.c", "journal.h"],
  ...["peripherals.h", "port.h", "table.generated.h"],
]
  .map((name) => `ports/bare/common/${name}`)
  .concat(["module.h", "numbers.h", "traps.h"].map((name) => `wasm-runtime/${name}`))
  .concat(
    ["budget.c", "calls.c", "data-flash.c", "flash.c", "outputs.c", "peripherals.c", "run.c"].map(
      (name) => `component/${name}`,
    ),
  )
  .concat(
    ["commands.c", "declarations.c", "program.h", "queue.c", "states.c"].map((name) => `component/${name}`),
  )
  .concat(["component.h", "double-sum.h", "edge-queue.c", "prelude.h"].map((name) => `component/${name}`));

/** The names that our sources share with each other. The user's program may have the same ones. */
const INTERNAL_NAME = /\b(?:app|base|component|crc32|hal|journal|mqttc|port|system)_(?![pl]\d+\b)\w+/g;

/** Without a path, the component serves only the C program. Throws BUILD_* like `buildApp`. */
export async function buildAppComponent(
  appPath: string | undefined,
  sdk: Sdk,
  given: AppComponentOptions = {},
): Promise<AppComponent> {
  const path = appPath ?? join(packageRoot(), "firmware/component/no-app/app.ts");
  const options = { ...given, hasApp: appPath !== undefined };
  const pins = options.board ?? { ...ANY_BOARD, name: sdk };
  // Only the user's own program knows how much flash it has for the app.
  const app = await buildApp({ path, board: "virtual", pins, savesFlash: options.board === undefined });
  const { files, modules } = await appComponentFiles(app, sdk, options);
  return { app, files, sizes: sizeRows(app, partsOf(app, options), modules) };
}

/** Builds the component, and writes it into the folder `out` with its bill of materials and its sample. */
export async function exportAppComponent(
  path: string | undefined,
  sdk: Sdk,
  out: string,
  options: AppComponentOptions,
): Promise<AppComponent> {
  const { app, files: sources, sizes } = await buildAppComponent(path, sdk, options);
  // Updates and enrolment need the flash of a chip.
  const hasSample = [options.key, options.enrol, options.board].every((one) => one === undefined);
  const sample = [
    ["sample/main.c", firmwareFile("component/sample.c")],
    ...(path === undefined ? [] : [["sample/host-functions.h", sampleFunctions(app.needs.host)] as const]),
  ] as const;
  const files = withBill(
    new Map([...sources, ...(hasSample ? sample : [])]),
    app.manifest,
    app.siteFiles?.map(([file]) => file),
  );
  await writeComponent(out, files);
  return { app, files, sizes };
}

export interface BaseComponent {
  /** It has the package's version, and changes with each of the sources. */
  readonly id: string;
  readonly files: ComponentFiles;
}

/** Returns a component without an app and a key. first-app.ts adds those to the firmware that is built from it. */
export async function buildBaseComponent(
  sdk: Sdk,
  options: Pick<AppComponentOptions, "usesMqtt"> & { readonly board: WifiBoard },
): Promise<BaseComponent> {
  const { files } = await appComponentFiles(undefined, sdk, options);
  return { id: `${ownPackage().version}-${digestOf([...files].flat()).slice(0, 8)}`, files };
}

async function appComponentFiles(
  app: BuiltApp | undefined,
  sdk: Sdk,
  options: AppComponentOptions,
): Promise<{ readonly files: ComponentFiles; readonly modules: ModuleBytes }> {
  const { board } = options;
  const parts = partsOf(app, options);
  const { usesMqtt, hasRecord } = parts;
  // The tables take RAM from the network, so only an app that uses them gets them.
  const system = await buildOwn(
    app && usesLargeTables(app.wasm) ? "system-component-large" : "system-component",
  );
  const started = await startedSystem(system.wasm, RETAINED_BYTES, !usesMqtt);
  const retainedBase = started.retained_base();
  const retainedEnd = retainedBase + RETAINED_BYTES;
  const memoryBytes = retainedEnd + (hasRecord ? started.update_bytes() : 0) + started.data_bytes();
  const [ofSystem, ofApp] = await Promise.all([
    inC(system.wasm, {
      module: "system",
      arenaBytes: memoryBytes,
      clearedBytes: retainedBase,
      checked: false,
      zeroImports: absentImports(parts),
    }),
    app &&
      inC(app.wasm, {
        module: "app",
        arenaBytes: app.arenaBytes,
        clearedBytes: app.arenaBytes,
        checked: true,
        rewrite: (functions) => withTimeSteps(functions, app),
      }),
  ]);
  const settings = defines({
    ...privateSettings(app, parts),
    ...(app ? hasRecord && updateSettings(app, options) : { FIRMWARE_LABEL: JSON.stringify(board?.name) }),
    RUNS_FROM_RAM: RAM_SECTIONS[sdk] ? `__attribute__((section("${RAM_SECTIONS[sdk]}")))` : "",
    MAY_UPDATE_PROGRAM: parts.mayUpdateProgram,
    SYSTEM_RETAINED_BASE: retainedBase,
    APP_USES_FLOAT: parts.hasAppSlots || /\bf32\b/.test(ofApp?.c ?? ""),
  });
  const copied = [...COPIED, ...(parts.usesPower ? ["component/power.c"] : [])];
  const internal = new Map([
    ...copied.map((path) => [basename(path), firmwareFile(path)] as const),
    ...(usesMqtt ? await mqttSources(inC) : [["link.c", firmwareFile("component/link.c")] as const]),
    ...programSources(parts),
    ...(hasRecord ? updateSources(parts, ofSystem.exportsHeader) : []),
    [
      "system.c",
      ofSystem.c
        .replaceAll("= hal_data_bytes(", "= DATA_BYTES(")
        .replaceAll("hal_app_read(", "component_read("),
    ],
    ["system.h", ofSystem.exportsHeader.replace("extern uint8_t system_arena[];\n", "")],
    ["hal.h", ofSystem.importsHeader],
    ...(ofApp ? linkedApp(ofApp) : []),
    ["settings.h", settings],
  ]);
  // The storage works in the same memory as the backlog.
  const backlogBytes = parts.mayUse("storage") ? 0 : started.data_bytes();
  const facts = defines({
    ...publicFacts(app, parts, options),
    TARDI_HAS_DEFAULT_PORT: sdk !== "cmake",
    TARDI_KEPT_BYTES: `(TARDI_OUTBOX_BYTES - ${started.retained_compact() - retainedBase})`,
    TARDI_MEMORY_BYTES: `(TARDI_OUTBOX_BYTES + ${memoryBytes - RETAINED_BYTES - backlogBytes} + (TARDI_BACKLOG ? ${backlogBytes} : 0))`,
  });
  const about = "Facts about this build. A port can leave out the drivers that the app does not use.";
  const header = withFacts(firmwareFile("component/tardigrade.h"), about, facts);
  const files = new Map([
    ["include/tardigrade.h", header],
    ["include/tardigrade-program.h", firmwareFile("component/tardigrade-program.h")],
    ...contractFiles(app?.needs.host),
    ...[...internal].map(([name, text]) => exported(name, text)),
  ]);
  const library = {
    name: "tardigrade",
    version: (app?.manifest ?? ownPackage()).version,
    files,
    hasRecord,
  } as const;
  const all = new Map([
    ...files,
    ...(usesMqtt ? streamFiles() : []),
    ...programFiles(sdk, parts),
    ...buildFiles(sdk, { ...library, knowsBoard: board !== undefined }),
  ]);
  const modules = {
    system: retainedBase,
    records: started.update_bytes(),
    dataFlash: started.data_bytes(),
    mqtt: usesMqtt ? await mqttMemoryBytes() : 0,
  };
  return { files: all, modules };
}

type Definitions = Parameters<typeof defines>[0];

function linkedApp({ c, exportsHeader }: Translated): (readonly [string, string])[] {
  return [
    ["app.c", `uint8_t app_arena[TARDI_APP_RAM_BYTES] __attribute__((aligned(8)));\n${withImportsBound(c)}`],
    ["app.h", exportsHeader],
  ];
}

function privateSettings(app: BuiltApp | undefined, { hasAppSlots, mayImport, mayUse }: Parts): Definitions {
  return {
    SYSTEM_RETAINED_BYTES: "TARDI_OUTBOX_BYTES",
    APP_ARENA_BYTES: app?.arenaBytes ?? 0,
    APP_RAM_BYTES_DEFAULT: app && hasAppSlots ? slotRamBytes(app) : (app?.arenaBytes ?? 0),
    APP_CAPABILITIES: app?.capabilities ?? 0,
    APP_HAS_HANDLERS: mayImport("host_listen"),
    APP_HAS_SLOTS: hasAppSlots,
    APP_USES_STORAGE: mayUse("storage"),
    APP_USES_TOPICS: mayUse("topics"),
    CAPABILITIES_OF_PROGRAM: PROGRAM_CAPABILITIES.reduce((bits, name) => bits | (1 << CAPABILITIES[name]), 0),
    CAPABILITY_I2C: 1 << CAPABILITIES.i2c,
    CAPABILITY_ONE_WIRE: 1 << CAPABILITIES.onewire,
    CAPABILITY_PULSES: 1 << CAPABILITIES.pulses,
    CAPABILITY_SPI: 1 << CAPABILITIES.spi,
    CAPABILITY_UART: 1 << CAPABILITIES.uart,
  };
}

function publicFacts(
  app: BuiltApp | undefined,
  parts: Parts,
  { board, enrol }: AppComponentOptions,
): Definitions {
  const { mayImport, mayUse } = parts;
  const manifest = app?.manifest ?? ownPackage();
  const reserved = (board?.reservedPins ?? []).reduce((bits, pin) => bits | (1n << BigInt(pin)), 0n);
  return {
    TARDI_APP_NAME: JSON.stringify(manifest.name),
    TARDI_APP_VERSION: JSON.stringify(versionWithRevision(manifest)),
    TARDI_APP_USES_ADC: mayImport("adc_read"),
    TARDI_APP_USES_DATA_FLASH: true,
    TARDI_APP_USES_EDGES: mayImport("edge_watch"),
    TARDI_APP_USES_I2C: mayImport("i2c_transfer"),
    TARDI_APP_USES_ONE_WIRE: mayUse("oneWire"),
    TARDI_APP_USES_PULSES: mayUse("pulses"),
    TARDI_APP_USES_SPI: mayImport("spi_transfer"),
    TARDI_APP_USES_STRIPS: mayUse("strips"),
    TARDI_APP_USES_UART: mayImport("uart_open"),
    TARDI_BOARD_ADC_HIGH_MV: Math.round(1000 * (board?.adcRange ?? PICO_ADC).highVolts),
    TARDI_BOARD_ADC_LOW_MV: Math.round(1000 * (board?.adcRange ?? PICO_ADC).lowVolts),
    TARDI_BOARD_DATA_BYTES: board?.dataBytes ?? 0,
    TARDI_BOARD_NAME: JSON.stringify(board?.name ?? ""),
    TARDI_BOARD_RESERVED_PINS: `0x${reserved.toString(16)}ull`,
    TARDI_ENROLS: enrol !== undefined,
    TARDI_HAS_APP: parts.hasApp,
    TARDI_HAS_RECORD: parts.hasRecord,
    TARDI_IS_BASE: parts.isBase,
    TARDI_KNOWS_BOARD: board !== undefined,
    TARDI_TAKES_UPDATES: parts.takesUpdates,
    TARDI_UPDATES_FIRMWARE: parts.updatesFirmware,
    TARDI_USES_MQTT: parts.usesMqtt,
    TARDI_USES_POWER: parts.usesPower,
  };
}

async function inC(
  wasm: Uint8Array<ArrayBuffer>,
  options: Parameters<typeof translated>[2],
): Promise<Translated> {
  const folder = await mkdtemp(join(tmpdir(), "tardigrade-component-"));
  try {
    return await translated(folder, wasm, options);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** In one program the app needs no jump table, and calls the system's functions by their names. */
function withImportsBound(c: string): string {
  const targets = new Map(abiEntries().map((entry) => [entry.name, componentFunction(entry)]));
  return c.replace(/\btardi_\w+/g, (name) => targets.get(name) ?? name);
}

function exported(name: string, text: string): readonly [string, string] {
  const own = text
    .replace("extern const char port_board_name[];", "extern char port_board_name[];")
    .replace(INTERNAL_NAME, "tg_$&");
  return inOneFolder(name, own, {
    header: "tardigrade.h",
    prefix: "tardi-",
    first: ["settings.h", "component.h"],
  });
}
