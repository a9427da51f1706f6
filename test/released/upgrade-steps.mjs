/**
 * Takes the changelog's upgrade steps as a user would. It runs in a folder with the configuration files and the apps'
 * sources of a released installation.
 */
import { globSync, readFileSync, writeFileSync } from "node:fs";

/**
 * The app `cold` has four strings, lists and records, so a classic Pico has no room for a further record. Each field of
 * its group of settings therefore becomes a setting with `wasNamed`.
 */
const APP_STEPS = [
  ["setting, settingGroup, ", "setting, "],
  [
    /const day = settingGroup\(.*/,
    `const dayFrom = setting("dayFrom", 6, { wasNamed: "dayFrom" });
const dayTo = setting("dayTo", 22, { wasNamed: "dayTo", check: (to) => dayFrom.value < to });`,
  ],
  ["day.value.from, day.value.to", "dayFrom.value, dayTo.value"],
  ["day.set({ from: 7, to: 21 });", "dayFrom.set(7);\n    dayTo.set(21);"],
];

/** `tardi gateway init` has written these two lines. */
const REMOVED_LINES = /^ *(?:bindSecrets|privateResponses): true\n/gm;

for (const path of globSync("**/tardigrade.yaml"))
  writeFileSync(path, readFileSync(path, "utf8").replace(REMOVED_LINES, ""));

for (const path of globSync("apps/*/app.ts")) {
  let source = readFileSync(path, "utf8");
  for (const [before, after] of APP_STEPS) source = source.replace(before, after);
  writeFileSync(path, source);
}
