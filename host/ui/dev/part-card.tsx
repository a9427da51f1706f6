/** One simulated part: what it shows, and the buttons and sliders that act on it. */
import type { BoardView, InputView, PartView } from "../../develop/web/types.ts";
import { fieldText } from "../typed-number.ts";
import { Dial, PushButton } from "./controls.tsx";
import type { Act } from "./exchange.ts";
import { Panel } from "./panel.tsx";

/** Shows a card for each part, and one for the inputs that no part drives. */
export function PartCards({
  board: { parts, inputs, pinPrefix },
  act,
}: {
  readonly board: BoardView;
  readonly act: Act;
}) {
  return (
    <>
      {parts.map((part) => (
        <PartCard key={part.name} part={part} pinPrefix={pinPrefix} act={act} />
      ))}
      {inputs.length > 0 && (
        <Panel name="Inputs without a part">
          {inputs.map((input) => (
            <Input key={input.name} {...input} act={act} />
          ))}
        </Panel>
      )}
    </>
  );
}

function Input({ name, value, volts, act }: InputView & { readonly act: Act }) {
  const set = (to: number) => act({ kind: "drive", input: name, value: to });
  if (volts === undefined)
    return (
      <PushButton
        button={`Pulse ${name}`}
        label={`${name} high`}
        value={value}
        set={set}
        click={() => act({ kind: "pulse", input: name })}
      />
    );
  const unit = `% (${fieldText(Number(volts.toFixed(2)))}\u00a0V)`;
  return <Dial control={{ name, value, unit, low: 0, high: 100, step: 0.1 }} set={set} />;
}

function PartCard({
  part,
  pinPrefix,
  act,
}: {
  readonly part: PartView;
  readonly pinPrefix: string;
  readonly act: Act;
}) {
  const { name, title, pins, controls, lines, pixels, lights = [] } = part;
  const leads = Object.entries(pins).map(([lead, pin]) => `${lead} at ${pinPrefix}${pin}`);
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
      {controls.map((control) => {
        const target = { part: name, control: control.name };
        const set = (value: number) => act({ kind: "set", ...target, value });
        return control.isSwitch ? (
          <PushButton
            key={control.name}
            button="Click"
            label={control.name}
            value={control.value}
            set={set}
            click={() => act({ kind: "click", ...target })}
          />
        ) : (
          <Dial key={control.name} control={control} set={set} />
        );
      })}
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
