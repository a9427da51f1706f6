/** `tardi init`: creates a project, and prints the next steps. */

import { resolve } from "node:path";
import { hasBase, wifiBoard } from "../../../boards/definitions/targets.ts";
import { createProject } from "../../develop/create-project.ts";
import { APP_EXAMPLE_BOARDS, type ExampleName, isAppExample } from "../../develop/example-names.ts";
import { print } from "../../terminal/output.ts";

interface InitOptions {
  readonly driver?: boolean;
  readonly board?: string;
  readonly example?: ExampleName;
}

export function initCommand(
  folder: string,
  { driver = false, board = "pico", example }: InitOptions = {},
): void {
  const { files, isDeclared, isInstalled, testCommand } = createProject(folder, {
    isDriver: driver,
    board,
    example,
  });
  print(`Wrote ${files.join(", ")} and package.json. Next, in ${resolve(folder)}:\n`);
  if (!isDeclared)
    print("  npm install      # installs tardigrade from this machine; for CI, install it from Git instead");
  else if (!isInstalled) print("  npm install");
  print(`  ${testCommand}`);
  const target = example !== undefined && isAppExample(example) ? APP_EXAMPLE_BOARDS[example] : board;
  const radio = wifiBoard(target);
  if (example === undefined) print("  npx tardi dev");
  else if (!isAppExample(example)) print("  npx tardi simulate");
  else if (!radio) print(`  npx tardi flash app.ts --board ${target}`);
  if (radio) {
    const [port, sdk] = radio.sdk === "esp-idf" ? [" --port PORT", "ESP-IDF"] : ["", "the Pico SDK"];
    const alternative = hasBase(radio) ? " once, or --base FILE" : "";
    print("  npx tardi key new      # makes the key that signs updates over the air");
    print(
      `  npx tardi flash app.ts --board ${target}${port} --trust release.pub      # needs ${sdk}${alternative}`,
    );
    print(`  npx tardi wifi set DEVICE --board ${target}${port} --network NAME --gateway HOST --ca FILE`);
  }
  if (driver) print("  npm pack         # makes the package that other projects install");
}
