/** The ecosystems that a component is exported for, and the build files that each of them expects. */
import { basename } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { type ComponentFiles, firmwareFile } from "./files.ts";
import { ZEPHYR_PROGRAM_LISTS } from "./program-sources.ts";
import { sizeDefinitions, sizeOptions } from "./sizes.ts";

export const SDKS = ["cmake", "esp-idf", "freertos", "pico-sdk", "zephyr"] as const;
export type Sdk = (typeof SDKS)[number];

/** Code in these sections can run while the flash is being written. */
export const RAM_SECTIONS: Readonly<Partial<Record<Sdk, string>>> = {
  "esp-idf": ".iram1.tardigrade",
  "pico-sdk": ".time_critical.tardigrade",
};

/** What a build file has to say about a component. */
export interface Library {
  /** The name of its CMake target. */
  readonly name: "tardigrade" | "tardigrade_core";
  readonly version: string;
  readonly files: ComponentFiles;
  /** It enrols or takes updates, and so needs the flash behind the journal. */
  readonly hasRecord?: boolean;
  readonly knowsBoard?: boolean;
}

/** Throws BUILD_BOARD naming the SDKs that there are. */
export function sdkNamed(name: string): Sdk {
  const sdk = SDKS.find((known) => known === name);
  if (sdk !== undefined) return sdk;
  throw new TardigradeError("BUILD_BOARD", `There is no SDK "${name}". The SDKs are: ${SDKS.join(", ")}.`);
}

const inPorts = (names: string): string[] => names.split(" ").map((name) => `ports/vendor/${name}`);
const DRIVERS = [...inPorts("drivers.h"), "ports/bare/common/ring.h"];
const CONSOLE = inPorts(
  "hmac-sha256.h improv.c improv.h remote-wifi.c remote-wifi.h wifi-console.c wifi-console.h",
);
/** The sources of each SDK's port, below firmware/. They use only the public header and the SDK's. */
const PORTS: Readonly<Record<Sdk, readonly string[]>> = {
  cmake: [],
  "esp-idf": [
    ...inPorts("tardigrade-esp-idf.h esp-idf.c esp-idf.h esp-idf-drivers.c esp-idf-flash.c esp-idf-power.c"),
    ...inPorts("esp-idf-console.c esp-idf-limits.c esp-idf-stream.c esp-idf-timed-pins.c esp-idf-wifi.c"),
    ...CONSOLE,
    ...DRIVERS,
  ],
  freertos: inPorts("tardigrade-freertos.h freertos.c"),
  "pico-sdk": [
    ...inPorts("pico-sdk.c pico-sdk.h pico-sdk-drivers.c pico-sdk-flash.c pico-sdk-timed-pins.c"),
    ...inPorts("pico-sdk-interrupts.c settings-sectors.h"),
    ...DRIVERS,
  ],
  zephyr: [...inPorts("zephyr.c zephyr-port.h zephyr-drivers.c zephyr-flash.c"), ...DRIVERS],
};
const PICO_W = [
  ...inPorts("pico-sdk-console.c pico-sdk-wifi.c pico-w/lwipopts.h pico-w/mbedtls-config.h"),
  ...CONSOLE,
];

/** Returns the build files, and for an app's component the sources of the SDK's port. */
export function buildFiles(sdk: Sdk, library: Library): ComponentFiles {
  const { name, files } = library;
  const isPicoW = sdk === "pico-sdk" && library.knowsBoard === true;
  const port = (name === "tardigrade" ? [...PORTS[sdk], ...(isPicoW ? PICO_W : [])] : []).map(
    (path) => [placeOf(basename(path)), firmwareFile(path)] as const,
  );
  const sourcesOf = (paths: Iterable<string>) => [...paths].filter((path) => path.endsWith(".c")).sort();
  const target = { name, own: sourcesOf(files.keys()), port: sourcesOf(port.map(([path]) => path)) };
  const lists = CMAKE_LISTS[sdk](target) + (isPicoW ? PICO_W_LISTS : "");
  return new Map([...port, ["CMakeLists.txt", lists], ...manifests(sdk, library)]);
}

function placeOf(name: string): string {
  // The Pico SDK looks for this name.
  if (name === "mbedtls-config.h") return "port/mbedtls_config.h";
  if (name.endsWith(".c")) return `port/tardi-${name}`;
  return name.startsWith("tardigrade-") ? `include/${name}` : `port/${name}`;
}

/** Returns what an SDK expects beside CMakeLists.txt. */
function manifests(sdk: Sdk, { name, version, hasRecord, knowsBoard }: Library): ComponentFiles {
  const isApp = name === "tardigrade";
  const files = new Map<string, string>();
  if (sdk === "esp-idf") {
    const description = isApp ? "A Tardigrade app" : "Tardigrade's reliability algorithms";
    files.set(
      "idf_component.yml",
      `version: "${version}"\ndescription: "${description}"\ndependencies:\n  idf: ">=5.5"\n`,
    );
    if (isApp) files.set("Kconfig", kconfigOf("esp-idf").replace("WITH_BOARD", knowsBoard ? "y" : "n"));
    if (isApp) files.set("partitions-4mb.csv", firmwareFile("ports/vendor/esp-idf-partitions-4mb.csv"));
    if (isApp)
      files.set(
        "partitions.csv",
        firmwareFile(`ports/vendor/esp-idf-partitions${hasRecord ? "-updates" : ""}.csv`),
      );
  }
  if (sdk === "zephyr") {
    files.set("zephyr/module.yml", `name: ${name}\nbuild:\n  cmake: .\n  kconfig: Kconfig\n`);
    const ofCore = `config TARDIGRADE_CORE\n\tbool "Tardigrade's reliability algorithms"\n\tselect REQUIRES_FULL_LIBC\n`;
    files.set("Kconfig", isApp ? kconfigOf("zephyr") : ofCore);
  }
  return files;
}

