/** Checks that the manual's links, commands, configurations and names agree with the product. */
import { existsSync, globSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Command } from "commander";
import { describe, expect, test } from "vitest";
import { buildProgram } from "../../host/cli/main.ts";
import { loadConfig } from "../../host/config/load.ts";
import { configSchemaJson } from "../../host/config/schema.ts";
import { FEATURES } from "../../scripts/reference/features.ts";
import { RELEASED_COMMITS } from "../released/versions.ts";
import { blocks, documents, read } from "../support/documents.ts";
import { repositoryFiles } from "../support/repository-files.ts";
import { firstPages } from "../support/tutorials/first-pages.ts";

const ROOT = join(import.meta.dirname, "../..");
/** Where people are sent to the documents from. */
const CODE = ["host", "boards", "firmware", "assembly", "protocols", "scripts", "bench", "package.json"];
const repository = repositoryFiles();

/** A path may be a pattern, or a record's beginning. */
const isThere = (path: string) =>
  globSync([path, `${path}*`], { cwd: ROOT }).some((found) => existsSync(join(ROOT, found)));

/** Text outside of code. */
const prose = (path: string) => read(path).replaceAll(/^```[\s\S]*?^```$/gm, "");
/** GitHub's: lower case, no punctuation, hyphens for spaces. */
const anchors = (path: string) =>
  [...prose(path).matchAll(/^#+ (.*)$/gm)].map(([, title]) =>
    (title as string)
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  );

function brokenLinks(path: string): string[] {
  return [...prose(path).matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, target]) => {
    if (target === undefined || /^[a-z]+:/.test(target)) return [];
    const [file = "", anchor] = target.split("#");
    const linked = file === "" ? path : join(dirname(path), file);
    if (!existsSync(join(ROOT, linked))) return [`${path}: ${target}`];
    return anchor !== undefined && !anchors(linked).includes(anchor) ? [`${path}: ${target}`] : [];
  });
}

