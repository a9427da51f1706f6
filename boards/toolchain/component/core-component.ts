/**
 * The reliability core as a C library: firmware/c-library/index.ts translated from WebAssembly, and the C
 * functions of that folder around it.
 */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { packageRoot } from "../../package-files.ts";
import { compile } from "../assemblyscript/compile.ts";
import { explain, formatExplained } from "../assemblyscript/explain.ts";
import { wasm2c } from "../to-c/tools.ts";
import { type ComponentFiles, defines, firmwareFile, inOneFolder, withFacts } from "./files.ts";
import { buildFiles, type Sdk } from "./sdks.ts";

const HEADER = "tardigrade-core.h";
const COPIED = [
  ...["breaker", "clocks", "limiters", "map", "queue", "raft", "ring", "seqlock", "stack"].map(
    (name) => `c-library/${name}.c`,
  ),
  "c-library/memory.h",
  ...[
    "ports/bare/common/crc32.c",
    "ports/bare/common/crc32.h",
    "wasm-runtime/numbers.h",
    "component/prelude.h",
  ],
  "component/double-sum.h",
];
const FLAGS = [
  ...["--runtime", "stub", "--noAssert", "--use", "abort=", "--optimizeLevel", "3", "--shrinkLevel", "2"],
  ...["--enable", "threads", "--sharedMemory", "--initialMemory", "1", "--maximumMemory", "1"],
];
const VECTOR_NODES = 8;
/** The arguments of raftBytes(), in their order. */
const RAFT = {
  RAFT_ENTRIES: 32,
  RAFT_PAYLOAD_BYTES: 1024,
  RAFT_READS: 1,
  RAFT_OUTBOX_BYTES: 2048,
  RAFT_MESSAGE_BYTES: 512,
};

export async function buildCoreComponent(sdk: Sdk): Promise<ComponentFiles> {
  const wasm = await compileCore();
  const { exports } = (await WebAssembly.instantiate(wasm)).instance;
  const words = (name: string, ...args: number[]) =>
    Math.ceil((exports[name] as (...args: number[]) => number)(...args) / 8);
  const sizes = defines({
    TARDI_BREAKER_WORDS: words("breakerBytes"),
    TARDI_RETRY_WORDS: words("retryBytes"),
    TARDI_BUCKET_WORDS: words("bucketBytes"),
    TARDI_GCRA_WORDS: words("gcraBytes"),
    TARDI_WINDOW_WORDS: words("windowBytes"),
    TARDI_HLC_WORDS: words("hlcBytes"),
    TARDI_LAMPORT_WORDS: words("lamportBytes"),
    TARDI_VECTOR_WORDS: words("vectorBytes", VECTOR_NODES),
    // The C functions put one word before the core's memory. These slots take one word, and four words.
    TARDI_RING_HEADER_WORDS: 1 + words("spscBytes", 1, 8) - 1,
    TARDI_QUEUE_HEADER_WORDS: 1 + words("mpmcBytes", 2, 8) - 4,
    // The two stacks' links, and the seqlock's two copies, grow in steps of 16 words.
    TARDI_STACK_HEADER_WORDS: 1 + 2 * words("stackBytes", 1) - 16,
    TARDI_SEQLOCK_HEADER_WORDS: 1 + words("seqlockBytes", 1) - 16,
    // The smallest map has four slots of two words.
    TARDI_MAP_HEADER_WORDS: words("mapBytes", 2, 2) - 8,
    TARDI_RAFT_WORDS: words("raftBytes", ...Object.values(RAFT)),
  });
  const settings = { ...RAFT, VECTOR_NODES, SDK_EMULATES_ATOMICS: ["esp-idf", "pico-sdk"].includes(sdk) };
  const internal = [
    ...COPIED.map((path) => [basename(path), firmwareFile(path)] as const),
    ["core.h", `#pragma once\n${defines(settings)}${await inC(wasm)}`] as const,
  ];
  const files = new Map([
    [
      `include/${HEADER}`,
      withFacts(firmwareFile(`c-library/${HEADER}`), "The sizes of the objects, in words of 8 bytes.", sizes),
    ],
    // An app's component has a crc32_update() too, and one program may link both.
    ...internal.map(([name, text]) =>
      inOneFolder(name, text.replaceAll("crc32_update", "tg_core_crc32"), {
        header: HEADER,
        prefix: "tardi-core-",
      }),
    ),
  ]);
  const { version } = JSON.parse(await readFile(join(packageRoot(), "package.json"), "utf8"));
  return new Map([...files, ...buildFiles(sdk, { name: "tardigrade_core", version, files })]);
}

async function compileCore(): Promise<Uint8Array<ArrayBuffer>> {
  const root = packageRoot();
  const { wasm, diagnostics } = await compile({
    entry: join(root, "firmware/c-library/index.ts"),
    root,
    virtual: new Map([[join(root, "assembly/lockfree/event.ts"), firmwareFile("c-library/no-waiters.ts")]]),
    flags: FLAGS,
  });
  const error = diagnostics.find(({ isError }) => isError);
  if (error) throw new TardigradeError("BUILD_FAILED", formatExplained(explain(error)));
  return wasm;
}

/** Returns the module's functions as inline ones, so that each source keeps only those that it calls. */
async function inC(wasm: Uint8Array<ArrayBuffer>): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "tardigrade-core-"));
  try {
    await writeFile(join(folder, "core.wasm"), wasm);
    await wasm2c("core.wasm", "core", folder, ["--enable-threads"]);
    const read = (name: string) => readFile(join(folder, name), "utf8");
    return overOwnMemory(await read("core.c"), await read("core.h"));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function overOwnMemory(c: string, header: string): string {
  // Constants would be looked for in the caller's object, and a start function would never run.
  const unexpected = /data_segment_\w+|w2c_T0|instance->w2c_g\d+ = (?!0(?:u|ull);|var_)/.exec(c);
  if (unexpected)
    throw new TardigradeError(
      "BUILD_FAILED",
      `The core for C must have no data of its own: ${unexpected[0]}`,
    );
  const functions = [...c.matchAll(/^(?:static )?(\w+ w2c_core_\w+\([^;{]*\)) \{\n[\s\S]*?^\}\n/gm)];
  return [
    "#include <stdint.h>\n\ntypedef struct {\n  uint8_t* memory;",
    ...[...header.matchAll(/^ {2}u(32|64) (w2c_g\d+);$/gm)].map(
      ([, bits, name]) => `  uint${bits}_t ${name};`,
    ),
    '} w2c_core;\n#include "memory.h"\n',
    ...functions.map(([, signature]) => `static inline ${signature};`),
    ...functions.map(([text]) => `static inline ${text.replace(/^static /, "")}`),
  ]
    .join("\n")
    .replaceAll("w2c_core_", "core_")
    .replace(/_shared_default32\(&instance->w2c_memory, \(u64\)/g, "(")
    .replaceAll("&instance->w2c_memory, ", "");
}
