/**
 * Effect takes 88 MB, so it is installed into build/ by whoever measures beside it, and has no types here.
 */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { ROOT } from "../support/child.ts";

export const EFFECT = { name: "effect", version: "4.2.1" } as const;
const HOME = join(ROOT, `build/peers/effect-${EFFECT.version}`);

export function effectModule(name: "Effect" | "Queue" | "TxRef"): ReturnType<NodeJS.Require> {
  if (!existsSync(join(HOME, "package-lock.json")))
    execFileSync("npm", ["install", "--prefix", HOME, "--no-audit", "--no-fund", `effect@${EFFECT.version}`]);
  return createRequire(join(HOME, "package.json"))(`effect/${name}`);
}
