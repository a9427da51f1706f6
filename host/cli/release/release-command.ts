/** `tardi release`: an app's source to one signed file. */
import { TardigradeError } from "../../../protocols/error.ts";
import { keyIdOf } from "../../../protocols/manifest.ts";
import { type ReleaseFileOptions, writeRelease } from "../../develop/release/release-file.ts";
import { transferSizes } from "../../develop/release/transfer-sizes.ts";
import { note, print, printJson, progress, yellow } from "../../terminal/output.ts";

export async function releaseCommand(
  named: string,
  options: ReleaseFileOptions & { readonly json?: boolean },
): Promise<void> {
  if (options.out?.endsWith(".wasm") === false)
    throw new TardigradeError(
      "ARGUMENT",
      "A release is one .wasm file, so give a name such as --out release.wasm",
    );
  const { out, release, imageBytes, warnings, firmwareOrigin, program, buildId, publicKey, nextKey } =
    await writeRelease(named, options, options.json ? undefined : progress);
  const transfers = await transferSizes(out);
  if (options.json)
    return printJson({
      file: out,
      ...release,
      imageBytes,
      transfers,
      warnings,
      firmwareOrigin,
      program,
      buildId,
    });
  for (const warning of warnings) note(`${yellow("warning")} ${warning}`);
  print(
    `${out}: ${release.name} ${release.version}, sequence ${release.sequence}, signed by ${keyIdOf(publicKey)}`,
  );
  const revisions = release.needs?.flatMap(({ revision }) => revision ?? []) ?? [];
  if (revisions.length > 0) print(`  hardware revisions: ${revisions.join(", ")}`);
  for (const [board, { bytes, difference }] of Object.entries(transfers)) {
    const others = `and ${bytes} if the gateway does not have what a board runs`;
    print(
      difference === undefined
        ? `  ${board}: ${bytes} bytes go to each board`
        : `  ${board}: ${difference.bytes} bytes go to a board that runs ${difference.from}, ${others}`,
    );
  }
  if (program !== undefined) print(`It brings the firmware ${program.name} ${program.version}.`);
  if (buildId !== undefined) print(`It has the symbols of the build ${buildId}.`);
  else if (program !== undefined) print("Add --symbols with its ELF file to get the lines of its crashes.");
  if (firmwareOrigin !== undefined) print(`The firmware comes from ${firmwareOrigin}.`);
  if (nextKey !== publicKey)
    print(`Once a board confirms this release, it trusts only the key ${keyIdOf(nextKey)}.`);
}
