/**
 * Takes the changelog's upgrade steps as a user would. It runs in a folder with the configuration files and the apps'
 * sources of a released installation.
 */
import { globSync, readFileSync, writeFileSync } from "node:fs";

/** A group of settings becomes a record with `wasNamed`. */
const APP_STEPS = [
  ["setting, settingGroup, ", "setting, "],
  [
    'settingGroup("day", { from: { initial: 6 }, to: { initial: 22 } }, {',
    'setting("day", { from: 6, to: 22 }, { wasNamed: "day", fields: { from: { type: "number", min: 0, max: 24 }, to: { type: "number", min: 0, max: 24 } },',
  ],
];

for (const path of globSync("apps/*/app.ts")) {
  let source = readFileSync(path, "utf8");
  for (const [before, after] of APP_STEPS) source = source.replace(before, after);
  writeFileSync(path, source);
}
