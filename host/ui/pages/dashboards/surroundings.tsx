/** What a dashboard needs to know about the page that shows it. */

import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Card } from "../../../model/dashboards/schemas.ts";
import { ONCE, useLoad } from "../../answer.ts";
import { TileView } from "./tile.tsx";

const READ_AGAIN_MS = 15_000;

export const Surroundings = createContext<{
  readonly TileView: typeof TileView;
  /** Brings a tag's devices into the model. A gateway's page has all devices without it. */
  readonly readTag?: (tag: string) => Promise<void>;
}>({ TileView });

/** Keeps the devices of a card's tags in the model. Returns undefined once they have arrived. */
export function useTagsOf({ tag, items = [] }: Card): { readonly failure: string } | undefined {
  const { readTag } = useContext(Surroundings);
  const tags = [...new Set([tag, ...items.map(({ inside, beside }) => inside ?? beside)])].flatMap(
    (one) => one || [],
  );
  const read = async () => readTag && Promise.all(tags.map(readTag));
  const { answer, failure } = useLoad(tags.join(), read, { againMs: readTag ? READ_AGAIN_MS : ONCE });
  return readTag && answer === undefined ? { failure } : undefined;
}
