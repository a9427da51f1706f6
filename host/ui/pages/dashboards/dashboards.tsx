/** Saved dashboards. Each edit is saved at once, for all users of the site. */
import { useState } from "preact/hooks";
import { isMeter } from "../../../gateway/features/consumption/types.ts";
import type { Dashboard, Tile } from "../../../gateway/features/dashboards/schemas.ts";
import { useAction } from "../../action.ts";
import { nowMs } from "../../clock.ts";
import { Failure } from "../../components/fields.tsx";
import { Empty } from "../../components/parts.tsx";
import { Form } from "../../forms/form.tsx";
import { Remove, useAnswer, useBodySchema } from "../../forms/parts.tsx";
import type { Schema, Values } from "../../forms/values.ts";
import { useRefusal } from "../../refusal.ts";
import { setParams, useRoute } from "../../route.ts";
import { ask, store } from "../../store.ts";
import { TileView, titleOf } from "./tile.tsx";

const PATH = "api/dashboards";
const TITLED: Schema = { properties: { title: { type: "string" } }, required: ["title"] };

export function Dashboards({ View = TileView }: { readonly View?: typeof TileView }) {
  const { answer, failure, reload } = useAnswer<{ dashboards: readonly Dashboard[] }>(PATH);
  const id = useRoute().params.get("id");
  const mayEdit = useRefusal() === undefined;
  const [mode, setMode] = useState<"view" | "new" | "edit">("view");
  const { dashboards = [] } = answer ?? {};
  const shown = dashboards.find((one) => one.id === (id ?? one.id));
  const save = (body: Dashboard) => ask(PATH, { method: "POST", body }).finally(reload);
  const create = async ({ title }: Values): Promise<void> => {
    const created = { id: nowMs().toString(36), title: String(title), tiles: [], version: 0 };
    await save(created);
    setParams({ id: created.id });
    setMode("edit");
  };
  const remove = async (): Promise<void> => {
    await ask(`${PATH}/${shown?.id}`, { method: "DELETE" }).finally(reload);
    setParams({ id: "" });
    setMode("view");
  };
  return (
    <>
      <h1>{shown?.title ?? "Dashboards"}</h1>
      <div class="actions">
        {dashboards.length > (shown ? 1 : 0) &&
          dashboards.map((one) => (
            <button
              key={one.id}
              type="button"
              aria-pressed={one === shown}
              onClick={() => setParams({ id: one.id }, "pushState")}
            >
              {one.title}
            </button>
          ))}
        {mayEdit && shown && (
          <button type="button" onClick={() => setMode(mode === "edit" ? "view" : "edit")}>
            {mode === "edit" ? "Done" : "Edit"}
          </button>
        )}
        {mayEdit && (
          <button type="button" onClick={() => setMode("new")}>
            New dashboard
          </button>
        )}
        <Failure text={failure} />
      </div>
      {mode === "new" && (
        <Form
          label="dashboard"
          schema={TITLED}
          actions={{ Create: create }}
          onCancel={() => setMode("view")}
        />
      )}
      {shown && (
        <Board
          View={View}
          key={shown.id}
          dashboard={shown}
          isEditing={mode === "edit"}
          save={save}
          remove={remove}
        />
      )}
      {answer && !shown && (
        <Empty title={id === null ? "No dashboard yet" : "This dashboard does not exist any more"}>
          An operator can put values, charts, consumption and switches on one page, which all users see.
        </Empty>
      )}
    </>
  );
}

interface BoardProps {
  readonly View: typeof TileView;
  readonly dashboard: Dashboard;
  readonly isEditing: boolean;
  readonly save: (dashboard: Dashboard) => Promise<unknown>;
  readonly remove: () => Promise<void>;
}

