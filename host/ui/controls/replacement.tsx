/** Lists the values of a replaced board that the new one lacks, and lets a person decide about each. */
import type { DeviceSummary } from "../../model/service/devices.ts";
import { inheritedText } from "../../model/wording/replacements.ts";
import { useAction } from "../action.ts";
import { ask, useStore } from "../store.ts";

export function Replacement({ device }: { readonly device: DeviceSummary }) {
  const { isBusy, failure, run } = useAction();
  const { session, fleet } = useStore();
  const open = (device.inherited ?? []).filter(({ isAsked, problem }) => isAsked || problem !== undefined);
  // Only somebody at the site knows which parts were changed with the board.
  if (open.length === 0 || session?.role === "viewer" || fleet) return null;
  const settle = (use: "old" | "new", name: string): void =>
    run(() => ask(`api/devices/${device.id}/replacement`, { method: "POST", body: { use, names: [name] } }));
  const keepNew = (name: string): void => {
    if (confirm(`Keep the new board's ${name}? The old board's value cannot be taken over afterwards.`))
      settle("new", name);
  };
  return (
    <section class="panel" aria-label="Values of the replaced board">
      {open.map((one) => (
        <p key={`${one.kind} ${one.name}`}>
          {inheritedText(one)}{" "}
          {one.isAsked && (
            <button type="button" disabled={isBusy} onClick={() => settle("old", one.name)}>
              Take over the old {one.name}
            </button>
          )}{" "}
          <button type="button" disabled={isBusy} onClick={() => keepNew(one.name)}>
            Keep the new {one.name}
          </button>
        </p>
      ))}
      {failure && (
        <small role="alert" class="said bad">
          {failure}
        </small>
      )}
    </section>
  );
}
