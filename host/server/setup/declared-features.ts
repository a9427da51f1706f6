/** Starts the features that the configuration turns on. Each loads its implementation only then. */

import type { Config } from "../../config/load.ts";
import { DECLARED, type MachineServices } from "../../gateway/assembly/feature-list.ts";
import type { GatewayOptions } from "../../gateway/assembly/options.ts";
import { namedTopics } from "../../gateway/devices/plain/named-topics.ts";
import type { StartParts } from "../../gateway/feature-api/declaration.ts";
import type { Feature } from "../../gateway/feature-api/feature.ts";

type Additions = Partial<GatewayOptions> & {
  /** The declared operations use this feature's service. */
  readonly feature?: Feature;
};

/** `settings` returns the configuration with the live changes that have been applied. */
export async function startFeatures(
  settings: () => Config,
  parts: Omit<StartParts<never>, "site" | "settings" | "namedTopics"> & { readonly machine: MachineServices },
): Promise<Additions> {
  const { site, plain } = settings();
  const given = { ...parts, site, settings, namedTopics: namedTopics(plain) };
  const all: Additions[] = [];
  for (const [declaredAs, declared] of DECLARED) {
    const started: Feature | Additions = (await declared.start?.(given, parts.machine)) ?? {};
    const { feature, ...more }: Additions = typeof started === "function" ? { feature: started } : started;
    all.push(more);
    if (feature) all.push({ features: [async (host) => ({ ...(await feature(host)), declaredAs })] });
  }
  return {
    ...Object.assign({}, ...all),
    features: all.flatMap(({ features = [] }) => features),
    sources: all.flatMap(({ sources = [] }) => sources),
  };
}