function Board({ View, dashboard, isEditing, save, remove }: BoardProps) {
  const { run, failure } = useAction();
  const [open, setOpen] = useState<"title" | "tile" | Tile>();
  const { tiles, title } = dashboard;
  const close = (): void => setOpen(undefined);
  const change = (changes: Partial<Dashboard>) => save({ ...dashboard, ...changes }).then(close);
  const texts = tiles.map((tile) => JSON.stringify(tile));
  const saveTile = (tile: Tile) => {
    // Somebody else may have moved the edited tile meanwhile.
    const at = texts.indexOf(JSON.stringify(open));
    return change({ tiles: at < 0 ? [...tiles, tile] : tiles.with(at, tile) });
  };
  const moveUp = (tile: Tile, at: number) =>
    change({ tiles: tiles.toSpliced(at, 1).toSpliced(at - 1, 0, tile) });
  return (
    <>
      {isEditing && (
        <div class="panel">
          <div class="actions">
            <button type="button" onClick={() => setOpen("tile")}>
              Add a tile
            </button>
            <button type="button" onClick={() => setOpen("title")}>
              Rename
            </button>
            <Remove what={`the dashboard ${title}`} remove={remove} />
            <Failure text={failure} />
          </div>
          {open === "title" && (
            <Form
              label="dashboard"
              schema={TITLED}
              initial={{ title }}
              actions={{ Save: change }}
              onCancel={close}
            />
          )}
          {open !== undefined && open !== "title" && (
            <TileForm
              key={JSON.stringify(open)}
              initial={open === "tile" ? { kind: "value" } : open}
              save={saveTile}
              close={close}
            />
          )}
        </div>
      )}
      <ul class="board">
        {tiles.map((tile, at) => (
          <View key={`${texts[at]} ${at - texts.indexOf(texts[at] ?? "")}`} tile={tile}>
            {isEditing && (
              <div class="actions">
                <button type="button" aria-label={`Edit ${titleOf(tile)}`} onClick={() => setOpen(tile)}>
                  Edit
                </button>
                {at > 0 && (
                  <button
                    type="button"
                    aria-label={`Move up ${titleOf(tile)}`}
                    onClick={() => run(() => moveUp(tile, at))}
                  >
                    Move up
                  </button>
                )}
                <Remove
                  what={`the tile ${titleOf(tile)}`}
                  remove={() => change({ tiles: tiles.toSpliced(at, 1) })}
                />
              </div>
            )}
          </View>
        ))}
      </ul>
    </>
  );
}

interface TileFormProps {
  readonly initial: Values;
  readonly save: (tile: Tile) => Promise<void>;
  readonly close: () => void;
}

function TileForm({ initial, save, close }: TileFormProps) {
  const schema = useBodySchema("post", PATH)?.properties?.tiles?.items;
  const Save = async (tile: Values): Promise<void> => {
    if (
      !store.model.devices.has(String(tile.device)) &&
      !(store.fleet && String(tile.device).startsWith("tag:"))
    )
      throw new Error("No device has this id. Choose one of the suggestions.");
    await save(tile as Tile);
  };
  const main = ({ kind }: Values) => [
    "kind",
    "device",
    "name",
    "title",
    ...(kind === "control" ? ["min", "max", "choices"] : []),
  ];
  return schema ? (
    <Form
      label="tile"
      schema={schema}
      initial={initial}
      main={main}
      suggest={suggest}
      actions={{ Save }}
      onCancel={close}
    />
  ) : null;
}

function suggest(field: string, { kind, device }: Values): readonly string[] {
  const { devices } = store.model;
  if (field !== "name") return field === "device" ? [...devices.keys()] : [];
  const { metrics = [], states = [] } = devices.get(String(device)) ?? {};
  const fitting = {
    value: [...metrics, ...states],
    chart: [...metrics, ...states],
    consumption: metrics.filter(isMeter),
    control: states.filter(({ isReadOnly }) => !isReadOnly),
  };
  return fitting[kind as Tile["kind"]]?.map(({ name }) => name) ?? [];
}
