/** Writes small apps that use `tardigrade/app`. */
import { readFileSync } from "node:fs";
import { appWriter } from "../boards/written-app.ts";

const INDEX = new URL("../../../firmware/typescript/app/index.ts", import.meta.url);
const NAMES = [...readFileSync(INDEX, "utf8").matchAll(/^export \{([^}]+?),?\s*\}/gm)].map(
  ([, names]) => names,
);

/** Returns a function that writes an app. The whole API is imported on the source's first line. */
export function apiAppWriter(): (source: string, manifest?: object) => string {
  const write = appWriter();
  const imports = `import {${NAMES.join().replace(/\s+/g, " ")} } from "tardigrade/app"; `;
  return (source, manifest) => write([imports + source], { language: "typescript", ...manifest });
}