describe("documents", () => {
  test("relative links lead somewhere", () => {
    expect(documents.length).toBeGreaterThan(10);
    expect(documents.flatMap(brokenLinks)).toEqual([]);
  });

  test("every row of a table is whole", () => {
    const torn = documents.flatMap((path) =>
      (prose(path).match(/^\|(.*[^|\n])?$/gm) ?? []).map((row) => `${path}: ${row}`),
    );
    expect(torn).toEqual([]);
  });

  test("what the program, its comments and its package name exists", () => {
    const sources = repository.filter((path) => CODE.includes(path.split("/")[0] ?? ""));
    const lines = sources.map(read).join("\n");
    // Not what stands on a site of others.
    const named = new Set(lines.match(/(?<![/\w.-])docs\/[\w./-]*\w/g));
    expect(named.size).toBeGreaterThan(5);
    const { files } = JSON.parse(read("package.json")) as { readonly files: readonly string[] };
    const paths = [...named, ...files.filter((path) => !path.startsWith("dist"))];
    expect(paths.filter((path) => !isThere(path))).toEqual([]);
  });

  test("every feature names tests that exist", () => {
    const features = Object.values(FEATURES).flat();
    expect(features.length).toBeGreaterThan(50);
    const untested = features.filter(
      ({ tests }) => tests.length === 0 || !tests.every((path) => existsSync(join(ROOT, "test", path))),
    );
    expect(untested.map(({ name }) => name)).toEqual([]);
  });

  test("every page is linked from an index", () => {
    const linked = documents
      .filter((path) => /^docs\/.*README\.md$/.test(path))
      .flatMap((path) =>
        [...prose(path).matchAll(/\]\(([^)#]+)/g)].map(([, file = ""]) => join(dirname(path), file)),
      );
    const pages = documents.filter((path) => path.startsWith("docs/") && path !== "docs/README.md");
    expect(pages.filter((path) => !linked.includes(path))).toEqual([]);
  });

  test("the manual begins with at most 13 pages, each of which leads to the next", () => {
    const pages = firstPages();
    expect(pages.length).toBeGreaterThan(1);
    expect(pages.length).toBeLessThanOrEqual(13);
    const following = pages
      .slice(0, -1)
      .map((path) => join(dirname(path), /^\*\*Next: [^(]+\(([^)]+)/m.exec(read(path))?.[1] ?? ""));
    expect(following).toEqual(pages.slice(1));
  });

  test("old versions appear only in the upgrade guide and the changelog", () => {
    const allowed = ["docs/guides/upgrade.md", "CHANGELOG.md"];
    // A version belongs to another package if it follows a name in code type, or a peer such as "(ml-isolation-forest".
    const OLD = /(?<![\w.-]|` |\(\w+(?:-\w+)+ )v?0\.[1-4]\.[0x]\b|(?:version|tardigrade) 0\.[1-4]\b/gi;
    const found = documents
      .filter((path) => !allowed.includes(path))
      .flatMap((path) => (prose(path).match(OLD) ?? []).map((version) => `${path}: ${version}`));
    expect(found).toEqual([]);
  });

  test("no guide but that for upgrades names an earlier release", () => {
    const guides = documents.filter((path) =>
      /^docs\/(guides\/(?!upgrade)|getting-started|concepts)/.test(path),
    );
    const earlier = (path: string) =>
      Object.keys(RELEASED_COMMITS).some((version) =>
        new RegExp(`(?<![\\w.])${RegExp.escape(version)}(?!\\.?\\d)`).test(prose(path)),
      );
    expect(guides.filter(earlier)).toEqual([]);
  });

  test("the README quotes examples and a C program that other tests run", () => {
    const sources = {
      typescript: ["firmware/apps/pump-group/app.ts", "firmware/apps/pump-group/app.test.ts"],
      c: ["test/fixtures/rtos/product.c"],
      "yaml scenario": ["firmware/apps/tank-sensor/battery-life.test.yaml"],
    };
    for (const [language, paths] of Object.entries(sources)) {
      const source = paths.map(read).join("\n");
      const quoted = blocks("README.md", language).flatMap((block) => block.split("\n"));
      expect(quoted).not.toEqual([]);
      expect(quoted.filter((line) => !source.includes(line))).toEqual([]);
    }
  });

  test("an example in a page is the file in docs/examples that other tests run", () => {
    const examples = documents.flatMap((path) => [
      ...read(path).matchAll(/^<!-- example: (\S+) -->\n```\w+\n([\s\S]*?)^```$/gm),
    ]);
    expect(examples.length).toBeGreaterThan(10);
    for (const [, file, shown] of examples) expect(shown, file).toBe(read(`docs/examples/${file}`));
  });
});

describe("commands", () => {
  const program = buildProgram();
  /** As they are typed: in blocks of a shell, and between words. */
  const typed = documents
    .flatMap((path) => [
      ...["sh", "console", "text"].flatMap((language) => blocks(path, language)),
      ...[...prose(path).matchAll(/`([^`\n]+)`/g)].map(([, span]) => span as string),
    ])
    .flatMap((text) => text.replaceAll("\\\n", "").split("\n"))
    .map((line) =>
      line
        .replace(/\s# .*/, "")
        .replace("npm run tardi --", "tardi")
        .replace("npm start --", "tardi start"),
    )
    .flatMap((line) => /(?:^|\s)tardi ([a-z].*)/.exec(line)?.[1] ?? []);

  /** The command that a line names, with those below it: one of them may be meant without being named. */
  function commandsOf(line: string): readonly Command[] {
    let command: Command = program;
    for (const word of line.split(/\s+/)) {
      const below = command.commands.find((candidate) => candidate.name() === word);
      if (below === undefined) break;
      command = below;
    }
    return command === program ? [] : [command, ...command.commands];
  }

  test("tardi commands in documents exist", () => {
    expect(typed.length).toBeGreaterThan(50);
    expect(typed.filter((line) => commandsOf(line).length === 0)).toEqual([]);
  });

  test("their options exist", () => {
    // What stands in quotes is a value, such as the command of `tardi test --run`.
    const used = typed.flatMap((line) =>
      (line.replaceAll(/"[^"]*"/g, "").match(/(?<=\s)--[a-z][a-z-]*/g) ?? []).map((option) => ({
        line,
        option,
      })),
    );
    const unknown = used.filter(
      ({ line, option }) =>
        option !== "--help" &&
        !commandsOf(line).some(({ options }) => options.some(({ long }) => long === option)),
    );
    expect(used.length).toBeGreaterThan(50);
    expect(unknown).toEqual([]);
  });

  test("npm scripts in documents exist", () => {
    const { scripts } = JSON.parse(read("package.json"));
    const used = documents.flatMap((path) =>
      [...read(path).matchAll(/npm run ([a-z:]+)/g)].map(([, name]) => name),
    );
    expect(used.filter((name) => !((name as string) in scripts))).toEqual([]);
  });
});

test("configurations in documents load", () => {
  const files = documents.flatMap((path) => blocks(path, "yaml"));
  expect(files.length).toBeGreaterThan(5);
  // The guide adds users and devices before it goes beyond this machine.
  const known = () => ({ people: true, clients: true });
  for (const file of files) loadConfig(file, "tardigrade.yaml", { CLOUD_PASSWORD: "a-password" }, known);
});

test("the reference names every key of tardigrade.yaml", () => {
  interface Schema {
    readonly properties?: Readonly<Record<string, Schema>>;
  }
  const keysOf = (schema: Schema, path: string): string[] =>
    schema.properties === undefined
      ? [path]
      : Object.entries(schema.properties).flatMap(([name, under]) =>
          keysOf(under, path === "" ? name : `${path}.${name}`),
        );
  const guide = read("docs/reference/configuration.md");
  const keys = keysOf(configSchemaJson() as Schema, "");
  expect(keys.length).toBeGreaterThan(30);
  expect(keys.filter((key) => !guide.includes(`\`${key}\``))).toEqual([]);
});

test("the reference names everything that tardigrade/firmware exports", () => {
  const guide = read("docs/reference/firmware.md");
  const names = [...read("firmware/index.ts").matchAll(/export \{([^}]*)\}/g)].flatMap(([, list]) =>
    (list as string).split(",").map((name) => name.trim()),
  );
  expect(names.filter((name) => name !== "" && !new RegExp(`\\b${name}\\b`).test(guide))).toEqual([]);
});
