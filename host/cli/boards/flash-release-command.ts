/** `tardi flash` of a signed release. */
import { keyIdOf } from "../../../protocols/manifest.ts";
import { flashReleaseImage, type ReleaseTarget } from "../../develop/flash/flash-release.ts";
import { type ImageChoice, imageMaker, openRelease } from "../../develop/flash/release-image.ts";
import { thisComputer } from "../../develop/usb-boards.ts";
import { print, printJson, progress } from "../../terminal/output.ts";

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
  await flashReleaseImage(image, options, computer, options.json ? undefined : progress);
  const { name, version } = release;
  const key = keyIdOf(release.nextKey);
  if (options.json)
    return printJson({ board: options.board, name, version, revision: options.revision, key });
  print(`${name} ${version} is flashed. The board takes updates that are signed by the key ${key}.`);
}
