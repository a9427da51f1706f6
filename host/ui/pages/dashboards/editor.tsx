/** Edits a dashboard. Each change is saved at once, for all users. */

import { useContext, useState } from "preact/hooks";
import { CARDS_MAX, SECTIONS_MAX } from "../../../model/dashboards/limits.ts";
import type { Card, Dashboard, Section, Tile } from "../../../model/dashboards/schemas.ts";
import { useAction } from "../../action.ts";
import { Failure } from "../../components/fields.tsx";
import { counted } from "../../format.ts";
import { Conflict } from "../../forms/edit.ts";
import { Form } from "../../forms/form.tsx";
import { Remove } from "../../forms/parts.tsx";
import type { Schema } from "../../forms/values.ts";
import { mayDiscard } from "../../presses.ts";
import { withKeys } from "./board.tsx";
import { CardForm, movedUp } from "./card-form.tsx";
import type { Directory } from "./directory.ts";
import { sourceText } from "./offers.ts";
import { Surroundings } from "./surroundings.tsx";
import { titleOf } from "./tile.tsx";
import { TileForm } from "./tile-form.tsx";

const TITLED: Schema = { properties: { title: { type: "string" } }, required: ["title"] };

interface EditorProps {
  readonly dashboard: Dashboard;
  readonly directory: Directory;
  readonly save: (dashboard: Dashboard) => Promise<unknown>;
  readonly remove: () => Promise<void>;
}

export function Editor({ dashboard, directory, save, remove }: EditorProps) {
  const { TileView } = useContext(Surroundings);
  const [open, setOpen] = useState<"title" | "section" | "tile" | Tile>();
  const { tiles, title, sections = [] } = dashboard;
  const close = (): void => setOpen(undefined);
  const change = (changes: Partial<Dashboard>) => save({ ...dashboard, ...changes }).then(close);
  return (
    <>
      <div class="panel">
        <div class="actions">
          <button
            type="button"
            disabled={sections.length >= SECTIONS_MAX}
            onClick={() => mayDiscard() && setOpen("section")}
          >
            Add a section
          </button>
          <button type="button" onClick={() => mayDiscard() && setOpen("tile")}>
            Add a tile
          </button>
          <button type="button" onClick={() => mayDiscard() && setOpen("title")}>
            Rename
          </button>
          {dashboard.version > 0 && <Remove what={`the dashboard ${title}`} remove={remove} />}
        </div>
        {sections.length + tiles.length === 0 && (
          <p class="quiet">
            A section holds cards, and a card can repeat for each device of a tag. A tile shows a single
            value.
          </p>
        )}
        {open === "title" && (
          <TitleForm label="dashboard" title={title} save={(one) => change({ title: one })} close={close} />
        )}
        {open === "section" && (
          <TitleForm
            label="section"
            save={(one) => change({ sections: [...sections, { title: one, cards: [] }] })}
            close={close}
          />
        )}
        {(open === "tile" || typeof open === "object") && (
          <TileForm
            key={JSON.stringify(open)}
            initial={open === "tile" ? { kind: "value" } : open}
            save={async (tile) =>
              change({ tiles: replaced(tiles, open === "tile" ? undefined : open, [tile]) })
            }
            close={close}
          />
        )}
      </div>
      {sections.map((section) => (
        <SectionEditor
          key={section.title}
          section={section}
          sections={sections}
          directory={directory}
          save={(next) => change({ sections: next })}
        />
      ))}
      <ul class="board">
        {withKeys(tiles).map(([key, tile], at) => (
          <TileView key={key} tile={tile}>
            <Buttons
              kind="tile"
              name={titleOf(tile)}
              entries={tiles}
              at={at}
              edit={() => mayDiscard() && setOpen(tile)}
              save={(next) => change({ tiles: next })}
            />
          </TileView>
        ))}
      </ul>
    </>
  );
}

interface TitleFormProps {
  readonly label: string;
  readonly title?: string;
  readonly verb?: string;
  readonly save: (title: string) => Promise<unknown>;
  readonly close: () => void;
}

export function TitleForm({ label, title, verb = "Save", save, close }: TitleFormProps) {
  return (
    <Form
      label={label}
      schema={TITLED}
      initial={title ? { title } : {}}
      actions={{ [verb]: (values) => save(String(values.title)) }}
      onCancel={close}
    />
  );
}

