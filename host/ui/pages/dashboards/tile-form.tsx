/** The form of one tile. */

import type { Tile } from "../../../model/dashboards/schemas.ts";
import { isMeter } from "../../../model/service/consumption.ts";
import { Form } from "../../forms/form.tsx";
import { useBodySchema } from "../../forms/parts.tsx";
import type { Values } from "../../forms/values.ts";
import { store } from "../../store.ts";
import { PATH } from "./board.tsx";

interface TileFormProps {
  readonly initial: Values;
  readonly save: (tile: Tile) => Promise<void>;
  readonly close: () => void;
}

export function TileForm({ initial, save, close }: TileFormProps) {
  const schema = useBodySchema("post", PATH)?.properties?.tiles?.items;
  const Save = async (tile: Values): Promise<void> => {
    if (
      !store.model.devices.has(String(tile.device)) &&
      !(store.fleet && String(tile.device).startsWith("tag:"))
    )
      throw new Error("No device has this id or name. Choose one of the suggestions.");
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
