/** Installs the package for tests in which a user runs its next steps in a shell. Every path has a space. */
import { cpSync, mkdirSync, symlinkSync } from "node:fs";
import { delimiter, join } from "node:path";
import { beforeAll, test } from "vitest";
import { scratchFolder } from "../command-line.ts";
import { packedTarball } from "../environments/tarball.ts";
import { installTarball } from "../installed-package.ts";
import { TIMEOUT_MS } from "../timeout.ts";
import { isOurs, parseStep } from "./parse-step.ts";
import { User } from "./user.ts";

/** A server prints this when it has started with `--announce`. */
export const READY = '{"type":"ready"';

export interface Installation {
  /** The project that has the package. */
  readonly installed: string;
  /** The folder on the PATH that has `tardi`, as after a global install. */
  readonly globalBin: string;
  /** Defines a test. The steps that its user is shown but does not run must still parse. */
  readonly journey: (title: string, work: (user: User) => Promise<void>) => void;
}

export function installedForUsers(): Installation {
  const folder = join(scratchFolder(), "my work");
  const installed = join(folder, "installed");
  const globalBin = join(installed, "node_modules/.bin");
  beforeAll(async () => {
    cpSync(await packedTarball(), join(installed, "package.tgz"));
    await installTarball("package.tgz", installed);
    mkdirSync(join(folder, "bin"));
    symlinkSync(process.execPath, join(folder, "bin/node"));
  }, 5 * TIMEOUT_MS);
  const journey: Installation["journey"] = (title, work) => {
    test(title, { timeout: 5 * TIMEOUT_MS }, async ({ task }) => {
      const user = new User(join(folder, task.id), environmentIn(folder, globalBin));
      await work(user);
      for (const line of user.suggested) if (isOurs(line) && !user.followed.has(line)) await parseStep(line);
    });
  };
  return { installed, globalBin, journey };
}

function environmentIn(folder: string, globalBin: string): NodeJS.ProcessEnv {
  const others = (process.env.PATH ?? "").split(delimiter).filter((path) => !path.includes("node_modules"));
  return {
    PATH: [join(folder, "bin"), globalBin, ...others].join(delimiter),
    HOME: join(folder, "home"),
    TZ: "UTC",
    TMPDIR: process.env.TMPDIR,
    TARDIGRADE_CACHE: process.env.TARDIGRADE_CACHE,
    NODE_COMPILE_CACHE: join(folder, "code cache"),
    npm_config_offline: "true",
    npm_config_audit: "false",
    npm_config_update_notifier: "false",
  };
}
