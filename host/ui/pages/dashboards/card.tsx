/** The card of one device, with its values, controls, commands and chart. */
import { useEffect, useRef, useState } from "preact/hooks";
import { DEFAULT_HOURS } from "../../../model/dashboards/limits.ts";
import type { Card, Item } from "../../../model/dashboards/schemas.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { StateMark } from "../../components/parts.tsx";
import { hasStopped, ReadingAge, readingText } from "../../components/reading-age.tsx";
import { CommandButtons, Commands } from "../../controls/commands.tsx";
import { Control } from "../../controls/control.tsx";
import { useShadow } from "../../controls/shadow.tsx";
import { counted, wordsOf } from "../../format.ts";
import { SmallGraph, Swatch } from "../../graph/graph.tsx";
import { LimitWords } from "../../graph/scales.tsx";
import { withQuery } from "../../route.ts";
import { seriesKey } from "../../series.ts";
import { store } from "../../store.ts";
import { isAway, moodOf, openAlerts, titleOf } from "../../triage.ts";
import { stateOf, stateText, titleOfValue } from "../../values.ts";
import { Periods } from "../device/consumption.tsx";
import { Timeline } from "../device/timeline.tsx";
import { automaticItems, itemKey } from "./automatic.ts";
import { type Directory, nameOf } from "./directory.ts";

interface CardProps {
  readonly card: Card;
  readonly device: DeviceSummary;
  readonly directory: Directory;
  /** Controls appear as values, and commands are left out. */
  readonly isReadOnly: boolean;
}

/** An item with its device. A draft must not pass to another device, so the key names both. */
interface Part {
  readonly key: string;
  readonly item: Item;
  readonly label: string;
  readonly device: DeviceSummary;
}

export function CardView({ card, device, directory, isReadOnly }: CardProps) {
  const { box, isNear, wasNear } = useNearness();
  const items = card.items ?? automaticItems(device, directory);
  const notices = new Set<string>();
  const parts = items.flatMap((item): Part | [] => {
    const source = directory.resolve(device, item);
    if (typeof source === "string") notices.add(source);
    else if (!hasItem(source, item)) notices.add(`${nameOf(source)} has not reported ${item.name}.`);
    else {
      if (source !== device && source.state === "offline" && isAway(source))
        notices.add(`${nameOf(source)} is offline.`);
      // A hydrometer's temperature must not pass for the tank's, nor a chiller's switch for the tank's own.
      const needsOwner = source !== device && !item.title && (item.kind !== "value" || hasItem(device, item));
      const label = labelOfItem(source, item) + (needsOwner ? ` of ${nameOf(source)}` : "");
      return { key: source.id + itemKey(item), item, label, device: source };
    }
    return [];
  });
  const partsOf = (kind: Item["kind"]): Part[] => parts.filter(({ item }) => item.kind === kind);
  const values = items.filter(
    (item) =>
      item.kind === "value" ||
      (isReadOnly &&
        item.kind === "control" &&
        !items.map(itemKey).includes(itemKey({ ...item, kind: "value" }))),
  );
  const ids = [device.id, ...parts.map((part) => part.device.id)];
  const [alert, ...others] = openAlerts(
    store.model.alerts.filter(({ devices }) => ids.some((id) => devices?.includes(id))),
  );
  const mood = alert && moodOf(alert.severity);
  return (
    <li ref={box} class="panel card" data-device={device.id} data-alert={mood}>
      <h3>
        <a href={`#/device/${device.id}`}>{nameOf(device)}</a>
        {device.isOutOfService && <span class="pill plain">out of service</span>}
        {(device.state !== "online" || device.stopped) && <StateMark device={device} />}
      </h3>
      {alert && (
        <p class={`said ${mood}`}>
          Alert: {titleOf(alert)} {others.length > 0 && `(and ${others.length} more)`}
        </p>
      )}
      <dl>
        {values.map((item) => (
          <Reading key={itemKey(item)} item={item} part={parts.find((one) => one.item === item)} />
        ))}
      </dl>
      {items.length === 0 && <small>There is nothing to show yet.</small>}
      {notices.size > 0 && <small class="said warned">{[...notices].join(" ")}</small>}
      {!isReadOnly && (
        <div class="operate">
          {partsOf("control").map((part) => (
            <div key={part.key} class="labelled">
              <small>{part.label}</small>
              {wasNear && <CardControl part={part} />}
            </div>
          ))}
          {[...Map.groupBy(partsOf("command"), (part) => part.device)].map(([one, commands]) => (
            <CardCommands key={one.id} device={one} parts={commands} isNear={wasNear} />
          ))}
        </div>
      )}
      <History parts={partsOf("chart")} own={device} hours={card.hours ?? DEFAULT_HOURS} isNear={isNear} />
      {partsOf("consumption").map(({ key, item, label, device: { id } }) => (
        <div key={key} class="consumption">
          <small>{label}</small>
          {wasNear && <Periods path={withQuery(`api/devices/${id}/consumption`, { metric: item.name })} />}
        </div>
      ))}
    </li>
  );
}

