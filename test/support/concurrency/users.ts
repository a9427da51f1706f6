/** Actors and tasks that report the user in whose context they run. */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Ref } from "../../../host/exports/actors.ts";
import type { Task } from "../../../host/exports/tasks.ts";

export const users = new AsyncLocalStorage<string>();

export const witness = () => ({ who: () => users.getStore() });
export const relay = () => ({ whoAt: (to: Ref<ReturnType<typeof witness>>) => to.ask("who") });

/** Returns the user that it found, and leaves another behind. */
export function replaceUser(user: string, task: Task): string | undefined {
  const found = users.getStore();
  users.enterWith(user);
  task.progress(1);
  return found;
}
