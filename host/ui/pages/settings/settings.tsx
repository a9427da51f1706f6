/** What the gateway runs with, for admins: each value with its origin, changes, and the way back. */

import { useEffect, useState } from "preact/hooks";
import type { ConfigService } from "../../../api/config-service.ts";
import { submitTo, useAction } from "../../action.ts";
import { ONCE, useAnswer, useLoad } from "../../answer.ts";
import { Input } from "../../components/fields.tsx";
import { Empty, TableHead } from "../../components/parts.tsx";
import { changeSettings } from "../../forms/change-settings.ts";
import { ask } from "../../store.ts";

type Settings = ReturnType<ConfigService["settings"]>;
type Versions = ReturnType<ConfigService["versions"]>;
type Version = Versions["versions"][number];
type Difference = NonNullable<Settings["differences"]>[number];

type Part = Pick<Version, "isLive">;

const RESTART_QUESTION =
  "This change restarts the gateway. Devices connect again, and everybody who has logged in must do so again.\n\nMake this change?";
const SIDES = { file: "in the file", gateway: "on the gateway", both: "on both sides" } as const;
/** While a version is on trial the gateway may begin anew, and not answer. */
const LOOK_MS = 1000;
const ORIGINS = {
  default: "default",
  environment: "the environment",
  file: "tardigrade.yaml",
  site: "the site",
  set: "set here",
} as const;

export function Settings() {
  const [isDeciding, setDeciding] = useState(false);
  const read = async (signal: AbortSignal) => {
    const versions = await ask<Versions>("api/config/versions", { signal });
    return { versions, settings: await ask<Settings>("api/config", { signal }) };
  };
  const { answer, reload } = useLoad("settings", read, isDeciding ? { againMs: LOOK_MS } : {});
  const { settings, versions } = answer ?? {};
  const state = versions?.versions[0]?.state;
  useEffect(() => setDeciding(state === "waiting" || state === "trial"), [state]);
  const { run, failure } = useAction();
  const [warned, setWarned] = useState("");
  const status = failure || warned;
  const change = (path: string, method: string, body: object, parts: readonly Part[]): void =>
    run(async () => {
      if (parts.some(({ isLive }) => isLive === false) && !confirm(RESTART_QUESTION)) return;
      setWarned("");
      const { warnings = [] } =
        (await changeSettings<{ warnings?: readonly string[] }>(path, method, body)) ?? {};
      setWarned(warnings.map((one) => `Warning: ${one}`).join(" "));
      await reload();
    });
  return (
    <>
      <h1>Settings</h1>
      <form
        class="filters"
        onSubmit={submitTo((form) => {
          const fields = new FormData(form);
          const key = String(fields.get("key")).trim();
          change(
            "api/config",
            "PATCH",
            { set: { [key]: typed(String(fields.get("value"))) } },
            settingsAt(key, settings),
          );
        })}
      >
        <Input label="Key" name="key" list="keys" required placeholder="log.level" />
        <datalist id="keys">
          {settings?.settings.map(({ key }) => (
            <option key={key} value={key} />
          ))}
        </datalist>
        <Input label="Value" name="value" />
        <button type="submit">Set</button>
      </form>
      <p role="status" class="status">
        {status ||
          (isDeciding ? "The gateway is trying the new settings, and may not answer for a moment." : "")}
      </p>
      <History
        versions={versions}
        back={(version) =>
          change(
            "api/config/rollback",
            "POST",
            { version },
            versions?.versions.filter(({ number }) => number > version) ?? [],
          )
        }
      />
      <Differences settings={settings} />
      <h2>Current settings</h2>
      <table class="plain settings">
        <tbody>
          {settings?.settings.map(({ key, value, from }) => (
            <tr key={key} data-key={key}>
              <th scope="row">{key}</th>
              <td>{words(value)}</td>
              <td>{ORIGINS[from]}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}

/** Returns the setting with this key, or else those of its section, because a key without a value is not listed. */
function settingsAt(key: string, { settings = [] }: Partial<Settings> = {}): readonly Part[] {
  const own = settings.filter((one) => one.key === key || one.key.startsWith(`${key}.`));
  return own.length > 0 ? own : settings.filter((one) => one.key.split(".")[0] === key.split(".")[0]);
}

function Differences({ settings }: { readonly settings: Settings | undefined }) {
  const { answer } = useAnswer<{ differences: Difference[] }>("api/differences", {
    cause: settings?.version,
    againMs: ONCE,
  });
  const all = [...(settings?.differences ?? []), ...(answer?.differences ?? [])];
  if (all.length === 0) return null;
  return (
    <>
      <h2>Differences from tardigrade.yaml</h2>
      <p>
        The gateway's side is in force. <code>tardi config apply</code> takes the file's edits, and{" "}
        <code>tardi config pull</code> writes the gateway's edits into the file.
      </p>
      <ul>
        {all.map(({ key, changed }) => (
          <li key={key} class={changed === "gateway" ? "" : "warned"}>
            <code>{key}</code> was changed {SIDES[changed]}.
          </li>
        ))}
      </ul>
    </>
  );
}

function History({
  versions,
  back,
}: {
  readonly versions: Versions | undefined;
  readonly back: (version: number) => void;
}) {
  if (versions === undefined) return null;
  if (versions.versions.length === 0)
    return (
      <Empty title="No setting has been changed yet">
        The gateway uses the configuration file and the defaults.
      </Empty>
    );
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must scroll by keys, too
    <section class="audit" aria-label="Versions, newest first" tabIndex={0}>
      <table class="plain">
        <TableHead columns={["Version", "When", "Who", "State", "What changed", "Roll back"]} />
        <tbody>
          {versions.versions.map((version) => (
            <tr key={version.number} data-version={version.number}>
              <td>{version.number}</td>
              <td>{new Date(version.timeMs).toLocaleString("sv-SE")}</td>
              <td>{version.who}</td>
              <td class={version.state === "taken back" ? "warned" : ""}>
                {version.number === versions.version
                  ? "current"
                  : version.state.replace("taken back", "rolled back")}
              </td>
              <td>{told(version)}</td>
              <td>
                {version.number === versions.version ? null : (
                  <button type="button" onClick={() => back(version.number)}>
                    Roll back to {version.number}
                  </button>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <button type="button" onClick={() => back(0)}>
        Roll back to the configuration file
      </button>
    </section>
  );
}

function told({ changes, backTo, reason }: Version): string {
  return [
    ...(backTo === undefined ? [] : [`rolled back to version ${backTo}`]),
    ...changes.map(({ key, before, after }) => `${key} ${words(before)} → ${words(after)}`),
    ...(reason === undefined ? [] : [reason.message]),
  ].join("; ");
}

function words(value: unknown): string {
  if (value === undefined) return "–";
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** `1884`, `true`, `null` and `["a"]` are what they look like; all else is text, as is what has quotes. */
function typed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
