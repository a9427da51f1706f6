/** How a fleet's dashboards differ from a site's: a device is SITE/DEVICE, and a user may lack some sites. */
import { Type } from "typebox";
import { type Dashboard, DashboardEdit, sectionsWith, Tile } from "../../model/dashboards/schemas.ts";
import { fields } from "../../model/operations/schema-parts.ts";
import { isGroup } from "../../model/tags.ts";
import { splitId } from "../alerts/notifications.ts";
import type { Sites } from "../queries/queries.ts";

const device = Type.String({
  pattern: "^(tag:|[a-z0-9-]{1,31}/)?[a-z0-9-]{1,31}$",
  description: "SITE/DEVICE, or tag:NAME for a ranking by the value",
});

/** The same route passes a site's own dashboards on, so the schema also accepts ids without a site. */
export const FleetDashboardEdit = fields({
  ...DashboardEdit.properties,
  sections: sectionsWith(Type.String({ pattern: "^([a-z0-9-]{1,31}/)?[a-z0-9-]{1,31}$" })),
  tiles: Type.Optional(Type.Array(fields({ ...Tile.properties, device }), { maxItems: 40 })),
});

export function hasSiteInEveryId({ tiles = [], sections = [] }: DashboardEdit): boolean {
  return [
    ...tiles.filter((tile) => !(isGroup(tile.device) && tile.kind === "value")),
    ...sections.flatMap(({ cards }) => cards.flatMap((card) => [card, ...(card.items ?? [])])),
  ].every((part) => part.device?.includes("/") ?? true);
}

/** Leaves out what names a device of another site, and the sections and dashboards that are then empty. */
export function limitToSites(dashboards: readonly Dashboard[], sites: Sites): readonly Dashboard[] {
  if (sites === null) return dashboards;
  const maySee = (part: { readonly device?: string }): boolean =>
    part.device === undefined || isGroup(part.device) || sites.includes(splitId(part.device)[0]);
  return dashboards.flatMap((dashboard) => {
    const tiles = dashboard.tiles.filter(maySee);
    const sections = (dashboard.sections ?? [])
      .map(({ title, cards }) => ({
        title,
        cards: cards
          .filter(maySee)
          .map((card) => (card.items ? { ...card, items: card.items.filter(maySee) } : card)),
      }))
      .filter(({ cards }) => cards.length > 0);
    return tiles.length + sections.length > 0 ? { ...dashboard, tiles, sections } : [];
  });
}
