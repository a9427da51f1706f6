/** Creates a signing key, and its public key in a file beside it. It overwrites neither. */
import { existsSync } from "node:fs";
import { newKeyPem, publicKeyPem, signingKey } from "../../../boards/toolchain/release/keys.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { writeNamedFile } from "./write-file.ts";

export function createKeyFiles(file: string): { readonly publicFile: string; readonly publicKey: string } {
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
  return { publicFile, publicKey };
}
