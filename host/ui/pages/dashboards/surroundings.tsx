/** What a dashboard needs to know about the page that shows it. */
import { createContext } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";
import type { Card } from "../../../model/dashboards/schemas.ts";
import { every } from "../../clock.ts";
import { TileView } from "./tile.tsx";

const READ_AGAIN_MS = 15_000;

export const Surroundings = createContext<{
  readonly TileView: typeof TileView;
  /** Brings a tag's devices into the model. A gateway's page has all devices without it. */
  readonly readTag?: (tag: string) => Promise<void>;
}>({ TileView });

/** Keeps the devices of a card's tags in the model, and returns whether they have arrived. */
export function useTagsOf({ tag, items = [] }: Card): boolean {
  const { readTag } = useContext(Surroundings);
  const [hasArrived, setArrived] = useState(readTag === undefined);
  const tags = [...new Set([tag, ...items.map(({ inside, beside }) => inside ?? beside)])].flatMap(
    (one) => one || [],
  );
  useEffect(() => {
    if (readTag === undefined) return;
    // The page has a banner for a server that does not answer.
    const read = (): void =>
      void Promise.all(tags.map(readTag)).then(
        () => setArrived(true),
        () => undefined,
      );
    read();
    return every(READ_AGAIN_MS, read);
  }, [tags.join()]);
  return hasArrived;
}
