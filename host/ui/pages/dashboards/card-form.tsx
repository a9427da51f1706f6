/** The form of one card, beside a preview with a real device. */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { DEFAULT_HOURS, ITEMS_MAX, LINES_MAX, TITLE_CHARS_MAX } from "../../../model/dashboards/limits.ts";
import type { Card, Item } from "../../../model/dashboards/schemas.ts";
import { useAction } from "../../action.ts";
import { Choice, DeviceField, Failure, Input } from "../../components/fields.tsx";
import { wordsOf } from "../../format.ts";
import { store } from "../../store.ts";
import { automaticItems, itemKey } from "./automatic.ts";
import { absenceText } from "./board.tsx";
import { CardView, hoursText, labelOfItem } from "./card.tsx";
import type { Directory } from "./directory.ts";
import { offersFor, sourceText } from "./offers.ts";
import { useTagsOf } from "./surroundings.tsx";

const HOURS = [1, 6, 24, 96, 168, 336, 720];
const ONE_DEVICE = "one device";

interface CardFormProps {
  readonly initial: Card;
  readonly section: string;
  readonly sections: readonly string[];
  readonly directory: Directory;
  readonly save: (card: Card, section: string) => Promise<unknown>;
  readonly close: () => void;
}

export function CardForm({ initial, sections, directory, save, close, ...props }: CardFormProps) {
  const [card, setCard] = useState(initial);
  const [section, setSection] = useState(props.section);
  const { run, failure, isBusy } = useAction();
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => form.current?.querySelector("select")?.focus(), []);
  useTagsOf(card);
  const { tag, device = "", ...contents } = card;
  const { hours = DEFAULT_HOURS } = card;
  const [sample] = directory.devicesOf(card);
  const items = card.items ?? (sample ? automaticItems(sample, directory) : []);
  const listProps = { card, items, directory, setItems: (next: Item[]) => setCard({ ...card, items: next }) };
  const tags = [...directory.byTag.keys()].sort().map((one) => [one, `each ${one}`] as const);
  const submit = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      if (!tag && sample === undefined) throw new Error("Choose a tag, or one of the suggested devices.");
      await save(card, section);
    });
  };
  return (
    <div class="card-form">
      <form
        ref={form}
        aria-label="card"
        aria-busy={isBusy}
        data-unsaved={card !== initial || undefined}
        onSubmit={submit}
      >
        <div class="filters">
          <Choice
            label="Show a card for"
            value={tag ?? ONE_DEVICE}
            options={[ONE_DEVICE, ...tags]}
            onChange={(one) => setCard({ ...(one === ONE_DEVICE ? { device } : { tag: one }), ...contents })}
          />
          {tag === undefined && (
            <DeviceField value={device} onChange={(id) => setCard({ device: id, ...contents })} />
          )}
          {store.fleet && (
            <Input
              label="Or another tag"
              onChange={({ currentTarget }) => setCard({ tag: currentTarget.value, ...contents })}
            />
          )}
          <Choice
            label="The chart shows"
            value={String(hours)}
            options={[...HOURS, hours].map((one) => [String(one), hoursText(one)] as const)}
            onChange={(one) => setCard({ ...card, hours: Number(one) })}
          />
          {sections.length > 1 && (
            <Choice label="Section" value={section} options={sections} onChange={setSection} />
          )}
        </div>
        {sample && <Picker {...listProps} />}
        {items.length > 0 && <Order {...listProps} />}
        <div class="actions">
          <button type="submit" class="primary">
            Save
          </button>
          <button type="button" onClick={close}>
            Cancel
          </button>
          <Failure text={failure} />
        </div>
      </form>
      <fieldset disabled>
        <legend class="quiet">Preview</legend>
        {sample ? (
          <ul class="card-grid">
            <CardView card={card} device={sample} directory={directory} isReadOnly={false} />
          </ul>
        ) : (
          <p class="quiet">{tag || device ? absenceText(card) : "Choose a tag or a device."}</p>
        )}
      </fieldset>
    </div>
  );
}

interface ListProps {
  readonly card: Card;
  readonly items: readonly Item[];
  readonly directory: Directory;
  readonly setItems: (items: Item[]) => void;
}

function Picker({ card, items, directory, setItems }: ListProps) {
  const [other, setOther] = useState("");
  const groups = offersFor(card, directory, [...items.flatMap(({ device }) => device ?? []), other]);
  const isFull = (kind: Item["kind"]): boolean =>
    items.length >= ITEMS_MAX ||
    (kind === "chart" && items.filter((one) => one.kind === kind).length >= LINES_MAX);
  const tick = (item: Item, label: string) => {
    const rest = items.filter((one) => itemKey(one) !== itemKey(item));
    const isChosen = rest.length < items.length;
    return (
      <label key={item.kind}>
        <input
          type="checkbox"
          aria-label={`${label} as ${item.kind}`}
          checked={isChosen}
          disabled={!isChosen && isFull(item.kind)}
          onChange={() => setItems(isChosen ? rest : [...items, item])}
        />
        {wordsOf(item.kind)}
      </label>
    );
  };
  return (
    <>
      {groups.map(({ title, source, offers }) => (
        <fieldset key={JSON.stringify(source)} class="offers">
          <legend>From {title}</legend>
          {offers.map(({ name, kinds, device, text }) => {
            const label = labelOfItem(device, { kind: kinds[0], name });
            return (
              <div key={`${kinds[0]} ${name}`}>
                <span>
                  {label} <small>{text}</small>
                </span>
                {kinds.map((kind) => tick({ kind, name, ...source }, label))}
              </div>
            );
          })}
        </fieldset>
      ))}
      {isFull("chart") && (
        <p class="quiet">
          A card holds at most {ITEMS_MAX} items, and its chart at most {LINES_MAX}.
        </p>
      )}
      <details>
        <summary>From another device</summary>
        <div class="filters">
          <DeviceField value={other} onChange={setOther} />
        </div>
      </details>
    </>
  );
}

/** An item moves among those of its kind, because each kind has its own part of the card. */
function Order({ items, directory, setItems }: ListProps) {
  const sorted = [...Map.groupBy(items, ({ kind }) => kind).values()].flat();
  return (
    <details>
      <summary>Order and labels</summary>
      <ul class="rows">
        {sorted.map((item, at) => {
          const { title = "", ...untitled } = item;
          const what = `the ${item.kind} ${item.name}`;
          return (
            <li key={itemKey(item)}>
              <span class="grow">
                {wordsOf(item.kind)}: {item.name} <small>from {sourceText(item, directory)}</small>
              </span>
              <input
                aria-label={`Label of ${what}`}
                placeholder="Label"
                maxLength={TITLE_CHARS_MAX}
                value={title}
                onInput={({ currentTarget: { value } }) =>
                  setItems(sorted.with(at, value ? { ...item, title: value } : untitled))
                }
              />
              <button
                type="button"
                aria-label={`Move up ${what}`}
                disabled={sorted[at - 1]?.kind !== item.kind}
                onClick={() => setItems(movedUp(sorted, at))}
              >
                Move up
              </button>
              <button
                type="button"
                aria-label={`Remove ${what}`}
                onClick={() => setItems(sorted.toSpliced(at, 1))}
              >
                Remove
              </button>
            </li>
          );
        })}
      </ul>
    </details>
  );
}

export function movedUp<T>(entries: readonly T[], at: number): T[] {
  return entries.toSpliced(at - 1, 2, ...entries.slice(at - 1, at + 1).reverse());
}
