/** Runs relocatable code on one of QEMU's processors, through test/fixtures/compiler/runner.c. */
import { execFileSync, spawn } from "node:child_process";
import {
  closeSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Processor } from "../../../boards/toolchain/back-end/processor-names.ts";
import { PROCESSORS } from "../../../boards/toolchain/back-end/processors.ts";
import { compileRelocatable } from "../../../boards/toolchain/back-end/relocatable/compile.ts";
import { INSTANTIATE } from "../../../boards/toolchain/back-end/units.ts";
import { buildOwn } from "../../../boards/toolchain/build.ts";
import { firmwareFile } from "../../../boards/toolchain/component/files.ts";
import { importTable } from "../../../boards/toolchain/component/import-table.ts";
import { abiEntries } from "../../../boards/toolchain/slot/module.ts";
import { TRAP_KINDS, type TrapKind } from "../../../protocols/table.ts";
import { bareImage, FIXTURES, MACHINES } from "../component/programs.ts";
import type { Loaded } from "./loaded.ts";

const [LOAD, CALL, READ_ARENA, WRITE_ARENA, CALL_INSTANTIATE] = [0, 1, 2, 3, 4];
/** The module may ask so often for more time. With 0, the host is one of 0.7.0, which it cannot ask. */
export type LoadTimed = (wasm: Uint8Array<ArrayBuffer>, arenaBytes: number, grants?: number) => Loaded;
const REQUEST_WORDS = 34;
const runtime = (await buildOwn("runtime")).wasm;
const imports = abiEntries().map(({ name }) => name);

export const compileFor = (processor: Processor, wasm: Uint8Array<ArrayBuffer>, arenaBytes: number) =>
  compileRelocatable(PROCESSORS[processor].backEnd, {
    wasm,
    runtime,
    arenaBytes,
    imports,
    names: [],
    checksTime: true,
    bytesMax: Number.POSITIVE_INFINITY,
    locate: () => [],
  });

function runnerImage(processor: Processor): Promise<Uint8Array> {
  const kept = processor.startsWith("rv32")
    ? ["s1", "s7", "s8", "s9", "s10", "s11"]
    : ["r7", "r8", "r9", "r10", "r11"];
  const files = new Map([
    ["runner.c", readFileSync(join(FIXTURES, "../compiler/runner.c"), "utf8")],
    ["double-sum.h", firmwareFile("component/double-sum.h")],
    ["imports.h", importTable(() => "weigh")],
    ...["relocatable.h", "arithmetic.h"].map(
      (name) => [name, firmwareFile(`component/image/${name}`)] as const,
    ),
  ]);
  return bareImage(
    processor,
    files,
    kept.map((register) => `-ffixed-${register}`),
  );
}

/** Calls block the thread, so code that never returns is ended by a limit on QEMU's CPU time. */
export async function qemuProcessor(
  processor: Processor,
  cpuSeconds = 120,
): Promise<{ load: LoadTimed } & Disposable> {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-runner-"));
  writeFileSync(join(folder, "flash.bin"), await runnerImage(processor));
  truncateSync(join(folder, "flash.bin"), 16 * 1024 * 1024);
  execFileSync("mkfifo", ["in", "out"], { cwd: folder });
  const command = [...MACHINES[processor].command, "-nodefaults", "-display", "none", "-semihosting"];
  const child = spawn("sh", ["-c", `ulimit -t ${cpuSeconds}; exec "$@" 3<in 4>out 2>log`, "sh", ...command], {
    cwd: folder,
    stdio: "ignore",
  });
  const [input, output] = [openSync(join(folder, "in"), "w"), openSync(join(folder, "out"), "r")];
  const send = (words: readonly number[], bytes: Uint8Array = new Uint8Array(0)) => {
    const request = new Uint32Array(REQUEST_WORDS).fill(0xdead_beef);
    request.set(words);
    writeFileSync(input, Buffer.concat([new Uint8Array(request.buffer), bytes]));
  };
  const receive = (length: number) => {
    const bytes = new Uint8Array(length);
    for (let at = 0; at < length;) {
      const count = readSync(output, bytes.subarray(at));
      if (count === 0) throw new Error(`QEMU has ended. ${readFileSync(join(folder, "log"))}`);
      at += count;
    }
    return bytes;
  };
  const load: LoadTimed = (wasm, arenaBytes, grants = 2 ** 32 - 1) => {
    const { bytes, constantBytes, ramBytes, exports } = compileFor(processor, wasm, arenaBytes);
    send([LOAD, constantBytes, bytes.length - constantBytes, ramBytes, arenaBytes], bytes);
    const call: Loaded["call"] = (name, words) => {
      send([name === INSTANTIATE ? CALL_INSTANTIATE : CALL, exports.get(name) as number, ...words]);
      const [trap = 0, hasStrayed, low = 0, high = 0] = new Uint32Array(receive(16).buffer);
      if (hasStrayed) throw new Error(`${name} has written outside its RAM.`);
      return trap === 0 ? [low, high] : (TRAP_KINDS[trap] as TrapKind);
    };
    call(INSTANTIATE, [grants]);
    const readArena = () => {
      send([READ_ARENA]);
      return receive(arenaBytes);
    };
    return { call, readArena, writeArena: (memory) => send([WRITE_ARENA], memory) };
  };
  return {
    load,
    [Symbol.dispose]: () => {
      child.kill("SIGKILL");
      for (const pipe of [input, output]) closeSync(pipe);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
