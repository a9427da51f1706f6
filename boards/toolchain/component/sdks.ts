/** The ecosystems that a component is exported for, and the build files that each of them expects. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { ComponentFiles } from "./files.ts";

export const SDKS = ["cmake"] as const;
export type Sdk = (typeof SDKS)[number];

/** What a build file has to say about a component. */
export interface Library {
  /** The name of its CMake target. */
  readonly name: "tardigrade" | "tardigrade_core";
  readonly version: string;
  readonly files: ComponentFiles;
}

/** Throws BUILD_BOARD naming the SDKs that there are. */
export function sdkNamed(name: string): Sdk {
  const sdk = SDKS.find((known) => known === name);
  if (sdk !== undefined) return sdk;
  throw new TardigradeError("BUILD_BOARD", `There is no SDK "${name}". The SDKs are: ${SDKS.join(", ")}.`);
}

export function buildFiles(_sdk: Sdk, library: Library): ComponentFiles {
  return new Map([["CMakeLists.txt", staticLibrary(library)]]);
}

/** The sources set their own options for GCC. Clang takes these only from its command line. */
const OPTIONS = "-fno-fast-math -ffp-contract=off -fno-strict-aliasing -ffunction-sections -fdata-sections";

function staticLibrary({ name, files }: Library): string {
  const sources = [...files.keys()].filter((path) => path.endsWith(".c")).sort();
  return `# In your CMakeLists.txt:
#   add_subdirectory(THIS_FOLDER)
#   target_link_libraries(YOUR_PROGRAM PRIVATE ${name})
add_library(${name} STATIC
  ${sources.join("\n  ")})
target_include_directories(${name} PUBLIC include)
target_compile_options(${name} PRIVATE ${OPTIONS})
target_link_libraries(${name} PRIVATE m)
`;
}
