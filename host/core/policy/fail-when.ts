/**
 * Answers that count as failures, such as a status of 503: fetch() resolves with them, and no policy would
 * take notice.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { CallScope, Work } from "./call.ts";
import { isThenable } from "./policy.ts";
import { retryAfterOf } from "./retry-after.ts";

export interface AnswerOptions {
  /**
   * Selects the results that count as failures, as in `failWhen: (response: Response) => response.status >=
   * 500`. Such a call fails with ANSWER_FAILED, whose `cause` is the result, for this policy and all outer
   * ones. A Retry-After header of the result is honoured.
   */
  failWhen?(answer: unknown): boolean;
}

/** The work as the policy sees it. */
export function judged<T>(work: Work<T>, { failWhen }: AnswerOptions, component: string): Work<T> {
  if (failWhen === undefined) return work;
  const judge = <A>(answer: A): A => {
    if (!failWhen(answer)) return answer;
    const status = (answer as { status?: unknown } | undefined | null)?.status;
    const retryAfterMs = retryAfterOf(answer);
    throw new TardigradeError(
      "ANSWER_FAILED",
      `The call returned a result that failWhen counts as a failure${typeof status === "number" ? `: status ${status}` : ""}.`,
      {
        cause: answer,
        context: {
          component,
          ...(typeof status === "number" ? { status } : {}),
          ...(retryAfterMs === undefined ? {} : { retryAfterMs }),
        },
      },
    );
  };
  return (call: CallScope | Parameters<Work<T>>[0]) => {
    const answer = work(call);
    return isThenable(answer) ? (answer.then(judge) as T) : judge(answer);
  };
}
