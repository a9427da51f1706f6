/** Bugs that somebody meets who sets up a first site. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "first project: gateway init drops the file's listeners",
    file: "host/server/setup/secured-file.ts",
    find: "[...own, ...added",
    replace: "[...added",
    test: "test/host/server/secured-file.test.ts",
  },
  {
    name: "first project: gateway init locks out the clients of a gateway in use",
    file: "host/server/setup/secured-file.ts",
    find: "set !== undefined",
    replace: "false",
    test: "test/host/server/secured-file.test.ts",
  },
  {
    name: "first project: a refused gateway init leaves the file changed",
    file: "host/server/setup/gateway-init.ts",
    find: "replaceFile(path, before)",
    replace: "replaceFile(path, text)",
    test: "test/host/server/secured-file.test.ts",
  },
  {
    name: "first project: a stop resolves the alert of a dead Modbus unit",
    file: "host/gateway/links/modbus/modbus-source.ts",
    find: "device?.close()",
    replace: "device?.stop()",
    test: "test/host/gateway/modbus/polling.test.ts",
  },
  {
    name: "first project: Git sees a restored folder",
    file: "host/server/data/restore.ts",
    find: 'existsSync(join(data, "..", ".gitignore"))',
    replace: "false",
    test: "test/host/server/restore.test.ts",
  },
  {
    name: "first project: a value that was just set looks like a fault",
    file: "host/cli/site/site-commands.ts",
    find: "justSet.includes(key)",
    replace: "false",
    test: "test/host/cli/shadow-words.test.ts",
  },
  {
    name: "first project: the tests fail without a scenario",
    file: "host/testing/scenario-files.ts",
    find: 'scenariosBelow(".")',
    replace: 'scenariosAt(".")',
    test: "test/host/testing/scenario.test.ts",
  },
  {
    name: "first project: a stopped node keeps the alert of a unit that it has handed over",
    file: "host/gateway/links/modbus/modbus-device.ts",
    find: "this.stop();",
    replace: "this.close();",
    test: "test/host/gateway/modbus/polling.test.ts",
  },
];
