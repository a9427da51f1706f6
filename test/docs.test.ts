// @module-tag long
/** The apps that the manual shows can be built. `npm run check` checks the manual's text. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { buildApp } from "../boards/toolchain/build.ts";
import { CAPABILITIES } from "../protocols/table.ts";
import { createAppFolder } from "./support/boards/app-folder.ts";
import { blocks, documents } from "./support/documents.ts";
import { IS_HUNT } from "./support/tier.ts";

const APPS = documents.flatMap((page) =>
  blocks(page, "ts firmware").map((source, at) => ({ page, number: at + 1, source })),
);
const MANIFEST = {
  name: "example",
  version: "1.0.0",
  language: "typescript",
  capabilities: Object.keys(CAPABILITIES),
};

function folderWith(source: string): string {
  const folder = createAppFolder(source);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "app.ts"), source);
  return folder;
}

test("the manual shows apps", () => expect(APPS).not.toEqual([]));

test.each(APPS)("app $number of $page builds without a warning", async ({ source }) => {
  const folder = folderWith(source);
  writeFileSync(join(folder, "app.json"), JSON.stringify(MANIFEST));
  const { warnings } = await buildApp({ path: join(folder, "app.ts"), board: "virtual", isDraft: !IS_HUNT });
  expect(warnings).toEqual([]);
});
