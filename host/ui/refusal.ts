/** Who may change something from the page, and when. */
import { useStore } from "./store.ts";

/** Why a control cannot be used, or undefined. */
export function useRefusal(): string | undefined {
  const { session, connection } = useStore();
  if (session?.role === "viewer")
    return "Your role, viewer, is read-only. Changing this needs the operator role.";
  return connection === "live"
    ? undefined
    : "The dashboard is not connected to the gateway, so it cannot send changes.";
}
