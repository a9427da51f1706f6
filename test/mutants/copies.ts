/** Rules of a site whose gateways copy each other's logs, each left out: rows of table.ts. */
const SEARCH = "test/host/gateway/copies-search.test.ts";
const COPIES = "test/host/gateway/copies.test.ts";

export const COPY_MUTANTS = [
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
    find: "  if (!storeNumbers(row.numbers, boot, [from, seq])) return false;\n",
    replace: "  storeNumbers(row.numbers, boot, [from, seq]);\n",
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
    file: "host/gateway/state/projection.ts",
    find: '    if (body.type === "forward")\n',
    replace: '    if (body.type === "forward" && effects.isCopy) return;\n    if (body.type === "forward")\n',
    test: SEARCH,
  },
];
