/**
 * Public data sets of other projects, which this repository does not contain. A test that needs one is
 * skipped if its folder is absent. If the folder exists, a missing file fails the test.
 */
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";

const FOLDER = resolve(
  process.env.TARDIGRADE_PUBLIC_DATA || join(import.meta.dirname, "../../../shared/data"),
);

const SOURCES = {
  nab: "https://github.com/numenta/NAB",
  "jepsen-etcd": "https://github.com/anishathalye/porcupine",
  "raft-quorum": "https://github.com/etcd-io/raft",
  sigrok: "https://github.com/sigrokproject/sigrok-dumps",
  "wasm-core": "https://github.com/WebAssembly/testsuite",
} as const;

export interface PublicData {
  readonly path: string;
  readonly isThere: boolean;
  /** Says where to get the data. A test passes it to `skip()`, and the end of the run prints it. */
  readonly advice: string;
  read(file: string): string;
}

export function publicData(name: keyof typeof SOURCES): PublicData {
  const path = join(FOLDER, name);
  return {
    path,
    isThere: existsSync(path),
    advice: `${path} is missing. Get it from ${SOURCES[name]}, as test/public-data.md describes.`,
    read: (file) => readFileSync(join(path, file), "utf8"),
  };
}
