/** Bugs in Modbus. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "an older TCP transaction number is accepted",
    file: "host/gateway/links/modbus/framing.ts",
    find: "wordAt(all, 0) === this.#transaction",
    replace: "wordAt(all, 0) <= this.#transaction",
    test: "test/host/gateway/modbus/framing.test.ts",
  },
];
