/**
 * Builds the web page from host/ui into `build/ui` (or a folder named): scripts and style with their hash
 * in their names, so that a browser may keep them for ever, and the document that names them, relative to
 * itself: a proxy may serve it below a path. Nothing is done while a hash of the sources is the one of the
 * last build.
 */
import { createHash } from "node:crypto";
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type BuildOptions, build } from "esbuild";
import { DASHBOARD, DEV_PAGE, FLEET_DASHBOARD } from "./entry-points.ts";

const ROOT = join(import.meta.dirname, "..");
const SOURCE = "host/ui";

/**
 * Returns the files that went into it, or none if there was nothing to do. `isCounted` is for
 * scripts/coverage.ts, which needs source maps, and statements that are not merged.
 */
export async function buildUi(folder: string, { isCounted = false } = {}): Promise<readonly string[]> {
  const stamp = join(folder, ".hash");
  const hash = `${sourcesHash()} ${isCounted}`;
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === hash) return [];
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const options = {
    absWorkingDir: ROOT,
    entryPoints: [
      DASHBOARD,
      DEV_PAGE,
      `${SOURCE}/stream-worker.ts`,
      `${SOURCE}/style.css`,
      `${SOURCE}/chart.css`,
    ],
    outdir: folder,
    entryNames: "[name]-[hash]",
    chunkNames: "[name]-[hash]",
    bundle: true,
    splitting: true,
    minifyWhitespace: true,
    minifyIdentifiers: true,
    minifySyntax: !isCounted,
    sourcemap: isCounted && "external",
    format: "esm",
    target: "es2022",
    jsx: "automatic",
    jsxImportSource: "preact",
    metafile: true,
    logLevel: "warning",
  } satisfies BuildOptions;
  const { metafile } = await build(options);
  // It has a folder of its own, so that a gateway neither loads it nor gets its scripts in more pieces.
  const fleet = await build({ ...options, outdir: join(folder, "fleet"), entryPoints: [FLEET_DASHBOARD] });
  const named = (start: string, end: string): string => {
    const found = Object.keys({ ...metafile.outputs, ...fleet.metafile.outputs }).map((path) =>
      basename(path),
    );
    return found.find((name) => name.startsWith(`${start}-`) && name.endsWith(end)) ?? "";
  };
  const html = readFileSync(join(ROOT, SOURCE, "document.html"), "utf8")
    .replace("STYLE", `ui/${named("style", ".css")}`)
    .replace("CHART", `ui/${named("chart", ".css")}`)
    .replace("STREAM", `ui/${named("stream-worker", ".js")}`);
  writeFileSync(join(folder, "index.html"), html.replace("SCRIPT", `ui/${named("main", ".js")}`));
  writeFileSync(join(folder, "dev.html"), html.replace("SCRIPT", `ui/${named("board-page", ".js")}`));
  writeFileSync(join(folder, "fleet/index.html"), html.replace("SCRIPT", `ui/${named("fleet-page", ".js")}`));
  writeFileSync(stamp, hash);
  return Object.keys(metafile.inputs);
}

function sourcesHash(): string {
  const hash = createHash("sha256");
  const sources = globSync(`${SOURCE}/**/*`, { cwd: ROOT, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  for (const path of [...sources, join(ROOT, "scripts/build-ui.ts"), join(ROOT, "package-lock.json")]) {
    hash.update(path.slice(ROOT.length)).update("\0").update(readFileSync(path)).update("\0");
  }
  return hash.digest("hex");
}

if (import.meta.main) await buildUi(join(ROOT, "build/ui"));
