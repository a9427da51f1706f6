/** Offers to reset each switch of a device that has tripped. */
import type { DeviceSummary } from "../../model/service/devices.ts";
import { useAction } from "../action.ts";
import { ask, useStore } from "../store.ts";

export function Trips({ device }: { readonly device: DeviceSummary }) {
  const { isBusy, failure, run } = useAction();
  const { session, fleet } = useStore();
  const tripped = (device.states ?? []).filter((state) => state.switch?.isTripped);
  // Somebody at the site should look at the load first, so head office has no such request.
  if (tripped.length === 0 || session?.role === "viewer" || fleet) return null;
  const reset = (name: string): void =>
    run(() => ask(`api/devices/${device.id}/outputs/reset`, { method: "POST", body: { states: [name] } }));
  return (
    <section class="panel" aria-label="Tripped switches">
      {tripped.map(({ name, label = name }) => (
        <p key={name}>
          {label} was on for too long, and stays off.{" "}
          <button type="button" disabled={isBusy} onClick={() => reset(name)}>
            Reset {label}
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
