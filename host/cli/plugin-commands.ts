/**
 * `tardi plugin build` and `tardi plugin run`: make a decoder, and see what it does to a message before a
 * gateway has it.
 */
import { TardigradeError } from "../../protocols/error.ts";
import type { Value } from "../../protocols/messages.generated.ts";
import { buildPluginFile, tryPlugin } from "../develop/plugin-tools.ts";
import type { Decoded, Publish } from "../gateway/devices/plain/decoder.ts";
import { note, print, printJson, progress, table, yellow } from "../terminal/output.ts";

export async function pluginBuildCommand(
  source: string,
  { out, json }: { readonly out?: string; readonly json?: boolean },
): Promise<void> {
  const line = json ? undefined : progress(`Building ${source}`);
  const { file, language, bytes, warnings } = await buildPluginFile(source, out);
  line?.done(`${language}, ${bytes} bytes`);
  if (json) return printJson({ file, language, bytes, warnings });
  for (const warning of warnings) note(`${yellow("warning")} ${warning}`);
  print(file);
}

export interface PluginRunOptions {
  readonly topic: string;
  readonly payload?: string;
  readonly hex?: string;
  readonly set?: string;
  readonly device?: string;
  readonly family: string;
  readonly time: number;
  readonly memory: number;
  readonly json?: boolean;
}

export async function pluginRunCommand(file: string, options: PluginRunOptions): Promise<void> {
  const payload = payloadOf(options);
  const wanted = options.set === undefined ? undefined : settingOf(options.set);
  const trial = { ...options, payload, wanted };
  const { decoded, publish } = await tryPlugin(file, trial, options.json ? undefined : progress);
  if (options.json)
    return printJson({
      decoded: decoded === undefined ? null : withStatesByName(decoded),
      ...(wanted && { publish: shown(publish) }),
    });
  printDecoded(decoded);
  if (wanted !== undefined) print(publish === undefined ? "no such control" : lineOf(publish));
}

function withStatesByName(decoded: Decoded): object {
  return { ...decoded, states: Object.fromEntries(decoded.states.map(({ name, value }) => [name, value])) };
}

function payloadOf({ payload, hex }: PluginRunOptions): Uint8Array {
  if ((payload === undefined) === (hex === undefined))
    throw wrong("Give the payload with --payload TEXT or --hex DIGITS.");
  if (payload !== undefined) return new TextEncoder().encode(payload);
  const digits = (hex ?? "").replaceAll(/[\s:]/g, "");
  if (!/^(?:[0-9a-f]{2})*$/i.test(digits)) throw wrong("--hex takes pairs of hexadecimal digits.");
  return new Uint8Array(Buffer.from(digits, "hex"));
}

/** `valve=true`, `interval=60`, `mode=eco`. */
function settingOf(text: string): { readonly state: string; readonly value: Value } {
  const at = text.indexOf("=");
  if (at < 1) throw wrong("--set takes STATE=VALUE, such as valve=true.");
  const word = text.slice(at + 1);
  const number = Number(word);
  const value: Value =
    word === "true" || word === "false"
      ? word === "true"
      : word !== "" && Number.isFinite(number)
        ? number
        : word;
  return { state: text.slice(0, at), value };
}

function printDecoded(decoded: Decoded | undefined): void {
  if (decoded === undefined) return print("the plugin does not handle this message");
  const { device, version, presence, readings, states } = decoded;
  print([device, version, presence].filter((it) => it !== undefined).join("  "));
  const rows = [
    ...readings.map(({ metric, unit, value }) => ["reading", metric, `${value} ${unit}`.trim()]),
    ...states.map(({ name, value }) => ["state", name, String(value)]),
  ];
  if (rows.length > 0) print(table(["", "name", "value"], rows));
}

function shown(publish: Publish | undefined): unknown {
  if (publish === undefined) return null;
  return { topic: publish.topic, hex: Buffer.from(publish.payload).toString("hex") };
}

function lineOf({ topic, payload }: Publish): string {
  const bytes = Buffer.from(payload);
  const text = bytes.toString("utf8");
  return `publishes on ${topic}: ${/^[ -~]+$/.test(text) ? text : `hex ${bytes.toString("hex")}`}`;
}

function wrong(message: string): TardigradeError {
  return new TardigradeError("ARGUMENT", message);
}
