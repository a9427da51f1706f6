// @module-tag slow
/** The ways of installing and starting the package that journeys.test.ts cannot set up cheaply. */
import { cpSync, existsSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { siteOptionsOf } from "../../host/cli/arguments.ts";
import { packUnlessLinkable } from "../../host/develop/own-package.ts";
import { nextStep } from "../../host/terminal/next-step.ts";
import { scratchFolder } from "../support/command-line.ts";
import { outputOf } from "../support/environments/cache.ts";
import { ROOT, run } from "../support/processes.ts";

const folder = realpathSync(scratchFolder());
const MANIFEST = { name: "tardigrade", version: "1.0.0", files: ["dist"] };
const BUILT = { "package.json": JSON.stringify(MANIFEST), "dist/cli.js": "" };

function written(name: string, files: Readonly<Record<string, string>>): string {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name, file)), { recursive: true });
    writeFileSync(join(folder, name, file), text);
  }
  return join(folder, name);
}

test("a project links to its user's package, and gets a tarball of another user's", () => {
  const root = written("global", BUILT);
  const project = written("lamp", { "app.ts": "" });
  expect(packUnlessLinkable(project, root)).toBeUndefined();
  const otherUser = (process.getuid?.() ?? 0) + 1;
  using _user = vi.spyOn(process, "getuid").mockReturnValue(otherUser);
  expect(packUnlessLinkable(project, root)).toBe("tardigrade-1.0.0.tgz");
});

test("a package inside the project is not linked to itself", () => {
  const root = written("unsaved/node_modules/tardigrade", BUILT);
  expect(packUnlessLinkable(join(folder, "unsaved"), root)).toBe("tardigrade-1.0.0.tgz");
});

test("a clone is built for a project inside it, but not for its own install", async () => {
  const clone = written("my clone", {
    "package.json": JSON.stringify({ ...MANIFEST, scripts: { prepare: "node scripts/prepare.mjs" } }),
    "scripts/build.ts": 'require("node:fs").mkdirSync("dist", { recursive: true });',
    "lamp/package.json": JSON.stringify({ devDependencies: { tardigrade: "file:.." } }),
  });
  cpSync(join(ROOT, "scripts/prepare.mjs"), join(clone, "scripts/prepare.mjs"));
  const install = ["install", "--offline", "--no-audit", "--ignore-scripts=false"];
  await outputOf("npm", install, clone);
  expect(existsSync(join(clone, "dist"))).toBe(false);
  await outputOf("npm", install, join(clone, "lamp"));
  expect(existsSync(join(clone, "dist"))).toBe(true);
});

test("in a clone, a next step starts with npm's script", () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("npm_lifecycle_event", "tardi");
  expect(nextStep`tardi gateway run`).toBe("npm run tardi -- gateway run");
});

test("a next step leaves out default options, and never shows a password", () => {
  const stepFor = (url: string) => nextStep`tardi rollout ${siteOptionsOf({ url, site: "home" })}`;
  expect(stepFor("mqtt://127.0.0.1:1883")).toBe("tardi rollout");
  expect(stepFor("mqtt://ana:se@cret@barn:1883")).toBe("tardi rollout --url mqtt://ana:PASSWORD@barn:1883");
});

test("a global install of sources that npm cannot build names the remedy", async () => {
  const script = join(folder, "sources/scripts/prepare.mjs");
  cpSync(join(ROOT, "scripts/prepare.mjs"), script);
  expect(await run("env", ["npm_config_global=true", process.execPath, script])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("npm pack GIT-URL"),
  });
});
