/** The rules of a dashboard that its schema cannot state. */
import { LINES_MAX } from "./limits.ts";
import type { Card, Item, Layout } from "./schemas.ts";

export interface Problem {
  readonly path: readonly (string | number)[];
  /** It begins with the path, as in `tiles[2] needs …`. */
  readonly message: string;
}

export function problemsOf({ tiles = [], sections = [] }: Layout): Problem[] {
  const problems: Problem[] = [];
  const add = (path: Problem["path"], text: string | undefined): void => {
    const place = path.map((step) => (typeof step === "number" ? `[${step}]` : `.${step}`)).join("");
    if (text !== undefined) problems.push({ path, message: `${place.slice(1)} ${text}` });
  };
  for (const [at, tile] of tiles.entries()) add(["tiles", at], problemOfItem(tile));
  for (const [section, { title, cards }] of sections.entries()) {
    if (sections.findIndex((one) => one.title === title) < section)
      add(["sections", section], `needs another title, because an earlier section is called "${title}"`);
    for (const [at, card] of cards.entries()) {
      const path = ["sections", section, "cards", at];
      add(path, problemOfCard(card));
      for (const [index, item] of card.items?.entries() ?? [])
        add([...path, "items", index], problemOfItem(item));
    }
  }
  return problems;
}

/** In the place of an id, it stands for the first dashboard with contents, or else the automatic one. */
export const FIRST_DASHBOARD = "*";

export function findDashboard<One extends Layout>(all: readonly One[], id: string): One | undefined {
  // A dashboard that somebody has only begun must not blank a wall screen.
  const hasContents = ({ tiles = [], sections = [] }: Layout): boolean =>
    tiles.length > 0 || sections.some(({ cards }) => cards.length > 0);
  return all.find((one) => (id === FIRST_DASHBOARD ? hasContents(one) : one.id === id));
}

/** Returns a dashboard as tardigrade.yaml has it. An empty list and a missing one give the same result. */
export function declaredForm({ id, title, tiles = [], sections = [] }: Layout): Layout {
  return sections.length === 0
    ? { id, title, tiles }
    : { id, title, sections, ...(tiles.length > 0 && { tiles }) };
}

function problemOfCard({ tag, device, items = [] }: Card): string | undefined {
  if ((tag === undefined) === (device === undefined)) return "needs either a tag or a device";
  const lines = items.filter(({ kind }) => kind === "chart").length;
  return lines > LINES_MAX ? `can have at most ${LINES_MAX} items of the kind chart` : undefined;
}

function problemOfItem({ kind, args, min, max, device, inside, beside }: Item): string | undefined {
  if (args !== undefined && kind !== "command") return "can have args only if its kind is command";
  if ((min === undefined) !== (max === undefined) || (min ?? 0) >= (max ?? 1))
    return "needs a max that is above its min";
  return [device, inside, beside].filter(Boolean).length > 1
    ? "can have only one of device, inside and beside"
    : undefined;
}
