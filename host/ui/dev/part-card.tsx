/** One simulated part: what it shows, and the buttons and sliders that act on it. */
import { useState } from "preact/hooks";
import type { Action, ControlView, PartView } from "../../develop/web/types.ts";
import { Panel } from "./panel.tsx";

/** A range with more steps gets only a field for the number. */
const SLIDER_STEPS_MAX = 100_000;

interface PartProps {
  readonly part: PartView;
  readonly act: (action: Action) => Promise<void>;
}

export function PartCard({ part, act }: PartProps) {
  const { name, title, pins, controls, lines, pixels, lights = [] } = part;
  const leads = Object.entries(pins).map(([lead, pin]) => `${lead} at GP${pin}`);
  return (
    <Panel name={name} detail={[title, ...leads].join(", ")}>
      {lights.map((color, at) => (
        <span key={at} class="light" style={{ background: `#${color.toString(16).padStart(6, "0")}` }} />
      ))}
      {pixels ? (
        <Display pixels={pixels} label={`${name}: ${lines.join(", ")}`} />
      ) : (
        lines.length > 0 && <pre>{lines.join("\n")}</pre>
      )}
      {controls.map((control) => (
        <Control key={control.name} part={part} control={control} act={act} />
      ))}
    </Panel>
  );
}

function Display({ pixels, label }: { readonly pixels: readonly string[]; readonly label: string }) {
  const runs = pixels.flatMap((row, y) =>
    [...row.matchAll(/1+/g)].map((run) => `M${run.index} ${y + 0.5}h${run[0].length}`),
  );
  return (
    <svg class="oled" role="img" aria-label={label} viewBox={`0 0 ${pixels[0]?.length} ${pixels.length}`}>
      <path d={runs.join("")} />
    </svg>
  );
}

function Control({ part, control, act }: PartProps & { readonly control: ControlView }) {
  const { name, value, low, high, step, unit, isSwitch } = control;
  const [draft, setDraft] = useState<string>();
  const target = { part: part.name, control: name };
  const set = (to: number) => act({ kind: "set", ...target, value: to });
  if (isSwitch)
    return (
      <div class="actions">
        <button type="button" class="primary" onClick={() => act({ kind: "click", ...target })}>
          Click
        </button>
        <Switch label={name} isOn={value === 1} set={(isOn) => set(Number(isOn))} />
      </div>
    );
  const input = {
    min: low,
    max: high,
    value: draft ?? Number(value.toPrecision(7)),
    onInput: (event: { currentTarget: HTMLInputElement }) => setDraft(event.currentTarget.value),
    onChange: async ({ currentTarget: { value: text } }: { currentTarget: HTMLInputElement }) => {
      if (text !== "") await set(Number(text));
      setDraft((now) => (now === text ? undefined : now));
    },
  };
  return (
    <div class="dial">
      <span>
        {name} <small>{unit}</small>
      </span>
      {(high - low) / step <= SLIDER_STEPS_MAX && (
        <input type="range" aria-label={name} step={step} {...input} />
      )}
      <input
        type="number"
        aria-label={name}
        step="any"
        onWheel={(event) => event.currentTarget.blur()}
        {...input}
      />
    </div>
  );
}

export function Switch({
  label,
  isOn,
  set,
}: {
  readonly label: string;
  readonly isOn: boolean;
  readonly set: (isOn: boolean) => void;
}) {
  return (
    <button type="button" role="switch" aria-checked={isOn} onClick={() => set(!isOn)}>
      {label}
    </button>
  );
}
