import { CHOICES, STORAGE_WARNINGS } from "../../host/config/platform-defaults.ts";
import { KINDS } from "../../host/io/machine/platform.ts";
import { code, page, table } from "./markdown.ts";

export function environmentsPage(): string {
  return page("host/io/machine/platform.ts and host/config/platform-defaults.ts", "Environments", [
    "The gateway detects the environment in which it runs, and shows it in its log and in `tardi doctor`. It uses the first row that matches. It reads memory and CPU limits from the cgroup.",
    table(KINDS, [
      { title: "environment", of: ({ kind }) => kind },
      { title: "detected by", of: ({ sign }) => sign },
    ]),
    "The environment changes the following defaults. `tardi config get` marks such values with `environment`. To override one, set its key yourself.",
    table(CHOICES, [
      { title: "condition", of: ({ where }) => where },
      {
        title: "defaults",
        of: ({ settings }) =>
          Object.entries(settings)
            .map((pair) => code(pair.join(": ")))
            .join(", "),
      },
      { title: "why", of: ({ why }) => why },
    ]),
    "On the following storage, the log and `tardi doctor` warn at once, and the alert `STORAGE_UNSAFE` follows after five minutes. A container's volume without a name counts as temporary.",
    table(Object.entries(STORAGE_WARNINGS), [
      { title: "data on", of: ([storage]) => storage },
      { title: "warning", of: ([, text]) => text },
    ]),
    "Without a gateway, the policies also run in [a serverless function](../examples/hosts/function.ts) and in [a browser](../examples/hosts/browser.ts). The core runs in [any WebAssembly host](../examples/hosts/bare-core.ts).",
  ]);
}
