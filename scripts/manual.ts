/** Builds the manual into a static site in build/manual. Only this script installs VitePress. */
import { spawnSync } from "node:child_process";
import { copyFile, mkdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { collectFiles, navigation } from "./manual/pages.ts";

const ROOT = dirname(import.meta.dirname);
const WORK = join(ROOT, "build/manual-source");
const PAGES = join(WORK, "pages");
const SITE = join(ROOT, "build/manual");

function runNode(...args: string[]): void {
  const { status } = spawnSync(process.execPath, args, { cwd: WORK, stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 1);
}

const { base } = parseArgs({ options: { base: { type: "string", default: "/" } } }).values;
const npm = process.env.npm_execpath;
if (npm === undefined) throw new Error("Start this script with `npm run manual`.");

const files = collectFiles(ROOT);
files.set(".vitepress/sidebar.json", JSON.stringify(navigation(files)));
for (const folder of [PAGES, SITE]) await rm(folder, { recursive: true, force: true });
for (const [path, content] of files) {
  await mkdir(dirname(join(PAGES, path)), { recursive: true });
  await writeFile(join(PAGES, path), content);
}
await copyFile(join(ROOT, "scripts/manual/config.mjs"), join(PAGES, ".vitepress/config.mjs"));
for (const file of ["package.json", "package-lock.json"])
  await copyFile(join(ROOT, "scripts/manual", file), join(WORK, file));
// Otherwise the generator finds the project's tsconfig.json, whose target it does not know.
await writeFile(join(WORK, "tsconfig.json"), "{}");
runNode(npm, "ci", "--prefix", WORK, "--ignore-scripts", "--prefer-offline");
runNode("node_modules/vitepress/bin/vitepress.js", "build", PAGES, "--outDir", SITE, "--base", base);
console.log("The site is in build/manual. Any web server can serve that folder.");
