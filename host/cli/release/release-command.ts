/** `tardi release`: an app's source to one signed file. */
import { buildApp } from "../../../boards/toolchain/build.ts";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { readPublicKeyFile, readSigningKey } from "../../../boards/toolchain/release/keys.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { keyIdOf } from "../../../protocols/manifest.ts";
import { note, print, printJson, progress, yellow } from "../../terminal/output.ts";
import { appPath } from "../boards/flash-command.ts";
import { writeNamedFile } from "./write-file.ts";

export interface ReleaseCommandOptions {
  readonly key: string;
  readonly out?: string;
  readonly board?: readonly string[];
  readonly sequence?: number;
  /** Seconds. */
  readonly settle: number;
  readonly trial: number;
  readonly nextKey?: string;
  readonly final?: boolean;
  readonly json?: boolean;
}

export async function releaseCommand(named: string, options: ReleaseCommandOptions): Promise<void> {
  if (options.out?.endsWith(".wasm") === false)
    throw new TardigradeError(
      "ARGUMENT",
      "A release is one .wasm file, so give a name such as --out release.wasm",
    );
  const key = readSigningKey(options.key);
  // Never as digits: one that is mistyped would lock every board.
  const nextKey = options.nextKey === undefined ? key.publicKey : readPublicKeyFile(options.nextKey);
  const building = options.json ? undefined : progress(`Building ${named}`);
  const app = await buildApp({ path: appPath(named), board: "virtual" }).finally(building?.clear);
  const file = await makeRelease(app, {
    ...{ key, nextKey, isFinal: options.final === true },
    ...{ settleMs: options.settle * 1000, trialMs: options.trial * 1000 },
    sequence: options.sequence ?? Math.floor(Date.now() / 1000),
    ...(options.board && { boards: options.board }),
  });
  const { app: _app, parts: _parts, ...release } = readRelease(file);
  const imageBytes: Record<string, number> = {};
  for (const board of release.boards) imageBytes[board] = (await prepareUpdate(file, board)).image.length;
  const { out = `${release.name}-${release.version}.wasm` } = options;
  writeNamedFile(out, file);
  if (options.json) return printJson({ file: out, ...release, imageBytes, warnings: app.warnings });
  for (const warning of app.warnings) note(`${yellow("warning")} ${warning}`);
  print(
    `${out}: ${release.name} ${release.version}, sequence ${release.sequence}, signed by ${keyIdOf(key.publicKey)}`,
  );
  for (const [board, bytes] of Object.entries(imageBytes)) print(`  ${board}: ${bytes} bytes`);
  if (nextKey !== key.publicKey)
    print(`Once a board confirms this release, it trusts only the key ${keyIdOf(nextKey)}.`);
}
