/** Writes an app of about 2,000 lines in 22 files, with classes, settings in JSON and async functions. */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const PARTS = join(import.meta.dirname, "../apps/large");
const FEATURES = Array.from({ length: 20 }, (_, copy) => `pump${copy}`);
const MANIFEST = {
  name: "large",
  version: "0.1.0",
  language: "typescript",
  layout: "large",
  capabilities: ["log", "pins"],
};
const MAIN = `import { Output } from "tardigrade/firmware";
import { commands, emit, on } from "./core.ts";
${FEATURES.map((name) => `import { start as ${name} } from "./${name}.ts";`).join("\n")}

const led = new Output(25);

export function setup() {
${FEATURES.map((name) => `  ${name}();`).join("\n")}
  on("changed", (change) => console.log(JSON.stringify(change)));
  setInterval(() => {
    for (const [name, run] of commands) console.log(name, JSON.stringify(run("{}")));
    emit("stop", undefined);
    led.toggle();
  }, 60_000);
  console.log("ready");
}
`;

export function writeLargeApp(folder: string): void {
  mkdirSync(folder);
  writeFileSync(join(folder, "app.json"), JSON.stringify(MANIFEST));
  writeFileSync(join(folder, "app.ts"), MAIN);
  copyFileSync(join(PARTS, "core.ts"), join(folder, "core.ts"));
  const feature = readFileSync(join(PARTS, "pump.ts"), "utf8");
  for (const [copy, name] of FEATURES.entries())
    writeFileSync(
      join(folder, `${name}.ts`),
      feature.replaceAll("pump", name).replace("COPY = 0", `COPY = ${copy}`),
    );
}
