// @module-tag hunt
// @needs arm-gcc qemu-arm qemu-riscv riscv-gcc
/** The random programs give what Node gives on RISC-V, on Arm and as exported C, in QEMU. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { PROCESSOR_NAMES } from "../../../boards/toolchain/back-end/processor-names.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { componentTarget, FLASH_AT, RAM_AT } from "../../support/boards/component-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { qemuProcessor } from "../../support/compiler/qemu-processor.ts";
import { byTier, drawVariants, IS_HUNT, seedOr } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { BUILT_IN_TOPICS, builtInsModule } from "../../support/typescript/random-built-ins.ts";
import { packageModule } from "../../support/typescript/random-packages.ts";
import {
  representationModule,
  SUBJECT_NAMES,
  type Subject,
} from "../../support/typescript/random-representations.ts";

const MARK = [0x7a11, 0x7a22, 0x7a33, 0x7a44];
const SEED = seedOr(71);
const SUBJECTS = byTier<readonly Subject[]>({ short: ["integers"], hunt: drawVariants(SUBJECT_NAMES, 2) });

/** These processors run without a system, so the app leaves its lines in its memory, behind a mark. */
function appText(names: readonly string[]): string {
  return `import * as cases from "./cases.ts";
import { lines } from "./show.ts";
const output = new Uint16Array(6144);
export function setup() {
  ${names.map((name) => `cases.${name}();`).join(" ")}
  const text = lines.join("\\n");
  output.set([${MARK}, text.length]);
  for (let at = 0; at < text.length; at++) output[${MARK.length + 1} + at] = text.charCodeAt(at);
}`;
}

test.each(SUBJECTS)(`the programs about %s from seed ${SEED}`, { timeout: 600_000 }, async (subject) => {
  using comparison = new Comparison(representationModule(subject, SEED, 2));
  await compareInQemu(comparison);
});

const FEATURES = ["packages" as const, ...BUILT_IN_TOPICS.filter((topic) => topic !== "console")];

test.runIf(IS_HUNT).each(drawVariants(FEATURES))(
  `the programs that use %s, from seed ${SEED}`,
  { timeout: 600_000 },
  async (topic) => {
    const { source, files } =
      topic === "packages" ? packageModule(SEED) : { source: builtInsModule(topic, SEED), files: {} };
    // Without a system, there is neither a console nor a clock.
    using comparison = new Comparison(
      source.replaceAll("console.log(", "json(").replace(/^.*Date\.now.*$/m, ""),
      { files },
    );
    await compareInQemu(comparison);
  },
);

async function compareInQemu(comparison: Comparison): Promise<void> {
  const expected = Object.values(await comparison.inNode())
    .flat()
    .join("\n");
  const path = join(comparison.folder, "app.ts");
  writeFileSync(path, appText(comparison.names));
  const forms = [await comparison.built(), await buildApp({ path, board: "pico", isSmallest: true })];
  for (const processor of PROCESSOR_NAMES) {
    using qemu = await qemuProcessor(processor);
    for (const { wasm, arenaBytes } of forms) {
      const { call, readArena } = qemu.load(wasm, arenaBytes);
      for (const name of ["start", "setup"]) expect(call(name, []), processor).toBeInstanceOf(Array);
      expect(outputIn(Buffer.from(readArena())), processor).toBe(expected);
    }
  }
  if (IS_HUNT) expect(await outputOfC(path), "exported C").toBe(expected);
}

/** A board with Wi-Fi runs its first app in this form. */
async function outputOfC(app: string): Promise<string> {
  const board = await componentTarget("rv32imc", { app });
  try {
    const rig = new StreamRig(board);
    await board.powerOn();
    await rig.open();
    return outputIn(board.readMemory(RAM_AT, FLASH_AT - RAM_AT));
  } finally {
    await board.close();
  }
}

function outputIn(memory: Buffer): string {
  const at = memory.indexOf(Buffer.from(Uint16Array.from(MARK).buffer)) + 2 * MARK.length;
  return memory.toString("utf16le", at + 2, at + 2 + 2 * memory.readUInt16LE(at)).toWellFormed();
}
