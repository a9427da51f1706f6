/**
 * npm runs this after each install in a clone, which needs no dist/. It also runs this when another project
 * installs the package from Git or links to its folder, and then a missing dist/ is built. A project from
 * `tardi init` links to the installed package, so this file is published, and may import only Node's modules.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, isAbsolute, join, relative } from "node:path";
import { fileURLToPath } from "node:url";

const root = join(dirname(fileURLToPath(import.meta.url)), "..");
const given = process.env.INIT_CWD || root;
// npm sets it for the install that precedes its own packing.
const isPreparing = Object.keys(process.env).some((name) => name.startsWith("_PACOTE_NO_PREPARE_"));
// On Windows, the way to another drive is an absolute path.
const way = relative(root, given);
// `npm run tardi -- init lamp` creates a project inside the clone.
const project = process.env.npm_config_local_prefix || root;
const isForOthers = way.startsWith("..") || isAbsolute(way) || relative(root, project) !== "";
const isBuilt = existsSync(join(root, "dist/cli.js"));
if (!isBuilt && process.env.npm_config_global === "true" && !existsSync(join(root, "node_modules/esbuild"))) {
  // npm passes --global on to the install in its clone. That install fetches no build tools, and replaces
  // the package's folder with a link to the clone, which npm then deletes.
  console.error(
    "tardigrade: npm cannot build a package while it installs it globally. Run `npm pack` in the clone, or " +
      "`npm pack GIT-URL`, and then `npm install --global ./tardigrade-*.tgz`.",
  );
  process.exitCode = 1;
} else if (!isPreparing && isForOthers && !isBuilt) {
  const { status } = spawnSync("node", [join(root, "scripts/build.ts")], {
    cwd: root,
    stdio: ["ignore", 2, 2],
  });
  process.exitCode = status === null ? 1 : status;
}
