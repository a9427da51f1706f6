/** The view Dashboards, where people choose, create and edit them. */

import { useState } from "preact/hooks";
import type { Dashboard } from "../../../model/dashboards/schemas.ts";
import { nowMs } from "../../clock.ts";
import { Failure } from "../../components/fields.tsx";
import { mayDiscard } from "../../presses.ts";
import { useRefusal } from "../../refusal.ts";
import { setParams, withQuery } from "../../route.ts";
import { ask, store } from "../../store.ts";
import { Board, PATH, useDashboards } from "./board.tsx";
import { Editor, TitleForm } from "./editor.tsx";
import { WallSetup } from "./wall-setup.tsx";

export function Dashboards() {
  const { all, shown, isAutomatic, directory, failure, reload } = useDashboards();
  const mayEdit = useRefusal() === undefined && !store.isLimited;
  const [mode, setMode] = useState<"view" | "new" | "edit" | "wall">("view");
  const close = (): void => setMode("view");
  const open = (next: typeof mode): void => void (mayDiscard() && setMode(next));
  const save = (body: Dashboard) => ask(PATH, { method: "POST", body }).finally(reload);
  const create = async (title: string): Promise<void> => {
    const id = nowMs().toString(36);
    await save({ id, title, tiles: [], version: 0 });
    setParams({ id });
    setMode("edit");
  };
  const remove = async (): Promise<void> => {
    await ask(`${PATH}/${shown?.id}`, { method: "DELETE" }).finally(reload);
    setParams({ id: "" });
    close();
  };
  const wallId = isAutomatic ? "" : (shown?.id ?? "");
  const mayAddScreen = store.session?.authentication && store.session.role === "admin";
  return (
    <>
      <div class="dashboard-head">
        <h1>{shown?.title ?? "Dashboards"}</h1>
        <div class="actions grow">
          {all?.some((one) => one !== shown) &&
            all.map((one) => (
              <button
                key={one.id}
                type="button"
                aria-pressed={one === shown}
                onClick={() => mayDiscard() && setParams({ id: one.id }, "pushState")}
              >
                {one.title}
              </button>
            ))}
        </div>
        <div class="actions">
          {mayEdit && shown && (
            <button type="button" onClick={() => open(mode === "edit" ? "view" : "edit")}>
              {mode === "edit" ? "Done" : "Edit"}
            </button>
          )}
          {mayEdit && (
            <button type="button" onClick={() => open("new")}>
              New dashboard
            </button>
          )}
          {shown && mayAddScreen && (
            <button type="button" onClick={() => open("wall")}>
              Wall screen
            </button>
          )}
          {shown && !mayAddScreen && (
            <a class="button" href={withQuery("#/wall", { id: wallId })}>
              Wall screen
            </a>
          )}
        </div>
        <Failure text={failure} />
      </div>
      {mode === "new" && <TitleForm label="dashboard" verb="Create" save={create} close={close} />}
      {mode === "wall" && <WallSetup id={wallId} close={close} />}
      {shown && mode === "edit" ? (
        <Editor key={shown.id} dashboard={shown} directory={directory} save={save} remove={remove} />
      ) : (
        all && <Board key={shown?.id} dashboard={shown} directory={directory} />
      )}
      {isAutomatic && (
        <p class="quiet">
          This dashboard is made from the devices' tags and declarations
          {store.isLimited ? "" : " until somebody saves one"}. If there are many devices, it shows only some
          of them.
        </p>
      )}
    </>
  );
}
