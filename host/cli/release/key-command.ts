/** `tardi key new`. */
import { existsSync } from "node:fs";
import { newKeyPem, publicKeyPem, signingKey } from "../../../boards/toolchain/release/keys.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { print, printJson } from "../../terminal/output.ts";
import { writeNamedFile } from "./write-file.ts";

export function keyNewCommand(file: string, { json }: { readonly json?: boolean }): void {
  const publicFile = `${file.replace(/\.(key|pem)$/, "")}.pub`;
  const taken = [file, publicFile].find(existsSync);
  if (taken !== undefined)
    throw new TardigradeError(
      "ARGUMENT",
      `${taken} exists, and boards may depend on it. Name another file: tardi key new next.key`,
    );
  const pem = newKeyPem();
  const { publicKey } = signingKey(pem);
  writeNamedFile(file, pem, { isSecret: true });
  writeNamedFile(publicFile, publicKeyPem(publicKey));
  if (json) return printJson({ file, publicFile, publicKey });
  print(
    `${file} signs releases. Keep it secret, and keep a copy: if you lose it, boards can be updated only by cable.`,
  );
  print(`${publicFile} is its public key, ${publicKey}.`);
  print(`Flash each board once with --trust ${publicFile}.`);
}
