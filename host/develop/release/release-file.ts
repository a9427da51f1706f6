/** Builds and signs an app, checks that an update can be made for each board, and writes the release. */
import { buildApp } from "../../../boards/toolchain/build.ts";
import { ANY_BOARD } from "../../../boards/toolchain/component/app-component.ts";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { readPublicKeyFile, readSigningKey } from "../../../boards/toolchain/release/keys.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { isProcessor } from "../../../boards/toolchain/release/targets.ts";
import type { Progress } from "../../terminal/output.ts";
import { appPath } from "../app-path.ts";
import { writeNamedFile } from "./write-file.ts";

export interface ReleaseFileOptions {
  readonly key: string;
  readonly out?: string;
  readonly board?: readonly string[];
  readonly sequence?: number;
  /** Seconds. */
  readonly settle: number;
  readonly trial: number;
  readonly nextKey?: string;
  readonly final?: boolean;
}

export interface WrittenRelease {
  readonly out: string;
  readonly release: Omit<ReturnType<typeof readRelease>, "app" | "parts" | "isStrict">;
  /** The size of the update for each type of board. */
  readonly imageBytes: Readonly<Record<string, number>>;
  readonly warnings: readonly string[];
  readonly publicKey: string;
  readonly nextKey: string;
}

export async function writeRelease(
  named: string,
  options: ReleaseFileOptions,
  progress?: Progress,
): Promise<WrittenRelease> {
  const key = readSigningKey(options.key);
  // Never as digits: one that is mistyped would lock every board.
  const nextKey = options.nextKey === undefined ? key.publicKey : readPublicKeyFile(options.nextKey);
  const building = progress?.(`Building ${named}`);
  // Another program's board may have pins that a Pico lacks.
  const pins = options.board?.every(isProcessor) ? { pins: ANY_BOARD } : {};
  const app = await buildApp({ path: appPath(named), board: "virtual", ...pins }).finally(building?.clear);
  const file = await makeRelease(app, {
    key,
    nextKey,
    isFinal: options.final === true,
    settleMs: options.settle * 1000,
    trialMs: options.trial * 1000,
    sequence: options.sequence ?? Math.floor(Date.now() / 1000),
    ...(options.board && { boards: options.board }),
  });
  const { app: _app, parts: _parts, isStrict: _isStrict, ...release } = readRelease(file);
  const imageBytes: Record<string, number> = {};
  for (const board of release.boards) imageBytes[board] = (await prepareUpdate(file, board)).image.length;
  const { out = `${release.name}-${release.version}.wasm` } = options;
  writeNamedFile(out, file);
  return { out, release, imageBytes, warnings: app.warnings, publicKey: key.publicKey, nextKey };
}
