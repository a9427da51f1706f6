/** `tardi init`: creates a project, and prints the next steps. */
import { resolve } from "node:path";
import { createProject } from "../../develop/create-project.ts";
import { SCRIPTS } from "../../develop/project-template.ts";
import { print } from "../../terminal/output.ts";

export function initCommand(folder: string, { driver = false } = {}): void {
  const { files, isDeclared, hasOwnTests } = createProject(folder, { isDriver: driver });
  print(`Wrote ${files.join(", ")} and package.json. Next, in ${resolve(folder)}:\n`);
  if (!isDeclared)
    print("  npm install      # installs tardigrade from this machine; for CI, install it from Git instead");
  print(`  ${hasOwnTests ? `npx ${SCRIPTS.test}` : "npm test"}\n  npx tardi dev`);
  if (driver) print("  npm pack         # makes the package that other projects install");
}
