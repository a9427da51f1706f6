// @module-tag slow
/**
 * Documents that cannot rot: links lead somewhere, claims have tests, examples build, commands and functions
 * exist.
 */
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { componentEmbed } from "@bytecodealliance/jco-transpile/wasm-tools";
import type { Command } from "commander";
import { describe, expect, test } from "vitest";
import { buildApp } from "../boards/toolchain/build.ts";
import { buildRaftModule } from "../boards/toolchain/raft-module.ts";
import { buildProgram } from "../host/cli/main.ts";
import { loadConfig } from "../host/config/load.ts";
import { configSchemaJson } from "../host/config/schema.ts";
import { CAPABILITIES, LIMITS } from "../protocols/table.ts";
import { FEATURES } from "../scripts/reference/features.ts";
import { createAppFolder } from "./support/boards/app-folder.ts";
import { repositoryFiles } from "./support/repository-files.ts";
import { firstPages } from "./support/tutorials/first-pages.ts";

const ROOT = join(import.meta.dirname, "..");
/** Where people are sent to the documents from. */
const CODE = ["host", "boards", "firmware", "assembly", "protocols", "scripts", "bench", "package.json"];
const read = (path: string) => readFileSync(join(ROOT, path), "utf8");
const repository = repositoryFiles();
const documents = repository.filter((path) => path.endsWith(".md"));

/** A path may be a pattern, or a record's beginning. */
const isThere = (path: string) =>
  globSync([path, `${path}*`], { cwd: ROOT }).some((found) => existsSync(join(ROOT, found)));

