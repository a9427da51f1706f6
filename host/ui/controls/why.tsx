/** Says beside a control who has decided its value, and offers to override that for a time. */

import type { Value } from "../../../protocols/messages.generated.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import type { OutputView } from "../../model/service/outputs.ts";
import { whySentences } from "../../model/wording/outputs.ts";
import { useAction } from "../action.ts";
import { useLoad } from "../answer.ts";
import { nowMs } from "../clock.ts";
import { timeText } from "../format.ts";
import { ask } from "../store.ts";
import { stateText } from "../values.ts";

interface Answer {
  readonly outputs: readonly OutputView[];
}

const POLL_MS = 15_000;
const DURATIONS = { "10 min": 600, "1 h": 3600, "8 h": 28_800 };
/** The controls of one device that ask in the same turn share a request. */
const asking = new Map<string, Promise<Answer>>();

/** Returns the output's decision, and reads it again whenever one of `causes` changes. */
export function useOutput(id: string, state: string, causes: readonly unknown[]): OutputView | undefined {
  const read = (): Promise<Answer> => {
    const answer = asking.get(id) ?? ask<Answer>(`api/devices/${id}/outputs`);
    asking.set(id, answer);
    queueMicrotask(() => asking.delete(id));
    return answer;
  };
  const { answer } = useLoad(id, read, { cause: JSON.stringify(causes), againMs: POLL_MS });
  return answer?.outputs.find((one) => one.state === state);
}

interface WhyProps {
  readonly device: DeviceSummary;
  readonly output: OutputView;
  /** The value that the user has just asked for, which an override would keep. */
  readonly asked: Value | undefined;
  readonly isDisabled: boolean;
  readonly onChanged: () => void;
}

export function Why({ device, output, asked, isDisabled, onChanged }: WhyProps) {
  const { failure, run } = useAction();
  const { state, decision, overruled } = output;
  const value = (one: Value): string => stateText(device, state, one);
  const post = (verb: string, body: object): void =>
    run(() => ask(`api/devices/${device.id}/outputs/${verb}`, { method: "POST", body }).then(onChanged));
  const mayOverride =
    decision.rank !== "interlock" && [decision, ...overruled].some(({ source }) => source === "automation");
  return (
    <div class="why">
      <small>{whySentences(output, { time: (ms) => timeText(ms, nowMs()), value }).join(" ")}</small>
      {asked !== undefined && mayOverride && !isDisabled && (
        <div>
          <small>Keep it {value(asked)} for </small>
          {Object.entries(DURATIONS).map(([label, forSeconds]) => (
            <button
              type="button"
              key={label}
              onClick={() => post("override", { values: { [state]: asked }, forSeconds })}
            >
              {label}
            </button>
          ))}
        </div>
      )}
      {[decision, ...overruled].some(({ rank }) => rank === "override") && !isDisabled && (
        <div>
          <button type="button" onClick={() => post("release", { states: [state] })}>
            End the override
          </button>
        </div>
      )}
      {failure && (
        <small role="alert" class="said bad">
          {failure}
        </small>
      )}
    </div>
  );
}
