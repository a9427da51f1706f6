/** The app's settings and commands on the page of `tardi dev --web`. */
import { useState } from "preact/hooks";
import type { Value } from "../../../protocols/messages.generated.ts";
import type { AppView, BoardView, SettingView } from "../../develop/web/types.ts";
import { wordOfValue } from "../../model/value-words.ts";
import { submitTo, useAction } from "../action.ts";
import { parseDesired, parseValue, unitText } from "../format.ts";
import { fieldText, numberIn } from "../typed-number.ts";
import { Failure, Switch } from "./controls.tsx";
import type { Act } from "./exchange.ts";
import { Panel } from "./panel.tsx";

export function AppPanels({
  app,
  board,
  act,
}: {
  readonly app: AppView;
  readonly board: BoardView;
  readonly act: Act;
}) {
  const { settings, commands } = app;
  const obstacle = whyUnknown(app, board);
  return (
    <div class="columns">
      {settings.length > 0 && (
        <Panel name="Settings and states">
          {obstacle && (
            <p class="quiet">
              The values are unknown while {obstacle}. A change waits until the app runs and can be reached.
            </p>
          )}
          {settings.map((one) => (
            <Setting
              key={one.name}
              setting={one}
              isKnown={obstacle === undefined}
              set={(value) => act({ kind: "desire", key: one.name, value })}
            />
          ))}
        </Panel>
      )}
      {commands.length > 0 && (
        <Panel name="Commands">
          {commands.map(({ name, usage }) => (
            <Entry
              key={name}
              label={`Arguments of ${name}`}
              hint={usage || "name=value"}
              button={`Run ${name}`}
              submit={async (text) =>
                (await act({ kind: "command", line: `${name} ${withPoints(text)}` })).result
              }
            />
          ))}
        </Panel>
      )}
    </div>
  );
}

/** Returns why the board's last report may no longer hold. */
function whyUnknown({ stopped }: AppView, { isPowered, isLinked }: BoardView): string | undefined {
  if (!isPowered) return "the board has no power";
  if (!isLinked) return "the board has no link";
  return stopped && "the app is stopped";
}

/** Turns `seconds=2,5` into `seconds=2.5` where the page prints numbers with a comma. */
function withPoints(pairs: string): string {
  return pairs.replace(/"[^"]*"|(?<==)[^\s"]*,\S*/g, (text) => {
    const value = parseValue(text);
    return typeof value === "number" ? String(value) : text;
  });
}

interface SettingProps {
  readonly setting: SettingView;
  readonly isKnown: boolean;
  readonly set: (value: Value) => Promise<unknown>;
}

function Setting({ setting, isKnown, set }: SettingProps) {
  const { name, label = name, value, unit = "", isReadOnly, accepts: { min, max, choices } = {} } = setting;
  if (typeof value === "boolean" && !isReadOnly && isKnown)
    return <Switch label={label} isOn={value} set={set} />;
  const shown = typeof value === "number" ? fieldText(value) : wordOfValue(value, setting);
  const range = min === undefined || max === undefined ? "" : `${fieldText(min)} to ${fieldText(max)}`;
  const submit = async (text: string): Promise<undefined> => {
    const number = numberIn(text);
    if (typeof value === "number" && typeof number === "string") throw new Error(number);
    await set(parseDesired(text, value) ?? "");
  };
  return (
    <>
      <p data-setting={name}>
        {label}: <strong>{isKnown ? shown : "unknown"}</strong> {isKnown && unitText(unit)}
      </p>
      {!isReadOnly && (
        <Entry
          label={`New value of ${label}`}
          hint={typeof value === "boolean" ? "true, false" : (choices?.join(", ") ?? range)}
          button={`Set ${label}`}
          submit={submit}
        />
      )}
    </>
  );
}

interface EntryProps extends Readonly<Record<"label" | "hint" | "button", string>> {
  /** Resolves to the result that is shown below the field, if there is one. */
  readonly submit: (text: string) => Promise<string | undefined>;
}

function Entry({ label, hint, button, submit }: EntryProps) {
  const { isBusy, failure, run } = useAction();
  const [result, setResult] = useState<string>();
  const send = (form: HTMLFormElement): void =>
    run(async () => setResult(await submit(String(new FormData(form).get("text")))));
  return (
    <>
      <form class="edit" onSubmit={submitTo(send)}>
        <input name="text" aria-label={label} placeholder={hint} autocomplete="off" />
        <button type="submit">{button}</button>
      </form>
      <Failure text={failure} />
      {result && !isBusy && !failure && (
        <p role="status" class="status">
          {result}
        </p>
      )}
    </>
  );
}
