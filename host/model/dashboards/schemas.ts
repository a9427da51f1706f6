/** A saved dashboard: its sections of cards, and its tiles. */
import { type Static, type TString, Type } from "typebox";
import { oneOf } from "../../io/yaml/schema-parts.ts";
import { AnyValue, DeviceId, fields, valuesByName, Word } from "../operations/schema-parts.ts";
import { CARDS_MAX, DEFAULT_HOURS, ITEMS_MAX, SECTIONS_MAX, TITLE_CHARS_MAX } from "./limits.ts";

const title = (description: string) => Type.String({ minLength: 1, maxLength: TITLE_CHARS_MAX, description });
const tag = (description: string) =>
  Type.Optional(Type.String({ pattern: "^[a-z0-9][a-z0-9-]{0,30}$", description }));
const RANGE = {
  min: Type.Optional(Type.Number({ description: "Lowest value of a control; it needs max" })),
  max: Type.Optional(Type.Number({ description: "Highest value of a control" })),
  choices: Type.Optional(
    Type.Array(AnyValue, { maxItems: 20, description: "Values to choose from, such as off, heat, cool" }),
  ),
};

export const Tile = fields({
  kind: oneOf(["value", "chart", "consumption", "control"], { description: "What the tile shows" }),
  device: DeviceId,
  name: Type.String({ ...Word, description: "The metric, or the state or setting" }),
  title: Type.Optional(
    Type.String({ maxLength: TITLE_CHARS_MAX, description: "Heading of the tile (default: its name)" }),
  ),
  ...RANGE,
});

/** Returns the schema of the sections. A fleet server writes a device's id in another way than a gateway. */
export function sectionsWith(id: TString) {
  const device = (description: string) => Type.Optional(Type.String({ ...id, description }));
  const item = fields({
    kind: oneOf(["value", "control", "command", "chart", "consumption"], {
      description: "How the card shows it",
    }),
    name: Type.String({ ...Word, description: "The metric, state or command" }),
    title: Type.Optional(title("Label to show instead of the device's own")),
    inside: tag("Takes it from the device with this tag whose place is the name or id of the card's device"),
    beside: tag("Takes it from the device with this tag that has the same place as the card's device"),
    device: device("Takes it from this device"),
    args: Type.Optional(
      Type.Unsafe<Record<string, Static<typeof AnyValue>>>({
        ...valuesByName(AnyValue),
        description: "Arguments with which one press runs a command, without its form; {} takes the defaults",
      }),
    ),
    ...RANGE,
  });
  const card = fields({
    tag: tag("Repeats the card for each device with this tag"),
    device: device("The device of a card that does not repeat"),
    hours: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: 8760,
        description: `Hours that the chart shows (default: ${DEFAULT_HOURS})`,
      }),
    ),
    items: Type.Optional(
      Type.Array(item, {
        maxItems: ITEMS_MAX,
        description: "What the card holds (default: the main things that the device declares)",
      }),
    ),
  });
  const section = fields({
    title: title("Heading of the section"),
    cards: Type.Array(card, { maxItems: CARDS_MAX, description: "Cards, in the order of the page" }),
  });
  return Type.Optional(Type.Array(section, { maxItems: SECTIONS_MAX, description: "Sections of cards" }));
}

export const DashboardId = Type.String({ pattern: "^[a-z0-9-]{1,40}$", description: "Id of the dashboard" });
const tiles = Type.Array(Tile, { maxItems: 40, description: "Tiles of one value each, below the sections" });
export const Layout = fields({
  id: DashboardId,
  title: title("Heading of the page"),
  sections: sectionsWith(DeviceId),
  tiles: Type.Optional(tiles),
});
export const DashboardEdit = fields({
  ...Layout.properties,
  version: Type.Integer({ minimum: 0, description: "The version that was read, or 0 for a new dashboard" }),
});
/** A stored dashboard always has `tiles`, which may be empty. */
export const Dashboard = fields({ ...DashboardEdit.properties, tiles });

export type Tile = Static<typeof Tile>;
export type Layout = Static<typeof Layout>;
export type DashboardEdit = Static<typeof DashboardEdit>;
export type Dashboard = Static<typeof Dashboard>;
export type Section = NonNullable<Layout["sections"]>[number];
export type Card = Section["cards"][number];
export type Item = NonNullable<Card["items"]>[number];

export interface DashboardService {
  list(): Promise<readonly Dashboard[]>;
  /** Returns it with its new version. Rejects if somebody else has changed it since it was read. */
  save(dashboard: DashboardEdit): Promise<Dashboard>;
  remove(id: string): Promise<void>;
}
