/** Builds a decoder plugin into a file, and tries it on one message with a gateway's limits. */
import { writeFile } from "node:fs/promises";
import { buildPlugin } from "../../boards/toolchain/plugin.ts";
import { TardigradeError } from "../../protocols/error.ts";
import type { Value } from "../../protocols/messages.generated.ts";
import type { Decoded, Publish } from "../gateway/devices/plain/decoder.ts";
import { decodedOf, publishOf } from "../gateway/devices/plain/plugin-output.ts";
import { systemClock } from "../io/clock.ts";
import { importOptional } from "../io/machine/optional-package.ts";
import { openPluginFile } from "../server/machine/plugins.ts";
import type { Progress } from "../terminal/output.ts";

export interface PluginFile {
  readonly file: string;
  readonly language: string;
  readonly bytes: number;
  readonly warnings: readonly string[];
}

export async function buildPluginFile(source: string, out: string | undefined): Promise<PluginFile> {
  const { component, language, warnings } = await buildPlugin(source, importOptional);
  const file = out ?? source.replace(/\.[a-z]+$/, ".wasm");
  await writeFile(file, component);
  return { file, language, bytes: component.length, warnings };
}

export interface PluginTrial {
  readonly topic: string;
  readonly payload: Uint8Array;
  /** A state that the plugin is to encode for the device. */
  readonly wanted: { readonly state: string; readonly value: Value } | undefined;
  readonly device?: string;
  readonly family: string;
  /** The limits, in milliseconds and megabytes. */
  readonly time: number;
  readonly memory: number;
}

export async function tryPlugin(
  file: string,
  { topic, payload, wanted, device, family, time, memory }: PluginTrial,
  progress?: Progress,
): Promise<{ readonly decoded: Decoded | undefined; readonly publish: Publish | undefined }> {
  const line = progress?.(`Loading ${file}`);
  const clock = systemClock();
  const runner = await openPluginFile(file, { name: family, timeMs: time, memoryMb: memory, clock });
  try {
    const startMs = clock.monotonicMs();
    const decoded = decodedOf(await runner.call({ kind: "decode", topic, payload }), family);
    line?.done(`decoded in ${(clock.monotonicMs() - startMs).toFixed(1)} ms`);
    if (wanted === undefined) return { decoded, publish: undefined };
    const name = device ?? decoded?.name;
    if (name === undefined)
      throw new TardigradeError("ARGUMENT", "The message names no device; give one with --device NAME.");
    const encoded = await runner.call({ kind: "encode", device: name, ...wanted });
    return { decoded, publish: publishOf(encoded, ["#"]) };
  } finally {
    await runner.close();
  }
}
