/** Bugs in the next steps that commands print, and in how a new project installs the package. */
import type { Mutant } from "../table.ts";

const JOURNEYS = "test/packages/next-steps.test.ts";
const OWN_PACKAGE = "test/packages/own-package.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "next steps: the package lacks the script that npm runs for a link",
    file: "package.json",
    find: '"scripts/prepare.mjs",',
    replace: "",
    test: JOURNEYS,
  },
  {
    name: "next steps: a project links into npx's cache",
    file: "host/develop/own-package.ts",
    find: " && !isInNpxCache(root)",
    replace: "",
    test: JOURNEYS,
  },
  {
    name: "next steps: a project links to a package that was installed with sudo",
    file: "host/develop/own-package.ts",
    find: "mayChangeMode && ",
    replace: "",
    test: OWN_PACKAGE,
  },
  {
    name: "next steps: a clone is not built for a project inside it",
    file: "scripts/prepare.mjs",
    find: ' || relative(root, project) !== ""',
    replace: "",
    test: OWN_PACKAGE,
  },
  {
    name: "next steps: a path with a space is not quoted",
    file: "host/terminal/next-step.ts",
    find: "shellWord(String(value))",
    replace: "String(value)",
    test: JOURNEYS,
  },
  {
    name: "next steps: a local install suggests a command that is not on the PATH",
    file: "host/terminal/next-step.ts",
    find: 'return "npx tardi"',
    replace: 'return "tardi"',
    test: JOURNEYS,
  },
  {
    name: "next steps: a step goes to another site",
    file: "host/cli/arguments.ts",
    find: 'site === "home" ? undefined : site',
    replace: "undefined",
    test: JOURNEYS,
  },
  {
    name: "next steps: a new step has no test",
    file: "host/cli/plugin-commands.ts",
    find: "print(file);",
    replace: 'print("Try it with `tardi plugin run FILE`.");',
    test: JOURNEYS,
  },
];
