/** Rules of a site whose gateways copy each other's logs, each left out. */
import type { Mutant } from "../table.ts";

const SEARCH = "test/host/gateway/site/copies-search.test.ts";
const COPIES = "test/host/gateway/site/copies.test.ts";
const CATCH_UP = "test/host/gateway/site/catch-up.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a device is told when one disk has its message",
    file: "host/gateway/copies/copies.ts",
    find: "    if (this.#isAlone) return Number.POSITIVE_INFINITY;\n",
    replace: "    if (this.#run > 0) return Number.POSITIVE_INFINITY;\n",
    test: COPIES,
  },
  {
    name: "a welcome tells what one disk has",
    file: "host/gateway/layers.ts",
    find: "copies.whenMirrored(() => call(true))",
    replace: "call(true)",
    test: COPIES,
  },
  {
    name: "history counts a message as often as it arrives",
    file: "host/gateway/state/device-row.ts",
    find: "  if (!storeNumbers(numbers, boot, [from, seq])) return false;\n",
    replace: "  storeNumbers(numbers, boot, [from, seq]);\n",
    test: COPIES,
  },
  {
    name: "a gateway that starts again goes on in the same run",
    file: "host/gateway/copies/copies.ts",
    find: "random.u32() * 2 ** 16 + (random.u32() & 0xffff)",
    replace: "options.gateway.charCodeAt(0) + random.u32() * 0",
    test: SEARCH,
  },
  {
    name: "the forwarder's place is known to itself alone",
    file: "host/gateway/state/derived-state.ts",
    find: '    if (body.type === "forward")\n',
    replace: '    if (body.type === "forward" && effects.isCopy) return;\n    if (body.type === "forward")\n',
    test: SEARCH,
  },
  {
    name: "a hole in a run is passed in silence",
    file: "host/gateway/copies/log-pass.ts",
    find: "    if (offset < log.start) this.#holes.add(run);\n",
    replace: "",
    test: CATCH_UP,
  },
  {
    name: "a box that catches up forwards",
    file: "host/gateway/features/forwarding/forwarding.ts",
    find: "?.isBehind === true) return;",
    replace: " === null) return;",
    test: CATCH_UP,
  },
  {
    name: "catching up has no budget",
    file: "host/gateway/copies/peer.ts",
    find: "      this.budget.spend(page.bytes);\n",
    replace: "",
    test: CATCH_UP,
  },
  {
    name: "behind a hole a run keeps the boots that it knew",
    file: "host/gateway/state/derived-state.ts",
    find: "      if (effects.isCopy) this.holes.resume(row, effects.run, body.json);\n",
    replace: "",
    test: CATCH_UP,
  },
  {
    name: "ONE_COPY keeps saying that nodes are copying after they have gone",
    file: "host/gateway/copies/copies.ts",
    find: "if (this.#heard().length === 0) monitor.raise",
    replace: "if (false) monitor.raise",
    test: "test/host/gateway/site/catch-up.test.ts",
  },
];
