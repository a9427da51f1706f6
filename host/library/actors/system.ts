/** The root of a supervision tree. */
import { checkOptions, type Kinds } from "../../core/policy/options.ts";
import { portableClock } from "../../io/portable.ts";
import { afterEvents, setFailureStatus } from "../../io/threads.ts";
import { spawner } from "./cell.ts";
import { type ActorClock, Runtime } from "./runtime.ts";
import { SUPERVISION, Supervisor } from "./supervisor.ts";
import type { Parent, Supervision } from "./types.ts";

export interface SystemOptions extends Supervision {
  /** Called when an actor fails. The default is `console.error`. */
  readonly onFailure?: (error: unknown, actor: string) => void;
  /**
   * Called when the system has stopped because of too many restarts. By default the process then ends with
   * status 1. If the program uses `stopped`, only the exit status is set.
   */
  readonly onGiveUp?: (error: unknown) => void;
  readonly clock?: ActorClock;
}

export interface ActorSystem extends Parent, AsyncDisposable {
  /** Resolves when the system has stopped, with its failure if it gave up. */
  readonly stopped: Promise<unknown>;
  stop(): Promise<void>;
}

const OPTIONS: Kinds<SystemOptions> = {
  ...SUPERVISION,
  onFailure: "function",
  onGiveUp: "function",
  clock: "object",
};

/** Creates the root of a supervision tree. */
export function actorSystem(options: SystemOptions = {}): ActorSystem {
  checkOptions("actors", options, OPTIONS);
  let isWatched = false;
  const failProcess = (error: unknown): void => {
    if (!isWatched) throw error;
    setFailureStatus();
  };
  const { clock = portableClock(), onFailure, onGiveUp = failProcess, ...supervision } = options;
  const runtime = new Runtime(clock, onFailure);
  const stopped = Promise.withResolvers<unknown>();
  let ending: Promise<void> | undefined;
  const end = (failure?: unknown): Promise<void> => {
    ending ??= root.stop(failure).then(() => stopped.resolve(failure));
    return ending;
  };
  const root = new Supervisor(runtime, (error) => {
    runtime.report(error, "system");
    // Callers whose messages were refused get their turn first, and may then look at `stopped`.
    void end(error).then(() => afterEvents(() => onGiveUp(error)));
  });
  root.configure(supervision);
  return {
    spawn: spawner(runtime, root),
    get stopped() {
      isWatched = true;
      return stopped.promise;
    },
    stop: () => end(),
    [Symbol.asyncDispose]: () => end(),
  };
}
