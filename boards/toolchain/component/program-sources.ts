/** What a component has for the C program itself: the reports of its faults, and the updates of its firmware. */
import { basename } from "node:path";
import { firmwareFile } from "./files.ts";
import type { Parts } from "./parts.ts";

type Files = (readonly [path: string, text: string])[];

/** These are compiled with the component. */
export function programSources({ takesUpdates }: Parts): Files {
  const paths = ["faults.c", "faults.h", "cortex-m-faults.c", ...(takesUpdates ? ["image/health.c"] : [])];
  return paths.map((path) => [basename(path), firmwareFile(`component/${path}`)]);
}

/** Returns the public headers, and the sources that need the program's own headers. */
export function programFiles(sdk: string, { mayUpdateProgram }: Parts): Files {
  const paths = {
    "include/tardigrade-faults.h": "component/tardigrade-faults.h",
    "include/tardigrade-firmware.h": "component/image/tardigrade-firmware.h",
    ...((mayUpdateProgram || sdk === "zephyr") && { "port/tardi-mcuboot.c": "ports/vendor/mcuboot.c" }),
    ...(sdk === "zephyr" && {
      "port/tardi-zephyr-faults.c": "ports/vendor/zephyr-faults.c",
      "port/build-id.ld": "ports/vendor/zephyr-build-id.ld",
    }),
  };
  return Object.entries(paths).map(([path, source]) => [path, firmwareFile(source)]);
}

/** The linker takes the last --build-id, and Zephyr's own --build-id=none comes before those of modules. */
export const ZEPHYR_PROGRAM_LISTS = `  if(CONFIG_TARDIGRADE_FAULTS)
    zephyr_library_sources(port/tardi-zephyr-faults.c)
    zephyr_link_libraries(-Wl,--wrap=z_fatal_error -Wl,--wrap=assert_post_action -Wl,--build-id=sha1)
    zephyr_linker_sources(ROM_SECTIONS port/build-id.ld)
  endif()
  if(CONFIG_MCUBOOT_IMG_MANAGER)
    zephyr_library_sources(port/tardi-mcuboot.c)
  endif()
`;
