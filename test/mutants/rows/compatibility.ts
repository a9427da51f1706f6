/** Bugs that break the programs and data of released versions. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "compatibility: an older app loses pin 4 on the virtual board",
    file: "boards/simulators/virtual/image.ts",
    find: "has(ALL_PINS_SECTION) || ",
    replace: "",
    test: "test/boards/released-sources.test.ts",
  },
  {
    name: "compatibility: a new project only warns of a refused declaration",
    file: "boards/toolchain/rehearsal/older-apps.ts",
    find: "isStrict(manifest) || ",
    replace: "",
    test: "test/boards/released-sources.test.ts",
  },
  {
    name: "compatibility: null is refused for ifVersion",
    file: "host/gateway/bridge/ignored-fields.ts",
    find: '"ifVersion", ',
    replace: "",
    test: "test/host/gateway/access/bridge-validation.test.ts",
  },
  {
    name: "compatibility: a silence for one device covers the site",
    file: "host/gateway/bridge/ignored-fields.ts",
    find: "(SELECTOR.test(key) && !hasTarget)",
    replace: "false",
    test: "test/host/gateway/access/bridge-validation.test.ts",
  },
  {
    name: "compatibility: shared options are refused",
    file: "protocols/options.ts",
    find: "meanings.includes(undefined)",
    replace: "false",
    test: "test/host/exports/options.test.ts",
  },
  {
    name: "compatibility: an older project needs force for a lower version",
    file: "boards/toolchain/release/file.ts",
    find: "isStrict: isStrict(manifest)",
    replace: "isStrict: true",
    test: "test/host/gateway/rollouts/rollouts.test.ts",
  },
  {
    name: "compatibility: slow starts of actors cause no warning",
    file: "host/library/actors/supervisor.ts",
    find: "    this.#watchStart();\n",
    replace: "",
    test: "test/host/library/supervision.test.ts",
  },
  {
    name: "compatibility: the fleet server numbers its series differently",
    file: "host/fleet/messages.ts",
    find: ".slice(0, 16)",
    replace: ".slice(1, 17)",
    test: "test/released/fleet.test.ts",
  },
];
