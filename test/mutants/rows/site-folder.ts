/** Bugs in merging a site's file with its gateway. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "in a site's folder, a start ignores the file's edits",
    file: "host/server/settings/keeper.ts",
    find: "file.isTracked && !this.#isBack",
    replace: "false",
    test: "test/host/server/settings/folder.test.ts",
  },
  {
    name: "in a site's folder, the file wins a conflict",
    file: "host/core/three-way.ts",
    find: '"gateway" : "both"',
    replace: '"gateway" : "file"',
    test: "test/host/server/settings/folder.test.ts",
  },
  {
    name: "in a site's folder, an upgrade hides a rule without an alert",
    file: "host/config/merge.ts",
    find: '{ ...item, digest: "unknown" }',
    replace: "item",
    test: "test/host/server/settings/folder.test.ts",
  },
  {
    name: "in a site's folder, a rule that was deleted before it was applied comes back",
    file: "host/server/settings/edit.ts",
    find: "withVersion(seen,",
    replace: "withVersion(all,",
    test: "test/host/server/settings/folder.test.ts",
  },
  {
    name: "in a site's folder, apply never restarts the gateway",
    file: "host/server/settings/keeper.ts",
    find: "next.readsFile ||",
    replace: "false ||",
    test: "test/host/server/settings/folder.test.ts",
  },
  {
    name: "in a site's folder, pull writes a password",
    file: "host/server/settings/pull.ts",
    find: "isSame(shown, gateway) ? gateway : file",
    replace: "gateway",
    test: "test/host/server/settings/folder.test.ts",
  },
  {
    name: "in a site's folder, a new node brings back what was removed",
    file: "host/gateway/features/declared/declared.ts",
    find: "isUnseen ? {} : baseline[key]",
    replace: "baseline[key]",
    test: "test/host/server/settings/folder.test.ts",
  },
  {
    name: "in a site's folder, Git sees the data",
    file: "host/server/setup/gateway-init.ts",
    find: "...ofData, ",
    replace: "",
    test: "test/host/server/settings/folder.test.ts",
  },
  {
    name: "in a site's folder, apply replaces the site's list",
    file: "host/server/site/settings/edit.ts",
    find: "withFileEdits(given, siteInForce(site)?.overrides ?? {}, shared)",
    replace: "{}",
    test: "test/host/server/settings/site-settings.test.ts",
  },
  {
    name: "in a site's folder, pull drops the comments in brackets",
    file: "host/io/yaml/rewrite.ts",
    find: "isBlock ? [] : movedComments(text, node)",
    replace: "[]",
    test: "test/host/io/yaml-rewrite.test.ts",
  },
];