/** Text outside of code. */
const prose = (path: string) => read(path).replaceAll(/^```[\s\S]*?^```$/gm, "");
const blocks = (path: string, language: string) =>
  [...read(path).matchAll(/^```(.*)\n([\s\S]*?)^```$/gm)]
    .filter(([, head]) => head === language)
    .map(([, , body]) => body as string);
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

  test("the manual begins with at most ten pages, each of which leads to the next", () => {
    const pages = firstPages();
    expect(pages.length).toBeGreaterThan(1);
    expect(pages.length).toBeLessThanOrEqual(10);
    const following = pages
      .slice(0, -1)
      .map((path) => join(dirname(path), /^\*\*Next: [^(]+\(([^)]+)/m.exec(read(path))?.[1] ?? ""));
    expect(following).toEqual(pages.slice(1));
  });

  test("old versions appear only in the upgrade guide and the changelog", () => {
    const allowed = ["docs/guides/upgrade.md", "CHANGELOG.md"];
    // A version that follows a name in code type belongs to that package.
    const OLD = /(?<![\w.-]|` )v?0\.[1-4]\.[0x]\b|(?:version|tardigrade) 0\.[1-4]\b/gi;
    const found = documents
      .filter((path) => !allowed.includes(path))
      .flatMap((path) => (prose(path).match(OLD) ?? []).map((version) => `${path}: ${version}`));
    expect(found).toEqual([]);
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
    const used = typed.flatMap((line) =>
      (line.match(/(?<=\s)--[a-z][a-z-]*/g) ?? []).map((option) => ({ line, option })),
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

test("firmware examples build", async () => {
  const apps = documents.flatMap((path) => blocks(path, "ts firmware"));
  expect(apps.length).toBeGreaterThan(0);
  const folder = createAppFolder("docs");
  try {
    for (const [index, source] of apps.entries()) {
      const at = join(folder, `app-${index}`);
      mkdirSync(at);
      writeFileSync(join(at, "app.ts"), source);
      const manifest = {
        name: "example",
        version: "1.0.0",
        language: "typescript",
        capabilities: Object.keys(CAPABILITIES),
      };
      writeFileSync(join(at, "app.json"), JSON.stringify(manifest));
      const { warnings } = await buildApp({ path: join(at, "app.ts"), board: "virtual" });
      expect(warnings).toEqual([]);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("examples of boards that agree build", async () => {
  const [source, ...others] = blocks("docs/guides/raft-on-boards.md", "ts raft");
  expect(others).toEqual([]);
  const folder = createAppFolder("docs");
  try {
    writeFileSync(join(folder, "app.ts"), source as string);
    expect((await buildRaftModule(join(folder, "app.ts"))).wasm.length).toBeGreaterThan(0);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("the reference names everything that tardigrade/firmware/raft exports", () => {
  const guide = read("docs/reference/firmware.md");
  const source = read("firmware/raft/index.ts");
  const names = [
    ...[...source.matchAll(/^export (?:function|const) (\w+)/gm)].map(([, name]) => name as string),
    ...[...source.matchAll(/^export \{([^}]*)\}/gm)].flatMap(([, list]) =>
      (list as string).split(",").map((entry) => entry.trim().replace(/^.* as /, "")),
    ),
  ].filter((name) => name !== "");
  expect(names.length).toBeGreaterThan(10);
  expect(names.filter((name) => !new RegExp(`\\b${name}\\b`).test(guide))).toEqual([]);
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

describe("protocols/wit/firmware.wit", () => {
  const wit = read("protocols/wit/firmware.wit");
  const INTERFACE = /interface ([a-z]+) \{\n([\s\S]*?)^\}/gm;
  const interfaces = new Map([...wit.matchAll(INTERFACE)].map(([, name, body]) => [name, body as string]));
  /** name(types): result, as core WebAssembly has them. */
  const functionsOf = (name: string, prefix = "") =>
    [...(interfaces.get(name) ?? "").matchAll(/^ {2}([a-z0-9-]+): func\((.*)\)(?: -> ([a-z0-9-]+))?;/gm)]
      .map(([, id, parameters, result]) => {
        const types = [...(parameters as string).matchAll(/: ([a-z0-9-]+)/g)].map(([, type]) => coreOf(type));
        return `${prefix}${(id as string).replaceAll("-", "_")}(${types}): ${coreOf(result)}`;
      })
      .sort();
  const coreOf = (type: string | undefined) =>
    type === undefined ? "void" : /64$/.test(type) ? (type.startsWith("f") ? "f64" : "i64") : "i32";
  const declared = (path: string, pattern: RegExp, only?: readonly string[]) =>
    [...read(path).matchAll(pattern)]
      .filter(([, id]) => only === undefined || only.includes(id as string))
      .map(([, id, parameters, result]) => {
        const types = [...(parameters as string).matchAll(/: ([a-z0-9]+)/g)].map(([, type]) => coreOf(type));
        return `${id}(${types}): ${result === "void" ? "void" : coreOf(result)}`;
      })
      .sort();
  const FUNCTION = /export (?:declare )?function (\w+)\(([^)]*)\): (\w+)/g;

  test.each(["firmware", "app"])("is WIT with a world %s", async (world) => {
    const binary = new Uint8Array([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]);
    await expect(componentEmbed({ binary, witSource: wit, world })).resolves.toBeInstanceOf(Uint8Array);
  });
  test("hal is what the system imports", () => {
    expect(functionsOf("hal", "hal_")).toEqual(declared("firmware/system/hal.ts", FUNCTION));
  });
  test("tardi is what an app imports", () => {
    expect(functionsOf("tardi")).toEqual(declared("firmware/sdk/tardi.ts", FUNCTION));
  });
  test("base is what the system exports to its port", () => {
    const passedOn = ["clock", "sleep", "outbox"]
      .flatMap((name) => declared(`firmware/system/${name}.ts`, FUNCTION))
      .filter((one) => /^(clock.ms|link.connecting|retained.compact)\(/.test(one));
    expect(functionsOf("base")).toEqual(
      [...declared("firmware/system/index.ts", FUNCTION), ...passedOn].sort(),
    );
  });
  test("callbacks hold what the toolchain exports", () => {
    const added = declared("firmware/sdk/dispatch.ts", FUNCTION);
    expect(functionsOf("callbacks")).toEqual([...added, "setup(): void", "start(): void"].sort());
  });
  test("states the receive buffer's size", () => {
    expect(wit).toContain(LIMITS.MESSAGE_BYTES_MAX.toLocaleString("en-US"));
  });
});