/** Short names such as pH and co2 keep their spelling. */
export function labelOfItem(
  device: DeviceSummary | undefined,
  { kind, name, title, args = {} }: Item,
): string {
  if (title || kind === "command") return title || [wordsOf(name), ...Object.values(args)].join(" ");
  return titleOfValue(device, name);
}

export function hoursText(hours: number): string {
  return hours > 24 && hours % 24 === 0 ? counted(hours / 24, "day") : counted(hours, "hour");
}

const metricOf = (device: DeviceSummary, name: string) => device.metrics.find((one) => one.name === name);

function hasItem(device: DeviceSummary, { kind, name }: Item): boolean {
  if (kind === "command") return device.commands.includes(name);
  return (metricOf(device, name) ?? stateOf(device, name) ?? device.reported?.[name]) !== undefined;
}

function Reading({ item, part }: { readonly item: Item; readonly part: Part | undefined }) {
  const { device, label = labelOfItem(undefined, item) } = part ?? {};
  const { name } = item;
  const metric = device && item.kind === "value" ? metricOf(device, name) : undefined;
  const text =
    device && metric
      ? readingText(device.id, metric)
      : device && stateText(device, name, device.reported?.[name]);
  return (
    <div class={device?.state === "online" ? "" : "quiet"} data-value={name}>
      <dt>{label}</dt>
      <dd>
        <strong class={device && metric && !hasStopped(device.id, name) ? "" : "word"}>{text || "–"}</strong>
        {device && metric && <ReadingAge device={device.id} metric={metric} isBrief />}
      </dd>
    </div>
  );
}

function CardControl({ part: { item, device } }: { readonly part: Part }) {
  const shadow = useShadow(device.id);
  const { name } = item;
  if (shadow?.reported[name] === undefined || shadow.readOnly?.includes(name))
    return <span>{stateText(device, name, device.reported?.[name])}</span>;
  return (
    <Control
      device={device}
      shadow={shadow}
      name={name}
      label={`${labelOfItem(device, item)} of ${nameOf(device)}`}
      range={item}
    />
  );
}

interface CardCommandsProps {
  readonly device: DeviceSummary;
  readonly parts: readonly Part[];
  readonly isNear: boolean;
}

/** An item with `args` runs at one press, and any other opens a form. */
function CardCommands({ device, parts, isNear }: CardCommandsProps) {
  const forms = parts.filter(({ item }) => item.args === undefined);
  const ready = parts.flatMap(({ item: { name, args }, label }) => (args ? { name, args, label } : []));
  return (
    <>
      {[...Map.groupBy(ready, ({ name }) => name)].map(([name, buttons]) => (
        <CommandButtons key={name} device={device} name={name} buttons={buttons} isNear={isNear} />
      ))}
      <Commands
        device={device}
        names={forms.map(({ item }) => item.name)}
        labels={forms.map(({ label }) => label)}
        shownElsewhere={ready.map(({ name }) => name)}
      />
    </>
  );
}

interface HistoryProps {
  readonly parts: readonly Part[];
  readonly own: DeviceSummary;
  readonly hours: number;
  readonly isNear: boolean;
}

/** The metrics share one chart, and each state gets a timeline. */
function History({ parts, own, hours, isNear }: HistoryProps) {
  const range = { from: `${hours}h`, to: "" };
  const lines = parts.filter(({ device, item }) => metricOf(device, item.name));
  const names = lines.map(({ device, item }) => ({ device: device.id, metric: item.name }));
  const keys = names.map(seriesKey);
  return (
    <>
      {lines.length > 0 && (
        <figure>
          <div class="room">{isNear && <SmallGraph key={keys.join()} names={names} range={range} />}</div>
          <figcaption>
            {lines.map((line, at) => (
              <span key={line.key}>
                <Swatch index={at} />
                {line.label} <LimitWords name={{ device: line.device.id, metric: line.item.name }} />
              </span>
            ))}
            <a
              href={withQuery("#/charts", { s: keys, ...range })}
              aria-label={`${hoursText(hours)} of ${nameOf(own)}`}
            >
              {hoursText(hours)}
            </a>
          </figcaption>
        </figure>
      )}
      {parts
        .filter((part) => !lines.includes(part))
        .map((part) => (
          <div key={`${part.key} ${hours}`} class="changes">
            <small>{part.label}</small>
            {isNear && <Timeline device={part.device} name={part.item.name} range={range} />}
          </div>
        ))}
    </>
  );
}

/** Only cards near the screen send requests and draw, so a long page stays within the rate limit. */
function useNearness() {
  const box = useRef<HTMLLIElement>(null);
  const [nearness, setNearness] = useState({ isNear: false, wasNear: false });
  useEffect(() => {
    const note = (entries: IntersectionObserverEntry[]): void => {
      const isNear = entries.at(-1)?.isIntersecting === true;
      setNearness(({ wasNear }) => ({ isNear, wasNear: wasNear || isNear }));
    };
    const observer = new IntersectionObserver(note, { rootMargin: "300px" });
    if (box.current) observer.observe(box.current);
    return () => observer.disconnect();
  }, []);
  return { box, ...nearness };
}
