// @module-tag hunt
// @module-tag own-process
/**
 * The checking build stops an app at a wrong conclusion of the front end, and at nothing else. The hunt
 * also runs the files with the tag `checked` in it.
 */
import { afterEach, expect, test, vi } from "vitest";
import { type Inferred, NULL, without } from "../../../boards/toolchain/front-end/infer/inferred.ts";
import { World } from "../../../boards/toolchain/front-end/infer/world.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { seedsByTier } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { collectingDraft } from "../../support/typescript/drafts.ts";
import { flowModule } from "../../support/typescript/random-flow.ts";

const write = appWriter();
const LONG = { timeout: 600_000 };
const PROGRAMS = 10;

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

/** A variable gets the first value and then the second. The fault makes inference forget the second. */
const FAULTS: readonly [string, string, string, (type: Inferred, world: World) => Inferred][] = [
  ["inferred a wrong kind", '"text"', "null", (type) => without(type, NULL)],
  ["inferred a wrong range", "70", "77", (type) => (type.high === 77 ? { ...type, high: 76 } : type)],
  [
    "inferred a wrong shape",
    "new Int8Array(9)",
    "new Int16Array(9)",
    (type, { shapes }) => without(type, 0, shapes.typedArrays.get("Int16Array")?.bit),
  ],
  [
    "left out a bounds check that is needed",
    "new Int8Array(9)",
    "new Int8Array(8)",
    (type) => (type.shortest === 8 ? { ...type, shortest: 9 } : type),
  ],
];

test.each(FAULTS)(
  "an app stops at its line if the compiler has %s",
  LONG,
  async (message, first, second, distort) => {
    vi.stubEnv("TARDIGRADE_CHECK_INFERENCE", "low");
    const writeSlot = World.prototype.write;
    vi.spyOn(World.prototype, "write").mockImplementation(function (this: World, slot, type) {
      writeSlot.call(this, slot, distort(type, this));
    });
    const path = write(
      [
        'import { after } from "tardigrade/firmware";',
        `let value: any = ${first};`,
        "export function setup() {",
        `  after(2000, () => { value = ${second}; });`,
        "  after(3000, () => { if (value instanceof Int8Array) value[8] = 1; });",
        "}",
      ],
      { language: "typescript" },
    );
    const { clock } = await (await collectingDraft(path)).start();
    await expect(clock.advance("4s")).rejects.toThrow(`app.ts:5, the compiler has ${message}`);
  },
);

test.each(seedsByTier({ short: 1, hunt: 20 }))(
  "random programs pass their assertions, with seed %i",
  LONG,
  async (seed) => {
    const isHigh = seed % 2 === 1;
    vi.stubEnv("TARDIGRADE_CHECK_INFERENCE", isHigh ? "high" : "low");
    const source = flowModule("locals", 1001 + PROGRAMS * (seed - 1), PROGRAMS);
    using comparison = new Comparison(source, { isDraft: true, collectsAlways: true });
    expect((await comparison.built()).arenaBytes > 2 ** 17).toBe(isHigh);
    expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
  },
);
