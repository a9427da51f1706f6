/**
 * Native code on the emulated Cortex-M0+: cycles of the core's algorithms as apps have them, beside the same
 * written by hand in C and in TypeScript; and how many emulated Picos one thread carries in real time. Cycles
 * are exact and the same each time: one round is enough. The other processors are compared in QEMU.
 */

import { join } from "node:path";
import type { NativeDefinition } from "../../boards/definitions/definition.ts";
import { PROCESSOR_NAMES } from "../../boards/toolchain/back-end/processor-names.ts";
import { type BuiltApp, buildApp } from "../../boards/toolchain/build.ts";
import { buildNative } from "../../boards/toolchain/image/image.ts";
import type { NativeImage } from "../../boards/toolchain/slot/slot.ts";
import { buildAppWithGcc, buildPeer } from "../../test/support/boards/gcc-apps.ts";
import { ROOT } from "../support/child.ts";
import { hex, type SuiteOptions, sameChecksum, scaled, short } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { compilerRows } from "./compiler-rows.ts";
import { EmulatedPico, gccVersion, pico } from "./emulated-pico.ts";
import { longRunningRows } from "./long-running-rows.ts";
import { processorRows } from "./processor-rows.ts";
import { CYCLES_RATIO_MAX, typescriptRows } from "./typescript-rows.ts";

const GREENHOUSE = "test/fixtures/apps/sdk-examples/greenhouse/app.ts";

/** Rounds whose difference is measured: what is around them (link, command, answer) cancels out. */
const KERNELS = [
  { name: "crc", claim: "CRC-32 of 1 KiB", rounds: 64, goal: 0.4 },
  { name: "bucket", claim: "token bucket, one take", rounds: 4000, goal: 0.4 },
  { name: "ewma", claim: "EWMA with z-score, one reading", rounds: 4000, goal: 0.4 },
] as const;

export async function nativeSuite(options: SuiteOptions): Promise<BenchRow[]> {
  const board = pico();
  const gcc = await gccVersion();
  const app = await buildApp({ path: join(ROOT, "bench/apps/native/app.ts"), board: "pico" });
  const built = await buildNative(board, app);
  const byGcc = await buildAppWithGcc(board, app);
  const inTypeScript = await buildApp({
    path: join(ROOT, "bench/apps/native-typescript/app.ts"),
    board: "pico",
  });
  const sides: { readonly name: string; readonly image: NativeImage }[] = [
    { name: "ours", image: built.app },
    { name: "gcc", image: byGcc },
    { name: "TypeScript", image: (await buildNative(board, inTypeScript)).app },
  ];
  for (const level of ["-O2", "-Os"])
    sides.push({ name: `C ${level}`, image: await peerImage(board, app, level) });
  const rows: BenchRow[] = [];
  const results = new Map<string, readonly Measured[]>();
  for (const { name, image } of sides) {
    options.say(`kernels, ${name}`);
    results.set(name, await kernels(board, built.base, image, options.scale));
  }
  for (const [index, { name, claim, goal }] of KERNELS.entries()) {
    const ours = results.get("ours")?.[index] as Measured;
    for (const level of ["-O2", "-Os"]) {
      const peer = results.get(`C ${level}`)?.[index] as Measured;
      rows.push(
        benchRow({
          claim: `${claim}, checked AssemblyScript / C ${level}`,
          unit: "cycles",
          better: "less",
          ours: ours.cycles,
          peer: { name: `gcc ${level}`, version: gcc, value: peer.cycles },
          ...(level === "-O2" ? { goal } : {}),
          checksum: sameChecksum({ ours: ours.checksum, [level]: peer.checksum }),
          cells: { line: claim, ours: "AssemblyScript", peer: `C ${level}` },
          note: `difference of two runs, ${short(ours.rounds)} rounds apart, on the emulated M0+; ours with every access checked and the base's arithmetic, C with the compiler's own`,
        }),
      );
    }
    const typescript = results.get("TypeScript")?.[index] as Measured;
    rows.push(
      benchRow({
        claim: `${claim}, TypeScript / the core's AssemblyScript`,
        unit: "cycles",
        better: "less",
        ours: typescript.cycles,
        peer: { name: "checked AssemblyScript", version: "-", value: ours.cycles },
        // Only the CRC computes with 32-bit integers.
        ...(name === "crc" ? { goal: 1 / CYCLES_RATIO_MAX } : {}),
        checksum: sameChecksum({ typescript: typescript.checksum, assemblyscript: ours.checksum }),
        cells: { line: claim, ours: "TypeScript", peer: "AssemblyScript" },
        note: "",
      }),
    );
  }
  const compared = KERNELS.map(({ claim }, index) => ({
    claim,
    ours: results.get("ours")?.[index] as Measured,
    gcc: results.get("gcc")?.[index] as Measured,
  }));
  rows.push(
    ...compilerRows(
      compared,
      [{ claim: "the app's image", ours: built.app.flashBytes, gcc: byGcc.flashBytes }],
      { version: gcc },
    ),
  );
  const greenhouse = await buildApp({ path: join(ROOT, GREENHOUSE), board: "pico" });
  const counted = KERNELS.map(({ claim, rounds }) => ({ claim, rounds: scaled(rounds, options.scale, 8) }));
  for (const processor of PROCESSOR_NAMES) {
    options.say(`kernels, ${processor}`);
    rows.push(...(await processorRows(processor, [app, greenhouse], counted)));
  }
  rows.push(...(await typescriptRows(board, options)));
  rows.push(...(await longRunningRows(board, options)));
  options.say("Picos in real time");
  rows.push(await realTime(board, greenhouse, options));
  return rows;
}

