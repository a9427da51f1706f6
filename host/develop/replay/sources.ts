/** Gets a recording and the app that has made it: from a gateway, or from the user's files. */
import { readFileSync } from "node:fs";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { readManifest } from "../../../boards/toolchain/manifest.ts";
import type { ReleasedApp } from "../../../boards/toolchain/release/build.ts";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { revisionPath } from "../../../boards/toolchain/revisions.ts";
import { concat } from "../../../protocols/bytes.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { newAnswerKey } from "../../../protocols/sealed-answer.ts";
import type { BridgeClient } from "../../client/bridge-client.ts";
import { isRecordingOf } from "./outcome.ts";

type Bridge = Pick<BridgeClient, "request">;

const FETCH = { timeoutMs: 30_000 };

/** Without an id, it takes the board's latest recording. */
export async function fetchRecording(
  bridge: Bridge,
  device: string,
  given: string | undefined,
): Promise<Uint8Array> {
  const id = given ?? (await bridge.request("recordings", { device }))[0]?.id;
  if (id === undefined)
    throw new TardigradeError(
      "NOT_FOUND",
      `The gateway has no recording of ${device}. Its app needs "recorder": true in app.json, and a recording arrives some seconds after a crash. \`tardi crashes record ${device}\` asks for one now.`,
    );
  const { publicKey, open } = await newAnswerKey();
  return open((await bridge.request("recording/get", { device, id, publicKey }, FETCH)).sealed);
}

/** Tries the gateway's releases, beginning with those that the board is known to have run. */
export async function fetchApp(
  bridge: Bridge,
  recording: Uint8Array,
  device: string | undefined,
): Promise<ReleasedApp> {
  const { releases } = await bridge.request("firmware");
  const past = device === undefined ? [] : await bridge.request("restarts", { device });
  const likely = releases.filter(({ name, version }) =>
    past.some((one) => one.app === name && one.version === version),
  );
  for (const { id } of new Set([...likely, ...releases])) {
    const app = appIn(await fetchRelease(bridge, id), recording);
    if (app !== undefined) return app;
  }
  throw new TardigradeError(
    "NOT_FOUND",
    "The gateway does not have the release that has made this recording. Name its file with --release, or the app.ts from which the board was flashed.",
  );
}

/** `path` is a release file, or the source of an app that was flashed by cable. */
export async function readApp(path: string, recording: Uint8Array): Promise<ReleasedApp> {
  const app = path.endsWith(".ts") ? await builtFrom(path, recording) : appIn(readBytes(path), recording);
  if (app !== undefined) return app;
  throw new TardigradeError(
    "RECORDING_INVALID",
    `That recording was made by other code than that of ${path}. A replay needs the very release that the board ran, or its unchanged source and the same version of Tardigrade.`,
  );
}

export function readBytes(path: string): Uint8Array {
  try {
    return readFileSync(path);
  } catch (cause) {
    throw new TardigradeError("FILE_UNREADABLE", `${path} cannot be read: ${(cause as Error).message}`, {
      cause,
    });
  }
}

function appIn(release: Uint8Array, recording: Uint8Array): ReleasedApp | undefined {
  return readRelease(release).builds.find(({ app }) => isRecordingOf(recording, app))?.app;
}

async function builtFrom(path: string, recording: Uint8Array): Promise<ReleasedApp | undefined> {
  const { revisions, board } = readManifest(path);
  // The board matters only if the app is too large for it in its usual form.
  for (const revision of revisions ? Object.keys(revisions) : [undefined])
    for (const target of board ? ["virtual"] : ["pico", "virtual"]) {
      const app = await buildApp({ path: revisionPath(path, revision), board: target });
      if (isRecordingOf(recording, app)) return app;
    }
  return undefined;
}

async function fetchRelease(bridge: Bridge, id: string): Promise<Uint8Array> {
  const { publicKey, open } = await newAnswerKey();
  let file = new Uint8Array(0);
  for (;;) {
    const { sealed, bytes } = await bridge.request(
      "release/get",
      { id, offset: file.length, publicKey },
      FETCH,
    );
    const part = await open(sealed);
    file = concat([file, part]);
    if (file.length >= bytes || part.length === 0) return file;
  }
}
