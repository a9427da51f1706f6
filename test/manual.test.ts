/** The pages from which `npm run manual` builds the site. */
import { globSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { collectFiles, navigation } from "../scripts/manual/pages.ts";
import { scratchFolder } from "./support/command-line.ts";
import { ROOT } from "./support/processes.ts";

const root = scratchFolder();

test("the site has every page, and its navigation has every guide and tutorial", () => {
  const files = collectFiles(ROOT);
  const pages = globSync("docs/**/*.md", { cwd: ROOT });
  expect(pages.filter((path) => !files.has(path.replace("README", "index")))).toEqual([]);
  const links = navigation(files).flatMap(({ items }) => items.map(({ link }) => link.slice(1)));
  expect(links).toEqual(expect.arrayContaining(pages.filter((path) => /\/(guides|tutorials)\//.test(path))));
});

test("links lead to the site's pages, and code stays as it is", () => {
  const code = "`a[0](b)`\n```html\n<!-- kept --> [c](d)\n```\n";
  mkdirSync(join(root, "docs"));
  writeFileSync(join(root, "docs/app.ts"), "run();\n");
  writeFileSync(
    join(root, "README.md"),
    `${code}<!-- a note -->[top](README.md#a), [app](docs/app.ts), [code](host/x.ts)`,
  );
  expect(Object.fromEntries(collectFiles(root))).toEqual({
    "index.md": `${code}[top](./index.md#a), [app](./source/docs/app-ts.md), code (\`host/x.ts\`)`,
    "source/docs/app-ts.md": expect.stringContaining("```ts\nrun();\n```"),
  });
});