/** The sizes go before the line that ends the menu. */
function kconfigOf(sdk: Sdk): string {
  return firmwareFile(`ports/vendor/${sdk}.kconfig`).replace(/end(if|menu)\n$/, (end) => sizeOptions() + end);
}

interface Target {
  readonly name: Library["name"];
  readonly own: readonly string[];
  readonly port: readonly string[];
}

/** The sources set their own options for GCC. Clang takes these only from its command line. */
const OPTIONS = "-ffp-contract=off -fno-fast-math -fno-strict-aliasing -ffunction-sections -fdata-sections";
const PICO_LIBRARIES = [
  ...["adc", "flash", "i2c", "pio", "pwm", "spi", "watchdog"].map((name) => `hardware_${name}`),
  ...["flash", "rand", "stdlib", "unique_id"].map((name) => `pico_${name}`),
];

const PICO_W_LISTS = `
# The radio, TCP/IP and TLS. The folder port has the settings of lwIP and Mbed TLS.
target_sources(tardigrade INTERFACE${absolute(["streams/tardi-lwip.c", "streams/tardi-mbedtls.c"])})
target_include_directories(tardigrade INTERFACE port)
target_link_libraries(tardigrade INTERFACE pico_cyw43_arch_lwip_poll pico_mbedtls)
`;

const IDF_COMPONENTS = [
  ...["gpio", "i2c", "ledc", "rmt", "spi", "uart"].map((name) => `esp_driver_${name}`),
  ...["adc", "event", "netif", "partition", "timer", "wifi"].map((name) => `esp_${name}`),
  ...["app_update", "esp-tls", "mbedtls", "nvs_flash", "vfs"],
];

const CMAKE_LISTS: Readonly<Record<Sdk, (target: Target) => string>> = {
  cmake: ({ name, own }) => linkedUsage(name) + staticLibrary(name, own),
  "esp-idf": ({ name, own, port }) => `# Put this folder into your project as components/${name}.
idf_component_register(
  SRCS
  ${[...own, ...port].join("\n  ")}
  INCLUDE_DIRS include${port.length === 0 ? "" : `\n  PRIV_REQUIRES\n  ${IDF_COMPONENTS.join("\n  ")}`})
target_compile_options(\${COMPONENT_LIB} PRIVATE ${OPTIONS})
if(CONFIG_IDF_TARGET_ESP32C3)
  target_compile_definitions(\${COMPONENT_LIB} PRIVATE TARDI_MISALIGNED_ACCESS)
endif()
${port.length === 0 ? "" : sizeDefinitions((one) => `target_compile_definitions(\${COMPONENT_LIB} PUBLIC ${one})`)}`,
  freertos: ({ name, own, port }) =>
    linkedUsage(name) +
    staticLibrary(name, own) +
    (port.length === 0
      ? ""
      : `# The port is compiled as a part of your program, which knows where FreeRTOSConfig.h is.
target_sources(${name} INTERFACE${absolute(port)})
`),
  "pico-sdk": ({ name, own, port }) =>
    port.length === 0
      ? `${linkedUsage(name)}${staticLibrary(name, own)}target_link_libraries(${name} INTERFACE pico_atomic)\n`
      : `# In your CMakeLists.txt, after pico_sdk_init() and add_executable():
#   add_subdirectory(THIS_FOLDER)
#   tardigrade_add_to(YOUR_PROGRAM)
${staticLibrary(name, own)}target_sources(${name} INTERFACE${absolute(port)})
target_link_libraries(${name} INTERFACE
  ${PICO_LIBRARIES.join(" ")})

function(tardigrade_add_to program)
  target_link_libraries(\${program} ${name})
  target_compile_definitions(\${program} PRIVATE PICO_STACK_SIZE=4096)
  # The SDK's faster routines flush tiny numbers to zero, so the app would not compute what its tests do.
  pico_set_float_implementation(\${program} compiler)
  pico_set_double_implementation(\${program} compiler)
endfunction()
`,
  zephyr: ({ name, own, port }) => `# In your CMakeLists.txt, before find_package(Zephyr):
#   list(APPEND EXTRA_ZEPHYR_MODULES THIS_FOLDER)
# In your prj.conf:
#   CONFIG_${name.toUpperCase()}=y
if(CONFIG_${name.toUpperCase()})
  zephyr_include_directories(include)
  zephyr_library_named(${name})
  zephyr_library_sources(
    ${[...own, ...port].join("\n    ")})
  zephyr_library_compile_options(${OPTIONS})
${name === "tardigrade" ? ZEPHYR_PROGRAM_LISTS : ""}endif()
${port.length === 0 ? "" : sizeDefinitions((one) => `zephyr_compile_definitions(${one})`)}`,
};

function linkedUsage(name: string): string {
  return `# In your CMakeLists.txt:
#   add_subdirectory(THIS_FOLDER)
#   target_link_libraries(YOUR_PROGRAM PRIVATE ${name})
`;
}

function staticLibrary(name: string, sources: readonly string[]): string {
  return `add_library(${name} STATIC
  ${sources.join("\n  ")})
target_include_directories(${name} PUBLIC include)
target_compile_options(${name} PRIVATE ${OPTIONS})
target_link_libraries(${name} PRIVATE m)
`;
}

function absolute(paths: readonly string[]): string {
  return paths.map((path) => `\n  \${CMAKE_CURRENT_LIST_DIR}/${path}`).join("");
}
