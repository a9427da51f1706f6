/** Bugs in the large layout of the Picos. */
import type { Mutant } from "../table.ts";

const test = "test/boards/native/layouts.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a run of garbage becomes larger than its header can say",
    file: "firmware/runtime/collector.ts",
    find: "header - first + size > OBJECT_BYTES_MAX",
    replace: "false",
    test,
  },
  {
    name: "an array grows beyond the size that its header can say",
    file: "firmware/runtime/memory.ts",
    find: "isWide() && bytes > OBJECT_BYTES_MAX",
    replace: "false",
    test,
  },
  {
    name: "a release of a large app is made for classic boards",
    file: "boards/toolchain/release/make.ts",
    find: "targetName(name, app.manifest.layout)",
    replace: "name",
    test,
  },
  {
    name: "layouts: the release of a large app is not compressed",
    file: "boards/toolchain/release/file.ts",
    find: "if (isLarge || ",
    replace: "if (",
    test: "test/boards/updates/release.test.ts",
  },
];
