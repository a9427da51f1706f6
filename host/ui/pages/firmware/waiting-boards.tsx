/** New boards that wait to be enrolled. */
import type { Enrolled, EnrolmentDecision } from "../../../model/service/enrolment.ts";
import { useAction } from "../../action.ts";
import { useAnswer } from "../../answer.ts";
import { Failure } from "../../components/fields.tsx";
import { useRefusal } from "../../refusal.ts";
import { ask } from "../../store.ts";

const DECISIONS = [
  ["accepted", "Accept"],
  ["revoked", "Refuse"],
] as const;

export function WaitingBoards() {
  const { answer: { boards = [] } = {}, reload } = useAnswer<{ boards: readonly Enrolled[] }>(
    "api/enrolment",
  );
  const refusal = useRefusal();
  const { run, failure } = useAction();
  const waiting = boards.filter(({ standing }) => standing === "waiting");
  if (waiting.length === 0) return null;
  const decide = async (body: EnrolmentDecision): Promise<void> => {
    await ask("api/enrolment", { method: "PATCH", body });
    await reload();
  };
  return (
    <section class="panel" aria-labelledby="waiting">
      <h2 id="waiting">New boards</h2>
      <ul class="silences">
        {waiting.map(({ device, key }) => (
          <li key={key}>
            <span class="grow">
              <strong>{device}</strong> <small>key {key.slice(0, 16)}</small>
              {boards.some((other) => other.device === device && other.standing === "accepted") &&
                " would replace the existing board with that name"}
            </span>
            {DECISIONS.map(([standing, word]) => (
              <button
                key={word}
                type="button"
                aria-label={`${word} ${device}`}
                disabled={refusal !== undefined}
                title={refusal}
                onClick={() => run(() => decide({ device, key, standing }))}
              >
                {word}
              </button>
            ))}
          </li>
        ))}
      </ul>
      <Failure text={failure} />
    </section>
  );
}
