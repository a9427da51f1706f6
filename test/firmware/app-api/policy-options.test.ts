/** An app's policies take the options of Node's. Only the syntax of both is read. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "../../../scripts/run-steps.ts";

/** Returns the keys of each exported interface of options. */
function optionsIn(folder: string): Record<string, readonly string[]> {
  const source = globSync(join(ROOT, folder, "*.ts"))
    .map((path) => readFileSync(path, "utf8"))
    .join("\n");
  const interfaces = source.matchAll(/^export interface (\w+Options|Adaptive\w+)\b.*\{\n([\s\S]*?)^\}/gm);
  return Object.fromEntries(
    [...interfaces].map(([, name, body = ""]) => [
      name,
      body.match(/(?<=^ {2}(readonly )?)\w+\??(?=[:(])/gm)?.sort(),
    ]),
  );
}

test("an app has every option of these policies, other than the meter", () => {
  const inApps = optionsIn("firmware/typescript/app/policy");
  const inNode = { ...optionsIn("host/core/policy"), CommonOptions: ["name?"] };
  expect(Object.keys(inApps)).toContain("CircuitBreakerOptions");
  expect(inNode).toMatchObject(inApps);
});
