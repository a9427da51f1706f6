/** `tardi crashes replay` and `tardi crashes record`. */
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { readRecordingHeader } from "../../../protocols/recording.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import type { TellOptions } from "../../develop/replay/tell.ts";
import { TAKE_RECORDING_MS } from "../../model/service/crashes.ts";
import { replayCommand as replayText } from "../../model/wording/crashes.ts";
import { note, print, printJson } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

interface ReplayOptions extends SiteOptions, TellOptions {
  readonly release?: string;
  readonly save?: string;
}

export async function replayCommand(
  source: string,
  id: string | undefined,
  options: ReplayOptions,
): Promise<void> {
  const { fetchApp, fetchRecording, readApp, readBytes } = await import("../../develop/replay/sources.ts");
  const { tellReplay, writeNewFile } = await import("../../develop/replay/tell.ts");
  // No device has such a character in its id.
  const device = /[./\\]/.test(source) ? undefined : source;
  if (device !== undefined) checkDeviceId(device);
  const file =
    device === undefined
      ? readBytes(source)
      : await withBridge(options, (bridge) => fetchRecording(bridge, device, id));
  readRecordingHeader(file);
  if (options.save !== undefined) {
    writeNewFile(options.save, file);
    note(`The recording is in ${options.save}.`);
  }
  const { release } = options;
  const app = await (release === undefined
    ? withBridge(options, (bridge) => fetchApp(bridge, file, device)).catch(adviseRelease)
    : readApp(release, file));
  await tellReplay(file, app, options);
}

function adviseRelease(cause: unknown): never {
  if (!isTardigradeError(cause) || !cause.code.endsWith("_UNREACHABLE")) throw cause;
  const advice = "To replay without a gateway, name the release's file or its app.ts with --release.";
  throw new TardigradeError(cause.code, `${cause.message} ${advice}`, { cause });
}

export async function recordCommand(device: string, options: SiteOptions): Promise<void> {
  checkDeviceId(device);
  const recording = await withBridge(options, (bridge) =>
    bridge.request("recording/take", { device }, { timeoutMs: TAKE_RECORDING_MS + 5000 }),
  );
  if (options.json) return printJson(recording);
  print(
    `The gateway has the recording. An administrator can replay it: ${replayText({ device, recording: recording.id })}`,
  );
}
