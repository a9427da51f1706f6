/** Scenarios of somebody who writes firmware or uses the library. */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { cpSync, globSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { extract } from "tar";
import { ROOT } from "../processes.ts";
import { type Environment, runNode, startTardi, type Trial, tardi } from "./environment.ts";

const npm = (on: Environment, cwd: string, line: string): Promise<string> =>
  runNode(on, cwd, [on.npm ?? "", ...line.split(" ")]);

function digestsIn(folder: string): Readonly<Record<string, string>> {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  assert.notEqual(paths.length, 0);
  return Object.fromEntries(
    paths.map((path) => [relative(folder, path), hash("sha256", readFileSync(path))]),
  );
}

export async function buildImages({ other, linux, cwd }: Trial): Promise<void> {
  await tardi(other, cwd, "init lamp");
  cpSync(join(ROOT, "docs/examples/plugins/lora.ts"), join(cwd, "plugins/lora.ts"));
  for (const [out, on] of Object.entries({ linux, other })) {
    for (const board of ["virtual", "pico"])
      await tardi(on, cwd, `build lamp/app.ts --board ${board} --out ${out}/${board}`);
    await tardi(on, cwd, `build lamp/app.ts --sdk cmake --out ${out}/cmake`);
    await tardi(on, cwd, `plugin build plugins/lora.ts --out ${out}/lora.wasm`);
    // The second system gets the files as a Windows editor saves them.
    for (const path of globSync(join(cwd, "lamp/app.*")))
      writeFileSync(path, readFileSync(path, "utf8").replaceAll(/\r?\n/g, "\r\n"));
  }
  assert.deepEqual(digestsIn(join(cwd, "other")), digestsIn(join(cwd, "linux")));
}

export async function testProject({ other }: Trial): Promise<void> {
  const cwd = join(other.home, "installed");
  await tardi(other, cwd, "init");
  // These are the two halves of the project's `npm test`. Wine's shell does not run npm's .cmd launchers.
  assert.match(await tardi(other, cwd, "test"), /1 passed/);
  assert.match(await runNode(other, cwd, ["--test", "test/*.test.mts"]), /pass 1/);
  assert.match(await tardi(other, cwd, "test --board pico"), /1 passed/);
  await tardi(other, cwd, "key new");
  await tardi(other, cwd, "release app.ts --board virtual,pico --out release.wasm");
  assert.match(await tardi(other, cwd, "inspect release.wasm"), /shadow onAtStart <- /);
}

export async function editApp({ other, cwd }: Trial): Promise<void> {
  await tardi(other, cwd, "init");
  mkdirSync(join(cwd, "parts"));
  const save = (code: string) =>
    writeFileSync(join(cwd, "parts/word.ts"), `\r\nexport const word: string = ${code};\r\n`);
  save('"first word"');
  const app = 'import { word } from "./parts/word.ts";\nexport function setup() { console.log(word); }\n';
  writeFileSync(join(cwd, "app.ts"), app);
  const dev = startTardi(other, cwd, "dev");
  await dev.prints("first word");
  save("7");
  await dev.prints("word.ts:2");
  save('"second word"');
  await dev.prints("second word");
  assert.equal(await dev.stop("SIGINT"), 0);
}

export async function useLibrary({ other }: Trial): Promise<void> {
  const cwd = join(other.home, "installed/library");
  const programs = {
    "test/released/programs/library.mjs": /^policy true 2\nerror BREAKER_OPEN.*lockfree 2 21\.5/s,
    "docs/examples/concurrency/actors.ts": /1200 W/,
    "docs/examples/concurrency/tasks.ts": /90 minutes/,
  };
  for (const [path, expected] of Object.entries(programs)) {
    cpSync(join(ROOT, path), join(cwd, path));
    assert.match(await runNode(other, cwd, [path]), expected);
  }
}

function checkReport(path: string): void {
  const { produced, stored, droppedByDevice, lost, duplicated } = JSON.parse(
    readFileSync(path, "utf8"),
  ).telemetry;
  assert.ok(stored > 0);
  // The boards start first. If the gateway takes very long to follow, they drop readings and count them.
  assert.deepEqual(
    { stored, lost, duplicated },
    { stored: produced - droppedByDevice, lost: 0, duplicated: 0 },
  );
}

export async function runDemo({ other, cwd }: Trial): Promise<void> {
  await tardi(other, cwd, "start --for 25 --kill-gateway 10 --data kept --report report.json");
  checkReport(join(cwd, "report.json"));
  assert.equal(
    globSync("kept/**/state/closed.json", { cwd }).length,
    1,
    "The gateway did not shut down cleanly.",
  );
}

/** windows.ts has prepared the clone, because npm needs the network for that. */
export async function startClone({ other, cwd }: Trial): Promise<void> {
  const clone = join(other.home, "clone");
  await npm(other, clone, "pack --offline");
  await extract({ file: globSync(join(clone, "*.tgz"))[0] ?? "", cwd });
  // The names of chunks contain digests, which depend on the line ends.
  const namesIn = (root: string) =>
    Object.keys(digestsIn(join(root, "dist")))
      .map((path) => path.replace(/-[A-Z\d]{8}\./, "."))
      .sort();
  assert.deepEqual(
    namesIn(join(cwd, "package")),
    namesIn(join(other.home, "installed/node_modules/tardigrade")),
  );
  for (const path of globSync(join(cwd, "package/dist/**/*.d.ts")))
    assert.doesNotMatch(readFileSync(path, "utf8"), /from ?"[^"\n]*\\/, path);
  await npm(other, clone, "start -- --for 10 --report report.json");
  checkReport(join(clone, "report.json"));
}
