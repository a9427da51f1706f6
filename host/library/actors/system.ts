/** The root of a supervision tree. */
import { portableClock } from "../../io/portable.ts";
import { spawner } from "./cell.ts";
import { type ActorClock, Runtime } from "./runtime.ts";
import { Supervisor } from "./supervisor.ts";
import type { Parent, Supervision } from "./types.ts";

export interface SystemOptions extends Supervision {
  /** Called when an actor fails. The default is `console.error`. */
  readonly onFailure?: (error: unknown, actor: string) => void;
  readonly clock?: ActorClock;
}

export interface ActorSystem extends Parent, AsyncDisposable {
  readonly stopped: Promise<unknown>;
  stop(): Promise<void>;
}

/** Creates the root of a supervision tree. */
export function actorSystem(options: SystemOptions = {}): ActorSystem {
  const runtime = new Runtime(options.clock ?? portableClock(), options.onFailure);
  const stopped = Promise.withResolvers<unknown>();
  let ending: Promise<void> | undefined;
  const end = (failure?: unknown): Promise<void> => {
    ending ??= root.stop(failure).then(() => stopped.resolve(failure));
    return ending;
  };
  const root = new Supervisor(runtime, (error) => {
    runtime.report(error, "system");
    void end(error);
  });
  root.configure(options);
  return {
    spawn: spawner(runtime, root),
    stopped: stopped.promise,
    stop: () => end(),
    [Symbol.asyncDispose]: () => end(),
  };
}
