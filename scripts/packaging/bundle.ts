/** Programs of host/ as JavaScript that Node runs as it is; dependencies stay packages. */
import { createHash } from "node:crypto";
import {
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join, relative, resolve } from "node:path";
import { type BuildOptions, build, type Metafile, type Plugin } from "esbuild";
import { TOOLCHAIN_DIGEST } from "../../boards/toolchain/cache/own-digest.ts";
import { PROGRAMS, WASM_MODULES } from "../entry-points.ts";
import { ROOT } from "../run-steps.ts";
import { embedCore } from "./embed-core.ts";

const { dependencies, optionalDependencies, peerDependencies } = JSON.parse(
  readFileSync(join(ROOT, "package.json"), "utf8"),
);

const fixedDigest: Plugin = {
  name: "fixed-digest",
  setup: ({ onLoad }) => {
    const contents = `export const TOOLCHAIN_DIGEST = ${JSON.stringify(TOOLCHAIN_DIGEST)};`;
    onLoad({ filter: /[\\/]cache[\\/]own-digest\.ts$/ }, () => ({ contents }));
  },
};

/** An `import` of TypeScript would scan its 9 MB twice more, for their format and for their exports. */
const requiredTypeScript: Plugin = {
  name: "required-typescript",
  setup: ({ onResolve, onLoad }) => {
    const namespace = "required";
    const contents = `import { createRequire } from "node:module";
      export default createRequire(import.meta.url)("typescript");`;
    onResolve({ filter: /^typescript$/ }, ({ path, kind }) =>
      kind === "import-statement" ? { path, namespace } : undefined,
    );
    onLoad({ filter: /^/, namespace }, () => ({ contents }));
  },
};

/** No test run takes as long. */
const OLD_MS = 3_600_000;

/**
 * TypeBox is the one package that is bundled: of its 3 MB of modules we use a tenth, and loading them all
 * costs a gateway 12 MB.
 */
export async function bundle(
  entryPoints: Readonly<Record<string, string>>,
  folder: string,
  overrides: Pick<
    BuildOptions,
    "external" | "banner" | "minifyWhitespace" | "minifySyntax" | "lineLimit" | "sourcemap"
  > = {},
): Promise<Metafile> {
  const { metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: { ...entryPoints },
    outdir: folder,
    bundle: true,
    // Commands are loaded when called, and parts they share are not bundled twice.
    splitting: true,
    chunkNames: "chunks/[name]-[hash]",
    format: "esm",
    platform: "node",
    target: "node26",
    external: Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies }),
    metafile: true,
    plugins: [embedCore(), fixedDigest, requiredTypeScript],
    ...overrides,
  });
  // For each import between chunks, Node.js parses the exports of the nearest package.json. With ours, that
  // was a fifth of a gateway's start.
  const chunks = resolve(ROOT, folder, "chunks");
  if (existsSync(chunks)) writeFileSync(join(chunks, "package.json"), '{ "type": "module" }\n');
  return metafile;
}

/**
 * The programs in a folder beside `ui`, the built page: what tests start hundreds of times, at two thirds of
 * the processor time that the sources take. Nothing is done while the sources have the hash of the last
 * build.
 */
export async function buildPrograms(folder: string): Promise<void> {
  const stamp = join(folder, ".hash");
  const hash = sourcesHash();
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === hash) return;
  mkdirSync(folder, { recursive: true });
  // The maps lead scripts/coverage.ts back to the sources. Node does not read external maps.
  const { outputs } = await bundle(PROGRAMS, folder, { sourcemap: "external" });
  const page = join(folder, "ui");
  if (!existsSync(page)) symlinkSync("../ui", page, "junction");
  writeFileSync(stamp, hash);
  // Programs of a test run that began before load their chunks, whose names have their hash, as they go.
  for (const path of globSync(join(folder, "chunks/*.{js,map}")))
    if (
      !(relative(ROOT, path).replaceAll("\\", "/") in outputs) &&
      Date.now() - statSync(path).mtimeMs > OLD_MS
    )
      rmSync(path);
}

function sourcesHash(): string {
  const hash = createHash("sha256").update(TOOLCHAIN_DIGEST);
  const sources = globSync("{boards,host,protocols}/**/*.ts", { cwd: ROOT }).sort();
  const built = [
    ...Object.keys(WASM_MODULES).map((name) => `build/${name}.wasm`),
    "scripts/entry-points.ts",
    "scripts/packaging/bundle.ts",
    "package-lock.json",
  ];
  for (const path of [...sources, ...built])
    hash
      .update(path)
      .update("\0")
      .update(readFileSync(join(ROOT, path)))
      .update("\0");
  return hash.digest("hex");
}
