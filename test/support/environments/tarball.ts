/** Packs the package in a folder of its own, because other tests rebuild dist/ at the same time. */
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../processes.ts";
import { cached, outputOf } from "./cache.ts";

/** A change of other files, such as the manual, does not cause a new build. */
const SOURCES = [
  "{assembly,boards,firmware,host,protocols,scripts}/**",
  "docs/examples/**",
  "{package*,tsconfig}.json",
];

function sourceInputs(): readonly (string | Buffer)[] {
  const sources = globSync(SOURCES, { cwd: ROOT })
    .filter((path) => statSync(join(ROOT, path)).isFile())
    .sort();
  return sources.flatMap((path) => [path, readFileSync(join(ROOT, path))]);
}

/** Returns the path of the tarball of `tardigrade-gateway`, which the deployment files install. */
export async function packedGatewayTarball(): Promise<string> {
  const { SMALL_PACKAGES } = await import("../../../scripts/small-packages.ts");
  const folder = await cached("gateway-tarball", sourceInputs(), async (draft) => {
    const copy = join(draft, "package");
    await SMALL_PACKAGES["tardigrade-gateway"](copy);
    await outputOf("npm", ["pack", "--silent", "--pack-destination", draft], copy);
    rmSync(copy, { recursive: true });
  });
  return globSync(join(folder, "*.tgz"))[0] as string;
}

/** Returns the path of the file that `npm pack` writes. */
export async function packedTarball(): Promise<string> {
  const folder = await cached("tarball", sourceInputs(), async (draft) => {
    const copy = join(draft, "package");
    mkdirSync(copy);
    const { files } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
    for (const path of [...files, "package.json", "README.md"])
      if (path !== "dist") cpSync(join(ROOT, path), join(copy, path), { recursive: true });
    await outputOf(process.execPath, ["scripts/build.ts", copy]);
    await outputOf("npm", ["pack", "--silent", "--ignore-scripts", "--pack-destination", draft], copy);
    rmSync(copy, { recursive: true });
  });
  return globSync(join(folder, "*.tgz"))[0] as string;
}