interface SectionProps {
  readonly section: Section;
  readonly sections: readonly Section[];
  readonly directory: Directory;
  readonly save: (sections: Section[]) => Promise<unknown>;
}

function SectionEditor({ section, sections, directory, save }: SectionProps) {
  const [open, setOpen] = useState<"title" | Card>();
  const { title, cards } = section;
  const index = sections.indexOf(section);
  const close = (): void => setOpen(undefined);
  const change = (changes: Partial<Section>) =>
    save(sections.with(index, { ...section, ...changes })).then(close);
  const saveCard = (card: Card, target: string) => {
    if (!sections.some((one) => one.title === target))
      throw new Error(`Somebody has renamed or removed the section ${target}. Choose another one.`);
    const edit = (one: Section): Card[] =>
      replaced(one.cards, one === section ? (open as Card) : undefined, one.title === target ? [card] : []);
    return save(sections.map((one) => ({ ...one, cards: edit(one) }))).then(close);
  };
  return (
    <section class="panel outline" aria-label={title}>
      <div class="heading">
        <h2>{title}</h2>
        <button
          type="button"
          disabled={cards.length >= CARDS_MAX}
          onClick={() => mayDiscard() && setOpen({})}
        >
          Add a card
        </button>
        <Buttons
          kind="section"
          name={title}
          entries={sections}
          at={index}
          edit={() => mayDiscard() && setOpen("title")}
          save={save}
        />
      </div>
      {open === "title" && (
        <TitleForm label="section" title={title} save={(one) => change({ title: one })} close={close} />
      )}
      <ul class="rows">
        {withKeys(cards).map(([key, card], at) => {
          const name = card.tag ? `Each ${card.tag}` : sourceText(card, directory);
          const contents = card.items
            ? [...new Set(card.items.map((item) => item.title ?? item.name))].join(", ")
            : "what the device declares";
          return (
            <li key={key}>
              <span class="grow">
                <strong>{name}</strong>
                <small>
                  {counted(directory.devicesOf(card).length, "card")} with {contents || "nothing"}
                </small>
              </span>
              <Buttons
                kind="card"
                name={name}
                entries={cards}
                at={at}
                edit={() => mayDiscard() && setOpen(card)}
                save={(next) => change({ cards: next })}
              />
            </li>
          );
        })}
      </ul>
      {typeof open === "object" && (
        <CardForm
          key={JSON.stringify(open)}
          initial={open}
          section={title}
          sections={sections.map((one) => one.title)}
          directory={directory}
          save={saveCard}
          close={close}
        />
      )}
    </section>
  );
}

interface ButtonsProps<T> {
  readonly kind: "section" | "card" | "tile";
  readonly name: string;
  readonly entries: readonly T[];
  readonly at: number;
  readonly edit: () => void;
  readonly save: (entries: T[]) => Promise<unknown>;
}

function Buttons<T>({ kind, name, entries, at, edit, save }: ButtonsProps<T>) {
  const { run, failure } = useAction();
  const verb = kind === "section" ? "Rename" : "Edit";
  return (
    <div class="actions">
      <button type="button" aria-label={`${verb} ${name}`} onClick={edit}>
        {verb}
      </button>
      {at > 0 && (
        <button
          type="button"
          aria-label={`Move up ${name}`}
          onClick={() => run(() => save(movedUp(entries, at)))}
        >
          Move up
        </button>
      )}
      <Remove what={`the ${kind} ${name}`} remove={() => save(entries.toSpliced(at, 1))} />
      <Failure text={failure} />
    </div>
  );
}

/** Finds the old entry by its contents, because somebody else may have moved it. Without an old entry, this appends. */
function replaced<T extends object>(entries: readonly T[], old: T | undefined, next: readonly T[]): T[] {
  if (old === undefined || Object.keys(old).length === 0) return [...entries, ...next];
  const at = entries.findIndex((one) => JSON.stringify(one) === JSON.stringify(old));
  if (at >= 0) return entries.toSpliced(at, 1, ...next);
  throw new Conflict(
    "Nothing is saved, because somebody else has changed or removed this since you opened it. The page shows their version. Cancel, and edit that.",
  );
}
