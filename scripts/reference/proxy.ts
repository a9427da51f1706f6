/** docs/reference/proxy.md: the metrics of `tardi proxy`. */
import { PROXY_METRICS } from "../../host/library/proxy/metrics.ts";
import { page, table } from "./markdown.ts";

const INTRO =
  "`tardi proxy` serves these metrics at `/.tardi/metrics`. [The guide](../guides/proxy.md) explains how to set it up, and its keys are listed under `proxy` in [tardigrade.yaml](configuration.md).";

export function proxyPage(): string {
  const metrics = table(PROXY_METRICS, [
    { title: "name", of: ({ name }) => `\`${name}\`` },
    { title: "labels", of: ({ labels }) => labels.join(", ") },
    { title: "meaning", of: ({ help }) => help },
  ]);
  return page("host/library/proxy/metrics.ts", "Proxy metrics", [INTRO, metrics]);
}
