/** Builds the disks of the Linux guest: a Debian system, and the image of docs/deploy/Dockerfile. */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../processes.ts";
import { condaForge, needDebianPackages } from "../programs.ts";
import { cached, outputOf } from "./cache.ts";
import { packedGatewayTarball } from "./tarball.ts";

export const DEPLOY = join(ROOT, "docs/deploy");

export interface GuestDisks {
  /** This folder holds vmlinuz, initrd.img and system.img. */
  readonly system: string;
  /** This folder holds product.img, which the guest mounts at /product. */
  readonly product: string;
}

export function kubernetesPrograms(): string {
  return join(condaForge("kubernetes", ["kubernetes-server=1.34.3", "kubernetes-client=1.34.3"]), "bin");
}

/** Needs root. */
export async function guestDisks(): Promise<GuestDisks> {
  if (process.getuid?.() !== 0) throw new Error("Only root can build the guest's disks.");
  needDebianPackages(["mmdebstrap", "buildah", "e2fsprogs", "qemu-system-x86"]);
  const compose = join(condaForge("compose", ["docker-compose=2"]), "bin/docker-compose");
  const system = await built("system", "system-disk.sh", [kubernetesPrograms(), compose, ...mirrors()]);
  const base = await built("base", "base-image.sh", [process.execPath, ...mirrors()], [process.version]);
  const files = ["Dockerfile", "tardigrade.yaml"].map((name) => readFileSync(join(DEPLOY, name), "utf8"));
  const tarball = await packedGatewayTarball();
  const product = await built("product", "product-disk.sh", [base, tarball, DEPLOY], files);
  return { system, product };
}

/** Returns the files that name this machine's Debian mirrors. */
function mirrors(): string[] {
  return globSync(["/etc/apt/sources.list", "/etc/apt/sources.list.d/debian.{list,sources}"]);
}

/** Runs a script of this folder. What the script mounts is visible to no other process. */
function built(
  name: string,
  script: string,
  args: readonly string[],
  otherInputs: readonly string[] = [],
): Promise<string> {
  const path = join(import.meta.dirname, script);
  return cached(name, [readFileSync(path), ...args, ...otherInputs], async (folder) => {
    const log = await outputOf("unshare", ["--mount", "sh", "-eu", path, ...args], folder);
    writeFileSync(join(folder, "build.log"), log);
  });
}
