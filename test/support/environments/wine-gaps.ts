/**
 * Wine 8 lacks some things that Windows has. These functions make up for them in the test's own Wine prefix,
 * and leave Tardigrade's code as it is. What they replace is not tested.
 */

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { open } from "lmdb";
import { outputOf } from "./cache.ts";

const DATABASE_BYTES = 128 * 2 ** 20;

/** Wine refuses the socket option TCP_KEEPALIVE, and libuv then fails to connect. Returns NODE_OPTIONS. */
export function disableKeepAlive(drive: string): string {
  const code = `const quiet = process.noDeprecation;
process.noDeprecation = true;
process.binding("tcp_wrap").TCP.prototype.setKeepAlive = () => 0;
process.noDeprecation = quiet;`;
  writeFileSync(join(drive, "no-keep-alive.cjs"), code);
  return "--require C:/no-keep-alive.cjs";
}

/** Programs in Go and Rust, such as esbuild, need ProcessPrng. This library forwards it to RtlGenRandom. */
export async function addRandomLibrary(drive: string): Promise<void> {
  writeFileSync(
    join(drive, "random.def"),
    "LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n",
  );
  await outputOf("x86_64-w64-mingw32-as", ["-o", "empty.o", "/dev/null"], drive);
  const library = "windows/system32/bcryptprimitives.dll";
  await outputOf(
    "x86_64-w64-mingw32-ld",
    ["--shared", "--entry=0", "-o", library, "empty.o", "random.def"],
    drive,
  );
}

/**
 * Wine cannot grow a mapped file (https://github.com/ValveSoftware/wine/issues/339). The project's copy of
 * lmdb therefore gets a file that is large from the start, and maps it in pieces.
 */
export async function preallocateLmdb(project: string): Promise<void> {
  const folder = join(project, "node_modules/lmdb");
  await open({ path: join(folder, "empty") }).close();
  const added = `{
  const files = process.getBuiltinModule("node:fs"), file = path + "/data.mdb";
  if (!options.readOnly) {
    files.mkdirSync(path, { recursive: true });
    if (!files.existsSync(file)) files.copyFileSync(new URL("empty/data.mdb", import.meta.url), file);
    if (files.statSync(file).size < ${DATABASE_BYTES}) files.truncateSync(file, ${DATABASE_BYTES});
    options = { ...options, remapChunks: true, mapSize: ${DATABASE_BYTES} };
  }
}`;
  const [path, place] = [join(folder, "open.js"), "options = options || {};"];
  const source = readFileSync(path, "utf8");
  assert.ok(source.includes(place), `${path} has changed.`);
  writeFileSync(path, source.replace(place, place + added));
}

/**
 * Returns a node.exe that does not find VirtualAlloc2. Wine's cannot reserve placeholders, so V8 would fail at
 * its start. Without that function, V8 manages its address space by itself.
 */
export function withoutPlaceholders(path: string): Buffer {
  const program = readFileSync(path);
  const at = program.indexOf("VirtualAlloc2\0");
  assert.ok(at >= 0, `${path} has changed.`);
  program.write("VirtualAllocX", at);
  return program;
}
