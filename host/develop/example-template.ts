/** The files of a project that starts as a copy of an example. */
import { globSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import { packageRoot } from "../../boards/package-files.ts";
import {
  APP_EXAMPLE_BOARDS,
  type AppExampleName,
  type ExampleName,
  type InstallationName,
  isAppExample,
} from "./example-names.ts";
import {
  APP_TSCONFIG,
  IGNORED,
  json,
  surroundings,
  TEST_COMPILER_OPTIONS,
  type Template,
  WORKFLOW,
} from "./project-template.ts";

/** These leave out the data and the keys of a gateway that somebody has run in the example's folder. */
const SOURCES = ["*.{md,webp,yaml,mts,mjs}", "office.json", "*/{*.ts,app.json,wiring.yaml,*.test.yaml}"];

export function exampleTemplate(name: ExampleName): Template {
  return isAppExample(name) ? appTemplate(name) : installationTemplate(name);
}

/** The app's tests move into a folder of their own, and run with Node's test runner. */
function appTemplate(name: AppExampleName): Template {
  const cwd = join(packageRoot(), "firmware/apps", name);
  const read = (file: string): string => readFileSync(join(cwd, file), "utf8");
  const scenarios = globSync("*.test.yaml", { cwd });
  const files = ["app.ts", "app.json", ...globSync("wiring.*", { cwd }).sort(), ...scenarios];
  const copied = files.map((file) => [file, read(file)]);
  return {
    own: {
      ...Object.fromEntries(copied),
      "tsconfig.json": APP_TSCONFIG,
      "test/app.test.mts": read("app.test.ts")
        .replace('from "vitest"', 'from "node:test"')
        .replace('URL("app.ts"', 'URL("../app.ts"'),
      "test/tsconfig.json": json({ compilerOptions: TEST_COMPILER_OPTIONS }),
    },
    surroundings: surroundings(APP_EXAMPLE_BOARDS[name]),
    scripts: { test: `node --test "test/*.test.mts"${scenarios.length > 0 ? " && tardi test" : ""}` },
  };
}

function installationTemplate(name: InstallationName): Template {
  const cwd = join(packageRoot(), "docs/examples", name);
  const paths = globSync(SOURCES, { cwd }).map((path) => path.replaceAll(sep, "/"));
  const own: Record<string, string | Uint8Array> = {};
  for (const path of paths.sort()) {
    own[path] = readFileSync(join(cwd, path));
    if (path.endsWith("/app.ts")) own[path.replace(/app\.ts$/, "tsconfig.json")] = APP_TSCONFIG;
  }
  own["README.md"] = String(own["README.md"]).replaceAll("](../../", "](node_modules/tardigrade/docs/");
  const tests = [];
  if (paths.some((path) => path.endsWith(".test.yaml"))) tests.push("tardi test");
  if (paths.includes("simulation.test.mts")) tests.push("node simulation.test.mts");
  return {
    own,
    surroundings: {
      "tsconfig.json": json({
        compilerOptions: { ...TEST_COMPILER_OPTIONS, allowImportingTsExtensions: true },
        include: ["*.mts"],
      }),
      ".github/workflows/firmware.yml": WORKFLOW,
      ".gitignore": `${IGNORED}/data\n*.env\n*.pem\n*.tar\n*.tar.gz\n`,
    },
    scripts: { start: "tardi simulate", test: tests.join(" && ") },
    devDependencies: importedPackages(
      paths.filter((path) => /\.m[jt]s$/.test(path)).map((path) => String(own[path])),
    ),
  };
}

/**
 * Finds our dependencies that the scripts import. A project that links this package cannot reach them through
 * it.
 */
function importedPackages(scripts: readonly string[]): Record<string, string> {
  const { dependencies } = JSON.parse(readFileSync(join(packageRoot(), "package.json"), "utf8"));
  const isImported = (name: string): boolean => scripts.some((text) => text.includes(` from "${name}";`));
  return Object.fromEntries(Object.entries<string>(dependencies).filter(([name]) => isImported(name)));
}
