/** A thread that does one job at a time and keeps what it has loaded, until it is replaced. */
import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { parentThread, startThread, type Thread } from "../../io/threads.ts";

type Message<Report, Result> =
  | { readonly report: Report }
  | { readonly result: Result }
  | { readonly error: Pick<TardigradeError, "code" | "message" | "context"> };

export class JobThread<Job, Report, Result> {
  readonly #file: URL;
  readonly #onReport: (report: Report) => void;
  #thread: Thread | undefined;
  #current: PromiseWithResolvers<Result> | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** The module at `file` calls `serveJobs()`. */
  constructor(file: URL, onReport: (report: Report) => void) {
    this.#file = file;
    this.#onReport = onReport;
  }

  /** Waits for the earlier jobs. Rejects with the job's error, or with the cause of the thread's end. */
  run(job: Job): Promise<Result> {
    const done = this.#last.then(() => {
      if (this.#isClosed) throw new TardigradeError("SHARED_CLOSED", "The command is ending.");
      this.#current = Promise.withResolvers();
      this.#thread ??= this.#start();
      this.#thread.post(job);
      return this.#current.promise;
    });
    this.#last = done.catch(handledElsewhere);
    return done;
  }

  /** Frees the thread's memory. The next job gets a new thread. */
  async replace(): Promise<void> {
    await this.#thread?.end();
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.replace();
  }

  #start(): Thread {
    const thread = startThread<Message<Report, Result>>(this.#file, {
      data: undefined,
      onMessage: (message) => {
        if ("report" in message) this.#onReport(message.report);
        else if ("result" in message) this.#current?.resolve(message.result);
        else
          this.#current?.reject(
            new TardigradeError(message.error.code, message.error.message, message.error),
          );
      },
      onExit: (cause) => {
        this.#thread = undefined;
        this.#current?.reject(cause);
      },
    });
    thread.keepAlive(true);
    return thread;
  }
}

/** Runs in the thread. Any error but a TardigradeError is a bug, and ends the thread. */
export function serveJobs<Job, Report, Result>(
  work: (job: Job, report: (report: Report) => void) => Promise<Result>,
): void {
  const parent = parentThread<undefined, Job>();
  const post: (message: Message<Report, Result>) => void = parent.post;
  parent.listen(async (job) => {
    try {
      post({ result: await work(job, (report) => post({ report })) });
    } catch (error) {
      if (!isTardigradeError(error)) throw error;
      post({ error: { code: error.code, message: error.message, context: error.context } });
    }
  });
}
