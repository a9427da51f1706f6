/** What the gateway repaired by itself, and the switches that allow it. */
import type { RecoverySwitch, RecoveryView } from "../../model/service/recovery.ts";
import { useAction } from "../action.ts";
import { useAnswer } from "../answer.ts";
import { nowMs } from "../clock.ts";
import { timeText } from "../format.ts";
import { useRefusal } from "../refusal.ts";
import { ask } from "../store.ts";
import { Failure } from "./fields.tsx";
import { Prose, Recent } from "./parts.tsx";

const MOODS = { done: "good", failed: "bad", limited: "warned", off: "plain", switched: "plain" } as const;

/** With `device`, only that device's. An app's switch is at its device alone: there may be thousands. */
export function Recovery({ device }: { readonly device?: string }) {
  const { answer: view, reload } = useAnswer<RecoveryView>("api/recovery");
  const refusal = useRefusal();
  const { run, failure } = useAction();
  if (view === undefined) return null;
  const actions = view.actions.filter(({ target }) => device === undefined || target === device);
  const switches = view.switches.filter(({ kind, target }) =>
    device === undefined ? kind !== "app" : target === device,
  );
  if (device !== undefined && !switches.some(({ kind }) => kind === "app"))
    switches.push({ kind: "app", target: device, enabled: false });
  const flip = async ({ kind, target, enabled }: RecoverySwitch): Promise<void> => {
    await ask("api/recovery", { method: "PATCH", body: { kind, target, enabled: !enabled } });
    await reload();
  };
  return (
    <section class="panel" aria-labelledby="recovery">
      <h2 id="recovery">Automatic recovery</h2>
      {switches.map((one) => (
        <button
          key={`${one.kind} ${one.target}`}
          type="button"
          role="switch"
          aria-checked={one.enabled}
          disabled={refusal !== undefined}
          title={refusal}
          onClick={() => run(() => flip(one))}
        >
          {switchText(one)}
        </button>
      ))}
      <Failure text={failure} />
      {actions.length === 0 && <p class="quiet">Nothing was restarted so far.</p>}
      <Recent>
        {actions.map(({ timeMs, lastMs, kind, target, outcome, message, count }) => (
          <li key={`${timeMs} ${kind} ${target} ${outcome}`}>
            <time>{timeText(lastMs, nowMs())}</time> <span class={`said ${MOODS[outcome]}`}>{outcome}</span>{" "}
            <Prose text={message} />
            {count > 1 && ` (${count} times)`}
          </li>
        ))}
      </Recent>
    </section>
  );
}

function switchText({ kind, target }: RecoverySwitch): string {
  if (kind === "app")
    return "Restart this device's app automatically if it stops. After a restart, the app can switch its outputs on again.";
  return target === undefined ? `Restart ${kind}s that fail` : `Restart the ${kind} ${target} when it fails`;
}
