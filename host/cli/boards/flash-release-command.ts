/** `tardi flash` of a signed release. */
import { keyIdOf } from "../../../protocols/manifest.ts";
import { flashReleaseImage, type ReleaseTarget } from "../../develop/release/flash-release.ts";
import { type ImageChoice, imageMaker, openRelease } from "../../develop/release/release-image.ts";
import { thisComputer } from "../../develop/usb-boards.ts";
import { print, progress } from "../../terminal/output.ts";
import { reportFlash } from "./flash-command.ts";

interface Options extends ReleaseTarget, ImageChoice {
  readonly trust?: string;
  readonly enrol?: string | true;
  readonly json?: boolean;
}

export async function flashReleaseCommand(
  file: string,
  options: Options,
  computer = thisComputer(),
): Promise<void> {
  const release = await openRelease(file, options.trust);
  const image = await (await imageMaker(release, options))(options.enrol);
  const port = await flashReleaseImage(image, options, computer, options.json ? undefined : progress);
  const { board, revision } = options;
  const base = image.kind === "esp" ? image.base : undefined;
  if (base !== undefined && !options.json) print(`The firmware comes from the base ${base}.`);
  const { manifest } = release.app;
  const key = keyIdOf(release.nextKey);
  const json = { board, name: manifest.name, version: manifest.version, revision, key, base };
  const app = { manifest: { ...manifest, ...(revision !== undefined && { revision }) }, warnings: [] };
  await reportFlash(computer, board, { app, port }, options.json ? json : undefined);
  if (!options.json) print(`The board takes updates that are signed by the key ${key}.`);
}
