/** `tardi key new`. */

import { createKeyFiles } from "../../develop/release/key-files.ts";
import { shellWord } from "../../terminal/next-step.ts";
import { print, printJson } from "../../terminal/output.ts";

export function keyNewCommand(file: string, { json }: { readonly json?: boolean }): void {
  const { publicFile, publicKey } = createKeyFiles(file);
  if (json) return printJson({ file, publicFile, publicKey });
  print(
    `${file} signs releases. Keep it secret, and keep a copy: if you lose it, boards can be updated only by cable.`,
  );
  print(`${publicFile} is its public key, ${publicKey}.`);
  print(`Flash each board once with --trust ${shellWord(publicFile)}.`);
}
