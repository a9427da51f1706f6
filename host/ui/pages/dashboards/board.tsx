/** A dashboard as people look at it: what is wrong, its sections of cards, and then its tiles. */

import { useContext, useState } from "preact/hooks";
import { FIRST_DASHBOARD, findDashboard } from "../../../model/dashboards/layout.ts";
import type { Card, Dashboard } from "../../../model/dashboards/schemas.ts";
import { useAnswer } from "../../answer.ts";
import { Pending } from "../../components/loading.tsx";
import { Empty } from "../../components/parts.tsx";
import { counted } from "../../format.ts";
import { SharedScale } from "../../graph/scales.tsx";
import { useRoute } from "../../route.ts";
import { useStore } from "../../store.ts";
import { automaticDashboard } from "./automatic.ts";
import { CardView } from "./card.tsx";
import { Directory } from "./directory.ts";
import { Surroundings, useTagsOf } from "./surroundings.tsx";
import { Trouble, useTroubleFirst } from "./trouble.tsx";

export const PATH = "api/dashboards";
/** A card repeats this often, and a button adds as many again. Nobody can press one on a wall. */
const REPEATS = { page: 12, wall: 48 };

/** Returns the dashboard that the address names, or else the first one with contents, or else the automatic one. */
export function useDashboards() {
  const { answer, failure, reload } = useAnswer<{ dashboards: readonly Dashboard[] }>(PATH);
  const id = useRoute().params.get("id");
  const directory = new Directory(useStore().model.devices);
  const all = answer?.dashboards;
  const saved = findDashboard(all ?? [], id ?? FIRST_DASHBOARD);
  const isAutomatic = all !== undefined && saved === undefined && id === null;
  const shown = isAutomatic ? automaticDashboard(directory) : saved;
  return { all, shown, isAutomatic, directory, failure, reload };
}

interface BoardProps {
  readonly dashboard: Dashboard | undefined;
  readonly directory: Directory;
  readonly isWall?: boolean;
}

export function Board({ dashboard, directory, isWall = false }: BoardProps) {
  const { TileView } = useContext(Surroundings);
  if (dashboard === undefined)
    return <Empty title="This dashboard does not exist any more">Choose another one under Dashboards.</Empty>;
  const { sections = [], tiles, version } = dashboard;
  if (sections.length + tiles.length === 0)
    return (
      <Empty title="There is nothing to show yet">
        {version === 0
          ? "Each device gets a card here when it connects."
          : "An operator can add cards with Edit."}
      </Empty>
    );
  return (
    <>
      <Trouble dashboard={dashboard} directory={directory} />
      {sections.map(({ title, cards }) => (
        <section key={title} class="deck">
          <h2>{title}</h2>
          <ul class="card-grid">
            {withKeys(cards).map(([key, card]) => (
              <Repeated key={key} card={card} directory={directory} isWall={isWall} />
            ))}
          </ul>
        </section>
      ))}
      <ul class="board">
        {withKeys(tiles).map(([key, tile]) => (
          <TileView key={key} tile={tile} isReadOnly={isWall} />
        ))}
      </ul>
    </>
  );
}

/** Gives each entry a key that stays the same when the entries move. */
export function withKeys<T>(entries: readonly T[]): [key: string, entry: T][] {
  const texts = entries.map((entry) => JSON.stringify(entry));
  return entries.map((entry, at) => [`${texts[at]} ${at - texts.indexOf(texts[at] ?? "")}`, entry]);
}

export function absenceText({ tag, device }: Card): string {
  return tag === undefined ? `There is no device ${device}.` : `No device has the tag ${tag}.`;
}

function Repeated({
  card,
  directory,
  isWall,
}: Required<Omit<BoardProps, "dashboard">> & { readonly card: Card }) {
  const [count, setCount] = useState(isWall ? REPEATS.wall : REPEATS.page);
  const isReadOnly = useStore().session?.role === "viewer" || isWall;
  const pending = useTagsOf(card);
  const devices = directory.devicesOf(card);
  const first = useTroubleFirst(pending ? [] : devices, count, { card, directory, isWall });
  if (pending)
    return (
      <li class="panel">
        <Pending {...pending} />
      </li>
    );
  if (devices.length === 0) return <li class="panel said warned">{absenceText(card)}</li>;
  // A fleet's page refreshes the devices that are looked up by id more often.
  const shown = first.flatMap(({ id }) => directory.devices.get(id) ?? []);
  return (
    <SharedScale>
      {shown.map((device) => (
        <CardView key={device.id} card={card} device={device} directory={directory} isReadOnly={isReadOnly} />
      ))}
      {devices.length > first.length && (
        <li class="rest quiet">
          {counted(devices.length - first.length, "more device has", "more devices have")} the tag {card.tag}.{" "}
          <button type="button" onClick={() => setCount(count + REPEATS.page)}>
            Show more
          </button>
        </li>
      )}
    </SharedScale>
  );
}
