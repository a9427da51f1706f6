/** A saved dashboard and its tiles. */
import { type Static, Type } from "typebox";
import { oneOf } from "../../../io/yaml/schema-parts.ts";
import { AnyValue, DeviceId, fields, Word } from "../../operations/schema-parts.ts";

export const Tile = fields({
  kind: oneOf(["value", "chart", "consumption", "control"], { description: "What the tile shows" }),
  device: DeviceId,
  name: Type.String({ ...Word, description: "The metric, or the state or setting" }),
  title: Type.Optional(
    Type.String({ maxLength: 80, description: "Heading of the tile (default: its name)" }),
  ),
  min: Type.Optional(Type.Number({ description: "With max, it makes the control a slider" })),
  max: Type.Optional(Type.Number({ description: "Upper end of the slider" })),
  choices: Type.Optional(
    Type.Array(AnyValue, { maxItems: 20, description: "Values to choose from, such as off, heat, cool" }),
  ),
});

export const DashboardId = Type.String({ pattern: "^[a-z0-9-]{1,40}$", description: "Id of the dashboard" });
export const Dashboard = fields({
  id: DashboardId,
  title: Type.String({ minLength: 1, maxLength: 80, description: "Heading of the page" }),
  tiles: Type.Array(Tile, { maxItems: 40 }),
  version: Type.Integer({ minimum: 0, description: "The version that was read, or 0 for a new dashboard" }),
});

export type Tile = Static<typeof Tile>;
export type Dashboard = Static<typeof Dashboard>;

export function isSliderWrong({ min, max }: Tile): boolean {
  return (min === undefined) !== (max === undefined) || (min ?? 0) >= (max ?? 1);
}

export interface DashboardService {
  list(): Promise<readonly Dashboard[]>;
  /** Returns it with its new version. Rejects if somebody else has changed it since it was read. */
  save(dashboard: Dashboard): Promise<Dashboard>;
  remove(id: string): Promise<void>;
}
