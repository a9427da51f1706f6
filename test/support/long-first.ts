/**
 * The order of test files. A fresh clone knows no durations, and Vitest goes by a file's size: a short text
 * that runs for half a minute would begin last, and end alone while a core idles.
 */
import { relative } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** Ten seconds or more each. Those that mostly wait stand between those that compute. */
export const LONG: readonly string[] = [
  "chaos/site",
  "page/page",
  "peers/pack",
  "page/first-run",
  "peers/alert-receivers",
  "peers/tutorials",
  "packages/core-package",
  "packages/small-packages",
  "peers/board-mqtt",
  "boards/typescript/language",
  "host/cli/membership",
  "boards/component/pico-sdk",
  "host/cli/site-boxes",
  "boards/component/mqtt",
  "boards/typescript/random",
  "boards/native/toolchain",
  "host/world/site-world",
  "conform/board",
  "boards/component/updates",
  "boards/component/mixed-fleet",
  "boards/compiler/relocatable",
  "boards/native/journal",
  "boards/native/pico2",
  "boards/flash/pico",
  "released/data-folders",
  "page/site",
  "host/cluster/cut-off",
  "host/world/cluster-world",
  "host/gateway/shared-site-processes",
  "boards/native/oracle",
  "host/cluster/kill",
  "interleavings/structures",
  "host/server/settings/process",
  "boards/native/raft-ring",
  "conform/mps2",
  "boards/raft-ring",
  "conform/component",
  "boards/typescript/runtime",
  "boards/typescript/math",
  "boards/typescript/first-drafts",
  "boards/component/calls",
  "boards/component/core",
  "bench/device",
  "host/library/replication/replication",
].map((name) => `test/${name}.test.ts`);

export class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => {
      const at = LONG.indexOf(relative(this.ctx.config.root, moduleId));
      return at === -1 ? LONG.length : at;
    };
    // A project's files stay together: a worker is kept only while the next file is of its project.
    return (await super.sort(files)).sort(
      (a, b) => a.project.name.localeCompare(b.project.name) || rank(a) - rank(b),
    );
  }
}
