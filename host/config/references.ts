/**
 * Finds what a configuration needs from its machine: files, environment variables and addresses. Nothing is
 * validated, because a backup must also work where a gateway would not start.
 */
import { existsSync } from "node:fs";
import { dirname, normalize, resolve } from "node:path";
import { isAlias, isScalar, LineCounter, visit } from "yaml";
import { isMapFile } from "../gateway/devices/modbus/config.ts";
import { dotted, type Path } from "../io/yaml/path.ts";
import { parseTree, plainValue } from "../io/yaml/tree.ts";
import { overridden, valueAt } from "./overrides.ts";
import { AUTO_TLS } from "./sections/authority.ts";
import { effective, latest } from "./versions.ts";
import { readVersions } from "./versions-file.ts";

/** A test compares these keys with the schema. */
const FILE_KEY =
  /\.tls\.(cert|key|ca|passphraseFile)$|^(http\.tokenFile|cluster\.key|plain\.plugins\[\d+\]\.file)$/;
const MAP_KEY = /^modbus\..*\.map$/;
const VARIABLE_KEY = /\.(password|token|passphrase|proxy|url)Env$/;
const ADDRESS_KEY = /^(mqtt|mqtt\.listeners\[\d+\]|http|wifi|gossip|proxy)\.host$/;

export interface Reference {
  readonly key: string;
  readonly value: string;
}

/** Returns what a configuration's text says. With a data folder, that folder's changed settings apply too. */
export function settingsIn(text: string, data?: string): unknown {
  const given = plainValue(parseTree(text, new LineCounter()).document, []);
  try {
    return data === undefined ? given : overridden(given, effective(latest(readVersions(data))));
  } catch {
    // The gateway reports a damaged settings.json when it starts.
    return given;
  }
}

export function filesNamedIn(settings: unknown): string[] {
  return valuesOf(stringsIn(settings).filter(isFile));
}

/** Returns a path as it is, unless the current folder lacks that file and the configuration's folder has it. */
export function fileBeside(path: string, source: string, current = "."): string {
  const beside = resolve(dirname(source), path);
  return !existsSync(resolve(current, path)) && existsSync(beside) ? beside : path;
}

/** Changes the paths in loaded settings so that they lead to their files from the current folder. */
export function findFilesBeside(settings: object, source: string): void {
  if (resolve(dirname(source)) === process.cwd()) return;
  for (const { path, value } of stringsIn(settings).filter(isFile))
    Object.assign(Object(valueAt(settings, path.slice(0, -1))), {
      [String(path.at(-1))]: fileBeside(value, source),
    });
}

function isFile({ key, value }: Reference): boolean {
  return MAP_KEY.test(key) ? isMapFile(value) : FILE_KEY.test(key) && value !== AUTO_TLS.cert;
}

/** A value that does not look like a variable's name may be the secret itself, so its key stands for it. */
export function variablesNamedIn(settings: unknown): string[] {
  const named = stringsIn(settings).filter(({ key }) => VARIABLE_KEY.test(key));
  return [
    ...new Set(
      named.map(({ key, value }) => (/^[A-Z_][A-Z_\d]*$/.test(value) ? value : `the one in ${key}`)),
    ),
  ];
}

export function listenAddressesIn(settings: unknown): Reference[] {
  return stringsIn(settings)
    .filter(({ key }) => ADDRESS_KEY.test(key))
    .map(({ key, value }) => ({ key, value }));
}

/** Returns the text with another data folder and with new paths of files. All other characters stay. */
export function withPaths(text: string, data: string, moved: ReadonlyMap<string, string>): string {
  const { document } = parseTree(text, new LineCounter());
  const edits: { readonly from: number; readonly to: number; readonly text: string }[] = [];
  const replace = (node: unknown, path: string | undefined): void => {
    if (path === undefined || !(isScalar(node) || isAlias(node)) || !node.range) return;
    const [from, end] = node.range;
    edits.push({ from, to: from + text.slice(from, end).trimEnd().length, text: JSON.stringify(path) });
  };
  visit(document, {
    Pair: (_, { key, value }) => {
      const found = isAlias(value) ? value.resolve(document) : value;
      if (/^(cert|key|ca|map|file|\w+File)$/.test(String(key)) && isScalar(found))
        replace(value, moved.get(String(found.value)));
    },
  });
  if (normalize(String(valueAt(settingsIn(text), ["data"]) ?? "data")) !== normalize(data)) {
    const start = document.contents?.range[0] ?? 0;
    const line = `data: ${JSON.stringify(data)}`;
    const indent = " ".repeat(start - (text.slice(0, start).lastIndexOf("\n") + 1));
    if (document.has("data")) replace(document.get("data", true), data);
    else if (text[start] === "{") edits.push({ from: start + 1, to: start + 1, text: `${line}, ` });
    else edits.push({ from: start, to: start, text: `${line}\n${indent}` });
  }
  return edits
    .sort((a, b) => b.from - a.from)
    .reduce((all, edit) => all.slice(0, edit.from) + edit.text + all.slice(edit.to), text);
}

function valuesOf(references: readonly Reference[]): string[] {
  return [...new Set(references.map(({ value }) => value))];
}

function stringsIn(value: unknown, path: Path = []): (Reference & { readonly path: Path })[] {
  if (typeof value === "string") return [{ key: dotted(path), path, value }];
  return Object.entries(Object(value)).flatMap(([name, inside]) =>
    stringsIn(inside, [...path, Array.isArray(value) ? Number(name) : name]),
  );
}
