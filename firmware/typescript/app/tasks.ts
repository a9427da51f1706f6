/**
 * Tells a command or a scheduled time that one of its timed runs has failed.
 *
 * `runFor()` gives false for a run that ends early, and a handler that ignores this would look like a success. So each
 * handler runs as a task, which follows it across every `await`, and a run belongs to the task in which it was asked
 * for. A timer's callback belongs to no task.
 */
import { hasContexts, useContexts } from "../library/primitives";
import { currentContext, enterContext } from "../library/promise.ts";

interface Owner {
  /** It is called when the handler and all runs have left. */
  end(task: Task): void;
}

export class Task {
  /** Says why the first of its runs that failed has ended early. */
  failure: string | undefined = undefined;
  /** Its owner will report a failure or a restart. That ends when a command is answered. */
  isWatched = true;
  /** Counts all runs that have joined it. */
  runCount = 0;
  /** Counts the handler and the runs that have not ended. */
  private openCount = 1;

  constructor(private readonly owner: Owner | undefined) {}

  join(): void {
    this.runCount = (this.runCount + 1) | 0;
    this.openCount = (this.openCount + 1) | 0;
  }

  leave(): void {
    this.openCount = (this.openCount - 1) | 0;
    if (this.openCount !== 0 || !this.isWatched) return;
    this.isWatched = false;
    this.owner?.end(this);
  }
}

/** Makes the running code a task, until the end of the callback. An app without timed runs has no code for tasks. */
export function beginTask(owner?: Owner): Task | undefined {
  if (!hasContexts()) return undefined;
  const task = new Task(owner);
  enterContext(task);
  return task;
}

/** Adds a run to the task of the running code, if it has one. The run must call `leave()`. */
export function joinTask(): Task | undefined {
  useContexts();
  const task = currentContext() as Task | undefined;
  task?.join();
  return task;
}