function peerImage(board: NativeDefinition, app: BuiltApp, level: string): Promise<NativeImage> {
  return buildPeer(board, {
    source: join(ROOT, "bench/apps/native/peer.c"),
    arenaBytes: 128,
    capabilities: app.capabilities,
    flags: [level],
  });
}

interface Measured {
  readonly rounds: number;
  readonly cycles: number;
  readonly checksum: number;
}

async function kernels(
  board: NativeDefinition,
  base: NativeImage,
  app: NativeImage,
  scale: number,
): Promise<readonly Measured[]> {
  const peer = new EmulatedPico(board, base, app);
  const measured: Measured[] = [];
  for (const { name, rounds } of KERNELS) {
    const count = scaled(rounds, scale, 8);
    const once = peer.command(name, { n: count });
    const twice = peer.command(name, { n: count * 2 });
    measured.push({
      rounds: count,
      cycles: (twice.cycles - once.cycles) / count,
      checksum: (twice.result + once.result) >>> 0,
    });
  }
  return measured;
}

/** Virtual seconds of greenhouse boards, interleaved in one thread, for each second of its processor time. */
async function realTime(board: NativeDefinition, app: BuiltApp, options: SuiteOptions): Promise<BenchRow> {
  const built = await buildNative(board, app);
  const boards = Array.from({ length: 5 }, () => new EmulatedPico(board, built.base, built.app));
  const seconds = scaled(120, options.scale, 4);
  const cpuBefore = process.cpuUsage();
  for (let second = 0; second < seconds; second += 1) for (const peer of boards) peer.run(1000);
  const { user, system } = process.cpuUsage(cpuBefore);
  const cpuS = (user + system) / 1e6;
  const messages = boards.reduce((sum, peer) => sum + peer.messages, 0);
  return benchRow({
    claim: "emulated Picos in real time on one core",
    unit: "boards",
    better: "more",
    ours: (boards.length * seconds) / cpuS,
    peer: { name: "one board a core", version: "-", value: 1 },
    goal: 5,
    checksum: hex(messages),
    note: `${boards.length} boards with greenhouse and a gateway that acknowledges, ${seconds} s each, interleaved; ${Math.round((cpuS / boards.length / seconds) * 1e6)} us of processor time a board and second`,
  });
}
