/** Loads the decoders that the section `plain` asks for. */
import type { Static } from "typebox";
import type { Plain } from "./config.ts";
import type { Decoder } from "./decoder.ts";
import { decodersOf } from "./families.ts";
import { PlainSource } from "./plain-source.ts";
import { type RuleSet, ruleDecoder } from "./rule.ts";

export interface PluginMachine {
  loadPlugins(plugins: Static<typeof Plain>["plugins"]): Promise<readonly Decoder[]>;
}

export async function plainSource(
  { families, topics = {}, rules, controls, plugins, birthMessage }: Static<typeof Plain>,
  machine: PluginMachine,
  allSettings: () => object & { readonly plain?: Static<typeof Plain> },
): Promise<PlainSource> {
  const own = rules.length === 0 ? [] : [ruleDecoder({ rules, controls } as RuleSet)];
  const engine = families.includes("homeassistant") ? await import("../../../io/templates.ts") : undefined;
  const known = decodersOf(families, { topics, ...(engine && { templates: engine.openTemplates() }) });
  return new PlainSource(
    [...own, ...known, ...(plugins.length === 0 ? [] : await machine.loadPlugins(plugins))],
    (name) => hashesIn(allSettings()).has(name.slice(name.lastIndexOf("-") + 1)),
    { birthMessage: birthMessage !== false, sensors: () => allSettings().plain?.sensors ?? [] },
  );
}

const hashesBySettings = new WeakMap<object, ReadonlySet<string>>();

/** Only the hash at a name's end is looked for, because an expression may spell the rest in another way. */
function hashesIn(settings: object): ReadonlySet<string> {
  const hashes =
    hashesBySettings.get(settings) ?? new Set(JSON.stringify(settings).match(/(?<=[-_])[\da-f]{6}\b/g));
  hashesBySettings.set(settings, hashes);
  return hashes;
}
