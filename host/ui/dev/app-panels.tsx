/** The app's settings and commands on the page of `tardi dev --web`. */
import type { Value } from "../../../protocols/messages.generated.ts";
import type { Action, AppView, SettingView } from "../../develop/web/types.ts";
import { wordOfValue } from "../../model/value-words.ts";
import { submitTo } from "../action.ts";
import { parseDesired, unitText } from "../format.ts";
import { Panel } from "./panel.tsx";
import { Switch } from "./part-card.tsx";

type Act = (action: Action) => Promise<void>;

export function AppPanels({ settings, commands, act }: AppView & { readonly act: Act }) {
  return (
    <div class="columns">
      {settings.length > 0 && (
        <Panel name="Settings and states">
          {settings.map((one) => (
            <Setting
              key={one.name}
              setting={one}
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
              submit={(text) => act({ kind: "command", line: `${name} ${text}` })}
            />
          ))}
          <small>The log shows the results.</small>
        </Panel>
      )}
    </div>
  );
}

function Setting({
  setting,
  set,
}: {
  readonly setting: SettingView;
  readonly set: (value: Value) => Promise<void>;
}) {
  const { name, label = name, value, unit = "", isReadOnly, accepts: { min, max, choices } = {} } = setting;
  if (typeof value === "boolean" && !isReadOnly) return <Switch label={label} isOn={value} set={set} />;
  return (
    <>
      <p data-setting={name}>
        {label}: <strong>{wordOfValue(value, setting)}</strong> {unitText(unit)}
      </p>
      {!isReadOnly && (
        <Entry
          label={`New value of ${label}`}
          hint={choices?.join(", ") ?? (min === undefined || max === undefined ? "" : `${min} to ${max}`)}
          button={`Set ${label}`}
          submit={(text) => set(parseDesired(text, value) ?? "")}
        />
      )}
    </>
  );
}

function Entry({
  label,
  hint,
  button,
  submit,
}: Readonly<Record<"label" | "hint" | "button", string>> & { readonly submit: (text: string) => void }) {
  return (
    <form class="edit" onSubmit={submitTo((form) => submit(String(new FormData(form).get("text"))))}>
      <input name="text" aria-label={label} placeholder={hint} autocomplete="off" />
      <button type="submit">{button}</button>
    </form>
  );
}
