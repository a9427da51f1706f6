/** Starts the features that the configuration turns on. Each loads its implementation only then. */

import type { Config } from "../../config/load.ts";
import * as FEATURES from "../../gateway/assembly/feature-list.ts";
import { namedTopics } from "../../gateway/devices/plain/named-topics.ts";
import type { DeclaredFeature } from "../../gateway/feature-api/declaration.ts";
import type { Additions, StartParts } from "../../gateway/feature-api/start-parts.ts";

/** `settings` returns the configuration with the live changes that have been applied. */
export async function startFeatures(
  settings: () => Config,
  parts: Omit<StartParts<never>, "site" | "settings" | "namedTopics">,
): Promise<Additions> {
  const { site, plain } = settings();
  const given = { ...parts, site, settings, namedTopics: namedTopics(plain) };
  const all: Additions[] = [];
  for (const [declaredAs, declared] of Object.entries<DeclaredFeature>(FEATURES)) {
    const started = (await declared.start?.(given)) ?? {};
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
