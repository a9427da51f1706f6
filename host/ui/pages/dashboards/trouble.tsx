/** Puts what is wrong at the top of a dashboard, because a phone shows only one card at a time. */
import { useRef } from "preact/hooks";
import { headlineOf } from "../../../model/alerts/headline.ts";
import type { Card, Dashboard } from "../../../model/dashboards/schemas.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { LEVELS } from "../../../model/service/log-search.ts";
import { nowMs } from "../../clock.ts";
import { counted, timeText } from "../../format.ts";
import { siteName, store, useStore } from "../../store.ts";
import { alertsByDevice, isUnanswered, keyOf, moodOf, openAlerts } from "../../triage.ts";
import type { Directory } from "./directory.ts";

const LISTED_MAX = 3;

interface TroubleProps {
  readonly dashboard: Dashboard;
  readonly directory: Directory;
}

/** Lists the open alerts of the dashboard's devices, and the errors of the rest of its site, the worst first. */
export function Trouble({ dashboard: { sections = [], tiles }, directory }: TroubleProps) {
  const open = openAlerts(useStore().model.alerts).filter(({ severity }) => moodOf(severity) !== "plain");
  if (open.length === 0) return null;
  /** The card on which each device appears. Its own comes last, and so wins. */
  const cards = sections
    .flatMap((one) => one.cards)
    .flatMap((card) => directory.devicesOf(card).map((device) => ({ card, device })));
  const cardOf = new Map([
    ...tiles.map(({ device }) => [device, ""] as const),
    ...cards.flatMap(({ card, device }) =>
      sourcesOf(card, device, directory).map((id) => [id, device.id] as const),
    ),
    ...cards.map(({ device: { id } }) => [id, id] as const),
  ]);
  const alerts = open.filter(
    ({ devices, severity }) =>
      devices?.some((id) => cardOf.has(id)) || (moodOf(severity) === "bad" && !store.fleet?.isAllSites),
  );
  if (alerts.length === 0) return null;
  const rest = alerts.slice(LISTED_MAX);
  return (
    <ul class="trouble" aria-label="Open alerts">
      {alerts.slice(0, LISTED_MAX).map((alert) => {
        const mood = moodOf(alert.severity);
        const id = alert.devices?.map((one) => cardOf.get(one)).find(Boolean);
        const words = (
          <>
            <span class={`pill ${mood}`}>{alert.severity}</span>
            <strong>{headlineOf(alert)}</strong>
            <small>
              {store.fleet?.isAllSites && `${siteName(alert.id.split("/")[0] ?? "")}, `}
              since {timeText(alert.sinceMs ?? alert.raisedMs, nowMs())}
              {!isUnanswered(alert) && ", being handled"}
            </small>
          </>
        );
        return (
          <li key={keyOf(alert)} data-mood={mood}>
            {id === undefined ? (
              <a href="#/alerts">{words}</a>
            ) : (
              <button type="button" onClick={() => showCard(id)}>
                {words}
              </button>
            )}
          </li>
        );
      })}
      {rest[0] && (
        <li data-mood={moodOf(rest[0].severity)}>
          <a href="#/alerts">{counted(rest.length, "more open alert")}</a>
        </li>
      )}
    </ul>
  );
}

/** With very many alerts, a card may still be behind "Show more". */
function showCard(id: string): void {
  const card = document.querySelector(`.card[data-device="${id}"]`);
  if (card === null) return location.assign("#/alerts");
  card.scrollIntoView();
  card.querySelector("a")?.focus({ preventScroll: true });
}

/**
 * Returns the first `most` devices of a repeated card, those with the worst alerts first, and any further ones with
 * an alert. The order stays as it was when the page opened, because a card that moved under a finger would send
 * the command to another device. A wall has no controls, so its order follows the alerts.
 */
export function useTroubleFirst(
  devices: readonly DeviceSummary[],
  most: number,
  {
    card,
    directory,
    isWall,
  }: { readonly card: Card; readonly directory: Directory; readonly isWall: boolean },
): readonly DeviceSummary[] {
  const worst = alertsByDevice(store.model.alerts.filter(({ severity }) => moodOf(severity) !== "plain"));
  const rankOf = (device: DeviceSummary): number =>
    Math.max(
      0,
      ...[device.id, ...sourcesOf(card, device, directory)].map((id) =>
        LEVELS.indexOf(worst.get(id)?.severity ?? LEVELS[0]),
      ),
    );
  const ranks = new Map(worst.size === 0 ? [] : devices.map((device) => [device.id, rankOf(device)]));
  const atOpening = useRef<typeof ranks>(undefined);
  if (isWall || (atOpening.current === undefined && devices.length > 0)) atOpening.current = ranks;
  const placeOf = ({ id }: DeviceSummary): number => atOpening.current?.get(id) ?? 0;
  const sorted = devices.toSorted((a, b) => placeOf(b) - placeOf(a));
  return [
    ...sorted.slice(0, most),
    ...sorted
      .slice(most)
      .filter(({ id }) => ranks.get(id))
      .slice(0, most),
  ];
}

/** Returns the ids of the other devices whose values a device's card shows. */
function sourcesOf({ items = [] }: Card, device: DeviceSummary, directory: Directory): string[] {
  return items
    .map((item) => directory.resolve(device, item))
    .flatMap((one) => (typeof one === "string" || one === device ? [] : one.id));
}
