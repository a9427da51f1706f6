/** Packs a package and installs it outside the checkout, where no development dependency can be found. */
import {
  copyFileSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { outputOf } from "./environments/cache.ts";
import { ROOT } from "./processes.ts";
import { install } from "./runtimes.ts";
import { IS_HUNT } from "./tier.ts";

interface Locked {
  readonly name?: string;
  readonly bin?: Readonly<Record<string, string>>;
  readonly dependencies?: object;
  readonly optionalDependencies?: object;
}

const readJson = (path: string) => JSON.parse(readFileSync(path, "utf8"));

/** Installs the package that is built in `built` into a new project, and returns its node_modules. */
export async function installPacked(built: string, project: string): Promise<string> {
  mkdirSync(project, { recursive: true });
  const pack = ["pack", "--silent", "--ignore-scripts", "--pack-destination", project];
  return installTarball((await outputOf("npm", pack, built)).trim(), project, built);
}

/** Installs a tarball that lies in a new project. The folder `built` has the tarball's package.json. */
export function installTarball(file: string, project: string, built = ROOT): Promise<string> {
  const { name } = readJson(join(built, "package.json"));
  const user = { name: "user", private: true, type: "module", dependencies: { [name]: `file:${file}` } };
  writeFileSync(join(project, "package.json"), JSON.stringify(user));
  if (!IS_HUNT) shareDependencies(file, project, built);
  return install(project);
}

/**
 * Resolving and unpacking 200 dependencies is most of npm's work. This gives the project the checkout's
 * copies of those that the package declares, and a lockfile, so that npm unpacks only the tarball.
 */
export function shareDependencies(tarball: string, project: string, built = ROOT): void {
  const user = readJson(join(project, "package.json"));
  const manifest = { ...readJson(join(built, "package.json")), resolved: `file:${tarball}` };
  const packages: Record<string, object> = { "": user, [`node_modules/${manifest.name}`]: manifest };
  for (const [path, locked] of lockedDependencies(manifest)) {
    // npm replaces a package whose origin it cannot confirm, or whose commands are not linked.
    packages[path] = { ...locked, integrity: undefined, resolved: undefined };
    if (!existsSync(join(ROOT, path))) continue;
    linkPackage(join(ROOT, path), join(project, path));
    const commands = join(project, path.slice(0, path.lastIndexOf("node_modules/")), "node_modules/.bin");
    mkdirSync(commands, { recursive: true });
    for (const [name, file] of Object.entries(locked.bin ?? {}))
      if (!existsSync(join(commands, name))) symlinkSync(join(project, path, file), join(commands, name));
  }
  writeFileSync(join(project, "package-lock.json"), JSON.stringify({ lockfileVersion: 3, packages }));
}

/** Puts the checkout's copies of these packages, and of all that they need, into a project that lacks them. */
export function linkPackages(names: readonly string[], project: string): void {
  const dependencies = Object.fromEntries(names.map((name) => [name, "*"]));
  for (const path of lockedDependencies({ dependencies }).keys())
    if (existsSync(join(ROOT, path)) && !existsSync(join(project, path, "package.json")))
      linkPackage(join(ROOT, path), join(project, path));
}

/** Returns the entries of our lockfile for everything that a package needs, directly or indirectly. */
function lockedDependencies(manifest: Locked): ReadonlyMap<string, Locked> {
  const packages: Readonly<Record<string, Locked>> = readJson(join(ROOT, "package-lock.json")).packages;
  const found = new Map<string, Locked>();
  const resolve = (from: string, name: string): string => {
    const path = `${from}node_modules/${name}`;
    return path in packages || from === ""
      ? path
      : resolve(from.slice(0, from.lastIndexOf("node_modules/")), name);
  };
  const visit = (from: string, { dependencies, optionalDependencies }: Locked): void => {
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const path = resolve(from, name);
      const locked = packages[path];
      if (found.has(path) || locked === undefined) continue;
      found.set(path, locked);
      visit(`${path}/`, locked);
    }
  };
  visit("", manifest);
  return found;
}

/** Uses hard links, because Node.js would follow a symbolic link back into the checkout. */
function linkPackage(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isFile()) linkOrCopy(source, target);
    else if (entry.isDirectory() && entry.name !== "node_modules") linkPackage(source, target);
  }
}

function linkOrCopy(source: string, target: string): void {
  try {
    linkSync(source, target);
  } catch {
    // The temporary folder may be on another file system.
    copyFileSync(source, target);
  }
}
