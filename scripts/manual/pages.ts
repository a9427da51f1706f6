/** Collects the manual's pages and the files that they link to, and makes the navigation from its index. */
import { readFileSync, statSync } from "node:fs";
import { join, posix } from "node:path";

export interface Section {
  readonly text: string;
  readonly collapsed: boolean;
  readonly items: { text: string; link: string }[];
}

/** The site has the pages, the examples and the licences. It names other files by their paths. */
const PUBLISHED = /^(docs\/|firmware\/apps\/|LICENSE)|\.md$/;
const PICTURE = /\.(png|svg|webp)$/;
/** It matches code and comments too, so that what looks like a link inside them is left alone. */
const TOKEN = /^ *(`{3,})[\s\S]*?^ *\1$|`[^`\n]*`|<!--[\s\S]*?-->|\[((?:`[^`]*`|[^[\]`])*)\]\(([^)\s]+)\)/gm;

/** An example's source file becomes a page too. */
function pathInSite(path: string): string {
  if (PICTURE.test(path)) return path;
  if (path.endsWith(".md")) return path.replace(/README\.md$/, "index.md");
  return `source/${path.replaceAll(".", "-")}.md`;
}

/** Returns all files that can be reached from README.md, by their paths in the site. */
export function collectFiles(root: string): Map<string, string | Buffer> {
  const files = new Map<string, string | Buffer>();
  const reached = new Set(["README.md"]);
  const rewrite = (path: string, text: string): string =>
    text.replace(TOKEN, (token: string, _fence: unknown, label: string, target?: string) => {
      if (token.startsWith("<!--")) return "";
      if (target === undefined || /^([a-z]+:|#)/.test(target)) return token;
      const file = target.replace(/#.*/, "");
      const linked = posix.join(posix.dirname(path), file);
      if (!PUBLISHED.test(linked) || statSync(join(root, linked)).isDirectory())
        return label.includes(posix.basename(linked)) ? label : `${label} (\`${linked}\`)`;
      reached.add(linked);
      return `[${label}](./${posix.relative(posix.dirname(path), pathInSite(linked))}${target.slice(file.length)})`;
    });
  for (const path of reached) {
    const bytes = readFileSync(join(root, path));
    if (PICTURE.test(path)) files.set(path, bytes);
    else files.set(pathInSite(path), (path.endsWith(".md") ? rewrite : sourcePage)(path, String(bytes)));
  }
  return files;
}

function sourcePage(path: string, text: string): string {
  const fence = "`".repeat(8);
  const language = /\.m?(ts|js|json|yaml|c)$/.exec(path)?.[1] ?? "text";
  return `---\nsearch: false\n---\n# ${path}\n\n${fence}${language}\n${text.trimEnd()}\n${fence}\n`;
}

/** Each heading or bold line of the index begins a section, which lists the linked pages by their titles. */
export function navigation(files: ReadonlyMap<string, string | Buffer>): Section[] {
  const parts = String(files.get(pathInSite("docs/README.md"))).split(/^(?=#+ |\*\*)/m);
  const sections = parts.map((part, index) => ({
    text: part.slice(0, part.indexOf("\n")).replaceAll(/^#+ |\*/g, ""),
    collapsed: index > 1,
    items: [...part.matchAll(/\]\((\.[^)#]+)/g)].map(([, target = ""]) => {
      const path = posix.join("docs", target);
      const title = /^# (.*)/m.exec(String(files.get(path)))?.[1] ?? path;
      return { text: title.replaceAll("`", ""), link: `/${path}` };
    }),
  }));
  return sections.filter(({ items }) => items.length > 0);
}
