/**
 * Expands a grammar at random. In a text, `«name»` stands for one of that rule's texts, and `«a¦b»` for a or
 * b.
 */
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { oneOf } from "./random-expressions.ts";

/** The first text of a rule must not lead back to the rule, because it is taken where the nesting is deep. */
export type Grammar = Readonly<Record<string, readonly string[]>>;

const DEPTH_MAX = 7;

export function expander(grammar: Grammar, seed: number): (text: string) => string {
  const random = seededRandom(seed);
  const expand = (text: string, depth: number): string =>
    text.replace(/«([^»]*)»/g, (_, name: string) => {
      const texts = grammar[name] ?? name.split("¦");
      return expand(depth < DEPTH_MAX ? oneOf(random, texts) : (texts[0] as string), depth + 1);
    });
  return (text) => expand(text, 0);
}
