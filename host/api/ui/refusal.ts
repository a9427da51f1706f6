/** Who may change something from the page, and when. */
import { useStore } from "./store.ts";

/** Why a control cannot be used, or undefined. */
export function useRefusal(): string | undefined {
  const { session, connection } = useStore();
  if (session?.role === "viewer") return "Your role is viewer: it may read. An operator may change this.";
  return connection === "live" ? undefined : "The gateway is not connected; what you send now would be lost.";
}
