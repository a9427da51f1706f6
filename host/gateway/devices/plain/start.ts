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
  { families, topics = {}, rules, controls, plugins }: Static<typeof Plain>,
  machine: PluginMachine,
): Promise<PlainSource> {
  const own = rules.length === 0 ? [] : [ruleDecoder({ rules, controls } as RuleSet)];
  const engine = families.includes("homeassistant") ? await import("../../../io/templates.ts") : undefined;
  const known = decodersOf(families, { topics, ...(engine && { templates: engine.openTemplates() }) });
  return new PlainSource([
    ...own,
    ...known,
    ...(plugins.length === 0 ? [] : await machine.loadPlugins(plugins)),
  ]);
}
