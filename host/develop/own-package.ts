/** Makes the running package available to a new project. A registry's package of its name may be another. */
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { createSync } from "tar";
import { packageRoot } from "../../boards/package-files.ts";
import { isInNpxCache } from "../terminal/next-step.ts";

/** Returns whether the folder, or one above it, has installed the package. */
export function isInstalledFor(folder: string): boolean {
  for (let above = resolve(folder); ; above = dirname(above)) {
    if (existsSync(join(above, "node_modules/tardigrade/package.json"))) return true;
    if (above === dirname(above)) return false;
  }
}

/** Writes the package as a tarball into a project that cannot link to it, and returns the file's name. */
export function packUnlessLinkable(project: string, root = packageRoot()): string | undefined {
  const command = statSync(join(root, "dist/cli.js"), { throwIfNoEntry: false });
  // A clone is built when npm links it.
  if (command === undefined) return undefined;
  // npm sets the mode of a linked command. It fails with EPERM if the package was installed with sudo.
  const mayChangeMode = [undefined, 0, command.uid].includes(process.getuid?.());
  // npm manages every package inside a project, and would replace this one or install its build tools.
  const isInside = root.startsWith(realpathSync(project) + sep);
  // A link into npx's cache would break when the cache is cleared.
  if (mayChangeMode && !isInside && !isInNpxCache(root)) return undefined;
  const { name, version, files } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const tarball = `${name}-${version}.tgz`;
  const file = join(project, tarball);
  if (!existsSync(file))
    createSync({ gzip: true, portable: true, prefix: "package", cwd: root, file }, [
      "package.json",
      ...files,
    ]);
  return tarball;
}
