/**
 * Licences of what dist/ contains and did not write: a bundle carries code without the file that its licence
 * stands in.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import {
  billOfMaterials,
  type NpmPackage,
  npmComponent,
} from "../../boards/toolchain/component/bill-of-materials.ts";

/** AssemblyScript's standard library is in every core.wasm. */
export const COMPILED_IN = "node_modules/assemblyscript/std";
const LICENCE = /^(licen[cs]e|copying|notice)/i;

/**
 * `inputs` are the files that a bundler read, relative to `root`. Throws where a package has no licence file.
 */
export function noticesOf(root: string, inputs: readonly string[]): string {
  const parts = foldersOf(inputs).map((folder) => {
    const home = join(root, folder);
    const { name, version, license } = JSON.parse(readFileSync(join(home, "package.json"), "utf8"));
    const files = readdirSync(home).filter((file) => LICENCE.test(file) && existsSync(join(home, file)));
    const texts = files.sort().map((file) => readFileSync(join(home, file), "utf8").trim());
    // This licence names no author, so its text is the same for every package.
    if (texts.length === 0 && license === "Apache-2.0") texts.push("Its text is in LICENSE-APACHE.");
    if (texts.length === 0) throw new Error(`${name} is bundled, and has no licence file`);
    return `${name} ${version}${license ? ` (${license})` : ""}\n\n${texts.join("\n\n")}\n`;
  });
  return ["Parts of these packages are in this folder, under their own licences.\n", ...parts].join(
    `\n${"-".repeat(80)}\n\n`,
  );
}

function foldersOf(inputs: readonly string[]): string[] {
  return [
    ...new Set(inputs.flatMap((path) => /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? [])),
  ].sort();
}

interface Dependent extends NpmPackage {
  readonly dependencies?: object;
  readonly optionalDependencies?: object;
}

/** Lists what is bundled into a package, and all that it installs, in the versions of the lock file. */
export function billOf(root: string, manifest: Dependent, inputs: readonly string[]): string {
  const read = (path: string) => JSON.parse(readFileSync(join(root, path), "utf8"));
  const locked: Readonly<Record<string, Dependent>> = read("package-lock.json").packages;
  const installed = new Map<string, Dependent>([["", manifest]]);
  for (const [folder, { dependencies, optionalDependencies }] of installed)
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      // Node looks in the dependent's own folder first, and then in each folder above it.
      const above = folder
        .split("/")
        .map((_, at, parts) => `${parts.slice(0, parts.length - at).join("/")}/`);
      const path = [...above, ""].map((one) => `${one}node_modules/${name}`).find((one) => one in locked);
      if (path !== undefined) installed.set(path, Object.assign({ name }, locked[path]));
    }
  const bundled = foldersOf(inputs).map((folder): NpmPackage => read(`${folder}/package.json`));
  return billOfMaterials(npmComponent(manifest), [...bundled, ...[...installed.values()].slice(1)]);
}
