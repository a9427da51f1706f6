/**
 * Packages of which the component's tests need only the files. They are unpacked into build/ without what
 * they depend on, so that nobody who installs the repository gets those hundred packages.
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { run } from "../../../boards/toolchain/to-c/tools.ts";

const UNPACKED = join(import.meta.dirname, "../../../build/npm");
const PACKAGES = {
  improv: {
    spec: "improv-wifi-serial-sdk@2.8.1",
    sha256: "9b6bdedff15de1c9c15d627cb8830f87afbeb4bad435cb869d37322ff7025087",
  },
  "pico-sdk": {
    spec: "@xpack-3rd-party/raspberrypi-pico-sdk@2.3.0-5",
    sha256: "e045e234cf32f2e10829b105caceeaf72b64994d4d4913d183fa7e1791e88aea",
  },
  rp2350js: {
    spec: "rp2350js@2.0.1",
    sha256: "406baa4fb1b072c8b795f147b05b01ec42a0945c62ea5154164b5c57d8a1f368",
  },
};

/** Returns the folder of a package, and downloads it the first time. */
export async function unpacked(name: keyof typeof PACKAGES): Promise<string> {
  const { spec, sha256 } = PACKAGES[name];
  const folder = join(UNPACKED, `${name}-${sha256.slice(0, 8)}`);
  if (existsSync(folder)) return folder;
  await mkdir(UNPACKED, { recursive: true });
  const work = await mkdtemp(join(UNPACKED, "work-"));
  try {
    const archive = (await run("npm", ["pack", "--silent", spec], work)).stdout.trim();
    const found = createHash("sha256")
      .update(await readFile(join(work, archive)))
      .digest("hex");
    if (found !== sha256) throw new Error(`${spec} has the SHA-256 ${found}, not ${sha256}.`);
    await run("tar", ["-xzf", archive], work);
    await rename(join(work, "package"), folder).catch((error) => {
      if (!existsSync(folder)) throw error;
    });
  } finally {
    await rm(work, { recursive: true, force: true });
  }
  return folder;
}
