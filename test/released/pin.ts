/**
 * Records the public surface of the working tree as that of a release. Run it on the release's commit, and
 * then format the result with `npm run check`'s formatter.
 *
 *   node --conditions=tardigrade-source test/released/pin.ts VERSION
 *
 * It replaces the JSON files in surface/, and adds the boards' images and a fleet database to the fixtures.
 * It needs `npm run build` and PostgreSQL.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import ts from "typescript";
import { ROOT } from "../support/processes.ts";
import { pinBoards } from "./board-images.ts";
import { pinFleet } from "./fleet-database.ts";
import { currentSurface } from "./surface/names.ts";
import { watchTopics } from "./surface/topics.ts";

type Names = Record<string, readonly string[]>;
type Target = string | { readonly types: string; readonly default?: string };

const [version] = process.argv.slice(2);
if (version === undefined) throw new Error("Name the version: node test/released/pin.ts 0.7.0");

function write(name: string, value: object): void {
  writeFileSync(join(import.meta.dirname, "surface", `${name}.json`), `${JSON.stringify(value, null, 2)}\n`);
}

/** Lists the package's entry points with their files. A pattern stands for every file that it matches. */
function entryPoints(): readonly { entry: string; types: string; code?: string | undefined }[] {
  const { exports } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  return Object.entries(exports as Record<string, Target>).flatMap(([key, target]) => {
    if (typeof target === "string") return [];
    const entry = key.slice("./".length);
    if (!entry.endsWith("*")) return [{ entry, types: target.types, code: target.default }];
    const folder = target.types.slice(0, target.types.indexOf("*"));
    return readdirSync(join(ROOT, folder))
      .filter((file) => file.endsWith(".ts"))
      .map((file) => ({ entry: entry.replace("*", file.slice(0, -".ts".length)), types: folder + file }));
  });
}

const entries = entryPoints();
const program = ts.createProgram(
  entries.map(({ types }) => join(ROOT, types)),
  { module: ts.ModuleKind.ESNext, moduleResolution: ts.ModuleResolutionKind.Bundler },
);
const checker = program.getTypeChecker();
const declared: Names = {};
const values: Names = {};
for (const { entry, types, code } of entries) {
  const module = checker.getSymbolAtLocation(program.getSourceFile(join(ROOT, types)) as ts.SourceFile);
  // A file that only declares globals is no module.
  const names = module ? checker.getExportsOfModule(module).map(({ name }) => name) : [];
  if (names.length > 0) declared[entry] = names.sort();
  // The bundler also exports minified names for its own chunks.
  if (code !== undefined)
    values[entry] = Object.keys(await import(join(ROOT, code))).filter((name) => names.includes(name));
}
write("types", declared);
write("values", values);
write("names", await currentSurface());
{
  await using watch = await watchTopics();
  await sleep(5000);
  write("topics", Object.fromEntries(Object.entries(watch.topics).sort()));
}
await pinFleet(version);
await pinBoards(version);
